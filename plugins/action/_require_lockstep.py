# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Refuses a play whose hosts do not run each task together.

Fails if the hosts of the play do not run each task together. A play with one host always passes. It is the first task of a role that uses
`run_once`, or reads the results of other hosts.

Options:
  allow_serial  Whether the role works on one batch of hosts after the other.
"""

from __future__ import annotations

import typing as t

from ansible.plugins.action import ActionBase
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.play import refuse_without_lockstep

SPEC = {"allow_serial": {"type": "bool", "default": False}}


class ActionModule(ActionBase):
    _requires_connection = False

    def run(self, tmp: None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        super().run(tmp, task_vars)
        _unused, options = self.validate_argument_spec(argument_spec=SPEC)
        return refuse_without_lockstep(self, task_vars or {}, **options) or {"changed": False}
