#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Configure ssod, after a trial of the new settings."""

from __future__ import annotations

DOCUMENTATION = r"""
module: _ssod_config
short_description: "Private: configure ssod, after a trial of the new settings"
version_added: 0.6.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - If a trial fails, it writes nothing. The files of a build that is not the current one get the suffix C(.next).
  - Only the roles of this collection use this module. It can change in any release.
options:
  config:
    description: The text of C(ssod.toml). Without it, the present file stays, but lets the server become the master.
    type: str
  unit:
    description: The text of C(ssod.service).
    type: str
    required: true
  sealing:
    description: The text of the drop-in that gives the unit its sealing keys.
    type: str
    required: true
  logrotate:
    description: The settings of logrotate for the audit log.
    type: str
  sealing_section:
    description: Without O(config), the new section C([sealing]) of C(ssod.toml).
    type: str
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
- name: Configure ssod, after a trial of the new settings
  holdfast.sso._ssod_config:
    unit: "{{ lookup('ansible.builtin.template', 'ssod.service.j2') }}"
    sealing: "{{ lookup('ansible.builtin.template', 'sealing.conf.j2') }}"
"""

RETURN = r"""#"""

import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.module import SsoModule
from ansible_collections.holdfast.sso.plugins.module_utils._host.programs import make_shell
from ansible_collections.holdfast.sso.plugins.module_utils._ssod import config, host_state, layout
from ansible_collections.holdfast.sso.plugins.module_utils._ssod.builds import Installation

SPEC: dict[str, t.Any] = {
    "config": {"type": "str"},
    "unit": {"type": "str", "required": True},
    "sealing": {"type": "str", "required": True},
    "logrotate": {"type": "str"},
    "sealing_section": {"type": "str"},
    "installation": {"type": "dict"},
}


def main() -> None:
    module = SsoModule(SPEC)
    params = module.params
    installation = Installation.from_fields(params["installation"])
    with module.reporting_errors():
        found = host_state.read_files()
        if params["config"] is None:
            params["config"] = config.read_as_standby(params["sealing_section"]).content
        files = config.differences(found, params)
        paths, diff = [each.path for each in files], [each.diff(found["files"]) for each in files]
        if installation.staged(layout.CONFIG) in paths and not module.check_mode:
            config.try_config(module, installation, params["config"])
        if layout.SEALING_DROPIN in paths and not module.check_mode and host_state.read_unit(make_shell(module), {})["is_active"]:
            config.try_sealing(module, params["sealing"])
        for each in () if module.check_mode else files:
            each.write(module)
        module.exit_json(changed=bool(files), diff=diff, needs_restart=any(path != layout.LOGROTATE for path in paths))


if __name__ == "__main__":
    main()
