"""Asks this member's check of the cluster what would prevent a failover. Neither ssod nor the caller may ask Pacemaker itself."""

import socket
from collections.abc import Sequence
from pathlib import Path

import msgspec

from ssod.cli.common.client import SocketTransport
from ssod.cli.common.session import CliSession
from ssod.cli.fast.fastpath import DEFAULT_SOCKET
from ssod.schemas.status import ThisServer

CLUSTER_CHECK_SOCKET = "/run/sso-cluster-check.sock"
CLUSTER_CHECK_TIMEOUT = 8.0  # seconds. NRPE waits for 10


class Obstacle(msgspec.Struct, frozen=True):
    kind: str
    text: str


def read_cluster_obstacles(session: CliSession, server: ThisServer) -> list[Obstacle]:
    """Return what would prevent a failover. The list is empty unless the server is a cluster member, and runs on this host."""
    is_local = isinstance(session.transport, SocketTransport) and session.socket == Path(DEFAULT_SOCKET)
    return (
        ask_cluster_check(CLUSTER_CHECK_SOCKET) if is_local and server.managed_by == "cluster" and server.may_become_master else []
    )


def ask_cluster_check(path: str) -> list[Obstacle]:
    try:
        with socket.socket(socket.AF_UNIX) as connection:
            connection.settimeout(CLUSTER_CHECK_TIMEOUT)
            connection.connect(path)
            return msgspec.json.decode(b"".join(iter(lambda: connection.recv(65536), b"")), type=list[Obstacle])
    except (OSError, msgspec.DecodeError) as error:
        next_step = "see `systemctl status sso-cluster-check.socket`, or run site.yml"
        return [Obstacle("unknown", f"it is not known whether the cluster could fail over ({error}): {next_step}")]


def lacks_quorum(obstacles: Sequence[Obstacle]) -> bool:
    """Whether the cluster has no quorum. Then the cluster has stopped its database, so nobody must be sent to restore it."""
    return any(each.kind == "quorum" for each in obstacles)
