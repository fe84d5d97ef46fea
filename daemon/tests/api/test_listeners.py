"""The addresses on which the TLS interface listens."""

from __future__ import annotations

import asyncio
import errno
import os
import socket
import ssl
from pathlib import Path
from typing import Any

import pytest
from waiting import LIMIT

from ssod.api.listeners import Listeners
from ssod.core.limits import MAX_CIPHERTEXT_BODY_BYTES, MIN_BODY_BYTES_PER_TIMEOUT, REQUEST_STALL_TIMEOUT_SECONDS
from ssod.errors import ConfigurationRefused
from ssod.system.sd_notify import SystemdNotifier
from ssod.system.socket_store import SocketStore
from ssod.system.sockets import listen_tcp


def socket_without_ipv6(family: int, kind: int) -> socket.socket:
    """Creates sockets as on a host without IPv6."""
    if family == socket.AF_INET6:
        raise OSError(errno.EAFNOSUPPORT, os.strerror(errno.EAFNOSUPPORT))
    return socket.socket(family, kind)


@pytest.mark.parametrize("host", ["127.0.0.1", pytest.param("::1", marks=pytest.mark.needs("IPv6"))])
def test_ipv6_wildcard_listens_on_ipv4_and_ipv6(host: str) -> None:
    with listen_tcp("[::]:0") as listener, socket.create_connection((host, listener.getsockname()[1]), timeout=LIMIT):
        pass


def test_ipv6_wildcard_listens_on_ipv4_if_the_host_has_no_ipv6() -> None:
    with listen_tcp("[::]:0", socket_without_ipv6) as listener, socket.create_connection(listener.getsockname(), timeout=LIMIT):
        pass


def test_single_ipv6_address_is_refused_if_the_host_has_no_ipv6() -> None:
    with pytest.raises(OSError, match=os.strerror(errno.EAFNOSUPPORT)):
        listen_tcp("[::1]:0", socket_without_ipv6)


def startup_error(address: str, directory: Path) -> ConfigurationRefused:
    """Returns the error of a daemon that cannot start with this address."""
    with pytest.raises(ConfigurationRefused) as refused:
        asyncio.run(
            Listeners(None, SocketStore(SystemdNotifier())).start(str(directory / "socket"), address, ssl.create_default_context())
        )
    return refused.value


def test_port_in_use_is_reported_with_a_next_step(tmp_path: Path) -> None:
    with listen_tcp("127.0.0.1:0") as taken:
        port = taken.getsockname()[1]
        refused = startup_error(f"127.0.0.1:{port}", tmp_path)
    assert refused.detail == f"server.listen: cannot listen at 127.0.0.1:{port}: {os.strerror(errno.EADDRINUSE)}"
    assert f"sport = :{port}" in str(refused.next_step)


def test_address_of_another_host_is_refused_with_a_next_step(tmp_path: Path) -> None:
    refused = startup_error("192.0.2.1:7443", tmp_path)
    assert refused.next_step == "name an address of this host"


class RecordingLoop(asyncio.SelectorEventLoop):
    """Keeps the options of the TLS listener."""

    options: dict[str, Any]

    async def create_server(self, *arguments: Any, **options: Any) -> Any:
        type(self).options = options
        return await super().create_server(*arguments, **options)


def test_slow_client_can_read_largest_answer_after_connection_was_closed(tmp_path: Path) -> None:
    """By default, TLS gives up 30 s after this server has closed a connection, and the rest of the answer is lost."""

    async def start_and_stop() -> None:
        listeners = Listeners(None, SocketStore(SystemdNotifier()))
        await listeners.start(str(tmp_path / "socket"), "127.0.0.1:0", ssl.create_default_context(ssl.Purpose.CLIENT_AUTH))
        await listeners.stop(0)

    with asyncio.Runner(loop_factory=RecordingLoop) as runner:
        runner.run(start_and_stop())
    assert (
        RecordingLoop.options["ssl_shutdown_timeout"] * MIN_BODY_BYTES_PER_TIMEOUT / REQUEST_STALL_TIMEOUT_SECONDS
        >= MAX_CIPHERTEXT_BODY_BYTES
    )
