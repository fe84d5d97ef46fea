"""Decides which state of a row is the newest, and which states a server must keep after a restore (docs/internals/adr/0021).

A restore forks the history. Time orders the branches, but only the database's history or a person makes a server forget one.
All times are microseconds since 1970.
"""

from collections.abc import Collection, Iterable, Mapping
from datetime import UTC, datetime, timedelta
from types import MappingProxyType
from typing import Any, Literal, NamedTuple, TypeVar

from ssod.core import withdrawal_keys as keys
from ssod.core.history import Author
from ssod.core.rights import (
    NEVER_WITHDRAWN,
    ROLLED_BACK_RUNBOOK,
    RowId,
    Withdrawal,
    Withdrawals,
    identity_right,
    row_right,
    source_right,
)
from ssod.errors import RowNotTrusted

# What to do with the rows that a copy has and a restored database lacks.
NewerRowsChoice = Literal["keep", "restore", "discard"]

# Release 0.3.0 counted its repairs. Every such count is below this, and every time is above it.
FIRST_GENERATION = 1 << 32
# The ledger names this many lost configurations. A further one stands for all configurations of its application.
MAX_NAMED_LOSSES = 200
# The ledger never shrinks, so it names only this many rights of one restore. For a further one, it names the application.
MAX_NAMED_RIGHTS = 1000

HINT_DECIDE = f"run `ssoctl database repair --newer-rows restore` on the master; see {ROLLED_BACK_RUNBOOK}"

_EPOCH = datetime.fromtimestamp(0, UTC)
_LAST_REPAIR, _END_OF_LOSSES = keys.to_key(keys.LastRepair()), keys.to_key(keys.EndOfLosses())
_L = TypeVar("_L", bound=keys.Loss)


class SignedRow(NamedTuple):
    columns: dict[str, Any]
    values: dict[str, bytes]


class Record(NamedTuple):
    """Names the record in the history that has written or deleted a row. `at` is 0 if that time is unknown."""

    version: int = 0
    at: int = 0


class RowState(NamedTuple):
    """A row as the database once had it, or its deletion if `row` is None.

    `stamp` is the time of the signature or the deletion. `rank` is the stamp, or the time of the last repair after which the
    database had this state, if that is later. `identity` is `created_at` of the row's application, or None if it has none or that
    is unknown. `is_lost`: a read of the database has shown that it lacks this state. `author` is from its record in the history.
    """

    stamp: int
    rank: int
    identity: int | None
    record: Record
    row: SignedRow | None
    is_lost: bool = False
    author: Author | None = None

    @property
    def updated_at(self) -> int:
        """When the row was written, by the clock of its writer. 0 for a deletion, and in a table without this column."""
        moment = self.row.columns.get("updated_at") if self.row is not None else None
        return (moment.replace(tzinfo=moment.tzinfo or UTC) - _EPOCH) // timedelta(microseconds=1) if moment else 0

    @property
    def fields(self) -> frozenset[str]:
        return frozenset(self.row.values if self.row is not None else ())

    @property
    def order(self) -> tuple[int, int, int]:
        """The sort key that puts the states of a row from the oldest to the newest.

        Removing a field keeps the signature, so the row with fewer values is the later one.
        """
        return self.stamp, self.updated_at, -len(self.fields)

    @property
    def key(self) -> tuple[int, int, int, Record]:
        return *self.order, self.record


class Known(NamedTuple):
    """All that a server knows of one row. `mirror` is what the database had at the last read. `lost` is what it had before, and
    no longer has in any form. `owner` is the identity that the row's application had in that read, if the read has just happened.
    """

    mirror: RowState | None = None
    lost: tuple[RowState, ...] = ()
    owner: int | None = None

    @property
    def states(self) -> tuple[RowState, ...]:
        return self.lost if self.mirror is None else (self.mirror, *self.lost)


