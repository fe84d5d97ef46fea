"""Reads and writes configurations in the SSO database. Values go in and out encrypted."""

from collections.abc import Sequence
from datetime import datetime
from typing import Any, NamedTuple

from sqlalchemy import Row, select

from ssod.core.history import UNKNOWN_AUTHOR, Author
from ssod.core.newest import Record, RowState, SignedRow, choose, newer_row_error
from ssod.core.rights import RowId
from ssod.db import schema as t
from ssod.db.applications import ApplicationCache, read_live_application
from ssod.db.bulk import encode_pairs
from ssod.db.clock import as_utc
from ssod.db.config_notes import parse_notes
from ssod.db.database import Database, Repository
from ssod.db.entries import StoredEntry, entries_from_rows, entries_query, entry_not_found_error
from ssod.db.entry_writer import (
    EntryWrite,
    WriteOptions,
    WrittenEntry,
    delete_entries,
    refuse_to_generate_if_deleted,
    refuse_to_hide_newer,
    write_entries,
)
from ssod.db.history import EntryKey, read_newest_versions
from ssod.db.records import Application, ConfigRecord, ConfigSummary
from ssod.db.signing.signer import RowSigner
from ssod.db.signing.tables import CONFIGS, Columns, Plaintexts
from ssod.errors import NoKeyring, NotFound, Rejected, RowNotTrusted


class OpenedConfig(NamedTuple):
    """`plaintexts` are the values that the check of the signature has decrypted. With `is_lost`, `state` is not from the
    database. `has_newer` means that the database has lost a newer version. `rank` is for readers (client/rank.py).
    """

    record: ConfigRecord
    plaintexts: Plaintexts
    state: RowState | None = None
    is_lost: bool = False
    has_newer: bool = False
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


def _open(signer: RowSigner, row: SignedRow | StoredEntry, plaintexts: Plaintexts, state: RowState | None = None) -> OpenedConfig:
    record = config_from_row(row[0], signer.omit_removed_fields(CONFIGS, *row))
    return OpenedConfig(record, plaintexts, state, rank=state and (signer.decisions.rank_value(state), state.stamp))


def _open_stored(signer: RowSigner, stored: StoredEntry, owner: int) -> OpenedConfig:
    plaintexts = signer.decrypt_values(CONFIGS, *stored)
    signed_at = signer.require(CONFIGS, *stored, plaintexts).signed_at
    rank = max(signed_at, signer.decisions.settled)
    state = RowState(signed_at, rank, owner, Record(stored.version), SignedRow(dict(stored.row), stored.envelopes))
    return _open(signer, stored, plaintexts, state)


