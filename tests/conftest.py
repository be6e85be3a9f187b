"""For all tests: this folder is where their shared helpers are imported from, and stringified outputs are errors."""

import asyncio
import os
import signal
from collections.abc import Iterator

import hypothesis
import preloaded
import pytest

# An output that ends up in a name or a text without having been awaited fails instead of warning.
os.environ.setdefault("PULUMI_ERROR_OUTPUT_STRING", "true")

# Tests interrupt their children, who would inherit that a shell's commands in the background ignore it.
if signal.getsignal(signal.SIGINT) == signal.SIG_IGN:
    signal.signal(signal.SIGINT, signal.default_int_handler)

# Tests time nothing: on a busy machine any example may take seconds.
hypothesis.settings.register_profile("untimed", deadline=None, suppress_health_check=[hypothesis.HealthCheck.too_slow])
hypothesis.settings.load_profile("untimed")


def _have_an_event_loop() -> None:
    """Make the event loop that Pulumi's outputs expect in the main thread, if there is none."""
    try:
        asyncio.get_event_loop()
    except RuntimeError:
        asyncio.set_event_loop(asyncio.new_event_loop())


_have_an_event_loop()


@pytest.fixture(autouse=True)
def an_event_loop_for_the_next() -> Iterator[None]:
    """Leave an event loop to the tests that follow, and to their shared fixtures: `asyncio.run` leaves none."""
    yield
    _have_an_event_loop()


@pytest.fixture(scope="session", autouse=True)
def preloaded_libraries() -> Iterator[None]:
    """Spare the engine's Python processes the import of the SDKs; nothing is started before one is run."""
    with preloaded.serving():
        yield
