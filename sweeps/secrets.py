"""The secrets sweep: a marker in every place for a secret, searched in everything that a run writes or shows.

What is searched: what commands print, as text, as JSON, with differences and for reviewers; the log at its highest
verbosity; the file of events; the state; the arguments of every process; files that are in the temporary folder at any
time; what a killed program leaves behind, and what a broken one says; the error of a cloud that refuses something; what
the doctor and the drawing say. The simulated clouds themselves know what their machines were given, as real ones do,
and are left out; so is what the real providers write into the log (docs/secrets.md).

The hybrid stack has every secret that the stack of a cluster alone has. Burst stacks are given more, and come after it.
"""

import contextlib
import json
import os
import subprocess
import sys
import threading
import time
from dataclasses import replace
from pathlib import Path
from typing import Any

import yaml
from hybrid_talos.secrets_bundle import bundle_of, secret_texts

from . import helpers
from .compositions import CLOUDS, configuration, smaller
from .injection import Fault
from .outcome import Outcome, not_survived
from .runs import ENDS, Bench, Broken, tail

PASSWORDS = {"registry": "lab-registry-password-MARKER", "proxy": "lab-proxy-password-MARKER"}
REGISTRY = "registry.example.com"
BURSTS: dict[str, dict[str, Any]] = {
    "azure-burst": {"resourceGroup": "demo-more", "vnetCidr": "10.5.0.0/16"},
    "aliyun-burst": {"vpcCidr": "10.6.0.0/16"},
}
"""What burst stacks have for their own, beside the hybrid stack in the same clouds."""
_POOLS: dict[str, dict[str, Any]] = {
    "azure-burst": {"name": "more", "subnetCidr": "10.5.0.0/24"},
    "aliyun-burst": {"name": "more", "zones": {"cn-hangzhou-h": "10.6.0.0/24"}},
}
_PROOF = b"seen by the watcher"
_PATIENCE = 60.0
"""Seconds for a watcher to see that."""
_LOUD = ("--logtostderr", "--logflow", "-v=11")
_CRASH = "broken on purpose"
_BROKEN = f"""
import json
dumps = json.dumps
def broken(value, *words, **named):
    text = dumps(value, *words, **named)
    if "MARKER" in text:
        raise RuntimeError("{_CRASH}")
    return text
json.dumps = broken
"""
"""Python runs this at each start; a program breaks where it holds a secret, as by a fault of its own."""


def with_markers(folder: Path) -> helpers.Lab:
    """Return a lab whose settings have a secret in every place of the configuration that takes one."""
    document: dict[str, Any] = yaml.safe_load((helpers.ROOT / "Pulumi.dev.yaml").read_text())
    cluster = document["config"]["hybrid-talos:settings"]["cluster"]
    smaller(cluster)
    cluster["registries"] = {REGISTRY: {"username": "puller"}}
    cluster["site"] = {"proxy": {"url": "http://proxy.example.com:3128", "username": "proxy"}}
    path = folder / "Pulumi.dev.yaml"
    path.write_text(yaml.safe_dump(document, sort_keys=False))
    lab = helpers.Lab(folder / "lab", "dev", path)
    passwords = {
        "registryPasswords": json.dumps({REGISTRY: PASSWORDS["registry"]}),
        "proxyPassword": PASSWORDS["proxy"],
    }
    for key, value in passwords.items():
        lab.run("config", "set", "--secret", f"hybrid-talos:{key}", value)
    return lab


def bursts(lab: helpers.Lab, folder: Path) -> tuple[helpers.Lab, ...]:
    """Return burst stacks for the cluster of a lab that is up, told of it by secrets: by `join`, and by its bundle."""
    outputs = lab.outputs(show_secrets=True)
    ways = {"azure-burst": ("join", json.dumps(outputs["join"])), "aliyun-burst": ("machineSecrets", _bundle(lab))}
    found = []
    for stack, (key, value) in ways.items():
        document = configuration(stack)
        settings = document["config"]["hybrid-talos:settings"]
        del settings["clusterStack"]
        settings["autoscaler"]["suffix"] = "more"
        settings[CLOUDS[stack]] |= BURSTS[stack]
        settings[CLOUDS[stack]]["pools"][0] |= _POOLS[stack]
        path = folder / f"Pulumi.{stack}.yaml"
        path.write_text(yaml.safe_dump(document, sort_keys=False))
        burst = replace(lab, stack=stack, config_file=path)
        for name, secret in ((key, value), ("kubeconfig", outputs["kubeconfig"])):
            burst.run("config", "set", "--secret", f"hybrid-talos:{name}", secret)
        found.append(burst)
    return tuple(found)


