# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Ends change_passphrase.yml. It fails if a place has no snapshot for the new passphrase."""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import DecidingAction, Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.play import show_report
from ansible_collections.holdfast.sso.plugins.plugin_utils._master.passphrase_report import describe_change, snapshot_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.locations import full_path

HEADING = "the passphrase is changed, but not every place has a snapshot that opens with it. See `ssoctl snapshot status` on the master"


class ActionModule(DecidingAction):
    def execute(self, options: Result) -> Result:
        fetched, snapshots = self.variable("__sso_fetched"), self.variable("__sso_snapshots")["results"]
        text = describe_change(
            passphrase_file=full_path(self.variable("sso_backup_passphrase_file")),
            backup=fetched["path"],
            history=fetched["history"],
            snapshots=[each.get("stdout", "") for each in snapshots],
            standbys=self.variable("__sso_master_plan")["all_standbys"],
            key_copies=self.variable("__sso_snapshot_key_copies", {}).get("results", []),
        )
        return show_report(self, text, HEADING, snapshot_errors(results=snapshots))
