# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""Finds out whether a firewall lets this host reach a port of another one. No program must listen there."""

from __future__ import annotations

import errno
import socket
import typing as t
from concurrent.futures import ThreadPoolExecutor

PROBE_SECONDS = 3.5  # Linux repeats a lost SYN after 1 s and after 3 s
MAX_PARALLEL_PROBES = 128
# Python's socket module lacks IP_RECVERR and IPV6_RECVERR.
RECEIVE_ERRORS = {socket.AF_INET: (socket.IPPROTO_IP, 11), socket.AF_INET6: (socket.IPPROTO_IPV6, 25)}
NO_ADDRESS = "this name has no address there"
REJECTED = "a firewall rejects it"
REASONS: dict[int | None, str] = {errno.EACCES: REJECTED, errno.EPERM: REJECTED, errno.EHOSTUNREACH: f"{REJECTED}, or no host has this address"}


def split_address(address: str | None) -> tuple[str, int]:
    """The host and the port. The host is empty if the address is not HOST:PORT."""
    host, _colon, port = (address or "").rpartition(":")
    return (host.strip("[]"), int(port)) if port.isdecimal() else ("", 0)


def probe_ports(probes: t.Sequence[t.Mapping[str, t.Any]]) -> list[str]:
    """For each `host`, `port` and `protocol`, why the port is closed. An empty text means that it is open."""
    with ThreadPoolExecutor(MAX_PARALLEL_PROBES) as pool:
        return list(pool.map(lambda each: probe_port(each["host"], each["port"], each["protocol"]), probes))


def probe_port(host: str, port: int, protocol: str) -> str:
    """One open address of a name is enough, because clients try all of them."""
    try:
        addresses = socket.getaddrinfo(host, port, type=socket.SOCK_DGRAM if protocol == "udp" else socket.SOCK_STREAM)
    except (OSError, UnicodeError):
        return NO_ADDRESS
    reasons = []
    for family, kind, _protocol, _name, address in addresses:
        try:
            with socket.socket(family, kind) as connection:
                reasons.append((_probe_udp if protocol == "udp" else _probe_tcp)(connection, address))
        except OSError as error:
            reasons.append(REASONS.get(error.errno, str(error.strerror).lower()))
        if not reasons[-1]:
            return ""
    return reasons[0]


def _probe_tcp(connection: socket.socket, address: t.Any) -> str:
    """A host without a listener answers with a reset, and a firewall with ICMP. Both may raise the same error, but only ICMP is queued."""
    connection.setsockopt(*RECEIVE_ERRORS[connection.family], 1)
    connection.settimeout(PROBE_SECONDS)
    try:
        connection.connect(address)
    except socket.timeout:
        return "nothing answers"
    except ConnectionRefusedError:
        connection.setblocking(False)
        try:
            connection.recvmsg(1, 512, socket.MSG_ERRQUEUE)
        except BlockingIOError:
            return ""
        return REJECTED
    return ""


def _probe_udp(connection: socket.socket, address: t.Any) -> str:
    """Only a firewall that says so is found. A listener is as silent as a firewall that drops packets."""
    connection.settimeout(0.2)
    connection.connect(address)
    connection.send(b"")
    try:
        connection.recv(1)
    except (socket.timeout, ConnectionRefusedError):
        return ""
    return ""
