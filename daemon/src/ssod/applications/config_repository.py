"""Reads and writes configurations in the SSO database. Values go in and out encrypted."""

from collections.abc import Iterator, Mapping, Sequence
from datetime import datetime
from typing import Any, NamedTuple

from sqlalchemy import Row, select

from ssod.core.history import UNKNOWN_AUTHOR, Author
from ssod.core.lost_rows import lost_row_error
from ssod.core.rights import RowId
from ssod.core.row_states import RowState, SignedRow
from ssod.db import schema as t
from ssod.db.applications import ApplicationCache, read_live_application
from ssod.db.bulk import encode_pairs
from ssod.db.clock import as_utc, from_microseconds
from ssod.db.config_notes import parse_notes
from ssod.db.database import Database, Repository
from ssod.db.entries import StoredEntry, entries_from_rows, entries_query, entry_not_found_error, take_first_entries
from ssod.db.entry_deletion import delete_entries
from ssod.db.entry_writer import EntryWrite, WrittenEntry, draft_entries, refuse_to_generate_if_deleted, write_entries
from ssod.db.history import EntryKey, read_newest_versions
from ssod.db.lost_changes import list_open_rows
from ssod.db.lost_reads import LostRow, find_lost, require_nothing_lost
from ssod.db.records import Application, ConfigRecord, ConfigSummary
from ssod.db.signing.signer import RowSigner
from ssod.db.signing.tables import CONFIGS, Columns, Plaintexts
from ssod.db.signing.whole_rows import with_utc_times
from ssod.errors import NotFound, RowNotTrusted


class OpenedConfig(NamedTuple):
    """`plaintexts` are the values that the check of the signature has decrypted. With `is_lost`, the database has lost `state`.
    `rank` is for readers (client/rank.py).
    """

    record: ConfigRecord
    plaintexts: Plaintexts
    state: RowState | None = None
    is_lost: bool = False
    rank: tuple[int, int] | None = None

    def __repr__(self) -> str:
        return f"OpenedConfig({self.record.application}/{self.record.name})"


def config_not_found_error(application: str, name: str) -> NotFound:
    return entry_not_found_error("config", application, name)


def config_from_row(row: Columns, envelopes: dict[str, bytes]) -> ConfigRecord:
    return ConfigRecord(
        application=row["application"],
        name=row["name"],
        version=row["version"],
        updated_at=as_utc(row["updated_at"]),
        envelopes=envelopes,
        notes=parse_notes(row["notes"]),
    )


def rank_config(record: ConfigRecord, stamp: int, generation: int) -> tuple[int, int]:
    value_stamp = min(record.notes.first_stamp or stamp, stamp)
    return max(value_stamp, generation), value_stamp


def open_config(signer: RowSigner, row: SignedRow, identity: int | None) -> OpenedConfig:
    """Check a configuration before a reader gets it. Raises the errors of `RowSigner.require`."""
    plaintexts, decisions = signer.decrypt_values(CONFIGS, *row), signer.decisions
    state = RowState(signer.require(CONFIGS, *row, plaintexts).signed_at, "whole", identity=identity, row=row)
    if decisions.has_destroyed(CONFIGS.row_id(row.columns), state, decisions.generation):
        raise lost_row_error(CONFIGS.row_id(row.columns))
    record = config_from_row(row.columns, signer.omit_removed_fields(CONFIGS, *row))
    return OpenedConfig(record, plaintexts, state, rank=rank_config(record, state.stamp, decisions.generation))


def open_copied_config(signer: RowSigner, states: Mapping[RowId, RowState]) -> OpenedConfig:
    (state,) = states.values()
    assert state.row is not None  # noqa: S101  for the type checker
    return open_config(signer, state.row, state.identity)


def _summarize_lost(row: RowId, lost: LostRow) -> ConfigSummary:
    """A refused configuration is listed too, because nobody may take it for absent."""
    state = lost.served or lost.newest
    notes = parse_notes(state.row.columns["notes"] if state.row is not None else None)
    return ConfigSummary(
        row.key[1], state.version, from_microseconds(state.updated_at or state.stamp), tuple(sorted(state.fields)), notes
    )