def _bundle(lab: helpers.Lab) -> str:
    """Return a cluster's secrets.yaml, from its state."""
    state = json.loads(lab.run("stack", "export", "--show-secrets").out)["deployment"]["resources"]
    (made,) = (found for found in state if found["type"] == "talos:machine/secrets:Secrets")
    secrets = made["outputs"]["machineSecrets"]
    return yaml.safe_dump(bundle_of(json.loads(secrets["plaintext"]) if "plaintext" in secrets else secrets))


class Watch:
    """Reads the arguments of all processes, and the files of a temporary folder, for as long as it is open.

    Its end is Broken if it does not see what is put before it then: it would not have seen a secret either.
    """

    def __init__(self, folder: Path) -> None:
        self.arguments: set[bytes] = set()
        self.files: dict[str, bytes] = {}
        self._folder = folder
        self._end = threading.Event()
        self._thread = threading.Thread(target=self._look, daemon=True)

    def __enter__(self) -> "Watch":
        self._thread.start()
        return self

    def __exit__(self, kind: type[BaseException] | None, *error: object) -> None:
        try:
            if kind is None:
                self._prove()
        finally:
            self._end.set()
            self._thread.join()

    def _prove(self) -> None:
        file = self._folder / "proof"
        file.write_bytes(_PROOF)
        end = time.monotonic() + _PATIENCE
        with subprocess.Popen([sys.executable, "-c", "import sys; sys.stdin.read()", _PROOF], stdin=subprocess.PIPE):
            while _PROOF not in self.files.values() or not any(_PROOF in words for words in list(self.arguments)):
                if time.monotonic() > end:
                    raise Broken("files and arguments of processes were not watched to the end")
                time.sleep(0.05)
        # The next watcher has to see one of its own.
        file.unlink()

    def _look(self) -> None:
        while not self._end.wait(0.05):
            for entry in os.listdir("/proc"):
                with contextlib.suppress(OSError):
                    if entry.isdecimal():
                        self.arguments.add(Path("/proc", entry, "cmdline").read_bytes())
            # Unlike Path.rglob, it goes on when a folder vanishes.
            for folder, _, names in os.walk(self._folder):
                for path in (Path(folder, name) for name in names):
                    with contextlib.suppress(OSError):
                        if path.is_file() and path.stat().st_size < 4 << 20:
                            self.files[f"{path}:{path.stat().st_mtime_ns}"] = path.read_bytes()


def run(folder: Path) -> Outcome:
    """Run the sweep, and print what did not hold."""
    lab = with_markers(folder)
    try:
        places = {name: b"\n".join(texts) for name, texts in _written(lab, folder).items()}
        if empty := [name for name, data in places.items() if not data.strip()]:
            raise Broken(f"nothing was found to search in {', '.join(empty)}")
    except ENDS as broken:
        not_survived(str(broken), "secrets")
        return Outcome("secrets", 1, 0)
    found = {"azureClientSecret": helpers.AZURE_MARKER, "aliyunAccessKeySecret": helpers.ALIYUN_MARKER, **PASSWORDS}
    found |= helpers.credentials(lab.outputs(show_secrets=True))
    found |= {f"machine secret {n}": text for n, text in enumerate(secret_texts(yaml.safe_load(_bundle(lab))))}
    planted = {name: helpers.forms(secret) for name, secret in found.items()}
    if missed := planted.keys() - helpers.leaks(lab.run("stack", "export", "--show-secrets").out.encode(), planted):
        raise SystemExit(f"the stack has no such secret, so that its absence says nothing: {', '.join(sorted(missed))}")
    bad = [(secret, place) for place, data in places.items() for secret in helpers.leaks(data, planted)]
    for secret, place in bad:
        not_survived(f"{secret} stands in {place}", "secrets")
    tried = len(places) * len(planted)
    return Outcome("secrets", tried, tried - len(bad))


