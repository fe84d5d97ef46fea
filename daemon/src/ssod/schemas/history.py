"""Answers about the history: versions, changes, and what a rollback does. Their times have microseconds."""

from typing import Annotated

from ssod.core.history import Action, EntryKind, HistoryLimits, StepAction, VersionState
from ssod.schemas.base import EXTENSIBLE_ENUM_MARKER, ApiAnswer, Time


class RecordedChange(ApiAnswer, frozen=True, kw_only=True):
    """`fields` are the names of what has changed, and `removed` those of them that have no value any more. `restored` is the old
    version that came back. A grant to a unit has the kind `application`, and the name UNIT/CREDENTIAL. If a repair has written the
    change back, `time` and `caller` are still those of the change, and `former_version` is the number that it had then.
    """

    time: Time
    application: str
    kind: Annotated[EntryKind, EXTENSIBLE_ENUM_MARKER]
    name: str
    action: Annotated[Action, EXTENSIBLE_ENUM_MARKER]
    version: int
    restored: int | None
    caller: str
    server: str
    fields: list[str]
    removed: list[str] = []
    written_back_at: Time | None = None
    former_version: int | None = None


class RecordedChanges(ApiAnswer, frozen=True, kw_only=True):
    """The changes, newest first. To get the next page, send `next` as the parameter `after`."""

    changes: list[RecordedChange]
    next: str | None


class HistoryVersion(ApiAnswer, frozen=True, kw_only=True):
    """`written` is null if a server without history has written the version."""

    version: int
    state: Annotated[VersionState, EXTENSIBLE_ENUM_MARKER]
    written: RecordedChange | None
    deleted: RecordedChange | None
    destroyed: RecordedChange | None


class History(ApiAnswer, frozen=True, kw_only=True):
    """The versions of a configuration or mapping, newest first."""

    application: str
    name: str
    limits: HistoryLimits
    versions: list[HistoryVersion]


class RestoredEntry(ApiAnswer, frozen=True, kw_only=True):
    """What happens to one entry. It gets the content of the version `restored`, and is then at `version`. In a dry run, `version`
    is the present one, or 0. `left_out` are old values whose fields the application no longer has. `problem` explains a skip.
    """

    kind: Annotated[EntryKind, EXTENSIBLE_ENUM_MARKER]
    name: str
    action: Annotated[StepAction, EXTENSIBLE_ENUM_MARKER]
    restored: int | None
    version: int
    fields: list[str]
    left_out: list[str]
    problem: str | None
    warning: str | None = None


class RestoredApplication(ApiAnswer, frozen=True, kw_only=True):
    """One page of a rollback or an undelete. `changes` describes what happens to the definition and to grants, and `problems` what
    of them cannot come back. `entries` leaves out those that stay as they are. Repeat the request with `next` as `after`.
    """

    changes: list[str]
    problems: list[str]
    entries: list[RestoredEntry]
    next: str | None


class Destroyed(ApiAnswer, frozen=True, kw_only=True):
    """`destroyed` leaves out versions that were gone already. `same_values` are the other versions of the entry that have one
    of their masked values, and `same_pending_values` such versions of NAME.next.
    """

    destroyed: list[int]
    same_values: list[int]
    same_pending_values: list[int] = []
