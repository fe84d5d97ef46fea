# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Lists the servers that this control node can ask, and remembers for one run of Ansible which of them have failed."""

import contextlib
import functools
import hashlib
import os
import pathlib
import time
import typing as t
from urllib.parse import urlsplit

from ansible.errors import AnsibleError
from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError

DEFAULT_PORT = 7443


class Address(t.NamedTuple):
    """`name` must be in the server's certificate."""

    host: str
    port: int
    name: str

    def __str__(self) -> str:
        place = f"[{self.host}]:{self.port}" if ":" in self.host else f"{self.host}:{self.port}"
        return place if self.name == self.host else f"{self.name} ({place})"


class Endpoint(t.NamedTuple):
    """One way to a server. Its address is computed on demand, because the variables of a host take long to load."""

    label: str
    find_address: t.Callable[[], Address | None]


def parse_address(text: str, name: str = "") -> Address:
    with contextlib.suppress(ValueError):
        parts = urlsplit(f"//{text}")
        if parts.hostname and parts.netloc == text:
            return Address(parts.hostname, parts.port or DEFAULT_PORT, name or parts.hostname)
    raise SsodError("invalid-value", f"'{text}' is not the address of an SSO server", "write HOST or HOST:PORT, and an IPv6 address in [ ]")


def list_endpoints(servers: t.Sequence[str], groups: t.Mapping[str, t.Sequence[str]], hostvars: t.Mapping[str, t.Any]) -> list[Endpoint]:
    """`servers` are hosts of the inventory, or addresses. Without any, they are the group sso_servers.

    A control node may reach a host only at the address that the servers use among themselves, or only at the one for ssh.
    """
    endpoints = []
    for server in servers or groups.get("sso_servers", ()):
        if server in groups.get("all", ()):
            variables = functools.cache(functools.partial(hostvars.__getitem__, server))
            endpoints += [Endpoint(f"{server} {find.__name__}", functools.partial(find, server, variables)) for find in (_peer_address, _ssh_address)]
        else:
            endpoints.append(Endpoint(server, functools.partial(parse_address, server)))
    if not endpoints:
        raise SsodError(
            "no-servers",
            "the inventory has no host in the group sso_servers",
            "add the inventory of Holdfast with a second -i, or list the servers in the variable sso_lookup_servers",
        )
    return endpoints


def _peer_address(server: str, variables: t.Callable[[], t.Mapping[str, t.Any]]) -> Address | None:
    try:
        address = variables().get("sso_address")
    except AnsibleError:  # it needs facts, which were not gathered
        return None
    return parse_address(address, server) if isinstance(address, str) and address else None


def _ssh_address(server: str, variables: t.Callable[[], t.Mapping[str, t.Any]]) -> Address:
    peer = _peer_address(server, variables)
    port = peer.port if peer else int(variables().get("sso_port", DEFAULT_PORT))
    return Address(str(variables().get("ansible_host", server)).strip("[]"), port, server)


class FailureLog:
    """Ansible runs each task in a new process. So a failure is an empty file in `directory`, which Ansible removes after the run."""

    def __init__(self, directory: str) -> None:
        self._directory = pathlib.Path(directory, "holdfast-failed-servers")

    def record(self, endpoint: Endpoint) -> None:
        with contextlib.suppress(OSError):  # the next lookup then waits for this server again
            self._directory.mkdir(exist_ok=True)
            (self._directory / _file_name(endpoint)).touch()

    def seconds_since(self, endpoint: Endpoint) -> float | None:
        """None if it has not failed."""
        try:
            return time.time() - (self._directory / _file_name(endpoint)).stat().st_mtime
        except OSError:
            return None

    def in_order(self, endpoints: t.Iterable[Endpoint]) -> list[Endpoint]:
        """Those that have failed come last, and the latest failure at the very end."""
        try:
            times = {each.name: each.stat().st_mtime_ns for each in os.scandir(self._directory)}
        except OSError:
            return list(endpoints)
        return sorted(endpoints, key=lambda each: times.get(_file_name(each), 0))


def _file_name(endpoint: Endpoint) -> str:
    return hashlib.sha256(endpoint.label.encode()).hexdigest()
