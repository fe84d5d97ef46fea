"""Answers about the local copies of servers."""

from ssod.schemas.base import ApiAnswer, Bytes, Time


# `problem` says why this server would not serve after a start without the database. `warning` says why the copy gets old.
# `newer_rows` are the configurations and rights that it has and the database lacks. `awaits_decision`: this server is
# the master, and a server has found such rows since the last decision.
class LocalCopy(ApiAnswer, frozen=True, kw_only=True):
    works: bool
    problem: str | None = None
    warning: str | None = None
    configurations: int = 0
    newer_rows: int = 0
    awaits_decision: bool = False
    current_at: Time | None = None
    ends_at: Time | None = None


def describe_copy_warnings(copy: LocalCopy) -> list[str]:
    warnings = []
    if copy.works and copy.warning:
        warnings.append(f"its local copy is from {copy.current_at}, and gets old: {copy.warning}")
    if copy.newer_rows:
        warnings.append(
            f"its local copy has configurations or rights that the database lacks ({copy.newer_rows:,}):"
            " run `ssoctl database repair --newer-rows restore` on the master, or `discard` them"
        )
    elif copy.awaits_decision:
        warnings.append(
            "a server has found configurations that the database lacked, so some changes are refused:"
            " run `ssoctl database repair --newer-rows restore` on the master"
        )
    return warnings


# `rows` are newer in a copy than in the database. Of `older` ones, a copy has a version that belongs into the history. `skipped`
# ones cannot be written back. `deleted` and `destroyed` ones were removed after the state that the database has.
# `silent_servers` may have more.
class NewerRows(ApiAnswer, frozen=True, kw_only=True):
    rows: list[str] = []
    skipped: list[str] = []
    deleted: list[str] = []
    silent_servers: list[str] = []
    older: list[str] = []
    destroyed: list[str] = []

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


# For release 0.3.0: the newest state of each row.
class CopiedRows(ApiAnswer, frozen=True, kw_only=True):
    rows: list[Bytes | None]
