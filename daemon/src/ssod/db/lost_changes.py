"""Reads all that the database has of some rows: the rows, their records and their lost changes. Also writes lost changes."""

import os
from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence
from functools import cache
from typing import Any

from sqlalchemy import Connection, Table, TextualSelect, func, select, text

from ssod.core.crypto.envelope import CiphertextPlace, cut_key_id
from ssod.core.lost_rows import Found, Loss, LossStatus
from ssod.core.rights import RowId, row_right
from ssod.core.row_states import MAX_STAMP, RowState, SignedRow
from ssod.db import schema as t
from ssod.db.bulk import WANTED_PAIRS_SQL, encode_pairs
from ssod.db.change_records import number_transaction, state_from_columns, state_to_columns, to_pair, to_row_id
from ssod.db.changes import Change
from ssod.db.row_changes import RowChanges
from ssod.db.signing import tables
from ssod.db.signing.connection import SigningConnection
from ssod.db.signing.signer import RowSigner
from ssod.db.signing.tables import SignedTable
from ssod.db.signing.whole_rows import check_row, decode_row, encode_row, keep_valid_row, read_signed_rows
from ssod.errors import Rejected

_L = t.lost_change.c
_HOLDS_QUERY = select(_L.application, func.count()).filter_by(status="open").group_by(_L.application)
# The last change of each entry in the history. Release 0.5.0 has recorded a deletion only there.
_LAST_IN_HISTORY = (
    "FROM history WHERE application = wanted.application AND kind = :kind AND name = wanted.name AND replaced IS NOT NULL"
    " ORDER BY version DESC, at DESC LIMIT 1"
)
_HISTORY_COLUMNS = ", ".join(f"(SELECT {each} {_LAST_IN_HISTORY})" for each in ("action", "at", "version"))
_HISTORY_SQL = {
    dialect: text(f"SELECT wanted.application, wanted.name, {_HISTORY_COLUMNS} FROM ({pairs}) AS wanted")  # noqa: S608  constants
    for dialect, pairs in WANTED_PAIRS_SQL.items()
}


@cache
def _changes_query(dialect: str, table: Table) -> TextualSelect:
    wanted, is_wanted = (
        f"({WANTED_PAIRS_SQL[dialect]}) AS wanted",
        "kind = :kind AND key1 = wanted.application AND key2 = wanted.name",
    )
    columns = ", ".join(f"c.{each.name}" for each in table.c)
    sql = f"SELECT {columns} FROM {wanted} CROSS JOIN {table.name} AS c WHERE {is_wanted}"  # noqa: S608  our own tables
    if dialect == "postgresql":  # search for each key separately, like `where_any_of`
        sql = f"SELECT {columns} FROM {wanted}, LATERAL (SELECT * FROM {table.name} WHERE {is_wanted} OFFSET 0) AS c"  # noqa: S608
    return text(sql).columns(*table.c)


def _read_changes(connection: Connection, source: Table, table: SignedTable, rows: Collection[RowId]) -> list[tuple[RowId, Any]]:
    parameters = {"kind": table.name, "keys": encode_pairs(map(to_pair, rows))}
    found = connection.execute(_changes_query(connection.dialect.name, source), parameters)
    return [(to_row_id(table.name, each.key1, each.key2), each) for each in found]


def read_holds(connection: Connection) -> dict[str, int]:
    """The number of open lost changes, by application."""
    return dict(connection.execute(_HOLDS_QUERY).all())


def has_open_restore(connection: Connection) -> bool:
    """Whether the database has lacked the number of a change that is still open."""
    return connection.scalar(select(_L.kind).filter_by(status="open", went_back=True).limit(1)) is not None


def list_open_rows(connection: Connection, table: SignedTable, rows: Collection[RowId] | None = None) -> set[RowId]:
    """Those of these rows, or of the whole table, that have an open lost change."""
    query = select(_L.key1, _L.key2).filter_by(kind=table.name, status="open")
    if rows is not None:
        return {row for row, each in _read_changes(connection, t.lost_change, table, rows) if each.status == "open"}
    return {to_row_id(table.name, *each) for each in connection.execute(query)}


def read_found(connection: SigningConnection, table: SignedTable, rows: Collection[RowId]) -> dict[RowId, Found]:
    """In this order, a repair or a deletion between two of the statements makes no row look lost."""
    return {row: found for row, (found, _unused) in read_found_and_rows(connection, table, rows).items()}


def read_found_and_rows(
    connection: SigningConnection, table: SignedTable, rows: Collection[RowId]
) -> dict[RowId, tuple[Found, SignedRow | None]]:
    """Like `read_found`. It also returns each stored row, even if that does not count."""
    signer, losses = connection.signer, defaultdict[RowId, list[Any]](list)
    for row, columns in _read_changes(connection, t.lost_change, table, rows):
        losses[row].append(columns)
    records = {row: state_from_columns(each) for row, each in _read_changes(connection, t.latest_change, table, rows)}
    stored = read_signed_rows(connection, table, rows)
    deletions = _read_deletions(connection, table, [row for row in rows if row not in stored])
    identities = _read_identities(connection, {table.application_of(each.columns) for each in stored.values()})
    result = {}
    for row in rows:
        record, each = records.get(row), stored.get(row)
        if each is not None:
            found = _judge_stored(signer, table, each, record, identities.get(table.application_of(each.columns)))
        else:
            gone = [one for one in (record, deletions.get(row)) if one is not None and one.is_deletion]
            found = Found(_choose_deletion(gone))
        result[row] = _add_losses(signer, row, found, losses[row]) if row in losses else found, each
    return result


