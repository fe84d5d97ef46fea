#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares the settings that PostgreSQL uses with those in its files, and makes PostgreSQL read the files. Refuses settings that
prevent SSO servers from connecting.
"""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: database_settings
short_description: "Internal: make PostgreSQL use the settings of the SSO database"
version_added: 0.2.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Compares the settings that a running PostgreSQL uses with those in its files. It does not matter who changed the files, or when, so the
    next run completes an interrupted one.
  - The task fails if other settings keep SSO servers out, or if settings of the SSO database would take something away from programs that
    use other databases of this PostgreSQL. The message names the line that is the cause.
  - The module writes no file. The role C(database) uses it on the database's host, as the user C(postgres).
options:
  data_directory:
    description: The data directory of the PostgreSQL cluster. It shows whether PostgreSQL runs, and on which port.
    type: path
    required: true
  binaries:
    description: Directory with C(psql) and C(pg_isready).
    type: path
    required: true
  file:
    description: The file that contains O(settings).
    type: path
    required: true
  settings:
    description: The settings in that file, or those that it will contain.
    type: dict
    required: true
  database:
    description: Name of the SSO database.
    type: str
    required: true
  state:
    description:
      - With V(compared), the module changes nothing. The result is C(changed) if PostgreSQL does not use all settings yet.
      - With V(loaded), the module checks the files and makes PostgreSQL read them, if they have changed. RV(restart) lists the settings
        that still need a restart.
    type: str
    choices: [compared, loaded]
    default: compared
attributes:
  check_mode:
    description: With C(check_mode), the task reports whether it would change something, and changes nothing.
    support: full
  diff_mode:
    description: Shows what changed in diff mode.
    support: none
  idempotent:
    description: A second run with the same options changes nothing.
    support: full
"""

EXAMPLES = r"""
- name: Check whether PostgreSQL uses the configured settings
  holdfast.sso.database_settings:
    data_directory: /var/lib/postgresql/17/main
    binaries: /usr/lib/postgresql/17/bin
    file: /etc/postgresql/17/main/conf.d/holdfast.conf
    settings: {port: 5432, max_connections: 300}
    database: sso
  become: true
  become_user: postgres
"""

RETURN = r"""
running:
  description: Whether PostgreSQL runs and accepts connections. If not, nothing else is returned.
  returned: success
  type: bool
unread:
  description: Files that have changed since PostgreSQL read them.
  returned: when it runs
  type: list
  elements: str
restart:
  description: Settings of O(settings) that need a restart.
  returned: when it runs
  type: list
  elements: str
in_force:
  description: The settings that PostgreSQL uses now, including C(hba_file) and C(ident_file).
  returned: when it runs
  type: dict
encoding:
  description: The default encoding of a new database.
  returned: when it runs
  type: str
databases:
  description: The databases of this PostgreSQL.
  returned: when it runs
  type: list
  elements: str
refusals:
  description: Every reason for a refusal.
  returned: when something is refused
  type: list
  elements: str
"""

import dataclasses
import errno
import glob
import json
import os
import socket
import time
import typing as t

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.holdfast.sso.plugins.module_utils._postgresql import (
    DesiredPostgresSettings,
    PostgresState,
    files_needing_reload,
    is_settings_file_ignored,
    parse_postgres_state,
    postgres_settings_errors,
    postgres_settings_warnings,
    settings_needing_restart,
)

