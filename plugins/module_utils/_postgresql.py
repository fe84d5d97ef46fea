# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""Decides which settings a running PostgreSQL has not read yet, and what prevents it from having the SSO database. It sends no queries."""

from __future__ import annotations

import dataclasses
import os
import typing as t

# Certificates from Debian's packages. No program relies on them.
DEBIAN_DEFAULT_CERTIFICATES = {"", "/etc/ssl/certs/ssl-cert-snakeoil.pem", "server.crt"}
LOOPBACK = {"localhost", "::1", ""}
# Settings of the role that another file may override without harm to SSO servers.
OVERRIDABLE_SETTINGS = {"ssl_min_protocol_version", "max_connections"}
# Settings of the role that a variable can change. The role has a fixed value for every other setting.
ROLE_VARIABLES = {
    "port": "sso_database_port",
    "listen_addresses": "sso_database_listen",
    "max_connections": "sso_database_max_connections",
}
SEPARATE_CLUSTER_HINT = "make a PostgreSQL cluster of its own for the SSO database (pg_createcluster), and name it in sso_database_cluster"


@dataclasses.dataclass(frozen=True)
class ConfigLine:
    """One setting in one of PostgreSQL's files."""

    file: str
    number: int
    name: str
    value: str

    @property
    def is_from_alter_system(self) -> bool:
        return os.path.basename(self.file) == "postgresql.auto.conf"

    def __str__(self) -> str:
        return f"{self.name} = '{self.value}' ({'ALTER SYSTEM' if self.is_from_alter_system else f'{self.file} line {self.number}'})"


@dataclasses.dataclass(frozen=True)
class ServerState:
    """The state of a running PostgreSQL, and when its files changed. Times are seconds since 1970."""

    effective: dict[str, str]  # all settings of ours, and some others
    needs_restart: frozenset[str]  # the names of settings that change only with a restart
    lines: tuple[ConfigLine, ...]  # from all files, in their order of priority: the last line with a name counts
    databases: frozenset[str]
    loaded_at: float  # when it last read its files
    now: float
    changed: dict[str, float]  # when each of its files was last changed
    trusts_our_ca: bool = False  # whether the present ssl_ca_file contains the environment's CA
    port_is_taken: bool = False  # whether another program uses the new port of PostgreSQL
    name_is_taken: bool = False  # whether another program has tables in a database with the name of ours


@dataclasses.dataclass(frozen=True)
class DesiredSettings:
    """Our settings, the file for them, and the name of the SSO database."""

    settings: dict[str, str]
    file: str
    database: str


def _takes_precedence(line: ConfigLine, ours: ConfigLine | None, state: ServerState, desired: DesiredSettings) -> bool:
    """Whether a line overrides ours, or will do so when ours is written."""
    if ours is not None:
        return state.lines.index(line) > state.lines.index(ours)
    is_later_file = os.path.dirname(line.file) == os.path.dirname(desired.file) and line.file > desired.file
    return line.is_from_alter_system or is_later_file


def find_overrides(state: ServerState, desired: DesiredSettings) -> dict[str, ConfigLine]:
    """The lines in other files that override one of our settings."""
    overrides = {}
    for name, value in desired.settings.items():
        lines = [line for line in state.lines if line.name == name]
        ours = next((line for line in reversed(lines) if line.file == desired.file), None)
        others = [line for line in lines if line.file != desired.file and _takes_precedence(line, ours, state, desired)]
        if others and others[-1].value != value:
            overrides[name] = others[-1]
    return overrides


def _is_harmful(line: ConfigLine, state: ServerState) -> bool:
    if line.name == "listen_addresses":
        return all(each.strip() in LOOPBACK or each.strip().startswith("127.") for each in line.value.split(","))
    if line.name == "ssl_ca_file":
        return not state.trusts_our_ca
    return line.name not in OVERRIDABLE_SETTINGS


def _override_error(line: ConfigLine, ours: str) -> str:
    remove = f"ALTER SYSTEM RESET {line.name}" if line.is_from_alter_system else "remove that line"
    variable = f", or set {ROLE_VARIABLES[line.name]} to it" if line.name in ROLE_VARIABLES else f", or {SEPARATE_CLUSTER_HINT}"
    return f"{line} overrides {line.name} = '{ours}', which every SSO server needs: {remove}{variable}"


