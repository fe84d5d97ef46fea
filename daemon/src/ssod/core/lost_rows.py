"""Decides whether the database has lost a change of a row, and what a server serves until a person decides (adr/0025).

Counts and records are not signed. They say where to look and what to refuse. Only a signature lets a row count.
"""

from collections.abc import Collection, Iterable
from typing import Literal, NamedTuple

from ssod.core.decisions import Decisions
from ssod.core.rights import ROLLED_BACK_RUNBOOK, RowId
from ssod.core.row_states import Counts, RowState
from ssod.errors import DatabaseRolledBack, RowNotTrusted

# What has become of a lost change.
#   open     nobody has decided, and its application is held
#   kept     the database's row counts, and a later `restore` can still bring this one
#   missing  `restore` has not found its row. A server that has the row opens it again
#   closed   it was restored or discarded, and its row is erased
LossStatus = Literal["open", "kept", "missing", "closed"]

# The name under which the roles and the SSO switch are held.
ROLES = ""
HINT_DECIDE = f"run `ssoctl database repair --newer-rows restore` on the master; see {ROLLED_BACK_RUNBOOK}"
HINT_DISCARD = "first run `ssoctl database repair` with --newer-rows restore or --newer-rows discard"
# A sentence names at most this many applications.
MAX_LISTED_HOLDS = 5


class Loss(NamedTuple):
    """A row of the table `lost_change`.

    A repair that lets the database's older row count signs that row anew. `rank` is then above the new stamp, because this change
    is still the later one. `tag` is the master's proof of a rank or of "closed". `went_back`: the database lacked its number.
    """

    state: RowState
    status: LossStatus = "open"
    rank: int = 0
    tag: bytes | None = None
    went_back: bool = False

    @property
    def order(self) -> tuple[int, bool]:
        return max(self.rank, self.state.stamp), not self.state.is_deletion

    @property
    def is_disable_request(self) -> bool:
        """Somebody has disabled the mapping during the hold. Its stamp is below those of the real changes."""
        return self.state.effect == "disabled" and self.state.version == 0 and self.state.row is None

    def outranks(self, stored: RowState | None) -> bool:
        return stored is None or stored.is_older_than(self.state) or stored.stamp < self.rank


class Found(NamedTuple):
    """What the database has of one row.

    `stored` is its valid row, or its deletion. If it has another row, `flaw` says why that does not count, and `stored` is only
    its record. Of the rows of `losses`, only those with a valid signature are here.
    """

    stored: RowState | None = None
    losses: tuple[Loss, ...] = ()
    flaw: Literal["rejected", "unchecked"] | None = None

    @property
    def has_row(self) -> bool:
        return self.flaw is not None or (self.stored is not None and not self.stored.is_deletion)

    def find_loss(self, state: RowState) -> Loss | None:
        return next((each for each in self.losses if each.state.stamp == state.stamp), None)


def is_accounted_for(row: RowId, state: RowState, found: Found, decisions: Decisions) -> bool:
    """Whether the database's row has the effect of this change, so that nobody needs to decide about it."""
    stored = found.stored
    if row.table == "environment":  # nobody enables SSO again but a person
        return not state.takes_away or (stored is not None and (stored.takes_away or state.is_older_than(stored)))
    if state.is_deletion:
        return not found.has_row and not any(each.status == "open" and not each.state.is_deletion for each in found.losses)
    is_same = stored is not None and stored.order == state.order and not stored.is_older_than(state)
    return (is_same and found.flaw != "rejected") or decisions.has_voided(row, state)


def is_lost(row: RowId, known: RowState, found: Found, counts: Counts, decisions: Decisions) -> bool:
    """Whether a server that knows this change must hand it in. `counts` are those of the database."""
    if is_accounted_for(row, known, found, decisions):
        return False
    stored, same = found.stored, found.find_loss(known)
    if same is not None and same.status != "closed" and same.state.row is None and known.row is not None:
        return True
    if same is not None and same.status == "open":
        return False
    if same is None and not known.number.is_in(counts):
        return True
    if found.flaw is not None:  # without its row, the change would help nobody: the database's row is refused anyway
        return found.flaw == "rejected" and known.row is not None and (stored is None or stored.stamp <= known.stamp)
    is_replaced = any(
        each.status == "open" and known.is_older_than(each.state) and (each.state.row or each.state.is_deletion or not known.row)
        for each in found.losses
    )
    return not is_replaced and (stored is None or stored.is_older_than(known))


def list_undecided(row: RowId, found: Found, decisions: Decisions) -> list[Loss]:
    """The open losses of a row, oldest first. Leaves out those that the database has again."""
    losses = (each for each in found.losses if each.status == "open" and not is_accounted_for(row, each.state, found, decisions))
    return sorted(losses, key=lambda each: each.order)


def is_forked(found: Found, losses: Iterable[Loss]) -> bool:
    """Whether a server that did not know of these losses has since changed a part of the older row."""
    stored = found.stored
    return stored is not None and stored.effect == "partial" and not any(each.outranks(stored) for each in losses)


def choose_served(row: RowId, found: Found, losses: list[Loss]) -> RowState | None:
    """What a server serves of a row with these undecided `losses`. None means that it refuses the row.

    The result is `found.stored` if the database has replaced the lost changes whole.
    """
    if row.table in {"mapping", "unit_credential", "environment"} or is_forked(found, losses):
        return None
    newest = losses[-1] if row.table == "config" else max(losses, key=lambda each: each.state.order)._replace(rank=0)
    if not newest.outranks(found.stored):
        return found.stored
    return newest.state if newest.state.row is not None and row.table != "role_member" else None


def describe_holds(applications: Iterable[str]) -> str:
    names = sorted(applications)
    listed = [f"application {each}" if each != ROLES else "the roles" for each in names[:MAX_LISTED_HOLDS]]
    more = f", and {len(names) - MAX_LISTED_HOLDS} more" if len(names) > MAX_LISTED_HOLDS else ""
    return f"changes of {', '.join(listed)}{more}"


def describe_held(applications: Collection[str]) -> str | None:
    return f"the SSO database has lost {describe_holds(applications)}: {HINT_DECIDE}" if applications else None


def held_error(applications: Iterable[str]) -> DatabaseRolledBack:
    return DatabaseRolledBack(
        f"the SSO database has lost {describe_holds(applications)}. Until somebody decides, you can only take access away",
        next_step=HINT_DECIDE,
    )


def behind_error() -> DatabaseRolledBack:
    return DatabaseRolledBack(
        "the SSO database has gone back, and this server is still telling it what it has lost",
        next_step="see `ssoctl status` in a moment",
    )


def lost_row_error(row: RowId) -> RowNotTrusted:
    return RowNotTrusted(f"{row} is refused: the database has lost its last change", next_step=HINT_DECIDE)
