# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides who opens the next backup, if the inventory and the state differ. It reads nothing."""

import dataclasses
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.state import State
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.backups import fits_shares

# These playbooks must work with an old inventory. They keep the recipients that the state has.
INCIDENT_PLAYBOOKS = frozenset({"rebuild_cluster", "recover", "remove_server", "restore_database"})
# The word in sso_backup_reuse_retired that stands for a passphrase.
PASSPHRASE = "passphrase"  # noqa: S105  a word, and no passphrase


@dataclasses.dataclass(frozen=True)
class Wanted:
    """The variables sso_backup_recipients, sso_backup_shares and sso_backup_reuse_retired."""

    recipients: t.Sequence[str] = ()
    shares: t.Mapping[str, t.Any] = dataclasses.field(default_factory=dict)
    reused: t.Sequence[str] = ()

    @property
    def has_passphrase(self) -> bool:
        return not (self.recipients or self.shares)


@dataclasses.dataclass(frozen=True)
class Protection:
    """`recipients` is empty for a passphrase. With `is_new`, the state must change before the backup."""

    recipients: t.Sequence[str] = ()
    needs_shares: bool = False
    is_new: bool = False
    errors: t.Sequence[str] = ()


def choose_protection(state: State, wanted: Wanted, *, has_passphrase: bool, playbook: str, may_change: bool) -> Protection:
    """`has_passphrase` says whether the admin key has one. Only a run of backup_secret.yml `may_change` the recipients."""
    present, is_protected = Protection(state.recipients), bool(state.recipients) or has_passphrase
    if wanted.shares and wanted.recipients:
        return Protection(errors=["sso_backup_shares and sso_backup_recipients are both set, but each recipient could open a backup alone; unset one"])
    if wanted.shares:
        is_same = fits_shares(state.escrow, wanted.shares)
    else:
        is_same = is_protected and set(wanted.recipients) == set(state.recipients)
    if is_same or (is_protected and playbook in INCIDENT_PLAYBOOKS):
        return present
    if wanted.has_passphrase and playbook == "change_passphrase":
        return Protection()
    difference = f"the backups open with {_describe(state, has_passphrase)}, and this inventory says otherwise. If it is old, update it"
    if wanted.has_passphrase:
        return Protection(errors=[f"{difference}. To give the backups a passphrase, run change_passphrase.yml"])
    if is_protected and not may_change:
        return Protection(errors=[f"{difference}. To change who opens the backups, run backup_secret.yml"])
    recipients = ["shares that are not made yet"] if wanted.shares else sorted(set(wanted.recipients))
    return Protection(recipients, needs_shares=bool(wanted.shares), is_new=True, errors=_retired_errors(state, wanted))


def protect(state: State, recipients: t.Sequence[str], escrow: t.Mapping[str, t.Any]) -> State:
    return dataclasses.replace(state, recipients=sorted(recipients), escrow=escrow, retired=sorted({*state.retired, *_list_keys(state)}))


def _list_keys(state: State) -> set[str]:
    return {*state.recipients, *state.escrow.get("holders", {}).values()}


def _retired_errors(state: State, wanted: Wanted) -> list[str]:
    """A holder of a share is no present recipient, because a recipient opens the backups alone."""
    holders = wanted.shares.get("holders")
    added = (set(wanted.recipients) - set(state.recipients)) | (set(map(str, holders.values() if isinstance(holders, dict) else ())) - _list_keys(state))
    if not (returning := sorted(added.intersection(state.retired) - set(wanted.reused))):
        return []
    return [f"the inventory names {', '.join(returning)}, which was retired: update it. To use a retired key again, name it in sso_backup_reuse_retired"]


def _describe(state: State, has_passphrase: bool) -> str:
    if state.escrow:
        return f"{state.escrow['threshold']} of the shares of {', '.join(sorted(state.escrow['holders']))}"
    if state.recipients:
        return f"the recipients {', '.join(state.recipients)}"
    return "a passphrase" if has_passphrase else "nothing that this run knows"
