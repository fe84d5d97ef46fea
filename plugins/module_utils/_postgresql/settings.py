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
LOOPBACK_ADDRESSES = {"localhost", "::1", ""}
# Settings of the role that another file may override without harm to SSO servers.
OVERRIDABLE_PG_SETTINGS = {"ssl_min_protocol_version", "max_connections"}
# Settings of the role that a variable can change. The role has a fixed value for every other setting.
ROLE_VARIABLE_BY_PG_SETTING = {
    "port": "sso_database_port",
    "listen_addresses": "sso_database_listen",
    "max_connections": "sso_database_max_connections",
}
POSTGRES_REFUSAL = "this PostgreSQL cannot hold the SSO database as it is"
SEPARATE_PG_CLUSTER_HINT = "make a PostgreSQL cluster of its own for the SSO database (Debian: pg_createcluster), and name it in sso_database_cluster"


@dataclasses.dataclass(frozen=True)
class PostgresConfigLine:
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
class PostgresState:
    """The state of a running PostgreSQL, and when its files changed. Times are seconds since 1970."""

    effective: dict[str, str]  # all settings of ours, and some others
    needs_restart: frozenset[str]  # the names of settings that change only with a restart
    lines: tuple[PostgresConfigLine, ...]  # from all files, in their order of priority: the last line with a name counts
    databases: frozenset[str]
    loaded_at: float  # when it last read its files
    now: float
    changed: dict[str, float]  # when each of its files was last changed
    trusts_our_ca: bool = False  # whether the present ssl_ca_file contains the environment's CA
    port_is_taken: bool = False  # whether another program uses the new port of PostgreSQL
    name_is_taken: bool = False  # whether another program has tables in a database with the name of ours


@dataclasses.dataclass(frozen=True)
class DesiredPostgresSettings:
    """Our settings, the file for them, and the name of the SSO database."""

    settings: dict[str, str]
    file: str
    database: str


def _line_overrides_our_setting(line: PostgresConfigLine, ours: PostgresConfigLine | None, state: PostgresState, desired: DesiredPostgresSettings) -> bool:
    """Whether a line overrides ours, or will do so when ours is written."""
    if ours is not None:
        return state.lines.index(line) > state.lines.index(ours)
    is_later_file = os.path.dirname(line.file) == os.path.dirname(desired.file) and line.file > desired.file
    return line.is_from_alter_system or is_later_file


def find_overriding_config_lines(state: PostgresState, desired: DesiredPostgresSettings) -> dict[str, PostgresConfigLine]:
    """The lines in other files that override one of our settings."""
    overrides = {}
    for name, value in desired.settings.items():
        lines = [line for line in state.lines if line.name == name]
        ours = next((line for line in reversed(lines) if line.file == desired.file), None)
        others = [line for line in lines if line.file != desired.file and _line_overrides_our_setting(line, ours, state, desired)]
        if others and others[-1].value != value:
            overrides[name] = others[-1]
    return overrides


def _is_harmful_pg_override(line: PostgresConfigLine, state: PostgresState) -> bool:
    if line.name == "listen_addresses":
        return all(each.strip() in LOOPBACK_ADDRESSES or each.strip().startswith("127.") for each in line.value.split(","))
    if line.name == "ssl_ca_file":
        return not state.trusts_our_ca
    return line.name not in OVERRIDABLE_PG_SETTINGS


def _overridden_setting_error(line: PostgresConfigLine, ours: str) -> str:
    remove = f"ALTER SYSTEM RESET {line.name}" if line.is_from_alter_system else "remove that line"
    variable = f", or set {ROLE_VARIABLE_BY_PG_SETTING[line.name]} to it" if line.name in ROLE_VARIABLE_BY_PG_SETTING else f", or {SEPARATE_PG_CLUSTER_HINT}"
    return f"{line} overrides {line.name} = '{ours}', which every SSO server needs: {remove}{variable}"