def open_config_state(signer: RowSigner, state: RowState) -> OpenedConfig:
    """Check a configuration from the local copy. Raises the errors of `RowSigner.require`."""
    assert state.row is not None  # noqa: S101  for the type checker
    plaintexts = signer.decrypt_values(CONFIGS, *state.row)
    signer.require(CONFIGS, *state.row, plaintexts)
    return _open(signer, state.row, plaintexts, state)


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
            ):
                fields.setdefault(name, []).append(field)
            rows = connection.execute(select(t.config).where(t.config.c.application == application).order_by(t.config.c.name))
            return [
                ConfigSummary(r.name, r.version, as_utc(r.updated_at), tuple(fields.get(r.name, ())), parse_notes(r.notes))
                for r in rows
            ]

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
        signer, row = self._database.new_signer(), RowId(CONFIGS.name, (application, name))
        found = self._read([(application, name)])
        stored = entries_from_rows("config", found).get((application, name))
        if stored is not None and identity not in {None, found[0].owner}:
            stored = None
        opened = refusal = None
        try:
            opened = stored and _open_stored(signer, stored, found[0].owner)
        except (RowNotTrusted, Rejected, NoKeyring) as error:
            refusal = error
        stamp = opened.state.stamp if opened is not None and opened.state is not None else 0
        if (known := signer.lost_rows.find(None, CONFIGS, {row: stamp}).get(row)) is not None:
            served = choose(known, signer.decisions, identity)
            if served is not None and served.row is not None:
                return open_config_state(signer, served)._replace(is_lost=served is not known.mirror)
            if served is not None and served is not known.mirror and opened is not None:
                raise newer_row_error(row)
        if refusal is not None:
            raise refusal
        if opened is None:
            raise config_not_found_error(application, name)
        if opened.state is not None:
            if signer.decisions.has_destroyed(row, opened.state):
                raise newer_row_error(row)
            signer.lost_rows.remember(row, opened.state)
        return opened

    def find_to_replace(self, keys: Sequence[EntryKey], *, asks_copy: bool = False) -> list[OpenedConfig | None]:
        """Like `get_config`, but it returns a rejected configuration as such. So is one that readers get from the local copy.
        With `asks_copy`, this also notices an older row that somebody has put into a running database.
        """
        signer, found = self._database.new_signer(), entries_from_rows("config", self._read(keys))
        rows = {key: RowId(CONFIGS.name, key) for key in keys}
        stored_rows = {row: found[key].row if key in found else None for key, row in rows.items()}
        newer = signer.recall(None, CONFIGS, stored_rows) if asks_copy or signer.may_have_newer(key[0] for key in keys) else {}

        def open_config(stored: StoredEntry | None, lost: RowState | None) -> OpenedConfig | None:
            if lost is not None and lost.row is not None and signer.is_served(lost):
                record = config_from_row(lost.row.columns, {})._replace(rejected="outdated")
                return OpenedConfig(record, {}, is_lost=True, has_newer=True)
            if stored is None:
                return None
            plaintexts = signer.decrypt_values(CONFIGS, *stored)
            may_be_outdated = lost is not None and lost.row is None and lost.stamp >= signer.decisions.generation
            if cause := signer.check_to_replace(CONFIGS, *stored, plaintexts) or ("outdated" if may_be_outdated else None):
                return OpenedConfig(config_from_row(stored.row, {})._replace(rejected=cause), {}, has_newer=lost is not None)
            return _open(signer, stored, plaintexts)._replace(has_newer=lost is not None)

        return [open_config(found.get(key), newer.get(rows[key])) for key in keys]

    def check_creation(self, application: Application, name: str, options: WriteOptions) -> None:
        """What `put_configs` would check for a configuration that the database lacks. Raises ConfigDeleted, RowNotTrusted."""
        key = application.name, name
        with self._database.read_only_connection() as connection:
            signer, row = connection.signer, RowId(CONFIGS.name, key)
            refuse_to_hide_newer(signer, row, options, signer.recall(connection, CONFIGS, {row: None}).get(row))
            if options.generate:
                refuse_to_generate_if_deleted(connection, application, name, read_newest_versions(connection, "config", [key])[key])

    def put_configs(self, writes: Sequence[EntryWrite]) -> list[WrittenEntry]:
        """Store all of them, or none. Raises the errors of `write_entries`."""
        with self._database.write_transaction() as connection:
            return write_entries(connection, "config", writes, self._applications)

    def delete_config(self, application: str, name: str, author: Author = UNKNOWN_AUTHOR, version: int = 0) -> int:
        """Delete a configuration, and return its version. Raises ConfigNotFound, also if `version` is neither 0 nor that one."""
        with self._database.write_transaction() as connection:
            deleted = delete_entries(
                connection, "config", read_live_application(connection, application), {name: version or None}, author
            )
            signer, row = connection.signer, RowId(CONFIGS.name, (application, name))
            if not deleted and signer.find_unknown_loss(connection, CONFIGS, row) >= signer.decisions.generation:
                raise newer_row_error(row)
        if not deleted:
            raise config_not_found_error(application, name)
        return deleted[name]