class Found(NamedTuple):
    """What the database has of one row. `current` is None unless it has a valid row or a recorded deletion. For the `key` of a
    known state, `recorded` has its record in the history. The history has the values of those that are `archived`.
    """

    current: RowState | None = None
    recorded: Mapping[object, Record] = MappingProxyType({})
    archived: Collection[object] = ()
    owner: int | None = None


class Decisions(NamedTuple):
    """What people have decided about restores, from the ledger. Each field has the time of the last such decision.

    `generation`: a `keep` or a `discard`. Only they let a value go back. `settled`: any repair. It lets mappings go back, and
    accepts the rows whose deletion was lost. `discarded_before`: a `discard`.
    """

    generation: int
    settled: int
    discarded_before: int
    withdrawals: Withdrawals

    def is_undecided(self, state: RowState) -> bool:
        """Whether this lost state still counts against the database's older one."""
        return state.rank >= (self.settled if state.row is None else self.generation)

    def rank_value(self, state: RowState) -> int:
        """Return the rank of a state's value. It differs from `state.rank` in that only `keep` and `discard` raise it."""
        return max(state.stamp, min(state.rank, self.generation))

    def has_withdrawn(self, right: str | keys.RestoreRecord, time: int) -> bool:
        withdrawal = self.withdrawals.get(right if isinstance(right, str) else keys.to_key(right), NEVER_WITHDRAWN)
        return withdrawal.is_active and withdrawal.at >= time

    def has_destroyed(self, row: RowId, state: RowState) -> bool:
        if row.table != "config" or state.row is None:
            return False
        version = keys.DestroyedVersion(row.key[0], row.key[1], state.identity or 0, state.updated_at, len(state.fields))
        return self.has_withdrawn(version, self.rank_value(state))

    def find_removal(self, application: str, field: str) -> int:
        """When somebody has last removed a field with this name. 0 if nobody has, or if a rollback has undone that."""
        removal = self.withdrawals.get(keys.to_key(keys.RemovedField(application, field)), NEVER_WITHDRAWN)
        return removal.at if removal.is_active else 0

    def find_removed_fields(self, application: str, fields: Iterable[str], stamp: int) -> set[str]:
        """The fields of a row that somebody has removed since it was written. A later field with the same name is another one."""
        return {each for each in fields if 0 < stamp <= self.find_removal(application, each)}

    def find_loss(self, application: str) -> int:
        """The rank of the newest configuration of this application that only copies have, or 0. `restore` and `discard` end it."""
        return self._rank_of_loss(keys.LostConfigsOf(application))

    def find_unknown_loss(self, row: RowId, own: Iterable[RowState] = ()) -> int:
        """The rank of a state of this configuration that only another copy may have, or 0. `own` are this copy's lost states."""
        rank = max(self._rank_of_loss(keys.LostConfig(row.key[0], name)) for name in (row.key[1], ""))
        return rank if all(each.rank < rank for each in own) else 0

    def has_undecided_loss(self) -> bool:
        return any(rank >= self.generation for rank in self._list_losses(keys.LostConfigsOf).values())

    def list_lost_rights(self) -> dict[str, int]:
        """The rights that only copies have and that nobody has withdrawn, with their ranks."""
        losses = self._list_losses(keys.LostRight)
        return {each.right: rank for each, rank in losses.items() if not self.has_withdrawn(each.right, rank)}

    def list_lost_fields(self, application: str) -> dict[str, int]:
        """The fields that only a lost definition has and that nobody has removed, with their ranks."""
        losses = {each.field: rank for each, rank in self._list_losses(keys.LostField).items() if each.application == application}
        return {field: rank for field, rank in losses.items() if self.find_removal(application, field) < rank}

    def has_unnamed_lost_rights(self, application: str) -> bool:
        return bool(self._rank_of_loss(keys.LostRightsOf(application)))

    def describe_losses(self, ranks: Mapping[RowId, int]) -> dict[str, Withdrawal]:
        """Return the ledger entries that record these lost configurations."""
        named, losses = set(self._list_losses(keys.LostConfig)), list[tuple[keys.Loss, int]]()
        for row, rank in ranks.items():
            loss = keys.LostConfig(*row.key)
            if len(named) < MAX_NAMED_LOSSES:
                named.add(loss)
            losses += [(keys.LostConfigsOf(row.key[0]), rank), (loss if loss in named else keys.LostConfig(row.key[0], ""), rank)]
        return _to_withdrawals(losses)

    def describe_lost_rights(self, rights: Mapping[keys.Loss, tuple[int, str | None]]) -> dict[str, Withdrawal]:
        """Return the ledger entries that record these lost rights and fields.

        With them, a server without these rows can withdraw their rights too. `rights` has the rank and the application of each.
        """
        named: set[keys.Loss] = {*map(keys.LostRight, self.list_lost_rights()), *self._list_losses(keys.LostField)}
        losses = []
        for loss in sorted(rights, key=keys.to_key):
            rank, application = rights[loss]
            if len(named) < MAX_NAMED_RIGHTS:
                named.add(loss)
            losses.append((loss if loss in named or application is None else keys.LostRightsOf(application), rank))
        return _to_withdrawals(losses)

    def _list_losses(self, kind: type[_L]) -> dict[_L, int]:
        return {each: rank for each in keys.find_records(self.withdrawals, kind) if (rank := self._rank_of_loss(each))}

    def _rank_of_loss(self, record: keys.Loss) -> int:
        loss = self.withdrawals.get(keys.to_key(record), NEVER_WITHDRAWN)
        return loss.at if loss.is_active and loss.at >= self.withdrawals.get(_END_OF_LOSSES, NEVER_WITHDRAWN).at else 0


