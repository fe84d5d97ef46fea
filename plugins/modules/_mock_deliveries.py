#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later


"""Writes the files that the actions `delivery` and `_deliveries` have made from sso_mock_values. It refuses a real host."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: _mock_deliveries
short_description: "Private: write deliveries with test values"
version_added: 0.4.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Writes the files once, and reloads or restarts their units if these run. It installs no service.
  - Only the role P(holdfast.sso.client#role) and M(holdfast.sso.delivery) use this module. It can change in any release.
options:
  request:
    description: The files, and the paths to remove, as JSON. It is not logged, because a template may have a secret of Ansible.
    type: str
    required: true
extends_documentation_fragment:
  - holdfast.sso._ssod.attributes
"""

EXAMPLES = r"""
- name: Check that this host may get test values
  holdfast.sso._mock_deliveries:
    request: '{"files": [], "absent": []}'
"""

RETURN = r"""
paths:
  description: The files that were written or removed.
  returned: success
  type: list
  elements: str
"""

import base64
import contextlib
import grp
import json
import os
import pwd
import tempfile
import typing as t

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.holdfast.sso.plugins.module_utils._deliveries.request import find_real_setup

SPEC: dict[str, t.Any] = {"request": {"type": "str", "required": True, "no_log": True}}
SYSTEMD_IS_RUNNING = "/run/systemd/system"


class File(t.NamedTuple):
    content: bytes
    uid: int
    gid: int
    mode: int


def read_file(path: str) -> File | None:
    with contextlib.suppress(FileNotFoundError), open(path, "rb") as stream:
        status = os.fstat(stream.fileno())
        return File(stream.read(), status.st_uid, status.st_gid, status.st_mode & 0o7777)
    return None


def wanted_file(entry: t.Mapping[str, t.Any], is_checking: bool) -> File:
    """Return the content, owner, group and mode that the entry's file must have. Raises OSError.

    In check mode, a missing user is no error, because an earlier task may not have made the user yet.
    """
    owner, group = entry["owner"], entry["group"]
    try:
        user = pwd.getpwuid(int(owner)) if owner.isdecimal() else pwd.getpwnam(owner)
        uid, gid = user.pw_uid, int(group) if group.isdecimal() else grp.getgrnam(group).gr_gid if group else user.pw_gid
    except KeyError:
        if not (is_checking or (owner.isdecimal() and group.isdecimal())):
            raise OSError(f"{entry['name']}: this host has no user {owner}{group and ', or no group '}{group}. Next: create it first") from None
        uid, gid = (-1, -1) if is_checking else (int(owner), int(group))
    return File(base64.b64decode(entry["content"]), uid, gid, int(entry["mode"], 8))


def run(module: AnsibleModule, command: t.Sequence[str]) -> None:
    """Run a command. Raises OSError if it fails."""
    code, _output, errors = module.run_command(list(command), expand_user_and_vars=False, handle_exceptions=False)
    if code != 0:
        raise OSError(f"`{' '.join(command)}` has ended with {code}: {' '.join(errors.split())}")


def write_file(module: AnsibleModule, entry: t.Mapping[str, t.Any], file: File) -> None:
    directory, name = os.path.split(entry["dest"])
    if not os.path.exists(directory):
        run(module, ["install", "--directory", "--mode", "0755", directory])
    with tempfile.TemporaryDirectory(dir=directory) as staging:
        with open(staged := os.path.join(staging, name), "wb") as stream:
            stream.write(file.content)
        os.chown(staged, file.uid, file.gid)
        os.chmod(staged, file.mode)
        if entry["validate"]:
            run(module, [word.replace("%s", staged) for word in entry["validate"]])
        os.rename(staged, entry["dest"])


def apply_changes(module: AnsibleModule, changes: t.Sequence[tuple[t.Mapping[str, t.Any], File]], absent: t.Sequence[str]) -> None:
    """Write and remove the files, and reload or restart their units. After a failure, the old files come back, so that the next run fails too."""
    before = [(entry, read_file(entry["dest"])) for entry, _file in changes]
    try:
        for entry, file in changes:
            write_file(module, entry, file)
        for path in absent:
            os.unlink(path)
        activate(module, [entry for entry, _file in changes], bool(absent))
    except OSError:
        for entry, old in before:
            if old is not None:
                write_file(module, {**entry, "validate": ()}, old)
            elif os.path.exists(entry["dest"]):
                os.unlink(entry["dest"])
        raise


def activate(module: AnsibleModule, entries: t.Sequence[t.Mapping[str, t.Any]], has_removed: bool) -> None:
    for check in {tuple(entry["check"]) for entry in entries if entry["check"]}:
        run(module, check)
    if not os.path.exists(SYSTEMD_IS_RUNNING):
        return
    if has_removed or any(entry["credential"] for entry in entries):
        run(module, ["systemctl", "daemon-reload"])
    for verb, unit in {(entry["action"]["verb"], entry["action"]["unit"]) for entry in entries if entry["action"]}:
        if (state := module.run_command(["systemctl", "is-active", unit])[1].strip()) != "inactive":
            run(module, ["systemctl", verb if state == "active" else "restart", unit])


def refuse_missing_units(module: AnsibleModule, entries: t.Iterable[t.Mapping[str, t.Any]]) -> None:
    """Raise OSError if an entry names a unit that the host lacks, as a real delivery does."""
    units = {unit for entry in entries for unit in (entry["unit"], (entry["action"] or {}).get("unit")) if unit and "@." not in unit}
    for unit in sorted(units):
        if module.run_command(["systemctl", "show", "--value", "--property=LoadState", unit])[1].strip() == "not-found":
            raise OSError(f"this host has no unit {unit}. Next: create it first")


def main() -> None:
    module = AnsibleModule(SPEC, supports_check_mode=True)
    request = json.loads(module.params["request"])
    if os.geteuid() != 0:
        module.fail_json(msg="the task needs root: add become: true")
    if path := find_real_setup():
        module.exit_json(changed=False, real_setup=path)
    try:
        if os.path.exists(SYSTEMD_IS_RUNNING) and not module.check_mode:
            refuse_missing_units(module, request["files"])
        wanted = [(entry, wanted_file(entry, module.check_mode)) for entry in request["files"]]
        changes, absent = [each for each in wanted if read_file(each[0]["dest"]) != each[1]], list(filter(os.path.exists, request["absent"]))
        if not module.check_mode:
            apply_changes(module, changes, absent)
    except OSError as error:
        module.fail_json(msg=f"the deliveries with test values have failed: {error}")
    module.exit_json(changed=bool(changes or absent), paths=[*(entry["dest"] for entry, _file in changes), *absent])


if __name__ == "__main__":
    main()
