#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the state of a database host in one call, and returns which work of the role database is due."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: database_state
short_description: "Internal: find out what the host of the SSO database lacks"
version_added: 0.2.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Finds the PostgreSQL cluster, and compares the packages, the files, the running PostgreSQL and the SSO database with O(expected).
  - The module changes nothing. The result is C(changed) if PostgreSQL does not use all its settings yet, so that the task can notify a handler.
  - The task fails if it is not clear which cluster is meant, and for the reasons of M(holdfast.sso.database_settings).
  - The roles C(database) and C(recovery) use this module, as root.
options:
  cluster:
    description: The PostgreSQL cluster, as C(VERSION/NAME). If it is empty, the host must have exactly one.
    type: str
    default: ""
  packages:
    description:
      - Packages that the caller installs if they are missing.
      - The first one has PostgreSQL's server. If it is missing, the cluster may be too. With dnf, it is needed only if there is no cluster.
    type: list
    elements: str
    default: []
  package_manager:
    description: The host's package manager.
    type: str
    choices: [apt, dnf]
    default: apt
  expected:
    description: What the role C(database) makes. Without this option, the module only finds the cluster.
    type: dict
    suboptions:
      tls_directory:
        description: The directory for PostgreSQL's certificate.
        type: path
        required: true
      settings:
        description: The settings in C(conf.d/holdfast.conf).
        type: dict
        required: true
      files:
        description: The content of files in C(conf.d), by their names.
        type: dict
        required: true
      blocks:
        description: Our lines in the files C(hba_file) and C(ident_file), by these names.
        type: dict
        required: true
      database:
        description: Name of the SSO database.
        type: str
        required: true
      owner:
        description: The role that owns the SSO database.
        type: str
        required: true
      session:
        description: The settings of that role.
        type: dict
        required: true
      removed_server:
        description: This server loses its login. Any other server that O(expected.blocks) lacks keeps its login while it is enrolled.
        type: str
        version_added: 0.4.0
extends_documentation_fragment:
  - holdfast.sso._attributes
"""

EXAMPLES = r"""
- name: Find the PostgreSQL cluster
  holdfast.sso.database_state:
    cluster: 17/main
  become: true
"""

RETURN = r"""
missing_packages:
  description: The packages to install.
  returned: success
  type: list
  elements: str
cluster:
  description:
    - The C(version), C(name), C(data_directory), C(port), C(configuration) directory, C(binaries), C(unit) and C(log) of the cluster.
    - V(none) if it does not exist yet.
  returned: success
  type: dict
blocks:
  description: O(expected.blocks), with the logins that are kept.
  returned: with O(expected), if the cluster exists
  type: dict
  version_added: 0.4.0
unprepared:
  description: What the package has not made, out of V(data), V(conf.d), and V(enabled) for the start at boot.
  returned: with O(expected), if the cluster exists
  type: list
  elements: str
running:
  description: Whether PostgreSQL runs and accepts connections.
  returned: with O(expected), if the cluster exists
  type: bool
has_tls_directory:
  description: Whether the directory for the certificate exists, with the right owner and mode.
  returned: with O(expected), if the cluster exists
  type: bool
paths:
  description: Where C(hba_file) and C(ident_file) are.
  returned: with O(expected), if the cluster exists
  type: dict
outdated:
  description: The names in O(expected.files) and O(expected.blocks) that differ on the host.
  returned: with O(expected), if the cluster exists
  type: list
  elements: str
has_database:
  description: Whether PostgreSQL runs, and has the SSO database and its owner with the right privileges and settings.
  returned: with O(expected), if the cluster exists
  type: bool
encoding:
  description: The default encoding of a new database.
  returned: with O(expected), if PostgreSQL runs
  type: str
databases:
  description: The databases of this PostgreSQL.
  returned: with O(expected), if PostgreSQL runs
  type: list
  elements: str
refusals:
  description: Every reason for a refusal.
  returned: when something is refused
  type: list
  elements: str