def shared_pg_cluster_errors(state: PostgresState, desired: DesiredPostgresSettings) -> list[str]:
    """What other programs would lose when our settings take effect for the first time."""
    others = sorted(state.databases - {"postgres", desired.database})
    if not others or any(line.file == desired.file for line in state.lines):
        return []
    prefix = f"this PostgreSQL has other databases ({', '.join(others)})"
    current, ours, errors = state.effective, desired.settings, []
    if current["port"] != ours["port"]:
        errors.append(
            f"{prefix}, whose programs use port {current['port']}: set sso_database_port to {current['port']} for all hosts, or {SEPARATE_PG_CLUSTER_HINT}"
        )
    if int(current["max_connections"]) > int(ours["max_connections"]):
        errors.append(f"{prefix}, and takes {current['max_connections']} connections: set sso_database_max_connections to that number or a higher one")
    if current["ssl"] == "on" and current["ssl_cert_file"] not in DEBIAN_DEFAULT_CERTIFICATES | {ours["ssl_cert_file"]}:
        errors.append(
            f"{prefix}, whose programs see the certificate {current['ssl_cert_file']}, and PostgreSQL can use only one: {SEPARATE_PG_CLUSTER_HINT};"
            " or remove ssl_cert_file from its settings, if no program needs it"
        )
    if current["ssl"] == "on" and current["ssl_ca_file"] not in {"", ours["ssl_ca_file"]}:
        errors.append(
            f"{prefix}, whose programs may log in with certificates of {current['ssl_ca_file']}, and PostgreSQL can use only one such file:"
            f" {SEPARATE_PG_CLUSTER_HINT}; or remove ssl_ca_file from its settings, if no program needs it"
        )
    return errors


def postgres_settings_errors(state: PostgresState, desired: DesiredPostgresSettings) -> list[str]:
    """Every reason why this PostgreSQL cannot have the SSO database in its present state."""
    errors = [
        _overridden_setting_error(line, desired.settings[name])
        for name, line in find_overriding_config_lines(state, desired).items()
        if _is_harmful_pg_override(line, state)
    ]
    if state.port_is_taken:
        errors.append(f"port {desired.settings['port']} belongs to another program on this host (ss -ltnp): set another sso_database_port for all hosts")
    if state.name_is_taken:
        errors.append(f"the database {desired.database} exists and has tables of another program, which would lose its access: {SEPARATE_PG_CLUSTER_HINT}")
    return errors + shared_pg_cluster_errors(state, desired)


def postgres_settings_warnings(state: PostgresState, desired: DesiredPostgresSettings) -> list[str]:
    """Settings that have no effect, but do no harm."""
    line = find_overriding_config_lines(state, desired).get("max_connections")
    return [] if line is None else [f"{line} overrides sso_database_max_connections ({desired.settings['max_connections']})"]


def settings_needing_restart(state: PostgresState, desired: DesiredPostgresSettings) -> list[str]:
    """Our settings that need a restart. Settings that other people have changed are ignored."""
    ours = desired.settings.keys() - find_overriding_config_lines(state, desired).keys()
    return sorted(name for name in ours & state.needs_restart if state.effective[name] != desired.settings[name])


def files_needing_reload(state: PostgresState) -> list[str]:
    """The files that have changed since PostgreSQL read them. If the clock was set back in between, this is unknown, so it returns all
    files.
    """
    return sorted(file for file, changed in state.changed.items() if changed > state.loaded_at or state.loaded_at > state.now)


def is_settings_file_ignored(state: PostgresState, desired: DesiredPostgresSettings) -> bool:
    """Whether PostgreSQL does not read our file."""
    return not any(line.file == desired.file for line in state.lines)


def parse_postgres_state(row: dict[str, t.Any], now: float, changed: dict[str, float]) -> PostgresState:
    """Create a `PostgresState` from the answer to the module's query. It lacks the last three fields, which need a check on the host."""
    lines = [PostgresConfigLine(each["file"], each["line"], each["name"], each["value"] or "") for each in row["lines"] or [] if each["name"]]
    return PostgresState(
        effective={each["name"]: each["value"] or "" for each in row["settings"]},
        needs_restart=frozenset(each["name"] for each in row["settings"] if each["context"] == "postmaster"),
        lines=tuple(lines),
        databases=frozenset(row["databases"]),
        loaded_at=row["loaded"],
        now=now,
        changed=changed,
    )
