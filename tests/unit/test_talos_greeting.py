"""What a refresh knows of a machine without talosctl: nothing waits for one that is not reached."""

import base64
import socket
import ssl
import threading
from collections.abc import Callable, Iterator
from unittest import mock

import pytest
import trustme
from hybrid_talos import etcd_members, life_props
from hybrid_talos.talos_greeting import may_wait

OURS, ANOTHER = trustme.CA(), trustme.CA()
AUTHORITY = base64.b64encode(OURS.cert_pem.bytes()).decode()

Served = Callable[[trustme.CA], str]


@pytest.fixture
def served() -> Iterator[Served]:
    """Serve one greeting as a Talos API does: it wants a certificate of clients too."""
    with socket.create_server(("127.0.0.1", 0)) as listener:

        def serve(authority: trustme.CA) -> str:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            authority.issue_cert("127.0.0.1").configure_cert(context)
            authority.configure_trust(context)
            context.verify_mode = ssl.CERT_REQUIRED

            def greet() -> None:
                plain, _ = listener.accept()
                try:
                    context.wrap_socket(plain, server_side=True)
                except OSError:
                    plain.close()

            threading.Thread(target=greet, daemon=True).start()
            return f"127.0.0.1:{listener.getsockname()[1]}"

        yield serve


def test_a_machine_with_a_certificate_of_the_cluster_has_its_configuration(served: Served) -> None:
    assert not may_wait(served(OURS), AUTHORITY)


def test_one_with_another_certificate_may_wait_for_it(served: Served) -> None:
    assert may_wait(served(ANOTHER), AUTHORITY)


def test_one_that_is_not_reached_is_left_alone_at_once(monkeypatch: pytest.MonkeyPatch) -> None:
    def asked(*_: object, **__: object) -> None:
        raise AssertionError("talosctl is asked")

    monkeypatch.setattr(life_props, "seen_cluster", asked)
    with socket.create_server(("127.0.0.1", 0), backlog=0) as full:
        at = full.getsockname()
        # What comes once its queue is full is dropped, as by a firewall.
        waiting = [socket.socket() for _ in range(4)]
        for each in waiting:
            each.setblocking(False)
            each.connect_ex(at)
        props = {"address": at[0], "endpoint": f"{at[0]}:{at[1]}", "client_configuration": {"caCertificate": AUTHORITY}}
        with mock.patch("socket.create_connection", wraps=socket.create_connection) as connect:
            assert etcd_members.read(props) == props
        assert [call.kwargs["timeout"] for call in connect.call_args_list] == [2]
        for each in waiting:
            each.close()
