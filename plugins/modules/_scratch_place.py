#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Makes or removes the directories in which the role recovery tests a dump or a snapshot."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: _scratch_place
short_description: "Private: make or remove the place in which a dump or a snapshot is tested"
version_added: 0.2.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - The module first stops the unit and removes both directories, because a killed run may have left them.
  - Two tests at the same time on one host are not supported.
  - The role C(recovery) uses this module, as root.
options:
  path:
    description:
      The scratch place. It gets O(programs), a file C(passwd) with the only user of the test, and the empty directories C(ssod), C(given) and
      C(fetched).
    type: path
    required: true
  credentials:
    description: A directory in memory for what opens the backup. Only its owner can read it.
    type: path
    required: true
  unit:
    description: The name of the systemd service that runs the test.
    type: str
    required: true
  programs:
    description: The text of each program, by its name.
    type: dict
    default: {}
  state:
    description: With V(empty), the module makes the directories again.
    type: str
    choices: [empty, absent]
    default: empty
attributes:
  check_mode:
    description: With C(check_mode), the task reports whether it would change something, and changes nothing.
    support: none
  diff_mode:
    description: Shows what changed in diff mode.
    support: none
  idempotent:
    description: A second run with the same options changes nothing.
    support: partial
    details:
      - With O(state=empty), each run makes a new place.
"""

EXAMPLES = r"""
- name: Remove the scratch place
  holdfast.sso._scratch_place:
    path: /var/cache/holdfast-proof
    credentials: /run/holdfast-proof
    unit: holdfast-proof
    state: absent
  become: true
"""

RETURN = r"""
has_ssod:
  description: Whether the host has an C(ssod) that can run the test.
  returned: with O(state=empty)
  type: bool
"""

import os
import pathlib
import shutil
import typing as t

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.holdfast.sso.plugins.module_utils._host.files import read_file_if_exists

SPEC: dict[str, t.Any] = {
    "path": {"type": "path", "required": True},
    "credentials": {"type": "path", "required": True},
    "unit": {"type": "str", "required": True},
    "programs": {"type": "dict", "default": {}},
    "state": {"type": "str", "choices": ["empty", "absent"], "default": "empty"},
}
INSTALLED_SSOCTL = "/opt/ssod/current/bin/ssoctl"
INSTALLED_BUILD = "/opt/ssod/current/.wheelhouse"
USERS = "root:x:0:0:root:/root:/usr/sbin/nologin\nproof:x:61000:61000::/:/usr/sbin/nologin\n"
NO_SUCH_UNIT = 5  # an exit code of systemctl


def remove_directory(path: pathlib.Path) -> bool:
    """Returns whether there was one. A link is removed, not followed."""
    if not os.path.lexists(path):
        return False
    if path.is_dir() and not path.is_symlink():
        shutil.rmtree(path)
    else:
        path.unlink()
    return True


def make_place(place: pathlib.Path, credentials: pathlib.Path, programs: t.Mapping[str, str]) -> None:
    for directory, mode in ((credentials, 0o700), (place, 0o711), (place / "ssod", 0o711), (place / "given", 0o700), (place / "fetched", 0o700)):
        directory.mkdir(mode)
        directory.chmod(mode)  # whatever the umask is
    for name, text, mode in (("passwd", USERS, 0o644), *((name, text, 0o755) for name, text in programs.items())):
        (place / name).write_text(text, encoding="utf-8")
        (place / name).chmod(mode)


def has_suitable_ssod(module: AnsibleModule) -> bool:
    """A client lacks the packages that open a snapshot or a dump. Release 0.5.0 does not report unsigned rows, and lacks the option to adopt them."""
    if not os.path.exists(INSTALLED_SSOCTL) or (read_file_if_exists(INSTALLED_BUILD) or b"").strip().endswith(b"-client"):
        return False
    return module.run_command([INSTALLED_SSOCTL, "database", "recover", "--adopt-rights", "--help"])[0] == 0


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC)
    place, credentials, unit = pathlib.Path(module.params["path"]), pathlib.Path(module.params["credentials"]), module.params["unit"]
    try:
        # The credentials go first, so that no other error leaves them on the host.
        had_credentials = remove_directory(credentials)
        code, _out, stderr = module.run_command(["systemctl", "stop", f"{unit}.service"])
        if code not in (0, NO_SUCH_UNIT):
            module.fail_json(msg=f"the unit {unit} of an earlier test cannot be stopped: {stderr.strip()}")
        had_place = remove_directory(place)
        if module.params["state"] == "absent":
            module.exit_json(changed=had_credentials or had_place)
        make_place(place, credentials, module.params["programs"])
    except OSError as error:
        module.fail_json(msg=f"the scratch place {place} cannot be used: {error}")
    module.exit_json(changed=True, has_ssod=has_suitable_ssod(module))


if __name__ == "__main__":
    main()
