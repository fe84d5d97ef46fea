"""Compares the states from the local copies with a restored SSO database, and carries out the plan (core/write_back.py)."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Self

from sqlalchemy import select, text

from ssod.applications.batch_delete import DELETION_START_CURSOR, DeletionCursor
from ssod.core.history import Author
from ssod.core.newest import Decisions, Known, RowState, advance
from ssod.core.rights import RowId
from ssod.core.withdrawal_keys import DestroyedVersion, find_records
from ssod.core.write_back import RowPlan, find_author, plan_application, plan_row
from ssod.db import schema as t
from ssod.db.applications import read_applications
from ssod.db.changes import Change
from ssod.db.database import Repository
from ssod.db.grant_writer import add_grant, grant_from_row
from ssod.db.history import IS_WRITTEN_BACK, NEWEST_TIME_SQL, HistoryWriter
from ssod.db.pagination import index_scan_transaction
from ssod.db.records import Application
from ssod.db.signing import tables
from ssod.db.signing.connection import SigningConnection
from ssod.db.signing.tables import SignedTable
from ssod.local_copy.evidence import HISTORY_TABLES, read_deletions
from ssod.local_copy.rows import read_signed_rows, where_any_key
from ssod.local_copy.source import is_valid_state, read_found
from ssod.local_copy.write_back_applications import DefinitionChange, plan_definition, write_definition
from ssod.local_copy.write_back_configs import destroy_again, write_configs
from ssod.schemas.local_copy import NewerRows
from ssod.unit_credentials.repository import find_conflicting_grants

# The report names at most this many rows that were written after the restore.
MAX_LISTED_WRITES = 200

_NOUNS = {"role_member": "role member", "config": "configuration", "unit_credential": "grant"}


def describe_row(row: RowId) -> str:
    return f"{_NOUNS.get(row.table, row.table)} {'/'.join(row.key)}"


@dataclass
class Outcome:
    """`newer` rows become current, each with a remark. `older` ones only enter the history. `returning` are the applications as
    they are afterwards, by name. `outdated` has the time of each row's last known change.
    The other fields are like those of NewerRows.
    """

    newer: dict[RowId, str] = field(default_factory=dict)
    older: list[RowId] = field(default_factory=list)
    skipped: dict[RowId, str] = field(default_factory=dict)
    deleted: list[RowId] = field(default_factory=list)
    returning: dict[str, Application] = field(default_factory=dict)
    outdated: dict[RowId, int] = field(default_factory=dict)
    highest_rank: int = 0
    last_stamp: int = 0

    @property
    def written(self) -> list[RowId]:
        return sorted({*self.newer, *self.older})

    @property
    def last_lost_at(self) -> int:
        """The time of the last lost change that a server knows, or 0. The database got each later record after the restore."""
        return max([self.last_stamp, *self.outdated.values()])

    def corrected_by(self, done: Self) -> "Outcome":
        """`done` is the result of writing what this dry run has found."""
        return replace(self, newer=done.newer, older=done.older, skipped=self.skipped | done.skipped, returning={})

    def add(self, other: Self) -> None:
        self.newer |= other.newer
        self.older += other.older
        self.skipped |= other.skipped
        self.deleted += other.deleted
        self.returning |= other.returning
        self.highest_rank, self.last_stamp = max(self.highest_rank, other.highest_rank), max(self.last_stamp, other.last_stamp)

    def add_plan(self, row: RowId, plan: RowPlan, decisions: Decisions) -> None:
        if plan.newer is not None:
            self.newer[row] = ""
        if plan.older:
            self.older.append(row)
        if plan.unfit:
            self.skipped[row] = "its history has no room for a version that only a copy has: raise its limits, or discard it"
        if plan.deletion is not None and decisions.is_undecided(plan.deletion):
            self.deleted.append(row)

    def describe(self, destroyed: Mapping[RowId, Sequence[int]], silent_servers: list[str], written: Sequence[RowId]) -> NewerRows:
        return NewerRows(
            rows=[describe_row(row) + remark for row, remark in self.newer.items()],
            older=list(map(describe_row, self.older)),
            skipped=[f"{describe_row(row)}: {problem}" for row, problem in self.skipped.items()],
            deleted=list(map(describe_row, self.deleted)),
            destroyed=[f"version {number} of {describe_row(row)}" for row, numbers in destroyed.items() for number in numbers],
            silent_servers=silent_servers,
            outdated=list(
                map(describe_row, sorted(self.outdated.keys() - {*self.newer, *self.skipped, *self.deleted, *destroyed}))
            ),
            written_since=[*map(describe_row, written[:MAX_LISTED_WRITES]), *["and more"] * (len(written) > MAX_LISTED_WRITES)],
        )


class WriteBackRepository(Repository):
    def read_stamps(self, table: SignedTable, rows: Collection[RowId]) -> tuple[dict[RowId, int], Collection[RowId]]:
        """The time of each row's signature, or of its deletion, and the rows that exist. The time is 0 if a row has neither, or if
        the signature does not fit.
        """
        with index_scan_transaction(self._database) as connection:
            stamps = {}
            for each in connection.execute(where_any_key(connection, select(table.table), table, rows)).mappings():
                signature = connection.signer.inspect(table, each).signature
                stamps[table.row_id(each)] = signature.signed_at if signature is not None else 0
            deletions = read_deletions(connection, table, [row for row in rows if row not in stamps and table in HISTORY_TABLES])
        return dict.fromkeys(rows, 0) | {row: each.at for row, each in deletions.items()} | stamps, stamps.keys()

    def read_last_change(self) -> int:
        return int(self._database.fetch_all(text(NEWEST_TIME_SQL))[0][0])

    def list_written(self, after: int, until: int) -> list[RowId]:
        """The rows that people have changed between these times."""
        h = t.history.c
        is_change = h.at.between(after + 1, until) & ~IS_WRITTEN_BACK & (h.replaced.is_not(None) | (h.kind == "application"))
        query = select(h.kind, h.application, h.name).where(is_change).distinct().order_by(h.kind, h.application, h.name)
        rows = self._database.fetch_all(query.limit(MAX_LISTED_WRITES + 1))
        return [
            RowId(kind, (application, name)) if kind != "application" else RowId(kind if name == application else "grant", (name,))
            for kind, application, name in map(tuple, rows)
        ]

    def write(
        self,
        table: SignedTable,
        offered: Mapping[RowId, Sequence[RowState]],
        author: Author | None,
        returning: Mapping[str, Application],
    ) -> Outcome:
        """Without `author`, this is a dry run, which takes the `returning` applications as written.
        Offer one application at a time.
        """
        signer, cursor = self._database.new_signer(), DELETION_START_CURSOR
        valid = {row: [each for each in states if is_valid_state(signer, table, row, each)] for row, states in offered.items()}
        while True:
            with self._database.write_transaction() if author else self._database.repeatable_read() as connection:
                outcome, rest = _write(connection, table, valid, author, returning, cursor)
            if rest is None:
                break
            cursor = rest
        invalid = {
            row: max(each.stamp for each in states if each not in valid[row])
            for row, states in offered.items()
            if len(valid[row]) < len(states)
        }
        for row, stored in self.read_stamps(table, invalid)[0].items() if invalid else ():
            if invalid[row] > max([stored, *(each.stamp for each in valid[row])]):
                outcome.skipped[row] = "no server has it with a valid signature"
        return outcome

    def destroy_again(self, author: Author | None, rows: Collection[RowId] | None = None) -> dict[RowId, list[int]]:
        """Destroy the versions that the restore has brought back, and return them. Without `author`, only find them."""
        result, decisions = {}, self._database.rights.decisions
        keys = [key for key, each in decisions.withdrawals.items() if each.at >= decisions.discarded_before]
        found = {RowId(tables.CONFIGS.name, (each.application, each.name)) for each in find_records(keys, DestroyedVersion)}
        for row in sorted(rows or found):
            with self._database.write_transaction() if author else self._database.repeatable_read() as connection:
                if numbers := destroy_again(connection, row, author):
                    result[row] = numbers
        return result


def _write(
    connection: SigningConnection,
    table: SignedTable,
    offered: Mapping[RowId, Sequence[RowState]],
    author: Author | None,
    returning: Mapping[str, Application],
    cursor: DeletionCursor,
) -> tuple[Outcome, DeletionCursor | None]:
    """Also returns where to continue, if the data that must move into the history needs another transaction."""
    connection.signer.copy_rows({})
    outcome, decisions = Outcome(), connection.signer.decisions
    known = {row: Known(None, tuple(states)) for row, states in offered.items()}
    for row, read in read_found(connection, table, known).items():
        known[row] = advance(row, known[row], read.found, decisions)
        if read.is_unchecked and known[row].lost:
            outcome.skipped[row] = "the master lacks the secret to check the database's version"
    known = {row: each for row, each in known.items() if each.lost and row not in outcome.skipped}
    outcome.highest_rank = max((state.rank for each in known.values() for state in each.lost), default=0)
    outcome.last_stamp = max((max(state.stamp, state.record.at) for each in known.values() for state in each.lost), default=0)
    if table is tables.APPLICATIONS:
        for row, each in known.items():
            if (change := _plan_definition(connection, row, each, outcome)) is not None and author is not None:
                return outcome, write_definition(connection, change, author, cursor)
        return outcome, None
    owners = _read_owners(connection, known, returning)
    plans = {row: _plan_entry(row, each, owners, outcome, decisions) for row, each in known.items()}
    if table is tables.UNIT_GRANTS:
        plans = _without_unfit_grants(connection, plans, owners, outcome)
    for row, plan in plans.items():
        outcome.add_plan(row, plan, decisions)
    plans = {row: plan for row, plan in plans.items() if plan.steps}
    if table is tables.CONFIGS:
        for row, plan in plans.items():
            if plan.newer and (unknown := sorted(plan.newer.fields - _own_fields(owners[row.key[0]], plan.newer, decisions))):
                outcome.newer[row] = f" (its application has no field {', '.join(unknown)}, so only the history has that value)"
    if author is not None and plans and table is tables.CONFIGS:
        write_configs(connection, plans, {row: known[row].mirror for row in plans}, owners, author)
    elif author is not None and plans:
        _write_rights(connection, table, {row: plan.steps[-1] for row, plan in plans.items()}, author)
    return outcome, None


def _plan_definition(connection: SigningConnection, row: RowId, known: Known, outcome: Outcome) -> DefinitionChange | None:
    plan = plan_application(row, known, connection.signer.decisions)
    if plan.unfit:
        outcome.skipped[row] = "the database has another application with this name: delete that one, and repeat this"
    outcome.add_plan(row, plan._replace(unfit=()), connection.signer.decisions)
    if plan.newer is None:
        return None
    change = plan_definition(connection, plan.newer)
    if isinstance(change, str):
        outcome.skipped[row] = change
        del outcome.newer[row]
        return None
    outcome.newer[row], outcome.returning[row.key[0]] = change.remark, change.after
    return change


def _read_owners(
    connection: SigningConnection, known: Mapping[RowId, Known], returning: Mapping[str, Application]
) -> dict[str, Application]:
    rows = [state.row for each in known.values() for state in each.states if state.row is not None]
    names = {each.columns["application"] for each in rows if "application" in each.columns}
    stored = (each.visible_to_callers for each in read_applications(connection, names)) if names else ()
    owners = {each.name: each for each in stored if each is not None} | dict(returning)
    return {name: each for name, each in owners.items() if each.type == "config_store" and each.identity is not None}


def _own_fields(owner: Application, state: RowState, decisions: Decisions) -> set[str]:
    return {each.name for each in owner.fields} - decisions.find_removed_fields(owner.name, state.fields, state.stamp)


def _plan_entry(row: RowId, known: Known, owners: Mapping[str, Application], outcome: Outcome, decisions: Decisions) -> RowPlan:
    if row.table == tables.ROLE_MEMBERS.name:
        return plan_row(known)

    def is_own(state: RowState) -> bool:
        owner = owners.get(state.row.columns["application"] if state.row is not None else row.key[0])
        return owner is not None and owner.identity == state.identity

    if any(each.row is not None and not is_own(each) for each in known.lost):
        outcome.skipped[row] = "the database does not have its application"
    own = Known(known.mirror if known.mirror is not None and is_own(known.mirror) else None, tuple(filter(is_own, known.lost)))
    if not own.lost or row.table != tables.CONFIGS.name:
        return plan_row(own)
    owner = owners[row.key[0]]
    return plan_row(own, owner.history, _own_fields(owner, max(own.lost, key=lambda each: each.order), decisions))


def _without_unfit_grants(
    connection: SigningConnection, plans: Mapping[RowId, RowPlan], owners: Mapping[str, Application], outcome: Outcome
) -> dict[RowId, RowPlan]:
    grants = {row: grant_from_row(plan.newer.row.columns) for row, plan in plans.items() if plan.newer and plan.newer.row}
    conflicting = find_conflicting_grants(connection, list(grants.values())) if grants else []
    fitting = {}
    for row, grant in grants.items():
        if grant in conflicting:
            outcome.skipped[row] = "another application gives this credential to the unit: delete that grant"
        elif grant.field not in {each.name for each in owners[grant.application].fields}:
            outcome.skipped[row] = f"its application has no field {grant.field}"
        else:
            fitting[row] = plans[row]
    return fitting


def _write_rights(connection: SigningConnection, table: SignedTable, states: Mapping[RowId, RowState], author: Author) -> None:
    connection.signer.copy_rows({row: each.stamp for row, each in states.items()})
    history, stored = HistoryWriter(connection, author), read_signed_rows(connection, table, states)
    for row, state in states.items():
        assert state.row is not None  # noqa: S101  for the type checker
        if table is tables.UNIT_GRANTS:
            add_grant(
                history.with_author(find_author(state)),
                grant_from_row(state.row.columns),
                stored[row].columns if row in stored else None,
            )
        else:
            history.rows.put(t.role_member, connection.signer.sign(table, state.row.columns))
            history.rows.announce(Change("role", name=row.key[0]))
    history.rows.send(connection)
