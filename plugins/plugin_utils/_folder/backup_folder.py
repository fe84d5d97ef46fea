# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Reads from the control node's folder what would open the next backup, so that it can be compared with the history of the backups."""

import dataclasses
import os
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.backup_history import Source
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.backups import find_shares_recipient, list_escrows
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFileError, ControlNodeFiles
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.kept_passphrases import list_old_passphrases
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.old_folder import FolderBackup
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.passphrase_check import find_flaw, make_tester

# The options of the action master_plan that `read_backup_settings` reads, beside backup_dir and passphrase_file.
PROTECTION_SPEC: dict[str, t.Any] = {
    "may_replace_passphrase": {"type": "bool", "default": False},
    "recipients": {"type": "list", "elements": "str", "default": []},
    "shares": {"type": "dict", "default": {}},
    "reused": {"type": "list", "elements": "str", "default": []},
}


@dataclasses.dataclass(frozen=True)
class BackupSettings:
    """How backups are protected, and what the control node has for it."""

    passphrase_file: str
    has_passphrase: bool = False
    may_replace_passphrase: bool = False
    own_recipients: t.Sequence[str] = ()
    uses_shares: bool = False
    shares_recipient: str | None = None

    @property
    def warnings(self) -> list[str]:
        if self.may_replace_passphrase and self.recipients:
            return ["sso_backup_new_passphrase has no effect, because the backups have recipients or shares. change_passphrase.yml has none either"]
        if self.may_replace_passphrase and self.has_passphrase:
            return [f"sso_backup_new_passphrase has no effect, because {self.passphrase_file} exists. To change the passphrase, run change_passphrase.yml"]
        return []

    @property
    def needs_shares(self) -> bool:
        return self.uses_shares and self.shares_recipient is None

    @property
    def recipients(self) -> list[str]:
        """Empty if backups have a passphrase."""
        return [self.shares_recipient or "shares that are not made yet"] if self.uses_shares else sorted(set(self.own_recipients))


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
    files: ControlNodeFiles, options: t.Mapping[str, t.Any], own: t.Sequence[Source], *, must_test: bool = True, is_new: bool = False
) -> FolderBackup:
    """`own` are the backups in the folder."""
    settings, holders = read_backup_settings(options), options["shares"].get("holders")
    content = None if settings.recipients else _read_if_possible(files, settings.passphrase_file)

    def kept_opens(check: str) -> bool:
        kept = (_read_if_possible(files, path) for path in reversed(list_old_passphrases(settings.passphrase_file)))
        return any(make_tester(each)(check) for each in kept if each)

    return FolderBackup(
        backups=frozenset(backup for source in own for period in source.periods for backup in period.backups),
        recipients=frozenset(settings.recipients),
        opens=None if content is None else make_tester(content),
        must_test=must_test,
        flaw="" if content is None else find_flaw(content),
        kept_opens=kept_opens,
        is_new=is_new,
        reused=frozenset(options["reused"]),
        holders=frozenset(map(str, holders.values() if isinstance(holders, dict) else ())),
        escrows={each["recipient"]: frozenset(each["holders"].values()) for each in list_escrows(options["backup_dir"])},
    )


def _read_if_possible(files: ControlNodeFiles, path: str) -> bytes | None:
    try:
        return files.read(path) if os.path.isfile(path) else None
    except ControlNodeFileError:
        return None  # a run that needs the passphrase reports this