SPEC: dict[str, t.Any] = {
    "data_directory": {"type": "path", "required": True},
    "binaries": {"type": "path", "required": True},
    "file": {"type": "path", "required": True},
    "settings": {"type": "dict", "required": True},
    "database": {"type": "str", "required": True},
    "state": {"type": "str", "choices": ["compared", "loaded"], "default": "compared"},
}
POSTGRES_PATH_SETTINGS = ("config_file", "hba_file", "ident_file", "ssl_cert_file", "ssl_key_file", "ssl_ca_file", "ssl_crl_file")
# The views pg_file_settings, pg_hba_file_rules and pg_ident_file_mappings read the files as they are now.
# For a setting that needs a restart, "could not be applied" is not an error.
POSTGRES_STATE_QUERY = """SELECT json_build_object(
  'settings', (SELECT json_agg(json_build_object('name', name, 'value', setting, 'context', context)) FROM pg_settings WHERE name IN (%s)),
  'lines', (SELECT json_agg(json_build_object('file', sourcefile, 'line', sourceline, 'name', name, 'value', setting) ORDER BY seqno)
            FROM pg_file_settings),
  'faults', (SELECT json_agg(fault) FROM (
     SELECT format('%%s line %%s: %%s', current_setting('hba_file'), line_number, error) FROM pg_hba_file_rules WHERE error IS NOT NULL
     UNION ALL SELECT format('%%s line %%s: %%s', current_setting('ident_file'), line_number, error)
     FROM pg_ident_file_mappings WHERE error IS NOT NULL
     UNION ALL SELECT format('%%s line %%s: %%s: %%s', f.sourcefile, f.sourceline, f.name, f.error)
     FROM pg_file_settings f LEFT JOIN pg_settings s USING (name)
     WHERE f.error IS NOT NULL AND NOT (f.error = 'setting could not be applied' AND s.context = 'postmaster')) AS f (fault)),
  'databases', (SELECT json_agg(datname) FROM pg_database WHERE NOT datistemplate),
  'encoding', (SELECT pg_encoding_to_char(encoding) FROM pg_database WHERE datname = 'template1'),
  'loaded', extract(epoch FROM pg_conf_load_time()))"""
# Whether a database that already has the name of the SSO database belongs to another program: it has tables, but not ours.
FOREIGN_DATABASE_QUERY = """SELECT to_regclass('public.master_key') IS NULL
  AND EXISTS (SELECT FROM pg_tables WHERE schemaname !~ '^pg_' AND schemaname <> 'information_schema')"""
POSTGRES_WAIT_SECONDS = 60.0  # seconds for a start, which may include a recovery, and for a reload
POSTGRES_POLL_SECONDS = 0.1


class PostgreSQL:
    """The server with this data directory."""

    def __init__(self, module: AnsibleModule, data_directory: str, binaries: str) -> None:
        self._module = module
        self._binaries = binaries
        self.data_directory = data_directory

    def _listening_address(self) -> list[str] | None:
        """The address on which PostgreSQL listens now, which its files may no longer contain. None if PostgreSQL does not run."""
        try:
            with open(os.path.join(self.data_directory, "postmaster.pid"), encoding="utf-8") as file:
                lines = file.read().splitlines()
            os.kill(int(lines[0]), 0)
        except (FileNotFoundError, ProcessLookupError):
            return None
        return ["--host", lines[4] or "localhost", "--port", lines[3]]

    def is_running(self, *, must_answer: bool) -> bool:
        """Whether PostgreSQL accepts connections. Wait while it starts. If it does not answer then, `must_answer` makes the module fail."""
        deadline = time.monotonic() + POSTGRES_WAIT_SECONDS
        while time.monotonic() < deadline:
            address = self._listening_address()
            if address is None:
                return False
            if self._module.run_command([os.path.join(self._binaries, "pg_isready"), "--quiet", *address])[0] == 0:
                return True
            time.sleep(POSTGRES_POLL_SECONDS)  # between two checks
        if must_answer:
            self._module.fail_json(msg=f"PostgreSQL runs, but accepted no connection for {POSTGRES_WAIT_SECONDS:g} s: see its log (pg_lsclusters names it)")
        return False  # for example a standby that waits for its primary; its own role handles that

    def query(self, sql: str, database: str = "postgres") -> str:
        """The answer in English, whatever the host's language is."""
        environment = {"LC_ALL": "C.UTF-8", "PGCLIENTENCODING": "UTF8", "PGCONNECT_TIMEOUT": "10"}
        environment["PGOPTIONS"] = "-c lc_messages=C -c statement_timeout=0"
        psql = [os.path.join(self._binaries, "psql"), "-XAtq", "--no-password", "--dbname", database, *(self._listening_address() or [])]
        code, out, err = self._module.run_command([*psql, "--command", sql], environ_update=environment)
        if code != 0:
            self._module.fail_json(
                msg=f"PostgreSQL refuses its own administrator: {err.strip()}. Allow peer authentication for the Unix user postgres"
                " (pg_hba.conf: local all postgres peer), as Debian does"
            )
        return out


def _file_change_times(paths: t.Iterable[str]) -> dict[str, float]:
    """When each file was last changed or renamed. Missing files are left out."""
    times = {}
    for path in paths:
        try:
            times[path] = os.stat(path).st_ctime
        except FileNotFoundError:
            continue
    return times


