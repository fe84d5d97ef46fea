# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the module _ssod_install, unless the survey shows that it has no work."""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.module_utils._ssod import builds
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.converging_action import ConvergingAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.role_specs import ROLES_DIR


class ActionModule(ConvergingAction):
    def execute(self, options: Result) -> Result:
        result = super().execute(options)
        # ssod does not run after check mode, so nothing can be asked of it. All servers refuse a removed one until it has a new key.
        return result | {"is_predicted": self._task.check_mode and bool(self.surveyed.get("is_new") or self.surveyed.get("is_removed"))}

    def complete(self, wanted: Result) -> Result:
        del wanted["installation"]
        return wanted

    def find_unchanged(self, found: Result, wanted: Result) -> Result | None:
        return None if builds.differences(found, wanted) else builds.describe_installation(found, wanted)._asdict()

    def run_module(self, wanted: Result) -> Result:
        if not (result := super().run_module(wanted)).get("needs_archive"):
            return result
        directory = self._connection._shell.tmpdir or self._make_tmp_path()
        archive = self._transfer_file(wanted["build"]["archive"], self._connection._shell.join_path(directory, "wheelhouse.tar"))
        self._fixup_perms2([directory, archive])
        return super().run_module(wanted | {"archive": archive, "script": (ROLES_DIR / "server/files/install-ssod").read_text(encoding="utf-8")})
