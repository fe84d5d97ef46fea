# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Reads from the control node's folder what would open the next backup, so that it can be compared with the history of the backups."""

import os
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._control_node.files import ControlNodeFileError, ControlNodeFiles
from ansible_collections.holdfast.sso.plugins.plugin_utils._control_node.old_folder import FolderBackup
from ansible_collections.holdfast.sso.plugins.plugin_utils._master.backup_history import Period, Source
from ansible_collections.holdfast.sso.plugins.plugin_utils._master.backups import find_shares_recipient, list_escrows
from ansible_collections.holdfast.sso.plugins.plugin_utils._master.kept_passphrases import was_replaced_after
from ansible_collections.holdfast.sso.plugins.plugin_utils._master.passphrase_check import make_tester
from ansible_collections.holdfast.sso.plugins.plugin_utils._master.plan import BackupSettings

# The options of the actions control_node and master_plan that `read_backup_settings` reads, beside backup_dir and passphrase_file.
PROTECTION_SPEC: dict[str, t.Any] = {
    "may_replace_passphrase": {"type": "bool", "default": False},
    "recipients": {"type": "list", "elements": "str", "default": []},
    "shares": {"type": "dict", "default": {}},
    "reused": {"type": "list", "elements": "str", "default": []},
}


def read_backup_settings(options: t.Mapping[str, t.Any]) -> BackupSettings:
    path, shares = options["passphrase_file"] or "", options["shares"]
    # The role master refuses shares without these members.
    is_complete = {"holders", "threshold"} <= shares.keys()
    return BackupSettings(
        passphrase_file=path,
        has_passphrase=os.path.isfile(path),
        may_replace_passphrase=options["may_replace_passphrase"],
        own_recipients=options["recipients"],
        uses_shares=bool(shares),
        shares_recipient=find_shares_recipient(options["backup_dir"], shares) if is_complete else None,
    )


def read_folder_backup(
    files: ControlNodeFiles, options: t.Mapping[str, t.Any], own: t.Sequence[Source], history: t.Sequence[Period], *, must_test: bool = False
) -> FolderBackup:
    """`own` are the backups in the folder."""
    settings, holders = read_backup_settings(options), options["shares"].get("holders")
    try:
        opens = make_tester(files.read(settings.passphrase_file)) if settings.has_passphrase and not settings.recipients else None
    except ControlNodeFileError:
        opens = None  # a run that needs the passphrase reports this
    is_interrupted = bool(history) and was_replaced_after(settings.passphrase_file, history[-1].since)
    return FolderBackup(
        backups=frozenset(backup for source in own for period in source.periods for backup in period.backups),
        recipients=frozenset(settings.recipients),
        opens=opens,
        must_test=must_test or is_interrupted,
        reused=frozenset(options["reused"]),
        holders=frozenset(map(str, holders.values() if isinstance(holders, dict) else ())),
        escrows={each["recipient"]: frozenset(each["holders"].values()) for each in list_escrows(options["backup_dir"])},
    )
