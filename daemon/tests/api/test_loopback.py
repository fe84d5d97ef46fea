"""ssod finds the user of a local TCP connection in the kernel's tables. The tests use real sockets of real users."""

from __future__ import annotations

import os
import pwd
import socket
import struct
from collections.abc import Iterator
from contextlib import contextmanager

import pytest
from api_requests import acting_as

from ssod.api.connection_peer import LoopbackPeer
from ssod.api.loopback_peer import PROC_TCP_TABLES, find_connection_uids, find_loopback_peer, get_tcp_endpoints

NOBODY = pwd.getpwnam("nobody").pw_uid


Address = tuple[socket.AddressFamily, str]


@contextmanager
def connection_pair(listening: Address, to: Address, uid: int) -> Iterator[list[socket.socket]]:
    """Returns both ends of a connection: first that of the server, then that of the user."""
    with socket.socket(listening[0]) as listener:
        listener.bind((listening[1], 0))
        listener.listen()
        with acting_as(uid):
            theirs = socket.socket(to[0])
        with theirs:
            theirs.connect((to[1], listener.getsockname()[1]))
            ours, _ = listener.accept()
            with ours:
                yield [ours, theirs]


IPV4, IPV6 = (socket.AF_INET, "127.0.0.1"), (socket.AF_INET6, "::1")
MAPPED = (socket.AF_INET6, "::ffff:127.0.0.1")


@pytest.mark.needs("IPv6")
@pytest.mark.parametrize("uid", [os.getuid(), pytest.param(NOBODY, marks=pytest.mark.needs("root"))], ids=["own", "other"])
@pytest.mark.parametrize(("listening", "to"), [(IPV4, IPV4), (IPV6, IPV6), (IPV4, MAPPED)], ids=["IPv4", "IPv6", "IPv4 by IPv6"])
def test_local_tcp_connection_is_attributed_to_its_user(listening: Address, to: Address, uid: int) -> None:
    """This is the user who created the socket, for IPv4 and IPv6."""
    with connection_pair(listening, to, uid) as (ours, _):
        assert find_loopback_peer(get_tcp_endpoints(ours)) == LoopbackPeer(uid)


@pytest.mark.needs("root")
def test_closed_client_socket_has_no_user() -> None:
    """The kernel's table wrongly shows root as the owner of such a socket."""
    with connection_pair(IPV4, IPV4, NOBODY) as (ours, theirs):
        theirs.close()
        assert ours.recv(1) == b""
        assert find_loopback_peer(get_tcp_endpoints(ours)) == LoopbackPeer(None)


def test_reset_connection_has_no_user() -> None:
    """The connection may have been reset before the server checked it."""
    with connection_pair(IPV4, IPV4, os.getuid()) as (ours, theirs):
        theirs.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        theirs.close()
        with pytest.raises(ConnectionResetError):
            ours.recv(1)
        assert find_loopback_peer(get_tcp_endpoints(ours)) == LoopbackPeer(None)


def test_table_lines_of_other_connections_are_ignored() -> None:
    """These are lines with another port or another state, and sockets without a process."""
    line = "  0: 0100007F:{port} 0100007F:1D38 {state} 00000000:00000000 00:00000000 00000000  1000        0 {inode} 1 0\n"
    here, there = ("127.0.0.1", 0xABCD), ("127.0.0.1", 0x1D38)

    def uids(port: str = "ABCD", state: str = "01", inode: str = "4711") -> list[int]:
        table = "  sl  local_address rem_address\n" + line.format(port=port, state=state, inode=inode)
        return find_connection_uids(table.encode(), here, there)

    assert uids() == [1000]
    assert uids(port="ABCE") == uids(state="06") == uids(inode="0") == []


def test_connection_tables_are_read_from_proc_self() -> None:
    """ssod's unit has ProcSubset=pid, so /proc contains only processes."""
    assert all(str(table).startswith("/proc/self/") for table in PROC_TCP_TABLES)
