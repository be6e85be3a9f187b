"""What the sweeps are made of: the same number tries the same, and a fault strikes when it says."""

import base64
import gzip
import json
import os
import shlex
import subprocess
import sys
import threading
from collections.abc import Iterator
from contextlib import closing, nullcontext
from copy import deepcopy
from pathlib import Path
from random import Random
from types import SimpleNamespace

import pytest
import typer
from typer.testing import CliRunner

from lab.azure import blob_store
from lab.process_tree import kill_tree, tree
from lab.world import LostAnswer, World
from stacks import COMPOSITIONS
from stacks.settings import load
from sweeps import helpers, injection, inputs, interrupted, runs, secrets, updates
from sweeps.__main__ import _end, app
from sweeps.compositions import BY_OURS, configuration, kinds, kinds_met, steps
from sweeps.faults import ACTIONS, INVOKES, NOBODY, OPERATIONS, WAYS, Ended, matching, rounds, run
from sweeps.injection import VICTIMS, Fault
from sweeps.outcome import Outcome
from sweeps.updates import EDITS


def test_the_same_number_samples_the_same() -> None:
    assert list(rounds(5, 8)) == list(rounds(5, 8)) != list(rounds(7, 8))


@pytest.mark.parametrize("seed", range(1, 9))
def test_the_smallest_sample_has_every_stack_operation_and_way(seed: int) -> None:
    found = [fault for faults in rounds(seed, 1) for fault in faults]
    assert [fault.kind in INVOKES for fault in found].count(True) == 1
    tried = [fault for fault in found if fault.op != "invoke"]
    assert {fault.stack for fault in tried} == set(COMPOSITIONS)
    assert {fault.op for fault in tried} == set(OPERATIONS)
    assert sorted(fault.action for fault in tried) == sorted(WAYS)
    assert all(fault.kind in steps(fault.stack, fault.op) for fault in tried)
    assert all((fault.op, fault.action) != NOBODY for fault in tried)
    # Alone, none can hide another one, so that each has to strike.
    assert len({(fault.stack, fault.op) for fault in tried}) == len(tried)


def test_a_sample_of_two_has_every_operation_on_every_stack() -> None:
    tried = {(fault.stack, fault.op) for faults in rounds(1, 2) for fault in faults}
    assert {one for one in tried if one[1] != "invoke"} == {(stack, op) for stack in COMPOSITIONS for op in OPERATIONS}


def test_all_rounds_together_try_every_kind_of_all_stacks_in_every_way() -> None:
    tried = {fault for faults in rounds(1, 0) for fault in faults}
    assert {fault.stack for fault in tried} == set(COMPOSITIONS)
    assert {
        Fault(stack, op, kind, way)
        for stack in COMPOSITIONS
        for op in OPERATIONS
        for kind in steps(stack, op)
        for way in (*ACTIONS, *VICTIMS)
        if (op, way) != NOBODY
    } == {fault for fault in tried if fault.op != "invoke"}
    assert all(kinds_met(stack, "create") == kinds(stack) for stack in COMPOSITIONS)
    assert {(fault.stack, fault.kind, fault.action) for fault in tried if fault.op == "invoke"} == {
        (stack, call, way) for stack in ("cluster", "hybrid") for call in INVOKES for way in WAYS
    }


def test_faults_are_named_by_patterns_and_played_on_their_own_chains() -> None:
    subnet = "azure-native:network:Subnet"
    assert matching(["*/create/*:Subnet/lost", f"hybrid/create/{subnet}/lost"]) == [
        (Fault(stack, "create", subnet, "lost"),) for stack in ("azure-burst", "hybrid")
    ]
    with pytest.raises(ValueError, match=r"no such fault: cluster/\*Subnet/lost, b\. Expected"):
        matching(["cluster/*Subnet/lost", "hybrid/*", "b"])


