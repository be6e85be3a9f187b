"""The server of `preloaded`: imports other people's libraries once, and forks for each process that is asked for.

Its argument is the number of a socket that listens. It ends when its standard input does.
"""

import contextlib
import gc
import importlib
import json
import os
import runpy
import select
import signal
import socket
import sys
import tempfile
import threading
from typing import Any

LIBRARIES = (
    *("pulumi", "pulumi.dynamic", "pydantic.main", "yaml", "requests", "dns.resolver", "cryptography.x509"),
    *(f"pulumiverse_talos.{part}" for part in ("client", "cluster", "machine")),
    *(f"pulumi_kubernetes.{part}.v1" for part in ("core", "apps", "batch", "rbac", "policy", "admissionregistration")),
    "pulumi_kubernetes.apiextensions.v1",
    *(f"pulumi_azure_native.{part}" for part in ("compute", "network", "storage", "resources", "authorization")),
    *(f"pulumi_alicloud.{part}" for part in ("ecs", "ess", "vpc", "ram", "oss")),
    *("azure.identity", "azure.mgmt.compute", "azure.storage.blob", "alibabacloud_oss_v2"),
    "kubernetes.client.api.core_v1_api",
)
"""Nothing of ours, and nothing that keeps a lab's variables from its import, as `alibabacloud_credentials` does."""


def _preload() -> None:
    gc.disable()
    for name in LIBRARIES:
        # The SDKs' modules are read when they are first asked for something.
        getattr(importlib.import_module(name), "anything", None)
    # Else each fork looks through all of it for garbage, and copies every page that it looks at.
    gc.freeze()
    gc.enable()


def _accept(listener: socket.socket) -> socket.socket:
    """Return in a fork for each client."""
    signal.signal(signal.SIGCHLD, signal.SIG_IGN)
    while sys.stdin not in select.select([listener, sys.stdin], [], [])[0]:
        client, _ = listener.accept()
        if os.fork() == 0:
            listener.close()
            signal.signal(signal.SIGCHLD, signal.SIG_DFL)
            return client
        client.close()
    os._exit(0)


def _attend(client: socket.socket) -> dict[str, Any]:
    """Return what a client asks for in a fork that has its files; stay here to tell it of the end of that."""
    _, files, _, _ = socket.recv_fds(client, 1, 3)
    with client, client.makefile("r") as lines:
        asked: dict[str, Any] = json.loads(lines.readline())
        worker = os.fork()
        for number, file in enumerate(files):
            if worker == 0:
                os.dup2(file, number)
            os.close(file)
        if worker == 0:
            os.setpgid(0, 0)
            return asked

        def end_with_the_client() -> None:
            with contextlib.suppress(OSError):
                client.sendall(b"%d\n" % worker)
                client.recv(1)
            for kill in (os.kill, os.killpg):
                with contextlib.suppress(OSError):
                    kill(worker, signal.SIGKILL)

        threading.Thread(target=end_with_the_client, daemon=True).start()
        status = os.waitstatus_to_exitcode(os.waitpid(worker, 0)[1])
        with contextlib.suppress(OSError):
            client.sendall(b"%d\n" % status)
        os._exit(0)


def _become(words: list[str], path: list[str], folder: str, env: dict[str, str]) -> None:
    """Do what Python does with these words after its start."""
    os.chdir(folder)
    os.environ.clear()
    os.environ.update(env)
    tempfile.tempdir = None
    if words[:2] == ["-u", "-m"]:
        sys.argv, sys.path[:] = words[2:], [folder, *path]
        runpy.run_module(words[2], run_name="__main__", alter_sys=True)
    else:
        sys.argv, sys.path[:] = words, [os.path.dirname(words[0]), *path]
        runpy.run_path(words[0], run_name="__main__")


if __name__ == "__main__":
    _preload()
    _become(**_attend(_accept(socket.socket(fileno=int(sys.argv[1])))))
