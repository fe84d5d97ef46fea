# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""Asks the PostgreSQL of this host for its state, and makes it read its files. It decides nothing."""

from __future__ import annotations

import dataclasses
import errno
import glob
import json
import os
import socket
import time
import typing as t

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.holdfast.sso.plugins.module_utils._api.polling import poll
from ansible_collections.holdfast.sso.plugins.module_utils._postgresql.settings import (
    DesiredPostgresSettings,
    PostgresState,
    is_settings_file_ignored,
    parse_postgres_state,
)

POSTGRES_PATH_SETTINGS = ("config_file", "hba_file", "ident_file", "ssl_cert_file", "ssl_key_file", "ssl_ca_file", "ssl_crl_file")
# The views pg_file_settings, pg_hba_file_rules and pg_ident_file_mappings read the files as they are now.
# For a setting that needs a restart, "could not be applied" is not an error. Nor is a rule with hostssl, because our settings switch TLS on.
POSTGRES_STATE_QUERY = """SELECT json_build_object(
  'settings', (SELECT json_agg(json_build_object('name', name, 'value', setting, 'context', context)) FROM pg_settings WHERE name IN (%s)),
  'lines', (SELECT json_agg(json_build_object('file', sourcefile, 'line', sourceline, 'name', name, 'value', setting) ORDER BY seqno)
            FROM pg_file_settings),
  'faults', (SELECT json_agg(fault) FROM (
     SELECT format('%%s line %%s: %%s', current_setting('hba_file'), line_number, error) FROM pg_hba_file_rules
     WHERE error <> 'hostssl record cannot match because SSL is disabled'
     UNION ALL SELECT format('%%s line %%s: %%s', current_setting('ident_file'), line_number, error)
     FROM pg_ident_file_mappings WHERE error IS NOT NULL
     UNION ALL SELECT format('%%s line %%s: %%s: %%s', f.sourcefile, f.sourceline, f.name, f.error)
     FROM pg_file_settings f LEFT JOIN pg_settings s USING (name)
     WHERE f.error IS NOT NULL AND NOT (f.error = 'setting could not be applied' AND s.context = 'postmaster')) AS f (fault)),
  'databases', (SELECT json_agg(datname) FROM pg_database WHERE NOT datistemplate),
  'loaded', extract(epoch FROM pg_conf_load_time()))"""
# Whether a database that already has the name of the SSO database belongs to another program: it has tables, but not ours.
FOREIGN_DATABASE_QUERY = """SELECT to_regclass('public.master_key') IS NULL
  AND EXISTS (SELECT FROM pg_tables WHERE schemaname !~ '^pg_' AND schemaname <> 'information_schema')"""
POSTGRES_WAIT_SECONDS = 60.0  # seconds for a start, which may include a recovery, for a reload, and for a query
POSTGRES_POLL_SECONDS = 0.1
POSTGRES_WRITE_SECONDS = 300.0  # a write may wait for a synchronous standby
# If somebody cancels that wait, psql prints this warning, and ends with 0.
CANCELLED_WAIT = "canceling wait for synchronous replication"
TIMED_OUT = 124  # the exit code of `timeout`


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
        for _attempt in poll(POSTGRES_WAIT_SECONDS, POSTGRES_POLL_SECONDS):
            address = self._listening_address()
            if address is None:
                return False
            if self._module.run_command([os.path.join(self._binaries, "pg_isready"), "--quiet", *address])[0] == 0:
                return True
        if must_answer:
            self._module.fail_json(msg=f"PostgreSQL runs, but accepted no connection for {POSTGRES_WAIT_SECONDS:g} s: see its log")
        return False  # for example a standby that waits for its primary; its own role handles that

    def _run_psql(self, sql: str, database: str, seconds: float) -> tuple[int, str, str]:
        """The answer is in English, whatever the host's language is. Limits that others have set for every login do not apply."""
        environment = {"LC_ALL": "C.UTF-8", "PGCLIENTENCODING": "UTF8"}
        environment["PGOPTIONS"] = "-c lc_messages=C -c client_min_messages=warning -c statement_timeout=0 -c default_transaction_read_only=off"
        psql = [os.path.join(self._binaries, "psql"), "-XAtq", "--no-password", "--dbname", database, *(self._listening_address() or [])]
        as_postgres = [self._module.get_bin_path("runuser", required=True), "-u", "postgres", "--"] if os.geteuid() == 0 else []
        limit = [self._module.get_bin_path("timeout", required=True), f"{seconds:g}"]
        command = [*as_postgres, *limit, *psql, "--set=ON_ERROR_STOP=1"]
        code, out, err = self._module.run_command(command, data=sql, environ_update=environment, cwd="/")
        if code == TIMED_OUT:
            self._module.fail_json(msg=f"PostgreSQL did not answer its administrator within {seconds:g} s: see its log")
        return code, out, err

    def execute(self, statements: t.Sequence[str]) -> None:
        code, _unused, err = self._run_psql(";\n".join(statements), "postgres", POSTGRES_WRITE_SECONDS)
        if code != 0 or CANCELLED_WAIT in err:
            self._module.fail_json(msg=f"PostgreSQL has not completed a change: {err.strip()}", changed=True)

    def query(self, sql: str, database: str = "postgres") -> str:
        code, out, err = self._run_psql(sql, database, POSTGRES_WAIT_SECONDS)
        if code != 0:
            self._module.fail_json(
                msg=f"PostgreSQL refuses its own administrator: {err.strip()}. Allow peer authentication for the Unix user postgres"
                " (pg_hba.conf: local all postgres peer)"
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
    for _attempt in poll(POSTGRES_WAIT_SECONDS, POSTGRES_POLL_SECONDS):
        if (state := read_postgres_state(postgresql, desired)[0]).loaded_at != before.loaded_at:
            break
    else:
        module.fail_json(msg=f"PostgreSQL did not read its files within {POSTGRES_WAIT_SECONDS:g} s: see its log")
    return state
