"""A process that `preloaded` stands in for is what the engine takes it for: its words, files, signals and end."""

import json
import os
import signal
import socket
import subprocess
import sys
import tempfile
from pathlib import Path

import preloaded
import psutil
import pytest

# In short sleeps: Python does not wake for a signal that comes just before one begins.
WAITS = "import os, time\nprint(os.getpid(), flush=True)\nfor _ in range(6000): time.sleep(0.1)"


def start(folder: Path, code: str, verb: str = "up", name: str = "pulumi-language-python-exec", **env: str):
    (folder / name).write_text(code)
    return subprocess.Popen(
        [sys.executable, str(folder / name), "--stack", "dev"],
        cwd=folder,
        env={**os.environ, **preloaded.environment(verb), **env},
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
    )


def test_it_has_the_libraries_and_all_else_of_the_process_that_was_started(tmp_path: Path) -> None:
    code = (
        "import json, os, sys, tempfile\n"
        "loaded = [name in sys.modules for name in ('pulumi', 'hybrid_talos', 'alibabacloud_credentials')]\n"
        "print(json.dumps([loaded, __name__, sys.argv[1:], os.getcwd(), sys.path[0], tempfile.gettempdir()]))\n"
        "print('why', file=sys.stderr)\n"
        "sys.exit(32)"
    )
    process = start(tmp_path, code, TMPDIR=str(tmp_path))
    out, err = process.communicate()
    assert json.loads(out) == [[True, False, False], "__main__", ["--stack", "dev"], *[str(tmp_path)] * 3]
    assert (err, process.returncode) == ("why\n", 32)


@pytest.mark.parametrize("other", [{"name": "tool.py"}, {"PRELOADED_PREFIX": "/elsewhere"}])
def test_other_programs_and_other_pythons_start_as_ever(tmp_path: Path, other: dict[str, str]) -> None:
    assert start(tmp_path, "import sys; print('pulumi' in sys.modules)", **other).communicate()[0] == "False\n"


def test_sets_of_a_preview_have_another_order_than_those_of_an_up(tmp_path: Path) -> None:
    up, preview = (start(tmp_path, "print(hash('pool'))", verb).communicate()[0] for verb in ("up", "preview"))
    assert int(up) != int(preview)


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM, signal.SIGKILL])
def test_it_ends_with_the_process_that_was_started(tmp_path: Path, number: signal.Signals) -> None:
    process = start(tmp_path, WAITS)
    worker = psutil.Process(int(process.stdout.readline()))
    assert worker.pid != process.pid
    process.send_signal(number)
    # The pipes end when nobody is left who could write.
    process.communicate(timeout=120)
    assert process.returncode == -number


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_a_signal_waits_until_it_is_known_who_does_the_work(tmp_path: Path, number: signal.Signals) -> None:
    """The work begins before the server has said whose it is. Here the test is the server, and signals first."""
    with tempfile.TemporaryDirectory() as folder, socket.socket(socket.AF_UNIX) as listener:
        listener.bind(f"{folder}/server")
        listener.listen()
        process = start(tmp_path, "", PRELOADED_SERVER=f"{folder}/server")
        client, _ = listener.accept()
    with client, subprocess.Popen([sys.executable, "-c", WAITS], stdout=subprocess.PIPE) as worker:
        try:
            said = worker.stdout.readline()
            process.send_signal(number)
            client.sendall(said)
            assert worker.wait(timeout=120) == -number
        finally:
            worker.kill()
        client.sendall(b"%d\n" % worker.returncode)
        assert process.wait(timeout=120) == -number


def test_a_program_whose_end_is_not_heard_of_fails_and_is_not_run_again(tmp_path: Path) -> None:
    process = start(tmp_path, "import os, signal; print('ran'); os.kill(os.getppid(), signal.SIGKILL)")
    assert (process.communicate()[0], process.returncode) == ("ran\n", 70)