"""

import json
import os
import pathlib
import re
import shlex
import stat
import typing as t

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.holdfast.sso.plugins.module_utils._postgresql.clusters import PostgresCluster, Shell, find_clusters
from ansible_collections.holdfast.sso.plugins.module_utils._postgresql.plan import (
    choose_cluster,
    cluster_choice_error,
    encoding_errors,
    has_block,
    is_database_complete,
    missing_packages,
    read_block,
    read_logins,
)
from ansible_collections.holdfast.sso.plugins.module_utils._postgresql.server import PostgreSQL, read_postgres_state
from ansible_collections.holdfast.sso.plugins.module_utils._postgresql.settings import (
    POSTGRES_REFUSAL,
    DesiredPostgresSettings,
    files_needing_reload,
    postgres_settings_errors,
    postgres_settings_warnings,
    settings_needing_restart,
)

SPEC: dict[str, t.Any] = {
    "cluster": {"type": "str", "default": ""},
    "packages": {"type": "list", "elements": "str", "default": []},
    "package_manager": {"type": "str", "choices": ["apt", "dnf"], "default": "apt"},
    "expected": {
        "type": "dict",
        "options": {
            "tls_directory": {"type": "path", "required": True},
            "settings": {"type": "dict", "required": True},
            "files": {"type": "dict", "required": True},
            "blocks": {"type": "dict", "required": True},
            "database": {"type": "str", "required": True},
            "owner": {"type": "str", "required": True},
            "session": {"type": "dict", "required": True},
            "removed_server": {"type": "str"},
        },
    },
}
SSO_DATABASE_QUERY = """SELECT json_build_object(
  'role', (SELECT json_build_object('may_log_in', rolcanlogin, 'settings', rolconfig,
             'has_other_rights', rolsuper OR rolcreatedb OR rolcreaterole OR rolreplication OR rolbypassrls)
           FROM pg_roles WHERE rolname = '%(owner)s'),
  'database', (SELECT json_build_object('owner', pg_get_userbyid(datdba), 'encoding', pg_encoding_to_char(encoding),
                 'is_public', has_database_privilege('public', oid, 'CREATE, CONNECT, TEMPORARY'))
               FROM pg_database WHERE datname = '%(database)s'))"""


def _read_text(path: str) -> str:
    """A missing file is empty. Other people's comments may be in any encoding."""
    return pathlib.Path(path).read_bytes().decode(errors="replace") if os.path.isfile(path) else ""


def _has_permissions(path: str, owner: str, group: str, mode: int) -> bool:
    found = pathlib.Path(path)
    try:
        return (found.owner(), found.group(), stat.S_IMODE(found.stat().st_mode)) == (owner, group, mode)
    except (FileNotFoundError, KeyError):  # KeyError: the owner or the group has no name
        return False


def find_missing_packages(module: AnsibleModule, shell: Shell, has_cluster: bool) -> list[str]:
    """This does not ask apt or dnf, which first read all package lists."""
    packages = module.params["packages"]
    if not packages:
        return []
    if module.params["package_manager"] == "dnf":
        others = [name for name in packages[1:] if module.run_command(["rpm", "--query", "--whatprovides", name])[0] != 0]
        return ([] if has_cluster else packages[:1]) + others
    statuses = shell("dpkg-query --show '--showformat=${Package} ${db:Status-Status}\\n' " + shlex.join(packages))
    return missing_packages(packages, statuses, _read_text("/var/lib/apt/extended_states"))


def find_unprepared(shell: Shell, cluster: PostgresCluster) -> list[str]:
    if not cluster.is_from_unit:  # Debian's package has prepared the cluster, but the disk with its data may be new
        return [] if os.path.exists(f"{cluster.data_directory}/PG_VERSION") else ["data"]
    includes = re.search(r"^\s*include_dir\s*=?\s*'conf\.d'", _read_text(f"{cluster.configuration}/postgresql.conf"), re.MULTILINE)
    is_done = {
        "data": not cluster.needs_initdb,
        "conf.d": includes and os.path.isdir(f"{cluster.configuration}/conf.d"),
        "enabled": shell(f"systemctl is-enabled {shlex.quote(cluster.unit)}") == "enabled",
    }
    return [name for name, done in is_done.items() if not done]


