# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the module cluster_configuration with XML that is not among the task's options, because Ansible may print those.

Runs cluster_configuration with the XML in a variable. With `display_args_to_stdout`, Ansible prints the options of a task. `no_log` would
prevent that, but would also hide the diff and the errors.

Options:
  xml_variable  The name of the variable that has the XML.
  properties    As for cluster_configuration.
  nodes         As for cluster_configuration.
  wait          As for cluster_configuration.
"""

from __future__ import annotations

import typing as t

from ansible.plugins.action import ActionBase


class ActionModule(ActionBase):
    def run(self, tmp: None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        super().run(tmp, task_vars)
        options = dict(self._task.args)
        options["xml"] = self._templar.template((task_vars or {})[options.pop("xml_variable")])
        return self._execute_module("holdfast.sso.cluster_configuration", options, task_vars=task_vars)