def _to_withdrawals(losses: Iterable[tuple[keys.Loss, int]]) -> dict[str, Withdrawal]:
    """Turn losses and their ranks into ledger entries. Of several ranks of one loss, the highest counts."""
    return {keys.to_key(loss): Withdrawal(rank, True) for loss, rank in sorted(losses, key=lambda each: each[1])}


def find_last_repair(generation: int, withdrawals: Withdrawals) -> int:
    """Return the time of the last repair of any kind (`Decisions.settled`), from the fields of a ledger."""
    return max(generation, withdrawals.get(_LAST_REPAIR, NEVER_WITHDRAWN).at)


def choose(known: Known, decisions: Decisions, identity: int | None = None) -> RowState | None:
    """The state that a server serves: the newest one about which nobody has decided. With `identity`, only of this application."""
    undecided = [each for each in known.states if each is known.mirror or decisions.is_undecided(each)]
    return max(_of_identity(undecided, identity), key=lambda each: each.order, default=None)


def find_newer(known: Known, decisions: Decisions, identity: int | None = None) -> RowState | None:
    """Return the newest lost state if a write that builds on the database's row would hide it, or None.

    `keep` does not change this.
    """
    states = [each for each in known.states if each is known.mirror or each.row is not None or decisions.is_undecided(each)]
    newest = max(_of_identity(states, identity), key=lambda each: each.order, default=None)
    return None if newest is known.mirror else newest


def find_name_holder(row: RowId, known: Known, decisions: Decisions) -> int | None:
    """The identity of the database's application, unless it was deleted. No lost namesake displaces it, even with a later time."""
    mirror = known.mirror
    if row.table != "application" or mirror is None or mirror.row is None or decisions.has_withdrawn(row_right(row), mirror.stamp):
        return None
    newest = choose(known, decisions, mirror.identity)
    return mirror.identity if newest is not None and newest.row is not None else None


def _of_identity(states: Iterable[RowState], identity: int | None) -> list[RowState]:
    return [each for each in states if identity is None or each.identity == identity]


def newer_row_error(row: RowId) -> RowNotTrusted:
    return RowNotTrusted(
        f"{row} is refused: the database has lost a newer version, which a server still has", next_step=HINT_DECIDE
    )


