#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Install ssod beside the running version."""

from __future__ import annotations

DOCUMENTATION = r"""
module: _ssod_install
short_description: "Private: install ssod beside the running version"
version_added: 0.6.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - A server also gets its user and its directories, and keeps its current build. Any other host switches to the new build at once.
  - Only the roles of this collection use this module. It can change in any release.
options:
  build:
    description: One wheelhouse from the result of C(_wheelhouse).
    type: dict
    required: true
  platform:
    description: The C(platform) from the result of M(holdfast.sso.host_state).
    type: dict
    required: true
  operator:
    description: The user who becomes an SSO administrator. Only a server has one.
    type: str
  links:
    description: The paths of links to C(ssoctl).
    type: list
    elements: "path"
    default: []
  root:
    description: The directory with the builds.
    type: path
    default: "/opt/ssod"
  install_from:
    description: As in C(sso_install_from).
    type: str
    default: "wheelhouse"
  index_url:
    description: As in C(sso_index_url).
    type: str
    default: ""
  found:
    description: What M(holdfast.sso.host_state) has found, in place of the survey. If it is empty, the action asks the host.
    type: dict
  archive:
    description: The wheelhouse on this host. The action copies it if the module has returned C(needs_archive).
    type: path
  script:
    description: The script that installs it. The action sets it.
    type: str
attributes:
  diff_mode:
    support: full
extends_documentation_fragment:
  - holdfast.sso._ssod
  - holdfast.sso._attributes
"""

EXAMPLES = r"""
- name: Install ssod beside the running version
  holdfast.sso._ssod_install:
    build: "{{ built.wheelhouses[state.host.platform.wheelhouse] }}"
    platform: "{{ state.host.platform }}"
"""

RETURN = r"""#"""

import os
import shutil
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.module import Fields, SsoModule
from ansible_collections.holdfast.sso.plugins.module_utils._host.programs import run_program
from ansible_collections.holdfast.sso.plugins.module_utils._ssod import builds, host_state, layout

SPEC: dict[str, t.Any] = {
    "build": {"type": "dict", "required": True},
    "platform": {"type": "dict", "required": True},
    "operator": {"type": "str"},
    "links": {"type": "list", "elements": "path", "default": []},
    "root": {"type": "path", "default": "/opt/ssod"},
    "install_from": {"type": "str", "default": "wheelhouse"},
    "index_url": {"type": "str", "default": ""},
    "found": {"type": "dict"},
    "archive": {"type": "path"},
    "script": {"type": "str"},
}


def make_accounts(module: SsoModule) -> None:
    user, group = layout.USER, layout.ADMINISTRATORS
    lines = [f"g {group} -", f'u {user} - "Holdfast SSO server" {layout.STATE}', f"m {user} {user}", f"m {module.params['operator']} {group}"]
    run_program(module, ["systemd-sysusers", "--inline", *lines])


def make_directories(module: SsoModule, found: Fields) -> None:
    for path, permissions in builds.list_outdated_directories(found).items():
        mode, owner, group = permissions.split()
        os.makedirs(path, int(mode, 8), exist_ok=True)
        shutil.chown(path, owner, group)
        os.chmod(path, int(mode, 8))
        module.set_default_selinux_context(path, False)


def install_build(module: SsoModule, home: str) -> None:
    params = module.params
    os.makedirs(f"{home}/.wheels", exist_ok=True)
    shutil.copyfile(params["archive"], f"{home}/.wheels/wheelhouse.tar")
    variables = {
        "TARGET": home,
        "CHECKSUM": params["build"]["sha256"],
        "PYTHON": params["platform"]["python"],
        "INTERPRETER": params["platform"]["python_executable"],
        "INSTALL_FROM": params["install_from"],
        "INDEX_URL": params["index_url"],
    }
    run_program(module, ["sh", "-c", params["script"]], f"ssod could not be installed in {home}", environ_update=variables)


def main() -> None:
    module = SsoModule(SPEC)
    params = module.params
    os.umask(0o022)
    with module.reporting_errors():
        accounts = host_state.read_accounts(filter(None, [layout.USER, params["operator"]]))
        found = {**host_state.read_files(), **host_state.read_builds(params["root"]), "accounts": accounts}
        due, installation = builds.differences(found, params), builds.describe_installation(found, params)
        if not module.check_mode:
            if "build" in due and not params["archive"]:
                module.exit_unchanged(needs_archive=True)
            if "accounts" in due:
                make_accounts(module)
            if "directories" in due:
                make_directories(module, found)
            if "build" in due:
                install_build(module, installation.home)
            if "switch" in due:
                builds.switch(installation)
        new = installation.home if module.check_mode and "switch" in due else ""
        if "old builds" in due and not builds.remove_old_builds(params["root"], check_mode=module.check_mode, new=new):
            due.remove("old builds")
        diff = {"prepared": f"ssod {installation.version} in {installation.home}: {', '.join(due)}"}
        module.exit_json(changed=bool(due), diff=diff if due else {}, **installation._asdict())


if __name__ == "__main__":
    main()
