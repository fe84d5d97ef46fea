"""Answers about the local copies of servers."""

from ssod.schemas.base import ApiAnswer, Bytes, Time


# `problem` says why this server would not serve after a start without the database. `warning` says why the copy gets old.
# `newer_rows` are the configurations and rights that it has and the database lacks.
class LocalCopy(ApiAnswer, frozen=True, kw_only=True):
    works: bool
    problem: str | None = None
    warning: str | None = None
    configurations: int = 0
    newer_rows: int = 0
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
    return warnings


# `rows` are newer in a copy than in the database, and `skipped` ones cannot be written back. `deleted` ones were deleted after
# the state that the database has. `silent_servers` may have more.
class NewerRows(ApiAnswer, frozen=True, kw_only=True):
    rows: list[str] = []
    skipped: list[str] = []
    deleted: list[str] = []
    silent_servers: list[str] = []


# The times are microseconds since 1970, or 0.
class CopiedKey(ApiAnswer, frozen=True, kw_only=True):
    key: list[str]
    signed_at: int
    deleted_at: int


class CopiedKeys(ApiAnswer, frozen=True, kw_only=True):
    keys: list[CopiedKey]
    last: list[str] | None


class CopiedRows(ApiAnswer, frozen=True, kw_only=True):
    rows: list[Bytes | None]
