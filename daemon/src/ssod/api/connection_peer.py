"""Who is at the other end of a connection, as the kernel or the certificate says."""

import socket
import time
from typing import NamedTuple

from ssod.system.peer_process import get_peer_credentials, get_peer_groups, get_peer_unit
from ssod.system.tls import TlsPeer


class UnixPeer(NamedTuple):
    """The process that connected, as identified by the kernel. `groups` are its primary and supplementary groups. `unit` is
    its system unit, if that is known.
    """

    uid: int
    groups: frozenset[int] = frozenset()
    unit: str | None = None


class LoopbackPeer(NamedTuple):
    """The user who connected over TCP from this host, as identified by the kernel. None if that is unknown."""

    uid: int | None


Peer = UnixPeer | TlsPeer | LoopbackPeer


def identify_unix_peer(connection: socket.socket) -> UnixPeer:
    pid, uid, gid = get_peer_credentials(connection)
    try:
        unit = get_peer_unit(connection, pid, time.clock_gettime(time.CLOCK_BOOTTIME))
    except OSError:  # the process has ended, or /proc hides it
        unit = None
    return UnixPeer(uid, get_peer_groups(connection) | {gid}, unit)
