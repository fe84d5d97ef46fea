"""Decides which versions of an entry the history keeps, and what has become of each. An entry is a configuration, a mapping, or the
definition of an application. All times are microseconds since 1970, by the database's clock.
"""

from collections.abc import Mapping, Sequence
from typing import Annotated, Literal, NamedTuple

import msgspec

from ssod.core.limits import MAX_HISTORY_DAYS, MAX_HISTORY_VERSIONS

EntryKind = Literal["application", "config", "mapping"]
ENTRY_NOUNS: dict[EntryKind, str] = {"config": "configuration", "mapping": "mapping"}
Action = Literal["create", "change", "rollback", "delete", "undelete", "destroy"]
# What a rollback does. "none": the entry is as it should be. "skip": it cannot be brought back.
StepAction = Literal["rollback", "undelete", "delete", "none", "skip"]
# What has become of a version.
#   current     programs get it
#   kept        it was replaced, and can be brought back
#   deleted     it was deleted, and can be brought back
#   destroyed   somebody has removed it on purpose
#   expired     the limits of the application have removed it
#   unreadable  its secret is pruned, or it was damaged or rejected when it was replaced
#   missing     a server without history has replaced it
#   lost        the database has lost it in a restore, and no server had it
#   moved       a repair has given it a higher number
VersionState = Literal["current", "kept", "deleted", "destroyed", "expired", "unreadable", "missing", "lost", "moved"]
# Nothing of such a version is stored, and nobody has removed it on purpose.
ABSENT_STATES: frozenset[VersionState] = frozenset({"expired", "missing", "lost", "moved"})

WHY_VERSION_IS_GONE: dict[VersionState, str] = {
    "destroyed": "was destroyed",
    "expired": "has expired",
    "unreadable": "is unreadable: its master secret is pruned or missing, or it was damaged or rejected",
    "missing": "was not kept, for example because an earlier release of ssod has replaced it",
    "lost": "was lost when the database was restored",
    "moved": "got a higher number when the restored database was repaired",
}
MICROSECONDS_PER_DAY = 86_400 * 1_000_000

HistoryVersions = Annotated[int, msgspec.Meta(ge=0, le=MAX_HISTORY_VERSIONS)]
HistoryDays = Annotated[int, msgspec.Meta(ge=0, le=MAX_HISTORY_DAYS)]


