# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides whether the control node's folder is older than the environment, and what a playbook does then. It reads nothing.

A folder is *behind* if the hosts have a change that it lacks. It has *forked* if it also has a change that they lack. A folder that is only
ahead of the hosts is no problem, because the run brings them forward. The passphrase is the exception: only change_passphrase.yml changes it.
"""

import dataclasses
import itertools
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.backup_history import Period

Part = t.Literal["backup", "ca", "crl"]
Relation = t.Literal["behind", "forked", "retired", "unknown", "interrupted", "flawed"]

# These playbooks must work from any folder. They skip the steps that would go back.
INCIDENT_PLAYBOOKS = frozenset({"rebuild_cluster", "recover", "remove_server", "restore_database"})
# The word in sso_backup_reuse_retired that stands for a passphrase.
PASSPHRASE = "passphrase"  # noqa: S105  a word, and no passphrase
GUIDE = "docs/operations/control-node.md#an-old-folder"
NEXT_STEPS: dict[Relation, str] = {
    "behind": f"next: get the newer folder and inventory, with `git pull` or from the colleague who made the change ({GUIDE})",
    "forked": f"next: move this folder aside, because it or the inventory has a change of its own. Then get the newer folder ({GUIDE})",
    "retired": "next: update the inventory and the passphrase file. To use a retired key again on purpose, name it in sso_backup_reuse_retired",
    "unknown": (
        "next: put the environment's passphrase into the file, exactly. Only change_passphrase.yml changes it. If nobody has it, see"
        " docs/operations/control-node.md#if-files-are-lost"
    ),
    "interrupted": "next: run change_passphrase.yml again",
    "flawed": "next: correct the file. Or delete it, and the playbook makes a random passphrase",
}
WRONG_PASSPHRASE: frozenset[Relation] = frozenset({"unknown", "interrupted", "flawed"})
OLD_FOLDER = "this folder or inventory is older than the environment"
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
    `flaw` says what a person would overlook in the file, such as a blank. `kept_opens` tests the passphrases that change_passphrase.yml has kept.
    With `is_new`, this run of change_passphrase.yml has written the file.
    """

    backups: frozenset[str]
    recipients: frozenset[str] = frozenset()
    opens: t.Callable[[str], bool] | None = None
    must_test: bool = False
    flaw: str = ""
    kept_opens: t.Callable[[str], bool] = lambda _check: False
    is_new: bool = False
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

    @property
    def label(self) -> str:
        return "WRONG PASSPHRASE" if self.relation in WRONG_PASSPHRASE else "OLD FOLDER"


@dataclasses.dataclass(frozen=True)
class Verdict:
    """A playbook stops for `refusals`. It prints `notes`, and takes no step that goes back in the `old_parts`."""

    refusals: list[str]
    notes: list[str]
    old_parts: frozenset[Part]
    heading: str = OLD_FOLDER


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
        _compare_backup(backup, history) if backup else None,
        *((_compare_ca(ca, hosts), _compare_crl(ca, hosts)) if ca else ()),
    ]
    differences = [each for each in found if each and each.relation not in _list_allowed(playbook, history)]
    old_parts = frozenset(each.part for each in differences)
    if playbook in INCIDENT_PLAYBOOKS:
        return Verdict([], [f"{each.label}: {each.sentence}. {IN_AN_INCIDENT[each.part]}" for each in differences], old_parts)
    steps = [NEXT_STEPS[relation] for relation in NEXT_STEPS if any(each.relation == relation for each in differences)]
    if playbook == "status":
        return Verdict([], [*(f"{each.label}: {each.sentence}" for each in differences), *steps], old_parts)
    heading = "the passphrase file is wrong" if all(each.relation in WRONG_PASSPHRASE for each in differences) else OLD_FOLDER
    return Verdict([*(each.sentence for each in differences), *steps], [], old_parts, heading)


def _list_allowed(playbook: str, history: t.Sequence[Period]) -> t.Collection[Relation]:
    if playbook == "change_passphrase" and history and not history[-1].recipients:
        return ("retired", "interrupted")
    # A recovery proves the passphrase with the snapshot, which may be newer than all backups in the folder.
    return WRONG_PASSPHRASE if playbook == "recover" else ()


def _compare_backup(folder: FolderBackup, history: t.Sequence[Period]) -> Difference | None:
    if not history:
        return _find_flaw(folder)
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
        flaw = f". Its passphrase file {folder.flaw}" if folder.flaw else ""
        return Difference("backup", relation, f"since {_readable(newest.since)}, the backups open with {what}, and this folder lacks that change{flaw}")
    return _find_retired_key(folder, history) or _find_unknown_passphrase(folder, history)


def _find_unknown_passphrase(folder: FolderBackup, history: t.Sequence[Period]) -> Difference | None:
    """The folder is current, and its passphrase does not open the newest backup."""
    is_reused = PASSPHRASE in folder.reused and any(map(folder.matches, history))
    if folder.recipients or folder.is_new or is_reused:
        return None
    if history[-1].recipients:
        return _find_flaw(folder)
    if not folder.flaw and folder.kept_opens(history[-1].check):
        return Difference("backup", "interrupted", "change_passphrase.yml has not finished, so the passphrase file does not open the backups")
    cause = f"The file {folder.flaw}" if folder.flaw else "Look for a typing error, or for a blank too many or too few"
    return Difference("backup", "unknown", f"the passphrase file does not open the backups. {cause}")


def _find_flaw(folder: FolderBackup) -> Difference | None:
    """A first passphrase must be what people see, because they will type it after a disaster."""
    return Difference("backup", "flawed", f"the passphrase file {folder.flaw}") if folder.flaw else None


def _find_retired_key(folder: FolderBackup, history: t.Sequence[Period]) -> Difference | None:
    """The folder is current, and asks for another protection. That is how people change recipients, unless the key was in use before."""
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