def advance(row: RowId, known: Known, found: Found, decisions: Decisions) -> Known:
    """What a server knows after it has read the row from the database."""
    current, lost = found.current, list[RowState]()
    for each in sorted(known.states, key=lambda each: (each.order, each.rank, each.author is not None), reverse=True):
        if current is not None and is_same(each, current):
            current = _merge(each, current)
        elif current is not None and is_replaced(row, each, found._replace(current=current)):
            if current.row is None and each.key in found.recorded:  # the history does not say whose row it has deleted
                identity = each.identity if current.identity is None else current.identity
                stamp = max(current.stamp, each.stamp + 1)
                current = current._replace(identity=identity, stamp=stamp, rank=max(current.rank, stamp))
        elif each.key not in found.archived and not any(each.order == other.order for other in lost):
            # A repair ends the losses that the ledger names. A value that it has not written back is named again, with this rank.
            is_waiting = each.row is not None and row.table != "mapping" and decisions.is_undecided(each)
            is_waiting &= each.identity == found.owner or row.table == "unit_credential"
            lost.append(each._replace(is_lost=True, rank=max(each.rank, decisions.settled) if is_waiting else each.rank))
    return erase(row, Known(current, tuple(lost), found.owner), decisions)


def is_same(ours: RowState, theirs: RowState) -> bool:
    """Whether both are the same state of a row.

    The version does not count, because a write-back may have given `theirs` another one.
    """
    if ours.row is None or theirs.row is None:
        return ours.row is theirs.row and (ours.stamp == theirs.stamp or ours.record == theirs.record)
    has_lost_removal = ours.fields < theirs.fields and ours.record.version > theirs.record.version
    return (ours.stamp, ours.updated_at) == (theirs.stamp, theirs.updated_at) and not has_lost_removal


def _merge(ours: RowState, theirs: RowState) -> RowState:
    rank = max(ours.rank, theirs.rank)
    if ours.row is None or theirs.row is None:
        return theirs._replace(stamp=max(ours.stamp, theirs.stamp), rank=rank, identity=ours.identity)
    if ours.fields > theirs.fields and ours.record.version == theirs.record.version:
        return ours._replace(rank=rank, is_lost=False)  # a signature stays valid if values vanish from the database
    return theirs._replace(rank=rank)


def is_replaced(row: RowId, ours: RowState, found: Found) -> bool:
    """Whether the database has gone on from this state. Time alone does not show that, because it may be on another branch."""
    if (current := found.current) is None:
        return False
    is_same_owner, is_later = current.identity == ours.identity, current.order > ours.order
    if ours.key in found.recorded:
        is_deleted = current.row is None and current.record >= found.recorded[ours.key]
        return is_later or is_deleted or (not is_same_owner and current.record.version > ours.record.version)
    # These have no value that could be lost. A grant may even pass to another application.
    has_no_value = ours.row is None or row.table != "config"
    return has_no_value and is_later and (is_same_owner or row.table == "unit_credential")


def erase(row: RowId, known: Known, decisions: Decisions) -> Known:
    """Leave out what people have discarded, withdrawn or destroyed. A destroyed version stays as a deletion."""

    def without_values(state: RowState) -> RowState:
        return state._replace(row=None, record=Record()) if decisions.has_destroyed(row, state) else state

    lost = tuple(without_values(each) for each in known.lost if not _is_void(row, each, decisions))
    return known._replace(mirror=known.mirror and without_values(known.mirror), lost=lost)


def _is_void(row: RowId, state: RowState, decisions: Decisions) -> bool:
    if state.rank < decisions.discarded_before:
        return True
    if row.table == "application":
        return state.row is not None and decisions.has_withdrawn(identity_right(row, state.identity or 0), state.stamp)
    if row.table == "mapping":  # nobody writes it back
        return state.rank < decisions.settled
    rights = [] if row.table == "config" else [row_right(row)]
    if row.table == "unit_credential" and state.row is not None:
        rights.append(source_right(row_right(row), state.row.columns))
    return any(decisions.has_withdrawn(right, state.stamp) for right in rights)
