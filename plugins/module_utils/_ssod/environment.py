# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""Finds out which environment a host's ledger has, and which one the SSO database of the inventory has. It changes nothing."""

from __future__ import annotations

import hashlib
import json
import os
import shlex
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.module import Fields
from ansible_collections.holdfast.sso.plugins.module_utils._postgresql.clusters import PostgresCluster, Shell
from ansible_collections.holdfast.sso.plugins.module_utils._ssod.host_state import find_lines, read_file
from ansible_collections.holdfast.sso.plugins.module_utils._ssod.layout import CONFIG

LEDGER = "/var/lib/ssod/ledger.json"
RESTORE_NOTE = "/etc/ssod/restore.json"
SSOD_PYTHON = "/opt/ssod/current/bin/python"
PROBE_SECONDS = 120
PSQL_SECONDS = 30
# Runs with the libraries of the installed ssod, which may be that of the previous release.
PROBE = """
import json, sys
from sqlalchemy import inspect, text
from ssod.db.engine import create_database_engine
try:
    engine = create_database_engine(sys.argv[1], sys.argv[2] or None)
    with engine.connect() as connection:
        tables = inspect(connection).get_table_names()
        def first(table, columns):
            return connection.execute(text(f"SELECT {columns} FROM {table} LIMIT 1")).first() if table in tables else None
        name, epoch, key = first("environment", "id, epoch, current_key_id") or (None, 0, None)
        has_data = any(first(table, "1") for table in ("master_key", "application", "config_value", "mapping_value"))
    engine.dispose()
    print(json.dumps({"environment": name, "epoch": epoch, "has_secret": key is not None, "has_data": has_data}))
except Exception as error:
    cause = getattr(error, "orig", None) or getattr(error, "detail", None) or type(error).__name__  # other messages may have the URL
    is_damaged = getattr(cause, "sqlite_errorname", "") in ("SQLITE_NOTADB", "SQLITE_CORRUPT")
    print(json.dumps({"error": str(cause).strip().partition("\\n")[0], "has_data": is_damaged}))
"""
EMPTY: Fields = {"environment": None, "epoch": 0, "has_secret": False, "has_data": False}


def read_ledger() -> Fields:
    """`environments` has those with a master secret, each with its `epoch` and the `key_ids` that every keyring must have. If
    servers were `removed`, it has the serial numbers of their certificates.
    """
    content = read_file(LEDGER)
    try:
        environments = {each["environment"]: _summarize(each) for each in json.loads(content)["ledgers"] if each["secrets"]}
    except (ValueError, KeyError, TypeError):  # ssod reports a damaged file, and rebuilds it
        environments = {}
    return {"environments": environments, "sha256": hashlib.sha256(content).hexdigest()}


def _summarize(ledger: t.Mapping[str, t.Any]) -> Fields:
    pruned, cancelled = ({(each["subject"], each["at"]) for each in ledger["records"] if each["kind"] == kind} for kind in ("prune", "cancel prune"))
    key_ids = {each["key_id"] for each in ledger["secrets"]} - {key_id for key_id, _at in pruned - cancelled}
    removed = sorted({each["subject"] for each in ledger["records"] if each["kind"] == "remove server"})
    return {"epoch": ledger["epoch"], "key_ids": sorted(key_ids), **({"removed": removed} if removed else {})}


def find_successors(ledger: bytes, key_id: str) -> list[str]:
    """The secrets that have replaced this one, according to the content of a ledger file. Empty if it is still the current one there."""
    try:
        retirements = [{secret["key_id"]: secret.get("retired_at") for secret in each["secrets"]} for each in json.loads(ledger)["ledgers"]]
    except (ValueError, KeyError, TypeError):  # as in read_ledger
        return []
    return [name for each in retirements if each.get(key_id) for name, retired_at in each.items() if not retired_at]


def read_restore_note() -> Fields | None:
    """What an unfinished run of restore_database.yml has recorded here."""
    try:
        return dict(json.loads(read_file(RESTORE_NOTE)))
    except ValueError:
        return None


def uses_url(url: str) -> bool:
    return f"url = {json.dumps(url, ensure_ascii=False)}" in find_lines(CONFIG, "url = ")


def probe_database(shell: Shell, url: str, password_file: str, status: t.Mapping[str, t.Any]) -> Fields | None:
    """What the database at this URL has, or the `error` that prevents an answer. None on a host without ssod."""
    environment = status.get("environment") or {}
    if environment.get("current_key_id") and uses_url(url):
        return {"environment": environment["id"], "epoch": environment["epoch"], "has_secret": True, "has_data": True}
    if not os.path.exists(SSOD_PYTHON):
        return None
    if url.startswith("sqlite:///") and not os.path.exists(url[len("sqlite:///") :]):
        return EMPTY  # a connection would create the file
    probe = ["/usr/sbin/runuser", "-u", "ssod", "--", "timeout", str(PROBE_SECONDS), SSOD_PYTHON, "-I", "-B", "-c", PROBE, url, password_file]
    timed_out = json.dumps({"error": f"no answer within {PROBE_SECONDS} s", "has_data": False})
    output = shell(f"cd / && {shlex.join(probe)}; [ $? != 124 ] || echo {shlex.quote(timed_out)}")
    return dict(json.loads(output)) if output else None


def find_server_parts(ledger: t.Mapping[str, t.Any], database: t.Mapping[str, t.Any] | None) -> list[str]:
    """The parts of an environment, as the filter environment_errors names them."""
    own, parts = ledger["environments"], ["ledger"] if ledger["environments"] else []
    if database is None or ("error" in database and not database["has_data"]):
        return parts
    if not database.get("has_secret"):
        # The master seals its first secret before the database names it, so a new environment may have a keyring already.
        return [*parts, "empty database"] if own or not database.get("environment") else parts
    return [*parts, "other database" if own and database["environment"] not in own else "database"]


def find_postgresql_parts(shell: Shell, clusters: t.Sequence[PostgresCluster]) -> list[str]:
    """The same for a host of the group sso_database. Empty if that is not known, because PostgreSQL is stopped."""
    answers = {_has_environment(shell, each) for each in clusters}
    return ["postgresql database"] if "t" in answers else [] if "" in answers else ["no postgresql database"]


def list_admitted_servers(clusters: t.Sequence[PostgresCluster]) -> list[str]:
    """The servers whose certificates the role database has let into this host's PostgreSQL."""
    lines = [line for each in clusters for line in find_lines(f"{each.configuration}/pg_ident.conf", r'\S+ "[^"]+" ssod$')]
    return [line.split('"')[1] for line in lines]


def _has_environment(shell: Shell, cluster: PostgresCluster) -> str:
    def ask(database: str, question: str) -> str:
        psql = [f"{cluster.binaries}/psql", "-XAtq", "--no-password", f"--port={cluster.port}", f"--dbname={database}", f"--command=SELECT {question}"]
        return shell("cd / && " + shlex.join(["/usr/sbin/runuser", "-u", "postgres", "--", "timeout", str(PSQL_SECONDS), *psql]))

    if os.geteuid() == 0 and not os.path.exists(f"{cluster.data_directory}/PG_VERSION"):
        return "f"
    # The question has no answer if PostgreSQL is stopped, and also if it has no such database.
    answer = ask("sso", "to_regclass('public.environment') IS NOT NULL")
    return answer or ask("postgres", "false WHERE NOT EXISTS (SELECT FROM pg_database WHERE datname = 'sso')")
