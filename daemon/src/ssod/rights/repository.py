"""Goes through the signed rows of the SSO database: checks them, adopts them, and repairs them after a restore."""

from collections.abc import Iterator, Sequence
from datetime import datetime
from typing import NamedTuple

from sqlalchemy import ColumnElement, delete, select, tuple_, update

from ssod.core.crypto.envelope import read_envelope_key_id
from ssod.core.rights import RowId
from ssod.db.applications import without_withdrawn_rights
from ssod.db.changes import Change, announce_changes
from ssod.db.database import Repository
from ssod.db.entries import entries_per_transaction
from ssod.db.environment import lock_and_read_environment, lock_environment
from ssod.db.pagination import Key, KeyedRow, index_scan_read, index_scan_transaction, read_rows_after_key, read_rows_by_keys
from ssod.db.signing import tables
from ssod.db.signing.connection import SigningConnection
from ssod.db.signing.rows import InspectedRow, NewSignature, inspect_rows, key_of, read_row_with_values, store_signatures
from ssod.db.signing.tables import SIGNED_TABLES, Columns, SignedTable

# A page ends when its encrypted values have more than this size (bytes).
MAX_PAGE_BYTES = 2 << 20

# A repair changes this many rows in one transaction, because the master cannot confirm its role meanwhile.
ROWS_PER_REPAIR = 50


class InspectedPage(NamedTuple):
    """`checked` rows were read, and `failed` are those that do not count. `last` is None after the last row of the table."""

    checked: int
    failed: list[InspectedRow]
    last: Key | None


def _signed_only(table: SignedTable, rows: Sequence[KeyedRow]) -> list[KeyedRow]:
    return [(key, row) for key, row in rows if table is not tables.REVOCATIONS or row.revoked_at is not None]


def _inspect_small_table(connection: SigningConnection, table: SignedTable) -> Iterator[InspectedRow]:
    return inspect_rows(connection, table, _signed_only(table, [((), row) for row in connection.execute(select(table.table))]))


def _is_any_of(table: SignedTable, rows: Sequence[InspectedRow]) -> ColumnElement[bool]:
    return tuple_(*table.table.primary_key.columns).in_([tuple(key_of(table, each.row).values()) for each in rows])


def _change_of(table: SignedTable, row: Columns) -> Change:
    match table.name:
        case "application":
            return Change("application", row["name"])
        case "unit_credential":
            return Change("unit-credential")
        case "role_member":
            return Change("role", name=row["role"])
        case "config":
            return Change("config", row["application"])
        case "mapping":
            return Change("mapping", row["application"])
    return Change("sso" if table is tables.SSO_SWITCH else "environment")


