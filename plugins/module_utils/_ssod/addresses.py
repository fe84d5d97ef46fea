# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""Finds out, on a host, which addresses it uses, and whether a new address works from there."""

from __future__ import annotations

import ipaddress
import os
import socket
import ssl
import typing as t
from urllib.parse import urlsplit

from ansible_collections.holdfast.sso.plugins.module_utils._host.ports import NO_ADDRESS, probe_port, split_address
from ansible_collections.holdfast.sso.plugins.module_utils._ssod.host_state import CONFIG, find_lines

CA_FILES = ("/etc/ssod/tls/ca.pem", "/etc/ssoctl/tls/ca.pem")
HANDSHAKE_SECONDS = 15
CERTIFICATE_HAS_EXPIRED = 10  # the code of OpenSSL
NO_LISTENER = "nothing listens there"


class AddressChange(t.NamedTuple):
    """An address that a run would give to this host in place of another one. Both are HOST:PORT."""

    old: str
    new: str
    server: str = ""  # the host whose certificate must be shown there. Empty for the database
    is_required: bool = False  # this host cannot work without it, so it must work even if the old address does not
    listens_later: bool = False  # the run itself makes the service listen there
    exists_later: bool = False  # the run itself creates the address or opens its firewall, so only the name can be checked
    variable: str = ""  # the one that sets the address, unless that is sso_address or sso_database_host


class Listener(t.NamedTuple):
    """Where a service of this host would listen, and the `address` at which it must be reached. Neither has a port."""

    variable: str  # the one that names the `hosts`
    hosts: t.Sequence[str]
    address: str
    has_remote_users: bool


def find_listener_problem(listener: Listener) -> str:
    """Why the service could not be reached at its address, or an empty text. Behind NAT, the address is not this host's, and passes."""
    if "*" in listener.hosts or "::" in listener.hosts:
        return ""
    bound = {address[0] for host in listener.hosts for _family, address in _resolve(host)}
    wanted = {address[0] for _family, address in _resolve(listener.address) if leads_to_this_host(address[0])}
    usable = bound
    # Debian maps a host's own name to 127.0.1.1. With an address such as localhost, the other hosts use a tunnel.
    if listener.has_remote_users and listener.address not in ("localhost", *filter(_is_loopback, wanted)):
        usable, wanted = ({each for each in addresses if not _is_loopback(each)} for addresses in (bound, wanted))
    is_covered = any(each in bound or (":" not in each and "0.0.0.0" in bound) for each in wanted)  # noqa: S104
    if usable and (is_covered or not wanted):
        return ""
    return (
        f"{listener.variable} means {', '.join(sorted(bound)) or 'no address'} there, so nobody would reach the service at {listener.address}."
        f" Next: write the host's IP address into {listener.variable}, or remove the variable"
    )


def _is_loopback(address: str) -> bool:
    return ipaddress.ip_address(address).is_loopback


def find_problem(change: AddressChange, ca_file: str | None) -> str:
    """Why the new address must not replace the old one, or "". With `ca_file`, a server must show its certificate."""
    if not _resolve(split_address(change.new)[0]):
        return NO_ADDRESS
    if change.exists_later:
        return ""
    problem = _connect(change.new, change.server, ca_file)
    if not problem or (problem == NO_LISTENER and change.listens_later):
        return ""
    if change.is_required and problem != NO_LISTENER:
        return problem
    # The service may be stopped, or a firewall may never have let this host through.
    does_old_address_work = not _connect(change.old, change.server, ca_file)
    return problem if does_old_address_work else ""


def find_ca_file() -> str | None:
    return next((path for path in CA_FILES if os.path.exists(path)), None)


def read_configured_addresses(config: str = CONFIG) -> dict[str, str]:
    """The `address`, `listen` and `database` of ssod.toml, each as HOST:PORT. What the file lacks is empty."""

    def setting(key: str) -> str:
        return next((line.split('"')[1] for line in find_lines(config, f'{key} *= *"')), "")

    try:
        database = urlsplit(setting("url")).netloc.rpartition("@")[2]
    except ValueError:  # the URL of an external database may have several hosts
        database = ""
    return {"address": setting("address"), "listen": setting("listen"), "database": database}


def find_configured_hosts(configured: t.Iterable[str]) -> list[str]:
    """The HOST of each HOST:PORT at which a machine answers."""
    return [host for host, port in map(split_address, configured) if host and not probe_port(host, port, "tcp")]


def leads_to_this_host(name: str) -> bool:
    """Whether the name or address is one of this host's own. Only such an address can be bound."""
    for family, address in _resolve(name):
        try:
            with socket.socket(family) as probe:
                probe.bind(address)
        except OSError:
            continue
        return True
    return False


def _resolve(name: str) -> list[tuple[socket.AddressFamily, t.Any]]:
    try:
        return [(each[0], each[4]) for each in socket.getaddrinfo(name, 0, type=socket.SOCK_STREAM)]
    except (OSError, UnicodeError):
        return []


def _connect(address: str, server: str, ca_file: str | None) -> str:
    """Why the service does not answer at this address, or an empty text."""
    host, port = split_address(address)
    if reason := probe_port(host, port, "tcp"):
        return reason
    try:
        with socket.create_connection((host, port), HANDSHAKE_SECONDS) as connection:
            if server and ca_file:
                context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
                context.verify_flags |= getattr(ssl, "VERIFY_X509_PARTIAL_CHAIN", 0)  # your own CA may be an intermediate one
                context.load_verify_locations(ca_file)
                context.wrap_socket(connection, server_hostname=server).close()
    except ConnectionRefusedError:
        return NO_LISTENER
    except OSError as error:
        if getattr(error, "verify_code", None) != CERTIFICATE_HAS_EXPIRED:  # the run renews such a certificate
            return f"{server or 'the database'} does not answer there ({getattr(error, 'verify_message', None) or error})"
    return ""
