"""The files of the unix sockets are deleted while ssod runs."""

from __future__ import annotations

import socket
from collections.abc import Callable
from pathlib import Path

import pytest
from servers import Fleet
from waiting import LIMIT, wait_for

pytestmark = pytest.mark.slow


def test_programs_can_connect_again_after_socket_was_deleted(fleet: Callable[..., Fleet]) -> None:
    m1 = fleet("m1").servers[0]
    ciphertext = m1.encrypt(b"value")
    for path in (m1.socket, m1.credentials_socket):
        Path(path).unlink()
    wait_for(lambda: Path(m1.socket).exists() and Path(m1.credentials_socket).exists(), "the sockets are there again")
    assert m1.decrypt(ciphertext) == b"value"
    assert Path(m1.credentials_socket).stat().st_mode & 0o777 == 0o600
    with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM) as unit:
        unit.settimeout(LIMIT)
        unit.connect(m1.credentials_socket)
        assert unit.recv(1) == b"\n"  # ssod refuses this process, because it is not a unit
    assert m1.log.read_text().count("was deleted: the socket is open again") == 2
    m1.stop()
    assert not Path(m1.socket).exists()