class ConfigRepository(Repository):
    def __init__(self, database: Database) -> None:
        super().__init__(database)
        self._applications = ApplicationCache()

    def list_configs(self, application: str) -> list[ConfigSummary]:
        with self._database.read_only_connection() as connection:
            fields: dict[str, list[str]] = {}
            for name, field in connection.execute(
                select(t.config_value.c.name, t.config_value.c.field)
                .where(t.config_value.c.application == application)
                .order_by(t.config_value.c.field)
            ).all():
                fields.setdefault(name, []).append(field)
            rows = connection.execute(select(t.config).where(t.config.c.application == application).order_by(t.config.c.name))
            found = {
                r.name: ConfigSummary(r.name, r.version, as_utc(r.updated_at), tuple(fields.get(r.name, ())), parse_notes(r.notes))
                for r in rows.all()
            }
            if application not in connection.signer.state.holds:
                return list(found.values())
            waiting = dict.fromkeys(row for row in list_open_rows(connection, CONFIGS) if row.key[0] == application)
            found |= {row.key[1]: _summarize_lost(row, each) for row, each in find_lost(connection, CONFIGS, waiting).items()}
            return [found[name] for name in sorted(found)]

    def find_time_of_version(self, application: str, name: str, version: int) -> datetime | None:
        """When this version was written. None unless it is the current one."""
        rows = self._database.fetch_all(
            select(t.config.c.updated_at).filter_by(application=application, name=name, version=version)
        )
        return as_utc(rows[0].updated_at) if rows else None

    def _read(self, keys: Sequence[EntryKey]) -> Sequence[Row[Any]]:
        return self._database.fetch_all(entries_query(self._database.dialect_name, "config"), {"keys": encode_pairs(keys)})

    def get_config(self, application: str, name: str, identity: int | None = None) -> OpenedConfig:
        """Read the configuration that this server serves, usually with one request to the database. With `identity`, it must
        belong to that application. Raises ConfigNotFound, and the errors of `RowSigner.require`.
        """
        for opened in self._open_configs(self._database.new_signer(), application, [name], identity):
            return opened
        raise config_not_found_error(application, name)

    def get_first_configs(self, application: str, names: Sequence[str], identity: int) -> tuple[list[OpenedConfig], Sequence[str]]:
        """Like `get_config`, for as many of these as fit into a batch. Leaves out those that do not exist. Also returns the names
        that have not fitted.
        """
        signer, rows = self._database.new_signer(), [RowId(CONFIGS.name, (application, name)) for name in names]
        signer.skip_unseen()
        with self._database.read_only_connection() as connection:
            count = len(take_first_entries(connection, CONFIGS, rows))
        return list(self._open_configs(signer, application, names[:count], identity)), names[count:]

    def _open_configs(
        self, signer: RowSigner, application: str, names: Sequence[str], identity: int | None
    ) -> Iterator[OpenedConfig]:
        keys = [(application, name) for name in names]
        found = self._read(keys)
        entries, owner = entries_from_rows("config", found), found[0].owner if found else None
        read = {RowId(CONFIGS.name, key): entries.get(key) for key in keys}
        all_lost = find_lost(self._database, CONFIGS, read)
        for row, stored in read.items():
            if (lost := all_lost.get(row)) is not None:
                if lost.served is None or identity not in {None, lost.served.identity}:
                    raise lost_row_error(row)
                yield open_copied_config(signer, {row: lost.served})._replace(is_lost=True)
            elif stored is not None and identity in {None, owner}:
                yield open_config(signer, SignedRow(with_utc_times(stored.row), stored.envelopes), owner)

    def find_to_replace(self, keys: Sequence[EntryKey]) -> list[OpenedConfig | RowNotTrusted | None]:
        """Like `get_config`, but it returns a rejected configuration as such, and the error for a lost one."""
        signer, found = self._database.new_signer(), entries_from_rows("config", self._read(keys))
        lost = find_lost(self._database, CONFIGS, {RowId(CONFIGS.name, key): found.get(key) for key in keys})

        def open_stored(row: RowId, stored: StoredEntry | None) -> OpenedConfig | RowNotTrusted | None:
            if row in lost or stored is None:
                return lost_row_error(row) if row in lost else None
            plaintexts = signer.decrypt_values(CONFIGS, *stored)
            if cause := signer.check_to_replace(CONFIGS, *stored, plaintexts):
                return OpenedConfig(config_from_row(stored.row, {})._replace(rejected=cause), {})
            return OpenedConfig(config_from_row(stored.row, signer.omit_removed_fields(CONFIGS, *stored)), plaintexts)

        return [open_stored(RowId(CONFIGS.name, key), found.get(key)) for key in keys]

    def check_generation(self, application: Application, name: str) -> None:
        """What `put_configs` would check before it generates a value of a new configuration. Raises ConfigDeleted."""
        key = application.name, name
        with self._database.read_only_connection() as connection:
            refuse_to_generate_if_deleted(connection, application, name, read_newest_versions(connection, "config", [key])[key])

    def put_configs(self, writes: Sequence[EntryWrite]) -> list[WrittenEntry]:
        """Store all of them, or none. Raises the errors of `write_entries`."""
        draft = draft_entries(self._database, "config", writes, self._applications)
        with self._database.write_transaction() as connection:
            return write_entries(connection, "config", writes, self._applications, draft)

    def delete_config(self, application: str, name: str, author: Author = UNKNOWN_AUTHOR, version: int = 0) -> int:
        """Delete a configuration, and return its version. Raises ConfigNotFound, also if `version` is neither 0 nor that one."""
        with self._database.write_transaction() as connection:
            deleted = delete_entries(
                connection, "config", read_live_application(connection, application), {name: version or None}, author
            )
            if not deleted:
                require_nothing_lost(connection, CONFIGS, {RowId(CONFIGS.name, (application, name)): None})
        if not deleted:
            raise config_not_found_error(application, name)
        return deleted[name]
