#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the import of ssoctl for files of Enterprise Single Sign-On, and shows its plan. Ansible never gets a value."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: original_import
short_description: Import files of Enterprise Single Sign-On
version_added: 0.1.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Runs C(ssoctl original import) on an SSO server. Imports applications, configurations and mappings from files of Microsoft's Enterprise
    Single Sign-On. The values in these files are neither in the result nor in a log.
options:
  files:
    description: The files on the SSO server.
    type: list
    elements: path
    required: true
  accounts:
    description: The file on the SSO server that maps each Windows account to a user or group here.
    type: path
  passphrase_file:
    description: The file on the SSO server with the password of encrypted exports.
    type: path
  identity_file:
    description: The file from C(ssoctl original key), on the SSO server. It opens exports that C(export_entsso.ps1) has made.
    type: path
  tables:
    description: The directory on the SSO server for the tables of mappings that have no credentials yet.
    type: path
  replace:
    description: Whether to replace what already exists here and is different.
    type: bool
    default: false
  accept_placeholders:
    description: Whether to store values with placeholders, such as C(${Password}), as they are. Otherwise, the task fails and names them.
    type: bool
    default: false
  name:
    description: New names for applications. Either one name for the only application, or C(OLD=NEW) for each.
    type: list
    elements: str
    default: []
  without:
    description: The applications to leave out.
    type: list
    elements: str
    default: []
  open:
    description: The fields that are not secret.
    type: list
    elements: str
    default: []
  environment:
    description: The environment to import from a spreadsheet of BTDF (BizTalk Deployment Framework).
    type: str
  encoding:
    description: The encoding of files that are not in Unicode and do not name it, such as V(cp1252).
    type: str
  caller:
    description: The Unix user that C(ssoctl) runs as. Only a task that runs as root can set it.
    type: str
  ssoctl:
    description: The path of C(ssoctl) on the SSO server.
    type: path
    default: /usr/local/bin/ssoctl
extends_documentation_fragment:
  - holdfast.sso._attributes
attributes:
  diff_mode:
    support: full
seealso:
  - module: holdfast.sso.application
  - module: holdfast.sso.application_config
  - module: holdfast.sso.credential_mapping
"""

EXAMPLES = r"""
- name: Import the applications of the old system
  holdfast.sso.original_import:
    files: [/srv/entsso/applications.xml, /srv/entsso/mappings.xml]
    accounts: /srv/entsso/accounts.yml
    without: [MainframeLogon]
  become: true
"""

RETURN = r"""
plan:
  description: What is new or different, and what has no counterpart here. The plan contains names, but no values.
  returned: success
  type: list
  elements: str
equal:
  description: How many applications were here already, and are the same.
  returned: success
  type: int
tables:
  description: The new tables of mappings without credentials.
  returned: success
  type: list
  elements: str
"""

import json
import typing as t

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.holdfast.sso.plugins.module_utils._api.module import trim_list_options

# The options that have the same name in ssoctl.
SINGLE_VALUE_IMPORT_OPTIONS = ("accounts", "tables", "environment", "encoding")
REPEATABLE_IMPORT_OPTIONS = ("name", "without", "open")
SPEC: dict[str, t.Any] = {
    "files": {"type": "list", "elements": "path", "required": True},
    "accounts": {"type": "path"},
    "passphrase_file": {"type": "path", "no_log": False},
    "identity_file": {"type": "path", "no_log": False},
    "tables": {"type": "path"},
    "replace": {"type": "bool", "default": False},
    "accept_placeholders": {"type": "bool", "default": False},
    **{name: {"type": "list", "elements": "str", "default": []} for name in REPEATABLE_IMPORT_OPTIONS},
    "environment": {"type": "str"},
    "encoding": {"type": "str"},
    "caller": {"type": "str"},
    "ssoctl": {"type": "path", "default": "/usr/local/bin/ssoctl"},
}


def build_import_command(params: dict[str, t.Any], *, check_mode: bool) -> list[str]:
    """The whole command. It contains names of files, but not their content."""
    arguments = ["runuser", "-u", params["caller"], "--"] if params["caller"] else []
    arguments += [params["ssoctl"], "original", "import", "--json"]
    arguments += [f"--{name}={params[name]}" for name in SINGLE_VALUE_IMPORT_OPTIONS if params[name]]
    arguments += [f"--{name}={each}" for name in REPEATABLE_IMPORT_OPTIONS for each in params[name]]
    arguments += [f"--passphrase-file={params['passphrase_file']}"] if params["passphrase_file"] else []
    arguments += [f"--identity-file={params['identity_file']}"] if params["identity_file"] else []
    arguments += ["--replace"] if params["replace"] else []
    arguments += ["--accept-placeholders"] if params["accept_placeholders"] else []
    arguments += ["--dry-run"] if check_mode else []
    return [*arguments, "--", *params["files"]]


def main() -> None:
    module = AnsibleModule(SPEC, supports_check_mode=True)
    trim_list_options(module.params, SPEC)
    code, out, err = module.run_command(build_import_command(module.params, check_mode=module.check_mode), environ_update={"LC_ALL": "C.UTF-8"})
    if code != 0:
        module.fail_json(msg=err.strip() or f"ssoctl ended with exit code {code}")
    report = json.loads(out)
    result = {"changed": report["changes"] > 0, "plan": report["plan"], "equal": report["equal"], "tables": report["tables"]}
    if module._diff:
        result["diff"] = {"prepared": "".join(f"{line}\n" for line in report["plan"])}
    for line in err.splitlines():
        if line.startswith("ssoctl: warning: "):
            module.warn(line.removeprefix("ssoctl: warning: "))
    module.exit_json(**result)


if __name__ == "__main__":
    main()
