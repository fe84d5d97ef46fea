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
  - The module writes no file. The role C(database) uses it on the database's host, as root.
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
extends_documentation_fragment:
  - holdfast.sso._attributes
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

import typing as t

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.holdfast.sso.plugins.module_utils._postgresql.server import (
    PostgreSQL,
    read_postgres_state,
    reload_postgres_settings,
)
from ansible_collections.holdfast.sso.plugins.module_utils._postgresql.settings import (
    POSTGRES_REFUSAL,
    DesiredPostgresSettings,
    files_needing_reload,
    is_settings_file_ignored,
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
        module.fail_json(msg=POSTGRES_REFUSAL, refusals=errors)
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
        in_force=state.effective,
        encoding=row["encoding"],
        databases=sorted(state.databases),
    )


if __name__ == "__main__":
    main()