def _choose_deletion(deletions: Sequence[RowState]) -> RowState | None:
    """The record comes first. The history counts only if it has a later version, which release 0.5.0 has written and deleted."""
    return max(deletions, key=lambda each: each.version, default=None)


def _judge_stored(signer: RowSigner, table: SignedTable, row: SignedRow, record: RowState | None, identity: int | None) -> Found:
    verdict = check_row(signer, table, row)
    if verdict.signature is None and row.columns.get("disabled_at") is None:  # `sso disable` counts without a signature
        record = record if record is not None and not record.is_deletion else None
        return Found(record, flaw="unchecked" if verdict.cause == "unchecked" else "rejected")
    stamp = verdict.signature.signed_at if verdict.signature is not None else record.stamp if record is not None else 0
    if record is None or record.order != (stamp, True):  # nobody knows whether its writer has kept earlier values
        record = RowState(stamp, "partial" if table.values is not None else "whole")
    version = row.columns["version"] if table.name in {"application", "config", "mapping"} else 0
    state = record._replace(
        effect=table.effect_of(row.columns, record.effect),
        application=table.application_of(row.columns),
        version=version,
        value_count=len(row.values),
        identity=identity,
        row=row,
    )
    return Found(state)


def _read_deletions(connection: Connection, table: SignedTable, rows: Sequence[RowId]) -> dict[RowId, RowState]:
    if not rows or table.name not in {"application", "config", "mapping"}:
        return {}
    by_pair = {(row.key[0], row.key[-1]): row for row in rows}
    found = connection.execute(_HISTORY_SQL[connection.dialect.name], {"kind": table.name, "keys": encode_pairs(by_pair)})
    return {
        by_pair[application, name]: RowState(max(0, min(at, MAX_STAMP)), "deleted", application, version=version)
        for application, name, action, at, version in found
        if action == "delete" and (application, name) in by_pair
    }


def _read_identities(connection: Connection, applications: Collection[str]) -> dict[str, int]:
    query = select(t.application.c.name, t.application.c.created_at).where(t.application.c.name.in_(applications))
    return {name: at or 0 for name, at in connection.execute(query)} if any(applications) else {}


def _add_losses(signer: RowSigner, row: RowId, found: Found, rows: Iterable[Any]) -> Found:
    table, losses = tables.SIGNED_TABLES[row.table], []
    for columns in rows:
        status: LossStatus = columns.status if columns.status in {"kept", "missing", "closed"} else "open"
        content = decode_row(table, columns.content) if status in {"open", "kept"} else None
        if signer.lacks_secret_of(
            [columns.tag or b"", *([content.columns["signature"] or b"", *content.values.values()] if content else ())]
        ):
            found = found._replace(flaw="unchecked")
        identity = content.columns["created_at"] or 0 if content and table is tables.APPLICATIONS else columns.identity
        state = keep_valid_row(signer, row, state_from_columns(columns)._replace(identity=identity, row=content))
        loss = Loss(state, status, columns.rank, columns.tag, columns.went_back)
        losses.append(loss if _has_valid_tag(signer, row, loss) else loss._replace(rank=0, tag=None))
    return found._replace(losses=tuple(losses))


def _tag_place(row: RowId, loss: Loss) -> CiphertextPlace:
    return CiphertextPlace(
        "", "lost change", row_right(row), f"{loss.state.stamp} {'closed' if loss.status == 'closed' else loss.rank}"
    )


def _has_valid_tag(signer: RowSigner, row: RowId, loss: Loss) -> bool:
    if loss.tag is None or signer.keyring is None or cut_key_id(loss.tag) not in signer.state.signing_key_ids():
        return False
    try:
        return signer.keyring.decrypt(_tag_place(row, loss), loss.tag) == b""
    except Rejected:
        return False


def add_tag(signer: RowSigner, row: RowId, loss: Loss) -> Loss:
    assert signer.keyring is not None  # noqa: S101  the caller has checked rows with it
    return loss._replace(tag=signer.keyring.encrypt(_tag_place(row, loss), b"", os.urandom))


def describe_change(row: RowId, application: str) -> Change:
    """The notification that makes all servers read this row again."""
    match row.table:
        case "environment":
            return Change("sso")
        case "role_member":
            return Change("role", name=row.key[0])
        case "application":
            return Change("application", row.key[0])
        case "unit_credential":
            return Change("unit-credential", application, "/".join(row.key))
    return Change("config" if row.table == "config" else "mapping", *row.key)


def write_losses(connection: SigningConnection, losses: Mapping[RowId, Sequence[Loss]], decided_at: int | None = None) -> None:
    """Store these lost changes, and make all servers read the holds again."""
    rows, number = RowChanges(), number_transaction(connection)
    for row, loss in ((row, loss) for row, each in losses.items() for loss in each):
        has_content = loss.status in {"open", "kept"} and row.table != tables.SSO_SWITCH.name
        columns: dict[str, object] = {
            "identity": loss.state.identity,
            "content": encode_row(loss.state.row) if has_content else None,
        }
        columns |= {"status": loss.status, "rank": loss.rank, "tag": loss.tag, "went_back": loss.went_back}
        decision = {} if decided_at is None else {"decided_at": decided_at}
        rows.put(t.lost_change, state_to_columns(row, loss.state, number) | columns | decision)
        rows.announce(describe_change(row, loss.state.application))
    rows.send(connection)
    rows.announce(Change("sso"))
    rows.send(connection)
