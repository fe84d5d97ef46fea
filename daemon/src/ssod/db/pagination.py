"""Reads a large table in parts, in the order of its primary key."""

from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager
from itertools import groupby
from operator import itemgetter
from typing import Any

from sqlalchemy import ColumnElement, Connection, Table, and_, func, select, tuple_

from ssod.db.bulk import where_any_pair
from ssod.db.database import FORCE_INDEX_SCAN_SQL, SLOW_READER_SQL, Database
from ssod.db.engine import ONLY_READS_OPTION
from ssod.db.signing.connection import SigningConnection

# The primary key of a row. The next part begins after it.
Key = tuple[str, ...]
KeyedRow = tuple[Key, Any]

# If the values of a part are larger together (bytes), read only this many of them at a time.
MAX_FETCHED_BYTES, VALUE_ROWS_PER_FETCH = 4 << 20, 50


@contextmanager
def index_scan_transaction(database: Database) -> Iterator[SigningConnection]:
    """A transaction in which PostgreSQL uses an index to find and sort rows."""
    with database.transaction() as connection:
        if connection.dialect.name == "postgresql":
            connection.exec_driver_sql(FORCE_INDEX_SCAN_SQL)
        yield connection


@contextmanager
def index_scan_read(database: Database) -> Iterator[SigningConnection]:
    """Like `index_scan_transaction`, but only for reading. It blocks no writer, and may compute for long."""
    is_postgresql = database.dialect_name == "postgresql"
    engine = database.engine if is_postgresql else database.engine.execution_options(**{ONLY_READS_OPTION: True})
    with database.transaction_on(engine) as connection:
        if is_postgresql:
            connection.exec_driver_sql(f"{FORCE_INDEX_SCAN_SQL}; {SLOW_READER_SQL}")
        yield connection


def _columns_by_name(table: Table, names: Sequence[str]) -> list[ColumnElement[Any]]:
    return [table.c[name] for name in names]


def read_rows_after_key(
    connection: Connection, table: Table, names: Sequence[str], after: Key | None, limit: int
) -> list[KeyedRow]:
    """Up to `limit` rows after the key `after`, with their keys. `names` are the columns of the primary key."""
    columns = _columns_by_name(table, names)
    statement = select(table).order_by(*columns).limit(limit)
    if after is not None:
        statement = statement.where(tuple_(*columns) > tuple_(*after))
    positions = [table.c.keys().index(name) for name in names]
    return [(tuple([row[each] for each in positions]), row) for row in connection.execute(statement).all()]


def read_rows_by_keys(connection: Connection, table: Table, keys: Iterable[Key]) -> Iterator[Any]:
    """The rows whose primary keys begin with these two parts."""
    first, second, *_unused = table.primary_key.columns
    if wanted := list(keys):
        yield from connection.execute(where_any_pair(connection, select(table), first, second, wanted))


def is_key_between(columns: Sequence[ColumnElement[Any]], first: Sequence[Any], last: Sequence[Any]) -> ColumnElement[bool]:
    """Includes both ends. If PostgreSQL compares whole keys, it reads the index until the first column changes. For each part of a
    large application, that would be all the rest of it. So this compares the columns in which both ends agree separately.
    """
    if len(columns) > 1 and first[0] == last[0]:
        return and_(columns[0] == first[0], is_key_between(columns[1:], first[1:], last[1:]))
    return and_(tuple_(*columns) >= tuple_(*first), tuple_(*columns) <= tuple_(*last))


def attach_field_values(
    connection: Connection, rows: Sequence[KeyedRow], values: Table, names: Sequence[str]
) -> Iterator[tuple[Key, Any, dict[str, bytes]]]:
    """Yield each of these rows with its encrypted values, by field. Large values are read only when the caller needs them."""
    if not rows:
        return
    columns = _columns_by_name(values, names)
    is_wanted = is_key_between(columns, rows[0][0], rows[-1][0])
    size = connection.scalar(select(func.sum(func.length(values.c.envelope))).where(is_wanted)) or 0
    statement = select(*columns, values.c.field, values.c.envelope).where(is_wanted).order_by(*columns, values.c.field)
    numbers = {key: number for number, (key, _unused) in enumerate(rows)}
    yielded, is_large = 0, size > MAX_FETCHED_BYTES
    with connection.execute(statement, execution_options={"yield_per": VALUE_ROWS_PER_FETCH} if is_large else {}) as result:
        for key, group in groupby(result if is_large else result.all(), itemgetter(slice(len(names)))):
            number = numbers.get(key)
            if number is None:
                continue  # the row of this value was created or deleted in the meantime
            if number > yielded:
                yield from ((*row, {}) for row in rows[yielded:number])
            yield *rows[number], {field: envelope for *_unused, field, envelope in group}
            yielded = number + 1
    yield from ((*row, {}) for row in rows[yielded:])
