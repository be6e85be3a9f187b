"""Hands the engine's Python processes to a server that has imported their libraries: see `preloaded`.

Python imports this at its start when its folder is in PYTHONPATH. It returns in all but those processes.
"""

import contextlib
import os
import sys


def _started_by_the_engine(words: list[str]) -> bool:
    return words[:3] == ["-u", "-m", "pulumi.dynamic"] or "".join(words[:1]).endswith("pulumi-language-python-exec")


def _stand_in(address: str, words: list[str]) -> None:
    """Stand for the process that does the work: it gets our files and signals, and we end as it does."""
    import json  # noqa: PLC0415 - other processes import nothing for this
    import signal  # noqa: PLC0415
    import socket  # noqa: PLC0415
    import threading  # noqa: PLC0415

    # Held back until it is known whom they are for: the work may have begun by then.
    signals = {signal.SIGINT, signal.SIGTERM, signal.SIGHUP}
    signal.pthread_sigmask(signal.SIG_BLOCK, signals)
    with socket.socket(socket.AF_UNIX) as server, server.makefile("rw") as lines:
        server.connect(address)
        socket.send_fds(server, [b"."], [0, 1, 2])
        asked = {"words": words, "path": sys.path, "folder": os.getcwd(), "env": dict(os.environ)}
        print(json.dumps(asked), file=lines, flush=True)
        worker = int(lines.readline())

        def hand_on() -> None:
            with contextlib.suppress(ProcessLookupError):
                while True:
                    os.kill(worker, signal.sigwait(signals))

        # No handler: Python would not run it for a signal that comes just before the reading begins.
        threading.Thread(target=hand_on, daemon=True).start()
        status = int(lines.readline())
    if status < 0:
        if status != -signal.SIGKILL:
            signal.signal(-status, signal.SIG_DFL)
        signal.pthread_sigmask(signal.SIG_UNBLOCK, {-status})
        signal.raise_signal(-status)
    os._exit(status)


# A program with a virtual environment of its own has other libraries.
if os.environ.get("PRELOADED_PREFIX") == sys.prefix and _started_by_the_engine(sys.orig_argv[1:]):
    try:
        _stand_in(os.environ["PRELOADED_SERVER"], sys.orig_argv[1:])
    except BaseException:  # noqa: BLE001 - Python would go on after it, and run the program a second time
        sys.excepthook(*sys.exc_info())
        os._exit(70)