class RightsRepository(Repository):
    def check_small_tables(self) -> None:
        """Report the rows that fail, and stop reporting those that are gone."""
        rejected = {row for row in self._database.rights.problems if SIGNED_TABLES[row.table].values is None}
        with self._database.read_only_connection() as connection:
            for table in tables.SMALL_TABLES:
                for row, _unused, verdict in _inspect_small_table(connection, table):
                    connection.signer.report(table, row, verdict)
                    rejected.discard(table.row_id(row))
        self._database.rights.clear_rejections(rejected)

    def check_rejected_values(self) -> None:
        """Check the rejected configurations and mappings again."""
        with self._database.read_only_connection() as connection:
            for row in self._database.rights.problems:
                if (table := SIGNED_TABLES[row.table]).values is None:
                    continue
                if found := read_row_with_values(connection, table, row.key):
                    connection.signer.check(table, *found)
                else:
                    self._database.rights.clear_rejections([row])

    def check_page(self, table: SignedTable, after: Key | None, limit: int) -> InspectedPage:
        """Check up to `limit` rows after the key `after`."""
        failed, checked, size = [], 0, 0
        with index_scan_read(self._database) as connection:
            rows = read_rows_after_key(connection, table.table, table.key_columns, after, limit)
            for each in inspect_rows(connection, table, _signed_only(table, rows)):
                if connection.signer.report(table, each.row, each.verdict).cause is not None:
                    failed.append(each)
                checked, size = checked + 1, size + sum(map(len, each.values.values()))
                if size > MAX_PAGE_BYTES:
                    return InspectedPage(checked, failed, table.row_id(each.row).key)
        return InspectedPage(checked, failed, rows[-1][0] if len(rows) == limit else None)

    def adopt(self, table: SignedTable, rows: Sequence[InspectedRow]) -> list[InspectedRow]:
        """Sign rows as they were read, and return them. If somebody has changed one since, it gets no valid signature. Leaves out
        those that a server has written since.
        """
        size = entries_per_transaction(max((len(each.values) for each in rows), default=0))
        return [each for start in range(0, len(rows), size) for each in self._adopt_batch(table, rows[start : start + size])]

    def _adopt_batch(self, table: SignedTable, rows: Sequence[InspectedRow]) -> list[InspectedRow]:
        with index_scan_transaction(self._database) as connection:
            lock_and_read_environment(connection)  # servers lock this to write, so none does until this ends
            signer = connection.signer
            signer.skip_unseen()
            if table.values is None:
                stored = connection.execute(select(table.table).where(_is_any_of(table, rows))).all()
            else:
                stored = list(read_rows_by_keys(connection, table.table, [table.row_id(each.row).key for each in rows]))
            signatures = {table.row_id(row._mapping): row.signature for row in stored}
            unchanged = [each for each in rows if signatures.get(table.row_id(each.row), b"") == each.row["signature"]]
            new = [NewSignature(row, signer.sign(table, row, row, values)["signature"]) for row, values, _unused in unchanged]
            store_signatures(connection, table, new)
            announce_changes(connection, *(_change_of(table, each.row) for each in rows))
            return unchanged

    def repair(self, now: datetime, *, dry_run: bool) -> list[str]:
        """Remove the withdrawn rights from the rows of a restored database. Returns these rights."""
        repaired: dict[RowId, frozenset[str]] = {}
        for table in () if dry_run else tables.SMALL_TABLES:
            self._renew_remembered_signatures(table)
        for table in (tables.SSO_SWITCH, tables.ROLE_MEMBERS, tables.APPLICATIONS, tables.UNIT_GRANTS):
            with self._database.read_only_connection() as connection:
                found = [each for each in _inspect_small_table(connection, table) if _needs_repair(table, each)]
            if not dry_run:
                batches = [found[start : start + ROWS_PER_REPAIR] for start in range(0, len(found), ROWS_PER_REPAIR)]
                found = [each for batch in batches for each in self._repair_rows(table, batch, now)]
            repaired |= {table.row_id(each.row): each.verdict.withdrawn for each in found}
        return sorted(frozenset().union(*repaired.values()))

    def _repair_rows(self, table: SignedTable, found: Sequence[InspectedRow], now: datetime) -> list[InspectedRow]:
        """Reads the rows again under the lock, and returns those that it has repaired."""
        with self._database.transaction() as connection:
            lock_environment(connection)
            connection.signer.may_change_held = True
            rows = [row._mapping for row in connection.execute(select(table.table).where(_is_any_of(table, found))).all()]
            inspected = [InspectedRow(row, {}, connection.signer.inspect(table, row)) for row in rows]
            repaired = [each for each in inspected if _needs_repair(table, each)]
            for row, _unused, verdict in repaired:
                new = {**row, "disabled_at": now} if table is tables.SSO_SWITCH else None
                if table is tables.APPLICATIONS:
                    new = without_withdrawn_rights(row, verdict.withdrawn)
                _replace_or_delete(connection, table, row, new)
        self._database.rights.clear_rejections(table.row_id(each.row) for each in repaired)
        return repaired

    def _renew_remembered_signatures(self, table: SignedTable) -> None:
        """If the database is from before a prune, this server knows some rows only from its memory. Sign them before a restart."""
        with self._database.read_only_connection() as connection:
            signer, key_ids = connection.signer, connection.signer.state.signing_key_ids()
            known = [row for row, _unused, verdict in _inspect_small_table(connection, table) if verdict.signature is not None]
            rows = [row for row in known if read_envelope_key_id(row["signature"]) not in key_ids]
            signatures = [NewSignature(row, signer.carry_over(table, row, row)["signature"]) for row in rows]
        for start in range(0, len(signatures), ROWS_PER_REPAIR):
            batch = signatures[start : start + ROWS_PER_REPAIR]
            with self._database.transaction() as connection:
                lock_environment(connection)
                store_signatures(connection, table, batch)
                announce_changes(connection, *(_change_of(table, each.row) for each in batch))


def _needs_repair(table: SignedTable, inspected: InspectedRow) -> bool:
    """A deleted application stays as it is, because getting it back may be the reason for the restore."""
    withdrawn = inspected.verdict.withdrawn
    return bool(withdrawn) and (table is not tables.APPLICATIONS or without_withdrawn_rights(inspected.row, withdrawn) is not None)


def _replace_or_delete(connection: SigningConnection, table: SignedTable, row: Columns, new: Columns | None) -> None:
    if new is not None:
        # An application keeps its time of signing, so that a newer one in a local copy can still replace it.
        signed = (
            connection.signer.carry_over(table, row, new) if table is tables.APPLICATIONS else connection.signer.sign(table, new)
        )
        connection.execute(update(table.table).filter_by(**key_of(table, row)).values(signed))
    else:
        connection.execute(delete(table.table).filter_by(**key_of(table, row)))
    announce_changes(connection, _change_of(table, row))
