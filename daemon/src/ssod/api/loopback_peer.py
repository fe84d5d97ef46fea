"""Identifies the user at the other end of a TCP connection from this host, through the kernel's table of sockets.

For a unix socket, the kernel names the user at the other end. For TCP it does not, but a table in /proc names the user of each
socket in this network namespace. This identifies the user of a browser, and the person behind `ssh -L`, because sshd connects as
that user.
"""

import socket
import struct
from contextlib import suppress
from ipaddress import IPv4Address, IPv6Address, ip_address
from pathlib import Path

from ssod.api.connection_peer import LoopbackPeer

# Do not use /proc/net: ssod's unit sets ProcSubset=pid, and then /proc contains only processes.
PROC_TCP_TABLES = (Path("/proc/self/net/tcp"), Path("/proc/self/net/tcp6"))
PROC_TCP_ESTABLISHED = "01"


TcpEndpoints = tuple[tuple[str, int], tuple[str, int]]


def get_tcp_endpoints(connection: socket.socket) -> TcpEndpoints | None:
    """The remote and the local end, each as address and port. None if the connection has ended."""
    try:
        return connection.getpeername()[:2], connection.getsockname()[:2]
    except OSError:
        return None


def find_loopback_peer(endpoints: TcpEndpoints | None) -> LoopbackPeer:
    """The user at the other end. None if the kernel names no user, or several. Blocks for 0.1 s if there are 20,000 sockets."""
    uids: set[int] = set()
    with suppress(OSError):  # on an error, no user is named
        uids = (
            {uid for table in PROC_TCP_TABLES for uid in find_connection_uids(table.read_bytes(), *endpoints)}
            if endpoints is not None
            else uids
        )
    return LoopbackPeer(uids.pop() if len(uids) == 1 else None)


def find_connection_uids(table: bytes, local: tuple[str, int], remote: tuple[str, int]) -> list[int]:
    """The users of the sockets with this connection, from the text of such a table."""
    uids = []
    for local_address, remote_address in zip(_proc_tcp_addresses(*local), _proc_tcp_addresses(*remote), strict=True):
        # Search the text as a whole and not line by line, because a busy host has tens of thousands of lines.
        _unused, _unused, rest = table.partition(f" {local_address} {remote_address} {PROC_TCP_ESTABLISHED} ".encode())
        uid, inode = rest.split(maxsplit=6)[3:6:2] if rest else ("0", "0")
        # A closed socket can still be listed, with uid 0 and inode 0. It does not belong to root.
        if int(inode) != 0:
            uids.append(int(uid))
    return uids


def _proc_tcp_addresses(host: str, port: int) -> list[str]:
    """The address and port as in the tables. An IPv4 address has two forms, because IPv6 sockets can have IPv4 connections too."""
    address = ip_address(host)
    addresses = [address.packed, IPv6Address(f"::ffff:{address}").packed] if isinstance(address, IPv4Address) else [address.packed]
    return [f"{_address_as_hex_words(packed)}:{port:04X}" for packed in addresses]


def _address_as_hex_words(packed: bytes) -> str:
    """The address as 32-bit words in the byte order of this machine."""
    return "".join(f"{word:08X}" for word in struct.unpack(f"={len(packed) // 4}I", packed))
