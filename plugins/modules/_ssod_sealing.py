#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Make the key that seals the keyring."""

from __future__ import annotations

DOCUMENTATION = r"""
module: _ssod_sealing
short_description: "Private: make the key that seals the keyring"
version_added: 0.6.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - The new key is installed beside the old one. C(ssod) can open its sealed copy with either. After its restart, it seals with the new one.
  - C(ssoctl) makes the key and reads the PIN on the host. So neither is ever in an argument or in Ansible.
  - Only the roles of this collection use this module. It can change in any release.
options:
  provider:
    description: As in C(sso_sealing_provider).
    type: str
    required: true
  with_key:
    description: As in C(sso_sealing_with_key).
    type: str
    default: "auto"
  token:
    description: The text of C(token.toml), for a PKCS#11 token.
    type: str
  pin_file:
    description: As in C(sso_sealing_pin_file).
    type: path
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
- name: Make the key that seals the keyring
  holdfast.sso._ssod_sealing:
    provider: systemd-creds
"""

RETURN = r"""#"""

import os
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._api.module import Fields, SsoModule
from ansible_collections.holdfast.sso.plugins.module_utils._host.managed_files import ManagedFile
from ansible_collections.holdfast.sso.plugins.module_utils._host.programs import run_program
from ansible_collections.holdfast.sso.plugins.module_utils._ssod import host_state, layout, sealing
from ansible_collections.holdfast.sso.plugins.module_utils._ssod.builds import Installation

SPEC: dict[str, t.Any] = {
    "provider": {"type": "str", "required": True},
    "with_key": {"type": "str", "default": "auto", "no_log": False},
    "token": {"type": "str", "no_log": False},
    "pin_file": {"type": "path"},
    "installation": {"type": "dict"},
}


def prepare_token(module: SsoModule, installation: Installation, found: Fields) -> list[Fields]:
    """Returns the diff of each change."""
    params, changes = module.params, []
    if errors := sealing.token_errors(found, params["token"]):
        raise SsodError("sealing-refused", "the token cannot seal the keyring", conditions=errors)
    if found["sealing"]["has_pin_file"]:
        command = [installation.ssoctl, "sealing", "pin", "--output", layout.TOKEN_PIN, "--pin-file", params["pin_file"], "--with-key", params["with_key"]]
        if not installation.is_complete or run_program(module, command + ["--check"] * module.check_mode).split()[-1:] != ["unchanged"]:
            changes.append({"prepared": f"encrypt the token's PIN into {layout.TOKEN_PIN}"})
    settings = ManagedFile(layout.TOKEN_SETTINGS, params["token"], f"0640 root {layout.USER}")
    if settings.differs(found["files"]):
        changes.append(settings.diff(found["files"]))
        if not module.check_mode:
            settings.write(module)
    return changes


def main() -> None:
    module = SsoModule(SPEC)
    params, changes = module.params, []
    installation, files = Installation.from_fields(params["installation"]), layout.sealing_files(params["provider"], params["with_key"])
    with module.reporting_errors():
        found = {**host_state.read_files(), "sealing": host_state.read_sealing(params["pin_file"])}
        due = sealing.differences(found, params)
        if "key" in due:
            changes.append({"prepared": f"make the key {files[0]}"})
            # If somebody has deleted the file, systemd still has the key. With a new one, the next start could not open the keyring.
            in_use = f"/run/credentials/ssod.service/{layout.sealing_key_name(params['provider'], params['with_key'])}"
            source = ["--key-file", in_use] if os.path.exists(in_use) else []
            if not module.check_mode:
                run_program(module, [installation.ssoctl, "sealing", "create", "--output", files[0], "--with-key", params["with_key"], *source])
        if "token" in due:
            changes += prepare_token(module, installation, found)
        # The key stays the same, so the sealed copy still opens.
        unbind = [installation.ssoctl, "sealing", "unbind", *(each for each in files if each.endswith(".cred"))]
        if "unbind" in due and (output := "free the key from Secure Boot, if it is bound to that" if module.check_mode else run_program(module, unbind)):
            changes.append({"prepared": output})
        module.exit_json(changed=bool(changes), diff=changes)


if __name__ == "__main__":
    main()
