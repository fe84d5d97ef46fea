"""Answers about the local copies of servers."""

from ssod.schemas.base import ApiAnswer, Bytes, Time


# `problem` says why this server would not serve after a start without the database. `warning` says why the copy gets old.
# `newer_rows` are the configurations and rights that it has and the database lacks. `awaits_decision`: some server has
# found such configurations since the last decision.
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


# `rows` are newer in a copy than in the database. Of `older` ones, a copy has a version that belongs into the history. `skipped`
# ones cannot be written back. `deleted` and `destroyed` ones were removed after the state that the database has.
# `silent_servers` may have more. Of `outdated` ones, a server has seen a newer version that no copy can write back.
# `written_since` names the first ones that were written after the restore.
class NewerRows(ApiAnswer, frozen=True, kw_only=True):
    rows: list[str] = []
    skipped: list[str] = []
    deleted: list[str] = []
    silent_servers: list[str] = []
    older: list[str] = []
    destroyed: list[str] = []
    outdated: list[str] = []
    written_since: list[str] = []

    @property
    def needs_decision(self) -> bool:
        return bool(self.rows or self.older or self.skipped or self.deleted or self.destroyed)


# The times are microseconds since 1970, or 0. A row with lost states is listed twice, because its times may be the database's.
class CopiedKey(ApiAnswer, frozen=True, kw_only=True):
    key: list[str]
    signed_at: int
    deleted_at: int


class CopiedKeys(ApiAnswer, frozen=True, kw_only=True):
    keys: list[CopiedKey]
    last: list[str] | None


# core/newest.py describes the fields.
class CopiedState(ApiAnswer, frozen=True, kw_only=True):
    stamp: int
    rank: int
    identity: int | None
    version: int
    at: int
    row: Bytes | None
    is_lost: bool


class CopiedStates(ApiAnswer, frozen=True, kw_only=True):
    states: list[list[CopiedState]]
    has_rows_to_re_encrypt: bool


# `at` names the state, as in CopiedState. The last two fields are those of an Origin (core/history.py).
class CopiedAuthor(ApiAnswer, frozen=True, kw_only=True):
    at: int
    caller: str
    server: str
    first_version: int
    made_at: int


class CopiedAuthors(ApiAnswer, frozen=True, kw_only=True):
    authors: list[CopiedAuthor]
