# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Ends change_passphrase.yml. It fails if a place has no snapshot for the new passphrase."""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.folder_action import FolderAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import DecidingAction, Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.play import show_report
from ansible_collections.holdfast.sso.plugins.plugin_utils._master.passphrase_report import describe_change, snapshot_errors

HEADING = "the passphrase is changed, but not every place has a snapshot that opens with it. See `ssoctl snapshot status` on the master"


class ActionModule(DecidingAction, FolderAction):
    def act(self, options: Result) -> Result:
        fetched, snapshots = self.variable("__sso_fetched"), self.variable("__sso_snapshots")["results"]
        if self.variable("__sso_master_plan")["recipients"]:
            text = [f"THE NEW ADMIN KEY IS IN {self.places.key_file}. The same recipients or shares open the backups as before"]
            return show_report(self, text, HEADING, snapshot_errors(results=snapshots))
        text = describe_change(
            key_file=self.places.key_file,
            backup=fetched["path"],
            snapshots=[each.get("stdout", "") for each in snapshots],
            standbys=self.variable("__sso_master_plan")["all_standbys"],
            key_copies=self.variable("__sso_snapshot_key_copies", {}).get("results", []),
        )
        return show_report(self, text, HEADING, snapshot_errors(results=snapshots))
