"""Decides whether a row of the SSO database counts (docs/internals/adr/0016), and which rights a change withdraws."""

from collections import Counter
from collections.abc import Collection, Mapping
from typing import Literal, NamedTuple

from ssod.errors import RowNotTrusted

# Why a row does not count.
#   unsigned   it has no signature
#   altered    the signature does not fit the row
#   withdrawn  somebody has taken away a right in it since it was signed
#   outdated   this server has seen a newer version, or its deletion
#   unchecked  this server lacks the secret to tell, or that secret is pruned
Cause = Literal["unsigned", "altered", "withdrawn", "outdated", "unchecked"]


class Withdrawal(NamedTuple):
    """Rows that were signed up to the time `at` lack the right. If the right was granted again at that time, the withdrawal has
    ended, so that a restore does not take the right away. Of two entries, the greater one counts.
    """

    at: int
    is_active: bool


# A right is a text such as `application/billing/users/user:ann`, which begins with the table and the key of its row.
Withdrawals = Mapping[str, Withdrawal]
NEVER_WITHDRAWN = Withdrawal(0, False)

ROLLED_BACK_RUNBOOK = "docs/runbooks/rolled-back.md"
# A server has signed such a row, so somebody has put it back. A restore does that.
PUT_BACK_CAUSES: frozenset[Cause] = frozenset({"withdrawn", "outdated"})

CAUSE_DESCRIPTIONS: dict[Cause, str] = {
    "unsigned": "no SSO server has signed it",
    "altered": "it was changed outside the SSO servers",
    "withdrawn": "it has a right that was taken away",
    "outdated": "it is older than a version that this server has seen",
    "unchecked": "this server lacks the master secret that has signed it, or that secret is pruned",
}


class RowId(NamedTuple):
    """A table, and a primary key in it. The key has one or two parts."""

    table: str
    key: tuple[str, ...]

    def __str__(self) -> str:
        return f"{self.table} {'/'.join(self.key)}"


class Signature(NamedTuple):
    """`signed_at` is in microseconds since 1970, and rises with each version of the row. `content` is the hash of its columns.
    `values` has a hash for each of its encrypted values.
    """

    signed_at: int
    content: bytes
    values: frozenset[bytes] = frozenset()


class Verdict(NamedTuple):
    """`cause` is None if the row counts. `signature` is set if a server has signed exactly this row. `withdrawn` are those of its
    rights that were taken away since.
    """

    cause: Cause | None = None
    signature: Signature | None = None
    withdrawn: frozenset[str] = frozenset()

    @property
    def grants(self) -> bool:
        """An outdated row still grants its rights, because nobody has withdrawn one."""
        return self.cause is None or self.cause == "outdated"


def row_right(row: RowId) -> str:
    """The right of a row to exist."""
    return "/".join((row.table, *row.key))


def identity_right(application: RowId, identity: int) -> str:
    """Its withdrawal says which of the applications with this name was deleted."""
    return f"{row_right(application)}/identity/{identity}"


def source_right(own_right: str, grant: Mapping[str, object]) -> str:
    """The right of a unit to get this very value."""
    return f"{own_right}/{grant['application']}/{grant['config']}/{grant['field']}"


def judge_age(signature: Signature, rights: Collection[str], withdrawals: Withdrawals, newest: int) -> Verdict:
    """Whether somebody has put back a row that a server once signed. `newest` is the time of the newest signature that this server
    has seen for it.
    """
    withdrawn = [
        right for right in rights if (each := withdrawals.get(right)) and each.is_active and each.at >= signature.signed_at
    ]
    if withdrawn:
        return Verdict("withdrawn", signature, frozenset(withdrawn))
    return Verdict("outdated" if signature.signed_at < newest else None, signature)


def merge_withdrawals(ours: dict[str, Withdrawal], theirs: Withdrawals) -> dict[str, Withdrawal]:
    """Returns `ours` itself if nothing is new, so that a comparison of two large ledgers is quick."""
    new = {right: each for right, each in theirs.items() if each > ours.get(right, NEVER_WITHDRAWN)} if theirs is not ours else {}
    return ours | new if new else ours


def _runbook_for(causes: Collection[Cause]) -> str:
    return ROLLED_BACK_RUNBOOK if PUT_BACK_CAUSES.issuperset(causes) else "`ssoctl rights check` and docs/runbooks/rows-rejected.md"


def rejected_row_error(row: RowId, cause: Cause) -> RowNotTrusted:
    next_step = f"write all of it again, or delete it; see {_runbook_for([cause])}"
    return RowNotTrusted(f"{row} is refused: {CAUSE_DESCRIPTIONS[cause]}", next_step=next_step)


def describe_rejected_rows(rows: Mapping[RowId, Cause]) -> str | None:
    """Everybody may read the status, so this names only tables."""
    if not rows:
        return None
    tables = ", ".join(f"{count} in {table}" for table, count in sorted(Counter(row.table for row in rows).items()))
    if PUT_BACK_CAUSES.issuperset(rows.values()):
        return f"the SSO database has lost changes of values or rights ({tables}): see {ROLLED_BACK_RUNBOOK}"
    return f"the SSO database has rows that were changed outside the SSO servers ({tables}): see {_runbook_for(rows.values())}"
