"""The engine's Python processes without the import of other people's libraries, which is most of what they take.

The engine starts the program and the host of custom resources as ever; each then hands its words, environment and
files to a fork of a server that has imported the SDKs (`server`). Our own code is imported anew every time.

Only the tests do that. The sweeps, the demo, the tutorial, the benchmarks and every `up` that is killed start their
processes as a user's engine does.
"""

import os
import socket
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

HERE = Path(__file__).parent

_running: list["_Servers"] = []


class _Servers:
    """Started when they are first asked for, and ended with ``stack``."""

    def __init__(self, stack: ExitStack) -> None:
        self._stack = stack
        self._addresses: dict[str, str] = {}

    def address(self, name: str) -> str:
        if name not in self._addresses:
            # Not below pytest's folder: the path of a socket has room for a hundred bytes.
            address = os.path.join(self._stack.enter_context(tempfile.TemporaryDirectory(prefix="preloaded-")), name)
            with socket.socket(socket.AF_UNIX) as listener:
                listener.bind(address)
                listener.listen()
                server = subprocess.Popen(
                    [sys.executable, "-u", "-P", str(HERE / "server.py"), str(listener.fileno())],
                    stdin=subprocess.PIPE,
                    pass_fds=[listener.fileno()],
                    # Kubernetes' client reads it at its import; as in the lab, there is nothing.
                    env={**os.environ, "KUBECONFIG": f"{address}-no-kubeconfig"},
                )
            self._stack.enter_context(server)
            self._stack.callback(server.terminate)
            self._addresses[name] = address
        return self._addresses[name]


@contextmanager
def serving() -> Iterator[None]:
    """Let `environment` lead to servers."""
    with ExitStack() as stack:
        _running.append(_Servers(stack))
        stack.callback(_running.pop)
        yield


def environment(verb: str) -> dict[str, str]:
    """Return the variables for a command of Pulumi; none outside `serving`, or for one that runs no Python."""
    if not _running or verb not in ("preview", "up", "refresh", "destroy"):
        return {}
    # Forks of one server have the same order in their sets. A plan that follows it has to differ from the `up`.
    address = _running[-1].address("previews" if verb == "preview" else "changes")
    path = os.pathsep.join(filter(None, (str(HERE / "site"), os.environ.get("PYTHONPATH"))))
    return {"PYTHONPATH": path, "PRELOADED_SERVER": address, "PRELOADED_PREFIX": sys.prefix}
