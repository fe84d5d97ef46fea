#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Installs the programs and units of a member of the cluster."""

from __future__ import annotations

DOCUMENTATION = r"""
module: _cluster_files
short_description: "Private: install the programs and units of a member of the cluster"
version_added: 0.6.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Makes the directories, writes the files in their order, and then removes files. Everything belongs to root.
  - After it has changed a unit, it makes systemd read the units again.
  - Only the roles of this collection use this module. It can change in any release.
options:
  directories:
    description: Directories, which get the mode V(0755).
    type: list
    elements: path
    default: []
  files:
    description: The files.
    type: list
    elements: dict
    required: true
    suboptions:
      path:
        description: Where the file is.
        type: path
        required: true
      content:
        description: Its text, which must be no secret.
        type: str
        required: true
      mode:
        description: Its mode, with four digits.
        type: str
        default: "0644"
      validate:
        description: A command that must accept the new file, with V(%s) for its path.
        type: str
      shows_diff:
        description: Whether the diff has the text.
        type: bool
        default: true
  absent:
    description: Files to remove.
    type: list
    elements: path
    default: []
attributes:
  diff_mode:
    support: full
extends_documentation_fragment:
  - holdfast.sso._ssod
  - holdfast.sso._attributes
"""

EXAMPLES = r"""
- name: Install the resource agent
  holdfast.sso._cluster_files:
    directories: [/usr/lib/ocf/resource.d/holdfast]
    files:
      - path: /usr/lib/ocf/resource.d/holdfast/sso-master
        content: "{{ lookup('ansible.builtin.file', 'sso-master', rstrip=false) }}"
        mode: "0755"
"""

RETURN = r"""#"""

import os
import re
import shlex
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.module import Fields, SsoModule
from ansible_collections.holdfast.sso.plugins.module_utils._host.files import staged_file
from ansible_collections.holdfast.sso.plugins.module_utils._host.managed_files import ManagedFile
from ansible_collections.holdfast.sso.plugins.module_utils._host.programs import run_program
from ansible_collections.holdfast.sso.plugins.module_utils._ssod.host_state import describe_files

FILE_SPEC = {
    "path": {"type": "path", "required": True},
    "content": {"type": "str", "required": True},
    "mode": {"type": "str", "default": "0644"},
    "validate": {"type": "str"},
    "shows_diff": {"type": "bool", "default": True},
}
SPEC: dict[str, t.Any] = {
    "directories": {"type": "list", "elements": "path", "default": []},
    "files": {"type": "list", "elements": "dict", "required": True, "options": FILE_SPEC},
    "absent": {"type": "list", "elements": "path", "default": []},
}
DIRECTORY_PERMISSIONS = "0755 root root"


def describe_change(path: str, found: t.Mapping[str, Fields], after: str) -> Fields:
    """A diff without the content."""
    return {"before_header": path, "before": found.get(path, {}).get("permissions", "absent") + "\n", "after_header": path, "after": after + "\n"}


def make_directory(path: str) -> None:
    os.umask(0o022)  # for the directories above it
    os.makedirs(path, exist_ok=True)
    os.chown(path, 0, 0)
    os.chmod(path, 0o755)  # noqa: S103  it has no secret


def install(module: SsoModule, file: ManagedFile, validate: str | None) -> None:
    if validate:
        with staged_file(file.path) as staged:
            staged.write(file.content.encode())
            run_program(module, shlex.split(validate % shlex.quote(staged.path)), f"the new {file.path} does not work")
    file.write(module)


def main() -> None:
    module = SsoModule(SPEC)
    params = module.params
    with module.reporting_errors():
        options = {each["path"]: each for each in params["files"]}
        found = describe_files(options, [*params["directories"], *params["absent"]])
        directories = [path for path in params["directories"] if found.get(path) != {"permissions": DIRECTORY_PERMISSIONS}]
        wanted = [ManagedFile(path, each["content"], f"{each['mode']} root root") for path, each in options.items()]
        files, removed = [each for each in wanted if each.differs(found)], [path for path in params["absent"] if path in found]
        diff = [
            *(describe_change(path, found, DIRECTORY_PERMISSIONS) for path in directories),
            *(each.diff(found) if options[each.path]["shows_diff"] else describe_change(each.path, found, f"{each.permissions}, new") for each in files),
            *(describe_change(path, found, "absent") for path in removed),
        ]
        if not module.check_mode:
            for path in directories:
                make_directory(path)
            for each in files:
                install(module, each, options[each.path]["validate"])
            for path in removed:
                os.unlink(path)
            # An earlier run may have ended before its reload.
            units = [os.path.basename(path) for path in options if re.fullmatch(r".*/systemd/system/[^/@]+", path)]
            is_stale = units and "yes" in run_program(module, ["systemctl", "show", "--property=NeedDaemonReload", "--value", *units])
            if is_stale or any("/systemd/system/" in each.path for each in files):
                run_program(module, ["systemctl", "daemon-reload"])
        module.exit_json(changed=bool(diff), diff=diff)


if __name__ == "__main__":
    main()
