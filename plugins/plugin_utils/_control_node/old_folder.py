# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides whether the control node's folder is older than the environment, and what a playbook does then. It reads nothing.

A folder is *behind* if the hosts have a change that it lacks. It has *forked* if it also has a change that they lack. A folder that is only
ahead of the hosts is no problem, because the run brings them forward.
"""

import dataclasses
import itertools
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._master.backup_history import Period

Part = t.Literal["backup", "ca", "crl"]
Relation = t.Literal["behind", "forked", "retired"]

# These playbooks must work from any folder. They skip the steps that would go back.
INCIDENT_PLAYBOOKS = frozenset({"rebuild_cluster", "recover", "remove_server", "restore_database"})
# The word in sso_backup_reuse_retired that stands for a passphrase.
PASSPHRASE = "passphrase"  # noqa: S105  a word, and no passphrase
GUIDE = "docs/operations/control-node.md#an-old-folder"
NEXT_STEPS: dict[Relation, str] = {
    "behind": f"next: get the newer folder and inventory, with `git pull` or from the colleague who made the change ({GUIDE})",
    "forked": f"next: move this folder aside, because it or the inventory has a change of its own. Then get the newer folder ({GUIDE})",
    "retired": "next: update the inventory and the passphrase file. To use a retired key again on purpose, name it in sso_backup_reuse_retired",
}
IN_AN_INCIDENT: dict[Part, str] = {
    "backup": "This run makes no backup, no key for snapshots and no new master secret. Get the newer files, and run site.yml",
    "ca": "This run leaves the certificates of the hosts, and the list of revoked ones, as they are. Get the newer folder, and run it again",
    "crl": "This run takes none of them back",
}


@dataclasses.dataclass(frozen=True)
class CaState:
    """The fingerprints of the trusted CAs and of the one that issues. `changed_at` is empty if no change of the CA is recorded."""

    trusted: frozenset[str]
    issuer: str | None
    changed_at: str = ""


@dataclasses.dataclass(frozen=True)
class FolderCa:
    """`known` has every CA that the folder has ever had. `next_ca` is ca-new.pem. With `is_lost`, the user has rebuilt the folder from a host."""

    state: CaState
    known: frozenset[str]
    next_ca: str | None = None
    revoked: frozenset[int] = frozenset()
    is_lost: bool = False


@dataclasses.dataclass(frozen=True)
class HostCa:
    """`made_at` has the time at which each trusted CA of Holdfast was made. `revoked` is None on a host that has no list."""

    name: str
    state: CaState
    known: frozenset[str]
    made_at: t.Mapping[str, str] = dataclasses.field(default_factory=dict)
    revoked: frozenset[int] | None = None
    revoked_at: str = ""


@dataclasses.dataclass(frozen=True)
class FolderBackup:
    """What would open the next backup, and the checksums of the `backups` that the folder has.

    Without `recipients`, it is the passphrase. `opens` tests that against the check of a period, and is None if the file cannot be read.
    A test takes a second or more. So without `must_test`, the passphrase counts as right if the folder has a backup of the newest period.
    """

    backups: frozenset[str]
    recipients: frozenset[str] = frozenset()
    opens: t.Callable[[str], bool] | None = None
    must_test: bool = False
    reused: frozenset[str] = frozenset()
    holders: frozenset[str] = frozenset()  # the keys of those who would get shares
    escrows: t.Mapping[str, frozenset[str]] = dataclasses.field(default_factory=dict)  # the holders of each earlier set of shares, by its recipient

    def list_keys(self, period: Period) -> frozenset[str]:
        """The recipients of a period, and the holders of its shares."""
        return frozenset(period.recipients).union(*(self.escrows.get(each, ()) for each in period.recipients))

    def has_backup_of(self, period: Period) -> bool:
        return not self.backups.isdisjoint(period.backups)

    def matches(self, period: Period) -> bool:
        """Whether the next backup would open in the same way as those of this period."""
        if self.recipients or period.recipients:
            return self.recipients == frozenset(period.recipients)
        return self.opens is not None and bool(period.check) and self.opens(period.check)


@dataclasses.dataclass(frozen=True)
class Difference:
    part: Part
    relation: Relation
    sentence: str


@dataclasses.dataclass(frozen=True)
class Verdict:
    """A playbook stops for `refusals`. It prints `notes`, and takes no step that goes back in the `old_parts`. `warnings` change nothing."""

    refusals: list[str]
    notes: list[str]
    old_parts: frozenset[Part]
    warnings: list[str]


def judge_folder(
    playbook: str,
    *,
    ca: FolderCa | None = None,
    hosts: t.Sequence[HostCa] = (),
    backup: FolderBackup | None = None,
    history: t.Sequence[Period] = (),
) -> Verdict:
    """Compare the folder with the hosts that answer. `history` is the history of the backups, the newest period last."""
    found = [
        _compare_backup(backup, history) if backup and history else None,
        *((_compare_ca(ca, hosts), _compare_crl(ca, hosts)) if ca else ()),
    ]
    is_replacing = playbook == "change_passphrase" and bool(history) and not history[-1].recipients
    differences = [each for each in found if each and not (is_replacing and each.relation == "retired")]
    old_parts = frozenset(each.part for each in differences)
    warnings = _unused_passphrase_warnings(backup, history[-1]) if backup and history and not found[0] and not is_replacing else []
    if playbook in INCIDENT_PLAYBOOKS:
        return Verdict([], [f"OLD FOLDER: {each.sentence}. {IN_AN_INCIDENT[each.part]}" for each in differences], old_parts, warnings)
    steps = [NEXT_STEPS[relation] for relation in NEXT_STEPS if any(each.relation == relation for each in differences)]
    if playbook == "status":
        return Verdict([], [*(f"OLD FOLDER: {each.sentence}" for each in differences), *steps], old_parts, warnings)
    return Verdict([*(each.sentence for each in differences), *steps], [], old_parts, warnings)


def _unused_passphrase_warnings(folder: FolderBackup, newest: Period) -> list[str]:
    if folder.must_test and folder.opens and newest.check and not folder.matches(newest):
        return ["the passphrase file does not open the newest backup. If it has a new passphrase, backup_secret.yml makes a backup with it"]
    return []


def _compare_backup(folder: FolderBackup, history: t.Sequence[Period]) -> Difference | None:
    *earlier, newest = history
    if not folder.recipients and not newest.recipients:
        is_testable = folder.opens is not None and bool(newest.check)
        if not is_testable or (folder.has_backup_of(newest) and not folder.must_test):
            return None
    if folder.matches(newest):
        return None
    if not folder.has_backup_of(newest):
        own = [period for period in earlier if folder.has_backup_of(period)]
        relation: Relation = "forked" if own and (folder.opens or folder.recipients) and not folder.matches(own[-1]) else "behind"
        what = f"the recipients {', '.join(newest.recipients)}" if newest.recipients else "a passphrase"
        return Difference("backup", relation, f"since {_readable(newest.since)}, the backups open with {what}, and this folder lacks that change")
    return _find_retired_key(folder, history)


def _find_retired_key(folder: FolderBackup, history: t.Sequence[Period]) -> Difference | None:
    """The folder is current, and asks for another protection. That is how people change it, unless the key was in use before."""
    # A holder of a share is no present recipient, because a recipient opens the backups alone.
    wanted = (folder.recipients - set(history[-1].recipients)) | (folder.holders - folder.list_keys(history[-1]))
    for period, following in reversed(list(itertools.pairwise(history))):
        returning = (wanted & folder.list_keys(period)) - folder.reused
        when = _readable(following.since)
        if returning:
            return Difference("backup", "retired", f"the inventory or its shares name {', '.join(sorted(returning))}, which was retired on {when}")
        if not folder.recipients and PASSPHRASE not in folder.reused and folder.matches(period):
            return Difference("backup", "retired", f"the passphrase file has the passphrase that was retired on {when}")
    return None


def _compare_ca(folder: FolderCa, hosts: t.Sequence[HostCa]) -> Difference | None:
    newer = [host for host in hosts if _is_newer(host, folder)]
    if not newer:
        return None
    known_to_hosts = frozenset().union(*(host.known for host in hosts))
    relation: Relation = "behind" if folder.state.trusted <= known_to_hosts else "forked"
    when = max(time for host in newer for time in (host.state.changed_at, *host.made_at.values()))
    lacks_ca = any(host.made_at.keys() - folder.known for host in newer)
    what = "a CA" if lacks_ca else "a step of the replacement of the CA"
    return Difference("ca", relation, f"{_names(newer)}: {what} from {_readable(when)} is in use there, and this folder lacks it")


def _is_newer(host: HostCa, folder: FolderCa) -> bool:
    ours, theirs = folder.state, host.state
    if host.made_at.keys() - folder.known:
        return True
    if theirs.trusted == ours.trusted and theirs.issuer in (ours.issuer, None):
        return False
    if theirs.changed_at != ours.changed_at:
        return theirs.changed_at > ours.changed_at and not folder.is_lost
    # An older release records no time, and a host gets the time only after the certificates. So also compare the steps themselves.
    if folder.next_ca not in theirs.trusted:
        return False
    has_dropped_old_ca = theirs.trusted < ours.trusted
    return folder.next_ca not in ours.trusted or theirs.issuer == folder.next_ca != ours.issuer or has_dropped_old_ca


def _compare_crl(folder: FolderCa, hosts: t.Sequence[HostCa]) -> Difference | None:
    newer = [host for host in hosts if host.revoked and host.revoked - folder.revoked]
    if not newer:
        return None
    revoked = frozenset().union(*(host.revoked or () for host in hosts))
    when = _readable(max(host.revoked_at for host in newer))
    sentence = f"{_names(newer)}: the list of revoked certificates from {when} has entries that ca.crl in this folder lacks"
    return Difference("crl", "forked" if folder.revoked - revoked else "behind", sentence)


def _names(hosts: t.Sequence[HostCa]) -> str:
    names = sorted({host.name for host in hosts})
    return ", ".join(names[:4]) + (f" and {len(names) - 4} more" if names[4:] else "")


def _readable(time: str) -> str:
    return f"{time[:16].replace('T', ' ')} UTC" if time else "an unknown time"
