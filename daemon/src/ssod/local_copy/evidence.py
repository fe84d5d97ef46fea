"""Finds out from the history whether the database has replaced a known row, or has lost it. Nobody signs the history, so what is
found here must never grant anything.
"""

from collections import defaultdict
from collections.abc import Collection, Mapping, Sequence

import msgspec
from sqlalchemy import Connection, func, select, text

from ssod.core.clock_watch import JUMP_TOLERANCE
from ssod.core.history import DEFAULT_HISTORY_LIMITS, ChangeRecord, change_records_expire_before
from ssod.core.newest import Found, Known, Record, RowState, is_replaced, is_same
from ssod.core.rights import RowId
from ssod.db import schema as t
from ssod.db.clock import read_database_microseconds
from ssod.db.history import record_from_row
from ssod.db.signing import tables
from ssod.db.signing.connection import SigningConnection
from ssod.db.signing.tables import SignedTable
from ssod.history.repository import Entry, read_old_versions

HISTORY_TABLES = (tables.APPLICATIONS, *tables.LARGE_TABLES)
# A transaction takes the time of a signature and that of its record from the same clock, at most this far apart (microseconds).
_SAME_TRANSACTION = 1_000_000

_H = t.history.c
_COLUMNS = "h.*"
# Each key has an application, a name and a range of versions. Until PostgreSQL has analysed the table, only the order keeps it from
# reading the application's whole history for each key, through the index of the times.
_RECORDS_SQL = {
    "postgresql": f"""SELECT h.* FROM json_array_elements(CAST(:keys AS json)) AS k, LATERAL (SELECT {_COLUMNS} FROM history AS h
        WHERE h.application = k ->> 0 AND h.kind = :kind AND h.name = k ->> 1
        AND h.version BETWEEN CAST(k ->> 2 AS integer) AND CAST(k ->> 3 AS integer)
        AND h.replaced IS NOT NULL AND (h.action = 'delete' OR NOT :only_deletions) ORDER BY h.version OFFSET 0) AS h""",  # noqa: S608
    "sqlite": f"""SELECT {_COLUMNS} FROM json_each(:keys) AS k CROSS JOIN history AS h
        WHERE h.application = json_extract(k.value, '$[0]') AND h.kind = :kind AND h.name = json_extract(k.value, '$[1]')
        AND h.version BETWEEN json_extract(k.value, '$[2]') AND json_extract(k.value, '$[3]')
        AND h.replaced IS NOT NULL AND (h.action = 'delete' OR NOT :only_deletions)""",  # noqa: S608  constants
}
_ALL_VERSIONS = (0, 2**31 - 1)


def _pair(row: RowId) -> tuple[str, str]:
    return row.key[0], row.key[-1]


def _select_records(connection: Connection, table: SignedTable, keys: object, *, only_deletions: bool) -> list[ChangeRecord]:
    parameters = {"keys": msgspec.json.encode(keys).decode(), "kind": table.name, "only_deletions": only_deletions}
    return list(map(record_from_row, connection.execute(text(_RECORDS_SQL[connection.dialect.name]), parameters)))


def read_records(
    connection: Connection, table: SignedTable, versions: Collection[tuple[RowId, int]]
) -> dict[tuple[RowId, int], list[ChangeRecord]]:
    """The records that have written or deleted these versions."""
    found: defaultdict[tuple[RowId, int], list[ChangeRecord]] = defaultdict(list)
    if versions:
        rows = {_pair(row): row for row, _unused in versions}
        keys = [(*_pair(row), version, version) for row, version in versions]
        for each in _select_records(connection, table, keys, only_deletions=False):
            if (each.application, each.name) in rows:
                found[rows[each.application, each.name], each.version].append(each)
    return found


