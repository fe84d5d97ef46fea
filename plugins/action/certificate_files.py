# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the module of the same name where the files are: on the host, or in this process, which can read encrypted ones."""

from __future__ import annotations

import typing as t

from ansible_collections.holdfast.sso.plugins.modules.certificate_files import SPEC, check_certificate_files
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.local_action import ControlNodeAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFiles


class ActionModule(ControlNodeAction):
    _requires_connection = True
    SPEC = SPEC

    def execute(self, options: dict[str, t.Any], files: ControlNodeFiles) -> dict[str, t.Any]:
        if options["remote"]:
            return dict(self._execute_module("holdfast.sso.certificate_files", module_args=options, task_vars=self._task_vars))
        paths = {name: self._find_needle("files", options[name]) for name in ("certificate", "key", "ca")}
        return check_certificate_files(options | paths, files.read)