def _file_contains_file(path: str, part: str) -> bool:
    """Whether a file contains the whole text of another one."""
    try:
        with open(path, encoding="utf-8") as file, open(part, encoding="utf-8") as part_file:
            return part_file.read().strip() in file.read()
    except OSError:
        return False


def _is_port_in_use(port: int) -> bool:
    with socket.socket() as probe:
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind(("", port))
        except OSError as error:
            return error.errno == errno.EADDRINUSE
    return False


def read_postgres_state(postgresql: PostgreSQL, desired: DesiredPostgresSettings) -> tuple[PostgresState, dict[str, t.Any]]:
    """The state of PostgreSQL, and the complete answer to the query."""
    names = ", ".join(f"'{name}'" for name in sorted({*desired.settings, *POSTGRES_PATH_SETTINGS}))
    row = json.loads(postgresql.query(POSTGRES_STATE_QUERY % names))
    effective = {each["name"]: each["value"] for each in row["settings"]}
    # A deleted file changes the time of its directory.
    files = {os.path.dirname(desired.file), *glob.glob(os.path.join(os.path.dirname(desired.file), "*.conf"))}
    files |= {os.path.join(postgresql.data_directory, effective[name]) for name in POSTGRES_PATH_SETTINGS if effective[name]}
    state = dataclasses.replace(
        parse_postgres_state(row, time.time(), _file_change_times(files)),
        trusts_our_ca=_file_contains_file(effective["ssl_ca_file"], desired.settings.get("ssl_ca_file", "")),
        port_is_taken=effective["port"] != desired.settings["port"] and _is_port_in_use(int(desired.settings["port"])),
    )
    if desired.database in state.databases and is_settings_file_ignored(state, desired):
        state = dataclasses.replace(state, name_is_taken=postgresql.query(FOREIGN_DATABASE_QUERY, desired.database).strip() == "t")
    return state, row


def reload_postgres_settings(module: AnsibleModule, postgresql: PostgreSQL, before: PostgresState, desired: DesiredPostgresSettings) -> PostgresState:
    """Make PostgreSQL read its files, and wait until it has read them."""
    postgresql.query("SELECT pg_reload_conf()")
    deadline = time.monotonic() + POSTGRES_WAIT_SECONDS
    while (state := read_postgres_state(postgresql, desired)[0]).loaded_at == before.loaded_at:
        if time.monotonic() >= deadline:
            module.fail_json(msg=f"PostgreSQL did not read its files within {POSTGRES_WAIT_SECONDS:g} s: see its log (pg_lsclusters names it)")
        time.sleep(POSTGRES_POLL_SECONDS)  # between two checks
    return state


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    params = module.params
    desired = DesiredPostgresSettings({name: str(value) for name, value in params["settings"].items()}, params["file"], params["database"])
    postgresql = PostgreSQL(module, params["data_directory"], params["binaries"])
    if not postgresql.is_running(must_answer=params["state"] == "loaded"):
        module.exit_json(changed=False, running=False)
    state, row = read_postgres_state(postgresql, desired)
    errors = postgres_settings_errors(state, desired)
    unloaded_files = files_needing_reload(state)
    changed = bool(unloaded_files or settings_needing_restart(state, desired))
    if params["state"] == "loaded":
        errors += row["faults"] or []
        if not module.check_mode and is_settings_file_ignored(state, desired):
            errors.append(f"{state.effective['config_file']} does not read {desired.file}: add the line include_dir = 'conf.d' to it")
    if errors:
        module.fail_json(msg=f"this PostgreSQL cannot hold the SSO database as it is: {'; '.join(errors)}", refusals=errors)
    if params["state"] == "loaded":
        changed = bool(unloaded_files)
        if unloaded_files and not module.check_mode:
            state = reload_postgres_settings(module, postgresql, state, desired)
    for warning in postgres_settings_warnings(state, desired):
        module.warn(warning)
    module.exit_json(
        changed=changed,
        running=True,
        unread=unloaded_files,
        restart=settings_needing_restart(state, desired),
        effective=state.effective,
        encoding=row["encoding"],
        databases=sorted(state.databases),
    )


if __name__ == "__main__":
    main()