def test_a_journal_spares_the_rounds_that_held_and_no_other(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    planned = matching(["*/create/*:Subnet/lost"])
    ends = iter([Ended(1), Ended(0, "broken", "faults"), Ended(1)])
    monkeypatch.setattr("sweeps.faults._round", lambda _: next(ends))
    outcomes = [run(planned, tmp_path / "journal.json") for _ in range(3)]
    assert outcomes == [Outcome("faults", 2, survived) for survived in (1, 2, 2)]


def test_each_fault_has_to_strike_and_two_of_one_call_get_two_lives(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    lives: list[list[str]] = []

    def life(faults: tuple[Fault, ...], _: Path) -> SimpleNamespace:
        lives.append([fault.action for fault in faults])
        return SimpleNamespace(play=lambda: None, met=[fault for fault in faults if fault.action != "engine"])

    monkeypatch.setattr("sweeps.faults.Life", life)
    monkeypatch.setattr("tempfile.tempdir", str(tmp_path))
    never = "hybrid/delete/*:Subnet/engine"
    planned = matching(["hybrid/create/*:Subnet/fail", "hybrid/create/*:Subnet/lost", never])
    assert run(planned, None) == Outcome("faults", 3, 2)
    assert lives == [["lost", "engine"], ["fail", "engine"], ["engine"]]
    assert matching(shlex.split(capsys.readouterr().out.splitlines()[-2])[5:]) == matching([never])


def test_a_slow_cloud_excuses_no_failure(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(runs, "run_with_faults", lambda _, __, faults: (helpers.Run(1, "", ""), faults[:1]))
    faults = [Fault("hybrid", "create", "Subnet", way) for way in ("fail", "slow", "lost")]
    bench = runs.Bench(helpers.Lab(tmp_path))
    with pytest.raises(runs.Broken, match="without another fault"):
        bench.until_done("up", faults=faults, between=lambda _: None)
    assert bench.met == faults[:2]


def test_edits_always_change_something_and_say_whose_machines_may_go() -> None:
    settings, source = configuration("hybrid")["config"]["hybrid-talos:settings"], Random(1)
    for edit in EDITS * 50:
        before = deepcopy(settings)
        touched = edit(source, settings)
        assert settings != before, edit.__name__
        load("hybrid", deepcopy(settings))
        gone = {f"azure-{pool['name']}-" for pool in before["azure"]["pools"] if pool not in settings["azure"]["pools"]}
        assert set(touched.gone) <= gone | {f"aliyun-{pool['name']}-" for pool in before["aliyun"]["pools"]}


@pytest.mark.parametrize("seen_in", ["plan", "clouds"])
@pytest.mark.parametrize(
    ("token", "name"),
    [
        ("azure-native:compute:VirtualMachineScaleSet", "azure-workers-scale-set"),
        ("talos:machine/configurationApply:ConfigurationApply", "control-plane-cp-1-config"),
    ],
)
def test_what_is_made_anew_under_its_old_id_counts_as_replaced(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, token: str, name: str, seen_in: str
) -> None:
    sequence = updates.Sequence(tmp_path, Random(1))

    def must(verb: str, *_: str) -> helpers.Run:
        if verb == "up" and seen_in == "clouds":
            with closing(World(sequence.bench.lab.folder)) as world:
                for op in ("delete", "create"):
                    world.event(token.partition(":")[0], op, token, "the-same-id", name)
        step = {"urn": f"urn:pulumi:dev::hybrid-talos::{token}::{name}", "op": "update"}
        return helpers.Run(0, json.dumps({"steps": [step | {"op": "replace"} if seen_in == "plan" else step]}), "")

    monkeypatch.setattr(sequence.bench, "must", must)
    with pytest.raises(runs.Broken, match=f"replace {name}|{name}. was replaced"):
        sequence.step([updates.upgrade])


@pytest.mark.parametrize(
    ("left_out", "said"),
    [
        ("the plan", "changed nothing of the plan"),
        ("the second edit", "changed nothing of the plan"),
        ("the up", "touched nothing"),
        ("a pool", "aliyun holds .*, not one for each of"),
        ("the upgrade", r"runs Talos 1\.0\.0, .*not 1\."),
        ("nothing", ""),
    ],
)
def test_an_edit_that_comes_to_nothing_is_not_survived(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, left_out: str, said: str
) -> None:
    sequence = updates.Sequence(tmp_path, Random(1))
    settings = sequence.settings
    with closing(World(sequence.bench.lab.folder)) as world:
        for cloud, kind in (("azure", "VirtualMachineScaleSet"), ("aliyun", "ScalingGroup")):
            for pool in settings[cloud]["pools"][(left_out, cloud) == ("a pool", "aliyun") :]:
                name = f"{cloud}-{pool['name']}-group"
                world.put(cloud, kind, name, {})
                world.event(cloud, "create", kind, name, name)

    def must(verb: str, *_: str) -> helpers.Run:
        if verb == "up" and left_out != "the up":
            with closing(World(sequence.bench.lab.folder)) as world:
                world.event("talos", "update", "ConfigurationApply", "an-id", "control-plane-cp-1-config")
        inputs = {"edits": 1 if left_out == "the second edit" else len(sequence.done)}
        step = {"urn": "urn::kind::control-plane-cp-1-config", "op": "update", "newState": {"inputs": inputs}}
        return helpers.Run(0, json.dumps({"steps": [] if left_out == "the plan" else [step]}), "")

    old = {"1.0.0"} if left_out == "the upgrade" else set()
    monkeypatch.setattr(sequence.bench, "must", must)
    monkeypatch.setattr(sequence, "_versions", lambda: {settings["cluster"]["talosVersion"].lstrip("v"), *old})
    with pytest.raises(runs.Broken, match=said) if said else nullcontext():
        sequence.step([updates.image, updates.upgrade])


def test_a_late_answer_is_held_back_after_the_work(tmp_path: Path) -> None:
    world = World(tmp_path)
    world.plan_fault("create", "Subnet", "late")
    world.plan_fault("create", "Subnet", "lost", nth=2)
    after = world.strike("create", "azure-native:network:Subnet")
    assert not after.lost
    assert [fault.done for fault in world.faults()] == [0, 0]
    world.answer(after)
    assert [fault.done for fault in world.faults()] == [1, 0]
    after = world.strike("create", "azure-native:network:Subnet")
    # Killed here, nothing would have been lost.
    assert [fault.done for fault in world.faults()] == [1, 0]
    with pytest.raises(LostAnswer):
        world.answer(after)
    assert [fault.done for fault in world.faults()] == [1, 1]
    world.close()


def test_a_fault_of_one_resource_spares_the_others_of_its_kind(tmp_path: Path) -> None:
    world = World(tmp_path)
    world.plan_fault("create", "a:b:Kind::second", "lost")
    assert [bool(world.strike("create", "a:b:Kind", name).lost) for name in ("first", "second")] == [False, True]
    world.close()


def test_what_no_state_knows_is_found_in_the_clouds(tmp_path: Path) -> None:
    subnet = "azure-native:network:Subnet"
    world = World(tmp_path)
    for name in ("known", "twice"):
        world.put("azure-native", "Subnet", name, {})
        world.put("azure-native", blob_store.KIND, f"account/images/{name}", {})
    world.close()
    state = [{"type": subnet, "id": "known"}, {"type": "pulumi-python:dynamic:Resource", "id": "account/images/known"}]
    lab = SimpleNamespace(folder=tmp_path, state=lambda: state)
    assert runs.made_twice([lab], [subnet], BY_OURS["azure"]) == [  # type: ignore[list-item]
        "1 azure-native Subnet",
        "azure-native PageBlob account/images/twice",
    ]


def test_what_the_program_says_is_seen_in_a_file_alone(capfd: pytest.CaptureFixture[str]) -> None:
    def sweep(survived: int) -> Outcome:
        os.write(2, b"a notice of the program")
        return Outcome("inputs", 2, survived)

    _end(lambda: sweep(2))
    assert capfd.readouterr() == ("inputs: 2 tried, 2 survived\n", "")
    with pytest.raises(typer.Exit):
        _end(lambda: sweep(1))
    said, errors = capfd.readouterr()
    log, last = said.splitlines()
    path = Path(log.rpartition(": ")[2])
    assert (last, errors) == ("inputs: 2 tried, 1 survived", "")
    assert path.read_text() == "a notice of the program"
    path.unlink()


@pytest.mark.parametrize("there", [True, False])
def test_one_kill_meets_all_answers_that_are_held_back_and_lets_them_go(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, there: bool
) -> None:
    faults = [Fault("hybrid", "create", kind, "program") for kind in ("Subnet", "PageBlob")]
    world = World(tmp_path)
    planned = {injection._plan(world, fault): fault for fault in faults}
    calls = [threading.Thread(target=world.answer, args=(world.strike("create", one.kind),)) for one in faults]
    for call in calls:
        call.start()
    monkeypatch.setattr(injection, "_QUIET", 60.0)
    monkeypatch.setattr(injection, "_SEARCH", 0.0)
    monkeypatch.setattr(injection, "_kill", lambda *_: there and all(call.is_alive() for call in calls))
    assert injection._watch(SimpleNamespace(running=True, pid=0), world, planned) == (faults if there else [])  # type: ignore[arg-type]
    for call in calls:
        call.join(60)
        assert not call.is_alive()
    world.close()


@pytest.fixture
def command() -> Iterator[subprocess.Popen[bytes]]:
    """A process that waits for another one, which is called as the program is."""
    code = "print(flush=True); input()"
    # In two parts, so that the first process is not taken for the program too.
    arguments = f"[sys.executable, '-c', {code!r}, 'pulumi-language-' + 'python-exec']"
    with subprocess.Popen(
        [sys.executable, "-c", f"import subprocess, sys; subprocess.run({arguments})"],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
    ) as process:
        assert process.stdout is not None
        process.stdout.readline()
        yield process
        kill_tree(process.pid)


def test_a_kill_says_whether_there_was_anybody(command: subprocess.Popen[bytes]) -> None:
    assert not injection._kill(command.pid, "custom-resources")
    assert injection._kill(command.pid, "program")
    command.wait(60)
    assert not injection._kill(command.pid, "engine")


@pytest.mark.parametrize("victim", ["engine", "providers"])
def test_nobody_outlives_the_engine_or_the_clouds_for_long(
    command: subprocess.Popen[bytes], victim: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(injection, "_ALONE", 0.0)
    found = tree(command.pid)
    assert len(found) == 2
    assert injection._kill(command.pid, victim)
    for process in found:
        process.wait(60)


def test_only_what_a_stack_itself_has_lost_is_taken_up(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    world = World(tmp_path)
    for name in ("lost", "known", "of-another"):
        world.put("kubernetes", "v1/Secret", f"demo/default/{name}", {})
        world.event("kubernetes", "create", "kubernetes:core/v1:Secret", f"default/{name}", name)
    monkeypatch.setattr(interrupted.helpers, "write_import_file", lambda *_: "")
    known, of_another = (
        [{"type": "kubernetes:core/v1:Secret", "id": f"default/{name}"}] for name in ("known", "of-another")
    )
    state = json.dumps({"deployment": {"resources": known}})
    bench = SimpleNamespace(lab=SimpleNamespace(folder=tmp_path), must=lambda *_: SimpleNamespace(out=state))
    other = SimpleNamespace(state=lambda: of_another)
    assert interrupted.recover(bench, "Diagnostics: the connection broke", [other]) == ["lost"]  # type: ignore[arg-type, list-item]
    assert [record.id for record in world.find()] == ["demo/default/known", "demo/default/of-another"]
    world.close()


PEM = f"-----BEGIN PRIVATE KEY-----\n{'MC4CAQAwBQYDK2Vw' * 4}\n{'k5aB' * 5}\n-----END PRIVATE KEY-----\n"


@pytest.mark.parametrize("planted", [PEM, base64.b64encode(PEM.encode()).decode()], ids=["pem", "base64"])
@pytest.mark.parametrize(
    "data",
    [
        json.dumps({"key": PEM}).encode(),
        repr({"key": PEM}).encode(),
        PEM.replace("\n", "\n    ").encode(),
        base64.b64encode(b"a" + PEM.encode()),
        b"before" + gzip.compress(PEM.encode()) + b"after",
    ],
    ids=["json", "repr", "indented", "base64", "gzip"],
)
def test_a_key_is_found_in_every_spelling(planted: str, data: bytes) -> None:
    assert helpers.leaks(data, {"key": helpers.forms(planted)}) == ["key"]
    assert not helpers.leaks(b"-----BEGIN PRIVATE KEY-----", {"key": helpers.forms(planted)})


def test_a_watcher_that_has_died_is_no_proof(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    with secrets.Watch(tmp_path) as watch:
        pass
    # It may have seen the file before anything was in it, too.
    assert set(watch.files.values()) - {b""} == {secrets._PROOF}
    monkeypatch.setattr(secrets, "_PATIENCE", 0.0)
    dead = secrets.Watch(tmp_path)
    dead.__enter__()
    dead._end.set()
    dead._thread.join()
    with pytest.raises(runs.Broken):
        dead.__exit__(None)


def test_settings_that_the_schema_refuses_must_not_plan(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(inputs, "plan", lambda _: "")
    document = deepcopy(next(iter(inputs._FILES.values())))
    document.settings["cluster"]["site"] = None
    assert inputs.look(document) == ("", True)
    document.settings["cluster"]["noSuchKey"] = 1
    assert "noSuchKey" in inputs.look(document)[0]


def test_a_program_that_refuses_all_but_the_good_files_does_not_survive(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr("tempfile.tempdir", str(tmp_path))
    monkeypatch.setattr(inputs, "plan", lambda document: "" if document in inputs._FILES.values() else "too strict")
    good = len(inputs._FILES)
    assert inputs.run(1, 10) == Outcome("inputs", good + 10, good + 8)
    assert inputs.again(Path(capsys.readouterr().out.split("--file ")[1].split()[0])) == Outcome("inputs", 1, 0)


@pytest.mark.parametrize("content", [b"config: {}", b"*no yaml", b"", b"\xff\x00"])
def test_a_file_that_no_run_has_written_is_refused(tmp_path: Path, content: bytes) -> None:
    (tmp_path / "other.yaml").write_bytes(content)
    ended = CliRunner().invoke(app, ["inputs", "--file", str(tmp_path / "other.yaml")])
    assert (ended.exit_code, "YAML" in ended.output) == (2, True), ended.exception