def shared_cluster_errors(state: ServerState, desired: DesiredSettings) -> list[str]:
    """What other programs would lose when our settings take effect for the first time."""
    others = sorted(state.databases - {"postgres", desired.database})
    if not others or any(line.file == desired.file for line in state.lines):
        return []
    prefix = f"this PostgreSQL has other databases ({', '.join(others)})"
    current, ours, errors = state.effective, desired.settings, []
    if current["port"] != ours["port"]:
        errors.append(
            f"{prefix}, whose programs use port {current['port']}: set sso_database_port to {current['port']} for all hosts, or {SEPARATE_CLUSTER_HINT}"
        )
    if int(current["max_connections"]) > int(ours["max_connections"]):
        errors.append(f"{prefix}, and takes {current['max_connections']} connections: set sso_database_max_connections to that number or a higher one")
    if current["ssl"] == "on" and current["ssl_cert_file"] not in DEBIAN_DEFAULT_CERTIFICATES | {ours["ssl_cert_file"]}:
        errors.append(
            f"{prefix}, whose programs see the certificate {current['ssl_cert_file']}, and PostgreSQL can use only one: {SEPARATE_CLUSTER_HINT};"
            " or remove ssl_cert_file from its settings, if no program needs it"
        )
    if current["ssl"] == "on" and current["ssl_ca_file"] not in {"", ours["ssl_ca_file"]}:
        errors.append(
            f"{prefix}, whose programs may log in with certificates of {current['ssl_ca_file']}, and PostgreSQL can use only one such file:"
            f" {SEPARATE_CLUSTER_HINT}; or remove ssl_ca_file from its settings, if no program needs it"
        )
    return errors


def settings_errors(state: ServerState, desired: DesiredSettings) -> list[str]:
    """Every reason why this PostgreSQL cannot have the SSO database in its present state."""
    errors = [_override_error(line, desired.settings[name]) for name, line in find_overrides(state, desired).items() if _is_harmful(line, state)]
    if state.port_is_taken:
        errors.append(f"port {desired.settings['port']} belongs to another program on this host (ss -ltnp): set another sso_database_port for all hosts")
    if state.name_is_taken:
        errors.append(f"the database {desired.database} exists and has tables of another program, which would lose its access: {SEPARATE_CLUSTER_HINT}")
    return errors + shared_cluster_errors(state, desired)


def settings_warnings(state: ServerState, desired: DesiredSettings) -> list[str]:
    """Settings that have no effect, but do no harm."""
    line = find_overrides(state, desired).get("max_connections")
    return [] if line is None else [f"{line} overrides sso_database_max_connections ({desired.settings['max_connections']})"]


def settings_needing_restart(state: ServerState, desired: DesiredSettings) -> list[str]:
    """Our settings that need a restart. Settings that other people have changed are ignored."""
    ours = desired.settings.keys() - find_overrides(state, desired).keys()
    return sorted(name for name in ours & state.needs_restart if state.effective[name] != desired.settings[name])


def files_needing_reload(state: ServerState) -> list[str]:
    """The files that have changed since PostgreSQL read them. If the clock was set back in between, this is unknown, so it returns all
    files.
    """
    return sorted(file for file, changed in state.changed.items() if changed > state.loaded_at or state.loaded_at > state.now)


def is_file_ignored(state: ServerState, desired: DesiredSettings) -> bool:
    """Whether PostgreSQL does not read our file."""
    return not any(line.file == desired.file for line in state.lines)


def parse_state(row: dict[str, t.Any], now: float, changed: dict[str, float]) -> ServerState:
    """Create a `ServerState` from the answer to the module's query. It lacks the last three fields, which need a check on the host."""
    lines = [ConfigLine(each["file"], each["line"], each["name"], each["value"] or "") for each in row["lines"] or [] if each["name"]]
    return ServerState(
        effective={each["name"]: each["value"] or "" for each in row["settings"]},
        needs_restart=frozenset(each["name"] for each in row["settings"] if each["context"] == "postmaster"),
        lines=tuple(lines),
        databases=frozenset(row["databases"]),
        loaded_at=row["loaded"],
        now=now,
        changed=changed,
    )
