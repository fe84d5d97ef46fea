#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Migrate the SSO database."""

from __future__ import annotations

DOCUMENTATION = r"""
module: _ssod_schema
short_description: "Private: migrate the SSO database"
version_added: 0.6.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Migrates the schema to the installed version. The previous version works on the new schema.
  - Only the roles of this collection use this module. It can change in any release.
options:
  must_exist:
    description: Whether a host has an environment. The host that migrates may be new, and know nothing of it.
    type: bool
    default: false
  only_check:
    description: Whether to only test that this version works with the database, with its running servers and with its configuration.
    type: bool
    default: false
  may_migrate:
    description: If not, the task fails if the schema is old.
    type: bool
    default: true
  installation:
    description: The result of M(holdfast.sso._ssod_install) on this host. The action sets it.
    type: dict
extends_documentation_fragment:
  - holdfast.sso._ssod
  - holdfast.sso._attributes
"""

EXAMPLES = r"""
- name: Migrate the SSO database
  holdfast.sso._ssod_schema:
    must_exist: true
  run_once: true
"""

RETURN = r"""#"""

import os
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._api.module import SsoModule
from ansible_collections.holdfast.sso.plugins.module_utils._host.programs import as_user, run_program
from ansible_collections.holdfast.sso.plugins.module_utils._ssod import layout
from ansible_collections.holdfast.sso.plugins.module_utils._ssod.builds import Installation

SPEC: dict[str, t.Any] = {
    "must_exist": {"type": "bool", "default": False},
    "only_check": {"type": "bool", "default": False},
    "may_migrate": {"type": "bool", "default": True},
    "installation": {"type": "dict"},
}


def migrate(module: SsoModule, installation: Installation) -> bool:
    """Returns whether the schema was old. The user ssod must own the file of an SQLite database."""
    params = module.params
    config = layout.CONFIG if module.check_mode else installation.staged(layout.CONFIG)
    command = as_user(layout.USER, "sh", "-c", 'umask 077; exec "$@"', "sh", installation.ssoctl, "database", "migrate", "--config", config)
    if params["must_exist"]:
        command.append("--existing")
    if params["only_check"] or not params["may_migrate"] or module.check_mode:
        command.append("--check")
    failure = "the SSO database was not migrated"
    if params["only_check"]:
        failure = (
            f"no host was switched to ssod {installation.version}, and every server runs the same version as before. This host has ssod"
            f" {installation.version_before}. There, {installation.ssoctl} says"
        )
    return run_program(module, command, failure).split()[-1:] == ["changed"]


def main() -> None:
    module = SsoModule(SPEC)
    params = module.params
    installation = Installation.from_fields(params["installation"])
    if module.check_mode and not (installation.is_complete and os.path.exists(layout.CONFIG)):
        may_be_old = not (params["must_exist"] and installation.is_current)
        message = f"ssod {installation.version} is not set up here yet, so it cannot be asked whether it works on the SSO database"
        module.exit_json(changed=may_be_old and not params["only_check"], is_old=False, msg=message)
    with module.reporting_errors():
        is_old = migrate(module, installation)
        if is_old and not params["may_migrate"]:
            raise SsodError(
                "schema-is-old",
                "this version of the collection needs a newer SSO database than the environment has, and a server that is added changes nothing for the others",
                "bring them to this version with site.yml first, or add the server with the version that they run",
            )
        module.exit_json(changed=is_old and not params["only_check"], is_old=is_old)


if __name__ == "__main__":
    main()