def compare_server(module: AnsibleModule, postgresql: PostgreSQL, file: str, expected: dict[str, t.Any]) -> dict[str, t.Any]:
    """Look at what is running, not at what this run has changed. After an interrupted run, PostgreSQL may not have read its files yet."""
    desired = DesiredPostgresSettings({name: str(value) for name, value in expected["settings"].items()}, file, expected["database"])
    state, row = read_postgres_state(postgresql, desired)
    found = json.loads(postgresql.query(SSO_DATABASE_QUERY % expected))
    if errors := [*postgres_settings_errors(state, desired), *encoding_errors(found, expected["database"])]:
        module.fail_json(msg=POSTGRES_REFUSAL, refusals=errors)
    for warning in postgres_settings_warnings(state, desired):
        module.warn(warning)
    return {
        "changed": bool(files_needing_reload(state) or settings_needing_restart(state, desired)),
        "running": True,
        "paths": {name: state.effective[name] for name in ("hba_file", "ident_file")},
        "has_database": is_database_complete(found, expected["owner"], expected["session"]),
        "encoding": row["encoding"],
        "databases": sorted(state.databases),
    }


def with_kept_logins(module: AnsibleModule, postgresql: PostgreSQL, found: dict[str, t.Any], expected: dict[str, t.Any]) -> dict[str, str]:
    """A partial inventory must not lock a server out. This adds no login, so a forged enrolment gains nothing."""
    blocks, database = dict(expected["blocks"]), expected["database"]
    wanted = read_logins(blocks.get("ident_file", "").splitlines())
    present = read_logins(read_block(_read_text(found["paths"]["ident_file"])) or ())
    kept = present.keys() - {*wanted, expected["removed_server"]}
    if kept and found["running"]:
        has_servers = database in found["databases"] and postgresql.query("SELECT pg_catalog.to_regclass('public.server')", database).strip()
        # COPY refuses a view, which would run its owner's code as the superuser.
        kept &= set(postgresql.query("COPY public.server (name) TO STDOUT", database).splitlines() if has_servers else ())
    if kept:
        module.warn(f"the inventory lacks {', '.join(sorted(kept))}, which may still log in to the SSO database: add it, or run remove_server.yml")
        logins = {**present, **wanted}
        blocks["ident_file"] = "".join(f"{logins[name]}\n" for name in sorted(sorted({*wanted, *kept}), key=str.lower))
    return blocks


def compare_cluster(module: AnsibleModule, cluster: PostgresCluster, expected: dict[str, t.Any]) -> dict[str, t.Any]:
    directory = cluster.configuration
    postgresql = PostgreSQL(module, cluster.data_directory, cluster.binaries)
    result: dict[str, t.Any]
    if postgresql.is_running(must_answer=False):
        result = compare_server(module, postgresql, f"{directory}/conf.d/holdfast.conf", expected)
    else:
        result = {"running": False, "has_database": False, "paths": {"hba_file": f"{directory}/pg_hba.conf", "ident_file": f"{directory}/pg_ident.conf"}}
    result["blocks"] = with_kept_logins(module, postgresql, result, expected)
    outdated = [name for name, block in result["blocks"].items() if not has_block(_read_text(result["paths"][name]), block)]
    for name, content in expected["files"].items():
        path = f"{directory}/conf.d/{name}"
        if _read_text(path) != content or not _has_permissions(path, "postgres", "postgres", 0o644):
            outdated.append(name)
    return {**result, "outdated": outdated, "has_tls_directory": _has_permissions(expected["tls_directory"], "root", "postgres", 0o750)}


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)

    def shell(command: str) -> str:
        return str(module.run_command(["/bin/sh", "-c", command], expand_user_and_vars=False)[1]).strip()

    clusters = find_clusters(shell)
    missing = find_missing_packages(module, shell, bool(clusters))
    cluster = choose_cluster(clusters, module.params["cluster"])
    # The package of the server may still make the cluster.
    if cluster is None and not set(module.params["packages"][:1]) & set(missing):
        module.fail_json(msg="refused", refusals=[cluster_choice_error(clusters)])
    result: dict[str, t.Any] = {"changed": False, "missing_packages": missing, "cluster": cluster._asdict() if cluster else None}
    if cluster and module.params["expected"]:
        result.update(compare_cluster(module, cluster, module.params["expected"]), unprepared=find_unprepared(shell, cluster))
    module.exit_json(**result)


if __name__ == "__main__":
    main()
