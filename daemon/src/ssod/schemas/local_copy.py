"""Answers about the local copies of servers."""

from ssod.schemas.base import ApiAnswer, Bytes, Time


# `problem` says why this server would not serve after a start without the database. `warning` says why the copy gets old.
# `newer_rows` counts the lost changes about which nobody has decided, and `awaits_decision` says whether there are any.
class LocalCopy(ApiAnswer, frozen=True, kw_only=True):
    works: bool
    problem: str | None = None
    warning: str | None = None
    configurations: int = 0
    newer_rows: int = 0
    awaits_decision: bool = False
    current_at: Time | None = None
    ends_at: Time | None = None


def describe_copy_age(copy: LocalCopy) -> list[str]:
    return [f"its local copy is from {copy.current_at}, and gets old: {copy.warning}"] if copy.works and copy.warning else []


# `rows` are lost rows that are newer than the database's. Of `older` ones, a lost version belongs into the history. `skipped` ones
# cannot be written back. `deleted` and `destroyed` ones were removed after the state that the database has. `silent_servers` may
# have more. Of `outdated` ones, no server has the newest version. `written_since` were changed again after the restore.
# `disabled` mappings stay disabled, whatever the decision is.
class NewerRows(ApiAnswer, frozen=True, kw_only=True):
    rows: list[str] = []
    skipped: list[str] = []
    deleted: list[str] = []
    silent_servers: list[str] = []
    older: list[str] = []
    destroyed: list[str] = []
    outdated: list[str] = []
    written_since: list[str] = []
    disabled: list[str] = []

    @property
    def needs_decision(self) -> bool:
        lists = self.rows, self.older, self.skipped, self.deleted, self.destroyed, self.outdated, self.written_since, self.disabled
        return any(lists)


# `is_complete` is null while the comparison goes on, and false if the server cannot use the database or its copy.
class ComparedCopy(ApiAnswer, frozen=True, kw_only=True):
    is_complete: bool | None


# `states` are rows with their states (core/row_states.py), as MessagePack. `last` is null after the last page. The server has all
# changes up to `counts`.
class CopiedChanges(ApiAnswer, frozen=True, kw_only=True):
    states: Bytes
    last: Bytes | None
    counts: dict[str, int]