def read_deletions(connection: Connection, table: SignedTable, rows: Sequence[RowId]) -> dict[RowId, ChangeRecord]:
    """The last deletion of each row."""
    if not rows:
        return {}
    by_pair = {_pair(row): row for row in rows}
    found = _select_records(connection, table, [(*pair, *_ALL_VERSIONS) for pair in by_pair], only_deletions=True)
    found.sort(key=lambda each: (each.version, each.at))
    return {by_pair[each.application, each.name]: each for each in found if (each.application, each.name) in by_pair}


def find_evidence(
    connection: SigningConnection, table: SignedTable, known: Mapping[RowId, Known], found: Mapping[RowId, Found]
) -> dict[RowId, Found]:
    """Add to `found` what the history says about each known state that differs from the database's row. Return only these rows."""
    differing = {}
    for row, each in known.items():
        current = found[row].current
        if states := [state for state in each.states if current is None or not is_same(state, current)]:
            differing[row] = states
    records = read_records(connection, table, {(row, each.record.version) for row, states in differing.items() for each in states})
    result = {}
    for row, states in differing.items():
        recorded: dict[object, Record] = {
            each.key: each.record for each in states if _is_recorded(each, records.get((row, each.record.version), ()))
        }
        result[row] = found[row]._replace(recorded=recorded)
        if rest := [each for each in states if each.row is not None and not is_replaced(row, each, result[row])]:
            result[row] = _search_history(connection, row, rest, result[row])
    return result


def _is_recorded(state: RowState, records: Sequence[ChangeRecord]) -> bool:
    if state.record.at:
        return any(each.at == state.record.at for each in records)
    # An undelete uses the number again, so the records before the deletion are those of another state.
    deleted_at = max((each.at for each in records if each.action == "delete" and each.at < state.stamp), default=0)
    return any(
        abs(each.at - state.stamp) <= _SAME_TRANSACTION and each.action != "delete" and each.at > deleted_at for each in records
    )


def _search_history(connection: SigningConnection, row: RowId, states: Sequence[RowState], found: Found) -> Found:
    """Add to `found` other signs that the database has gone on from these states, which have no record in the history.

    The record may have expired, or a write-back or a wrong clock may have given the state another one.
    """
    records = select(t.history).filter_by(application=row.key[0], kind=row.table, name=row.key[-1]).where(_H.replaced.is_not(None))
    oldest = connection.execute(records.order_by(_H.version, _H.at).limit(1)).first()
    if oldest is None:
        return found
    now = read_database_microseconds(connection)

    def has_expired(state: RowState) -> bool:
        # A write or a deletion may continue the numbers of a lost row. Records expire only after some weeks.
        is_old = state.stamp < change_records_expire_before(DEFAULT_HISTORY_LIMITS, now)
        highest = oldest.replaced if oldest.action != "delete" or is_old else 0
        return not state.is_lost and 0 < state.record.version <= max(highest, oldest.version - 1 if is_old else 0)

    expired = list(filter(has_expired, states))
    # The master moves the records that were made while the clock was ahead (history/future_times.py).
    future = now + JUMP_TOLERANCE * 1_000_000
    versions = (
        set(connection.scalars(records.with_only_columns(_H.version))) if any(each.record.at > future for each in states) else ()
    )
    moved = [each for each in states if not each.is_lost and each.record.at > future and each.record.version in versions]
    found = found._replace(recorded={**found.recorded, **{each.key: Record(each.record.version) for each in expired + moved}})
    if row.table != "config":
        return found
    # An undelete brings back a version with its time. So an old version counts only if the entry has changed after the state.
    changed_at = max(
        connection.scalar(records.with_only_columns(func.max(_H.at + 0))) or 0, found.current.stamp if found.current else 0
    )
    contents = read_old_versions(connection, Entry(row.key[0], "config", row.key[1]))
    kept = {(each.created_at, each.updated_at, frozenset(each.values)) for _unused, each in contents if each is not None}
    return found._replace(
        archived={each.key for each in states if (each.identity, each.updated_at, each.fields) in kept and changed_at > each.stamp}
    )