def _written(lab: helpers.Lab, folder: Path) -> dict[str, list[bytes]]:
    """Bring a stack up, over refusals and a killed program; return all that was written, by what it is."""
    temporary, events = folder / "tmp", folder / "events"
    temporary.mkdir()
    events.mkdir()
    lab = replace(lab, env={"TMPDIR": str(temporary), "PULUMI_DEBUG_COMMANDS": "true"})
    loud = ("--yes", "--skip-preview", *_LOUD, "--event-log")
    places: dict[str, list[bytes]] = {}

    def keep(name: str, run: helpers.Run) -> None:
        places.setdefault(name, []).append(run.text.encode())

    def preview(what: str, of: helpers.Lab) -> None:
        for words in (("--json",), ("--markdown",), ("--diff", *_LOUD)):
            keep(f"{what} {' '.join(words)}", of.run("preview", *words))

    with Watch(temporary) as watch:
        preview("a first preview", lab)
        bench = Bench(lab)
        refusals = [Fault("hybrid", "create", kind, "fail") for kind in ("Secret", "VirtualMachineScaleSet")]
        # While it holds the cluster's keys, and before a refusal can end it.
        kill = Fault("hybrid", "create", "ConfigurationApply", "program")
        # So that one run meets more than one of them.
        up = ("up", *loud, str(events / "hybrid.json"), "--continue-on-error")
        bench.until_done(
            *up,
            faults=[*refusals, kill],
            # The next run would write over them.
            between=lambda _: (events / "hybrid.json").rename(events / f"failed-{len(bench.met)}.json"),
        )
        if idle := [str(fault) for fault in (*refusals, kill) if fault not in bench.met]:
            raise Broken(f"{', '.join(idle)} did not strike, so that nothing can be said of what that leaves")
        places["the logs of an up that is refused, killed and repeated"] = [text.encode() for text in bench.printed]
        preview("a preview of a change", lab.with_settings(folder / "changed.yaml", _relabel))
        keep("a broken program", _crash(lab, folder / "broken"))
    print("hybrid: up, over a refusal and a killed program")
    joined = bursts(lab, folder)
    with Watch(temporary) as later:
        for burst in joined:
            preview(f"a first preview of {burst.stack}", burst)
            keep(f"the logs of {burst.stack}", burst.run("up", *loud, str(events / f"{burst.stack}.json")))
            print(f"{burst.stack}: up")
    for each in (lab, *joined):
        keep("outputs", each.run("stack", "output", "--json"))
        keep("the exported state", each.run("stack", "export"))
    places["events"] = [path.read_bytes() for path in events.iterdir()]
    places["arguments of processes"] = sorted(watch.arguments | later.arguments)
    places["temporary files"] = [*watch.files.values(), *later.files.values()]
    places["files of the state"] = [path.read_bytes() for path in (lab.folder / "state").rglob("*") if path.is_file()]
    keep("the doctor's findings", lab.run("doctor", code=None))
    keep("the drawing", lab.run("exec", sys.executable, "-m", "stacks.topology", str(lab.config_file)))
    return places


def _crash(lab: helpers.Lab, folder: Path) -> helpers.Run:
    """Return a preview whose program breaks while it holds a secret."""
    folder.mkdir()
    (folder / "sitecustomize.py").write_text(_BROKEN)
    path = os.pathsep.join(filter(None, (str(folder), os.environ.get("PYTHONPATH"))))
    run = lab.run("preview", code=None, PYTHONPATH=path)
    if run.code == 0 or _CRASH not in run.text:
        raise Broken(f"the program did not break where it should:\n{tail(run)}")
    return run


def _relabel(settings: dict[str, Any]) -> None:
    for cloud in ("azure", "aliyun"):
        settings[cloud]["pools"][0]["labels"]["example.com/tier"] = "batch"
