"""Reads from the SSO database what a local copy needs. It locks nothing, and reads in parts of a limited size."""

import hashlib
from collections.abc import Collection, Sequence
from typing import NamedTuple

from sqlalchemy import Connection, func, select, tuple_

from ssod.core.rights import RowId
from ssod.db import schema as t
from ssod.db.bulk import is_any_pair
from ssod.db.database import Repository
from ssod.db.entries import take_batch
from ssod.db.pagination import index_scan_transaction
from ssod.db.signing import tables
from ssod.db.signing.tables import Columns, SignedTable
from ssod.local_copy.rows import SignedRow, has_any_key, read_signed_rows

# For more entries than this, ask for their sizes first.
MAX_UNMEASURED_ENTRIES = 4


class FoundRow(NamedTuple):
    """`row` is not checked yet. `deleted_at` is the time of its last deletion in the history, or 0. `owner_created_at` is
    `created_at` of an entry's application, which tells applications with the same name apart.
    """

    row: SignedRow | None
    deleted_at: int = 0
    owner_created_at: int | None = None


def fingerprint(columns: Columns) -> bytes:
    """It changes with each write of a row. Removing a field changes only the version, and `sso disable` may have no signature."""
    parts = columns["signature"], columns.get("version"), columns.get("disabled_at") is None
    return hashlib.sha256(repr(parts).encode()).digest()[:16]


class CopySource(Repository):
    def list_keys(self, table: SignedTable, prefix: str, after: RowId | None, limit: int) -> list[RowId]:
        """In the database's order. With `prefix`, only the keys whose first part is that."""
        key = table.table.primary_key.columns
        query = select(*key).order_by(*key).limit(limit)
        if prefix:
            query = query.where(key[0] == prefix)
        if after is not None:
            query = query.where(tuple_(*key) > tuple_(*after.key))
        with index_scan_transaction(self._database) as connection:
            return [RowId(table.name, tuple(map(str, each))) for each in connection.execute(query)]

    def read_fingerprints(self, table: SignedTable, rows: Collection[RowId]) -> dict[RowId, bytes]:
        names = [name for name in table.column_names if name in {*table.key_columns, "signature", "version", "disabled_at"}]
        if table is tables.SERVERS:  # its `version` is that of ssod, which is not signed
            names.remove("version")
        with index_scan_transaction(self._database) as connection:
            query = select(*(table.table.c[name] for name in names)).where(has_any_key(connection, table, rows))
            found = [dict(zip(names, each, strict=True)) for each in connection.execute(query)]
        return {table.row_id(each): fingerprint(each) for each in found}

    def read_rows(self, table: SignedTable, rows: Sequence[RowId]) -> dict[RowId, FoundRow]:
        """Reads at least the first row, and all unless they are large."""
        with index_scan_transaction(self._database) as connection:
            if table.values is not None and len(rows) > MAX_UNMEASURED_ENTRIES:
                rows = take_batch(_read_sizes(connection, table, rows))
            found = read_signed_rows(connection, table, rows)
            deletions = read_deletions(connection, table, [row for row in rows if row not in found])
            owners = {}
            if table.values is not None:
                query = select(t.application.c.name, t.application.c.created_at)
                owners = dict(connection.execute(query.where(t.application.c.name.in_({row.key[0] for row in rows}))).all())
        if table is tables.SERVERS:
            found = {row: each._replace(columns=each.columns | {"version": None}) for row, each in found.items()}
        return {row: FoundRow(found.get(row), deletions.get(row, 0), owners.get(row.key[0])) for row in rows}


def _read_sizes(connection: Connection, table: SignedTable, rows: Sequence[RowId]) -> dict[RowId, int]:
    assert table.values is not None  # noqa: S101  for the type checker
    first, second, _ = table.values.table.primary_key.columns
    query = select(first, second, func.sum(func.length(table.values.table.c.envelope))).group_by(first, second)
    found = connection.execute(query.where(is_any_pair(connection, first, second, [row.key for row in rows])))
    sizes = {(application, name): size for application, name, size in found}
    return {row: sizes.get((row.key[0], row.key[1]), 0) for row in rows}


def read_deletions(connection: Connection, table: SignedTable, rows: Sequence[RowId]) -> dict[RowId, int]:
    """The history has no roles or servers, and finds a grant only by its application. The ledger has their deletions."""
    if not rows or (table.values is None and table is not tables.APPLICATIONS):
        return {}
    history, by_pair = t.history.c, {(row.key[0], row.key[-1]): row for row in rows}
    query = select(history.application, history.name, func.max(history.at + 0)).filter_by(kind=table.name, action="delete")
    query = query.where(is_any_pair(connection, history.application, history.name, by_pair))
    found = connection.execute(query.group_by(history.application, history.name))
    return {by_pair[application, name]: at for application, name, at in found if (application, name) in by_pair}