class HistoryLimits(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Each entry keeps its last `versions`, including the current one. A deleted entry keeps them for `days`."""

    versions: HistoryVersions = 10
    days: HistoryDays = 30

    def at_least(self, other: "HistoryLimits") -> "HistoryLimits":
        return HistoryLimits(max(self.versions, other.versions), max(self.days, other.days))


DEFAULT_HISTORY_LIMITS = HistoryLimits()


class Origin(NamedTuple):
    """A repair has written back a change that the database had lost. This is when it was made, and the number of its version then.
    That number is 0 if it is unknown.
    """

    version: int
    at: int


class Author(NamedTuple):
    """Who makes a change, and on which server."""

    caller: str
    server: str
    origin: Origin | None = None


UNKNOWN_AUTHOR = Author("", "")


class Changes(NamedTuple):
    """What a new version changes: the names of fields, never values."""

    added: list[str]
    changed: list[str]
    removed: list[str]

    def __bool__(self) -> bool:
        return any((self.added, self.changed, self.removed))

    @property
    def names(self) -> list[str]:
        return sorted((*self.added, *self.changed, *self.removed))


class ChangeRecord(NamedTuple):
    """One change of a version. `replaced` is the version that was current before, or 0 if there was none. It is None if the change
    concerns only an old version. `restored` is the version that a rollback has copied. `removed` are those of the `fields` that
    have no value any more. `at` is when the database got the record.
    """

    application: str
    kind: EntryKind
    name: str
    version: int
    at: int
    action: Action
    replaced: int | None
    restored: int | None
    caller: str
    server: str
    fields: tuple[str, ...]
    removed: tuple[str, ...] = ()
    origin: Origin | None = None

    @property
    def made_at(self) -> int:
        return self.at if self.origin is None else self.origin.at

    @property
    def follows_loss(self) -> bool:
        """Whether a restore may have lost changes just before this one. A write skips a number if it replaces a lost version."""
        return self.origin is not None or 0 < (self.replaced or 0) < self.version - 1

    @property
    def first_version(self) -> int:
        """The number that the version had when the change was made."""
        return (self.origin and self.origin.version) or self.version


class Version(NamedTuple):
    """`written` is None if a server without history has written the version. `deleted` is None again after an undelete."""

    number: int
    state: VersionState
    written: ChangeRecord | None
    deleted: ChangeRecord | None
    destroyed: ChangeRecord | None


def limits_for(kind: EntryKind, limits: HistoryLimits) -> HistoryLimits:
    """A definition has no values. It is kept at least as long as by default, because it has the limits themselves."""
    return limits.at_least(DEFAULT_HISTORY_LIMITS) if kind == "application" else limits


def oldest_kept_version(limits: HistoryLimits, newest: int, deleted_for: int | None = None) -> int:
    """`deleted_for` is how long ago the entry was deleted. The result is greater than `newest` if nothing is kept."""
    if deleted_for is not None and deleted_for >= limits.days * MICROSECONDS_PER_DAY:
        return newest + 1
    return max(1, newest - limits.versions + 1)


def change_records_expire_before(limits: HistoryLimits, now: int) -> int:
    """The record of a change outlasts its version, so that people can see who has changed what."""
    return now - limits.at_least(DEFAULT_HISTORY_LIMITS).days * MICROSECONDS_PER_DAY


def number_of_current_version(stored: int, newest_recorded: int, newest_kept: int) -> int:
    """A server without history begins again at 1 after a deletion. Such a version gets the next free number when it is replaced."""
    return stored if stored >= newest_recorded and stored > newest_kept else max(newest_recorded, newest_kept) + 1


def diff_fields(stored: Mapping[str, object], desired: Mapping[str, object]) -> Changes:
    changed = [field for field in stored.keys() & desired.keys() if stored[field] != desired[field]]
    return Changes(sorted(desired.keys() - stored.keys()), sorted(changed), sorted(stored.keys() - desired.keys()))


def changed_names(before: Mapping[str, object], after: Mapping[str, object]) -> list[str]:
    return sorted(name for name in before.keys() | after.keys() if before.get(name) != after.get(name))


def summarize_versions(
    records: Sequence[ChangeRecord], is_readable: Mapping[int, bool], current: int | None, numbers: Sequence[int]
) -> list[Version]:
    """The versions with these `numbers` and the current one, newest first. `records` are in the order of their times. `is_readable`
    has the stored old versions.
    """
    written = {each.version: each for each in records if each.action in {"create", "change", "rollback"}}
    deleted = {each.version: each for each in records if each.action in {"delete", "undelete"}}
    deleted = {number: each for number, each in deleted.items() if each.action == "delete"}
    destroyed = {each.version: each for each in records if each.action == "destroy"}
    # A version that was undeleted is no longer replaced by its deletion.
    replaced = {each.replaced for each in records if each.action != "delete"} | deleted.keys()
    # After a restore, a write skips the numbers of lost versions. A repair brings some of them back under other numbers.
    moved = {each.first_version: each.made_at for each in written.values() if each.first_version != each.version}
    gaps = [range((each.replaced or 0) + 1, each.version) for each in written.values() if each.follows_loss]

    def state_of(number: int) -> VersionState:
        if number in is_readable:
            return "unreadable" if not is_readable[number] else "deleted" if number in deleted else "kept"
        if number in destroyed:
            return "destroyed"
        if number in moved and (number not in written or written[number].made_at == moved[number]):
            return "moved"
        return "expired" if number in replaced else "lost" if any(number in each for each in gaps) else "missing"

    versions = [
        Version(n, state_of(n), written.get(n), deleted.get(n), destroyed.get(n)) for n in reversed(numbers) if n != current
    ]
    if current is None:
        return versions
    is_reused = current in is_readable or current in deleted or current in destroyed
    return [Version(current, "current", None if is_reused else written.get(current), None, None), *versions]


def split_page(records: Sequence[ChangeRecord], limit: int) -> tuple[Sequence[ChangeRecord], int | None]:
    """The first `limit` of these records, which are newest first, and the time at which the next page begins. Records with the same
    time stay on one page.
    """
    if len(records) <= limit:
        return records, None
    following = records[limit].at
    page = [each for each in records if each.at > following]
    return (page, following) if page else (records, following - 1)
