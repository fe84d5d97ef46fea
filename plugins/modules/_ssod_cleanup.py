#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Remove old versions and sealing keys."""

from __future__ import annotations

DOCUMENTATION = r"""
module: _ssod_cleanup
short_description: "Private: remove old versions and sealing keys"
version_added: 0.6.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - It keeps the previous build, and each build that a process uses.
  - It destroys an old sealing key only after C(ssod) has sealed its keyring with the new one.
  - Only the roles of this collection use this module. It can change in any release.
options:
  old_sealing_files:
    description: The files of another kind of sealing.
    type: list
    elements: "path"
    default: []
  sealing_name:
    description: The name that C(ssod) gives to its present key.
    type: str
    required: true
  sealing:
    description: The text of the unit's drop-in, without the old keys.
    type: str
    required: true
  installation:
    description: The result of M(holdfast.sso._ssod_install) on this host. The action sets it.
    type: dict
attributes:
  diff_mode:
    support: full
extends_documentation_fragment:
  - holdfast.sso._ssod
  - holdfast.sso._attributes
"""

EXAMPLES = r"""
- name: Remove old versions and sealing keys
  holdfast.sso._ssod_cleanup:
    sealing_name: sealing-key
    sealing: "{{ lookup('ansible.builtin.template', 'sealing.conf.j2') }}"
"""

RETURN = r"""#"""

import os
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._api.module import SsoModule
from ansible_collections.holdfast.sso.plugins.module_utils._api.polling import poll
from ansible_collections.holdfast.sso.plugins.module_utils._host.managed_files import ManagedFile
from ansible_collections.holdfast.sso.plugins.module_utils._host.programs import run_program
from ansible_collections.holdfast.sso.plugins.module_utils._ssod import builds, layout, sealing

SPEC: dict[str, t.Any] = {
    "old_sealing_files": {"type": "list", "elements": "path", "default": []},
    "sealing_name": {"type": "str", "required": True},
    "sealing": {"type": "str", "required": True},
    "installation": {"type": "dict"},
}
SEALING_SECONDS = 15


def wait_for_new_key(module: SsoModule) -> None:
    name, problem = module.params["sealing_name"], None
    for _unused in poll(SEALING_SECONDS, 0.2):
        try:
            server = module.api.get("status")["server"]
        except SsodError as error:
            problem = error.detail
            continue
        if sealing.is_sealed_under(server, name):
            return
        problem = (server.get("sealing") or {}).get("problem")
    raise SsodError(
        "sealing-not-changed",
        f"the sealed copy is not under {name} yet ({problem or 'no reason is known'}). Nothing was destroyed, and ssod continues with the previous key",
        "solve the problem and run this again, or restore the previous sealing variables",
    )


def destroy_old_keys(module: SsoModule, paths: t.Sequence[str]) -> None:
    wait_for_new_key(module)
    # This comes first, or the next start of ssod would fail. ssod needs no restart for it.
    ManagedFile(layout.SEALING_DROPIN, module.params["sealing"]).write(module)
    run_program(module, ["systemctl", "daemon-reload"])
    run_program(module, ["shred", "--remove", *paths])
    if layout.TOKEN_SETTINGS in paths:
        module.warn(
            "this server seals without its token now. The key is still on the token: delete it there, with `pkcs11-tool --login --delete-object"
            " --type secrkey --label ...`, if no other copy of this host's disk is to be opened with it"
        )


def main() -> None:
    module = SsoModule(SPEC)
    with module.reporting_errors():
        installation = builds.Installation.from_fields(module.params["installation"])
        new = installation.home if module.check_mode and not installation.is_current else ""
        removed = builds.remove_old_builds(layout.ROOT, check_mode=module.check_mode, new=new) if os.path.isdir(layout.ROOT) else []
        old_keys = [path for path in module.params["old_sealing_files"] if os.path.exists(path)]
        if old_keys and not module.check_mode:
            destroy_old_keys(module, old_keys)
        module.exit_json(changed=bool(removed or old_keys), diff=[{"prepared": f"remove {each}"} for each in [*removed, *old_keys]])


if __name__ == "__main__":
    main()
