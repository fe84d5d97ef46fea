"""Reads and writes configurations in the SSO database. Values go in and out encrypted."""

from datetime import datetime

from sqlalchemy import bindparam, select

from ssod.core.history import UNKNOWN_AUTHOR, Author
from ssod.db import schema as t
from ssod.db.applications import ApplicationCache, read_live_application
from ssod.db.clock import as_utc
from ssod.db.database import Database, Repository
from ssod.db.entries import StoredEntry, entry_not_found_error
from ssod.db.entry_writer import EntryWrite, WriteContext, WriteOptions, WrittenEntry, delete_entries, write_entries
from ssod.db.records import ConfigEntry, ConfigRecord
from ssod.db.signing.signer import RowSigner
from ssod.db.signing.tables import CONFIGS, Columns, Plaintexts
from ssod.errors import NotFound

_CONFIG_QUERY = (
    select(t.config, t.config_value.c.field, t.config_value.c.envelope)
    .outerjoin(t.config_value)
    .where(t.config.c.application == bindparam("application"), t.config.c.name == bindparam("name"))
)


def config_not_found_error(application: str, name: str) -> NotFound:
    return entry_not_found_error("config", application, name)


def config_from_row(row: Columns, envelopes: dict[str, bytes]) -> ConfigRecord:
    return ConfigRecord(
        application=row["application"],
        name=row["name"],
        version=row["version"],
        updated_at=as_utc(row["updated_at"]),
        envelopes=envelopes,
    )


class ConfigRepository(Repository):
    def __init__(self, database: Database) -> None:
        super().__init__(database)
        self._applications = ApplicationCache()

    def list_configs(self, application: str) -> list[ConfigEntry]:
        with self._database.read_only_connection() as connection:
            fields: dict[str, list[str]] = {}
            for name, field in connection.execute(
                select(t.config_value.c.name, t.config_value.c.field)
                .where(t.config_value.c.application == application)
                .order_by(t.config_value.c.field)
            ):
                fields.setdefault(name, []).append(field)
            rows = connection.execute(select(t.config).where(t.config.c.application == application).order_by(t.config.c.name))
            return [ConfigEntry(r.name, r.version, as_utc(r.updated_at), tuple(fields.get(r.name, ()))) for r in rows]

    def find_time_of_version(self, application: str, name: str, version: int) -> datetime | None:
        """When this version was written. None unless it is the current one."""
        rows = self._database.fetch_all(
            select(t.config.c.updated_at).filter_by(application=application, name=name, version=version)
        )
        return as_utc(rows[0].updated_at) if rows else None

    def _read(self, application: str, name: str) -> StoredEntry:
        rows = self._database.fetch_all(_CONFIG_QUERY, {"application": application, "name": name})
        # Compare the names again: the database could answer with another configuration, which has a valid signature.
        if not rows or (rows[0].application, rows[0].name) != (application, name):
            raise config_not_found_error(application, name)
        return StoredEntry(rows[0]._mapping, {row.field: row.envelope for row in rows if row.field is not None})

    def get_config(self, application: str, name: str) -> ConfigRecord:
        """Read a configuration with its values, with a single request to the database. Raises ConfigNotFound, and the errors of
        `RowSigner.require`.
        """
        signer = RowSigner(self._database.rights)
        row, envelopes = self._read(application, name)
        signer.require(CONFIGS, row, envelopes)
        return config_from_row(row, envelopes)

    def get_to_replace(self, application: str, name: str) -> tuple[ConfigRecord, Plaintexts]:
        """Like `get_config`, but it returns a rejected configuration as such. It also returns the values that it has decrypted."""
        signer = RowSigner(self._database.rights)
        row, envelopes = self._read(application, name)
        plaintexts = signer.decrypt_values(CONFIGS, row, envelopes)
        if cause := signer.check_to_replace(CONFIGS, row, envelopes, plaintexts):
            return config_from_row(row, {})._replace(rejected=cause), {}
        return config_from_row(row, envelopes), plaintexts

    def put_config(
        self,
        desired: ConfigRecord,
        key_id: bytes,
        options: WriteOptions,
        author: Author = UNKNOWN_AUTHOR,
        plaintexts: Plaintexts | None = None,
    ) -> WrittenEntry:
        """Store a configuration whose values were encrypted with the secret `key_id`. Raises the errors of `write_entries`."""
        write = EntryWrite(
            application=desired.application,
            name=desired.name,
            envelopes=desired.envelopes,
            options=options,
            plaintexts=plaintexts or {},
        )
        with self._database.write_transaction() as connection:
            (written,) = write_entries(
                connection,
                "config",
                [write],
                WriteContext(key_id=key_id, author=author, now=desired.updated_at),
                self._applications,
            )
        return written

    def delete_config(self, application: str, name: str, author: Author = UNKNOWN_AUTHOR, version: int = 0) -> int:
        """Delete a configuration, and return its version. Raises ConfigNotFound, also if `version` is neither 0 nor that one."""
        with self._database.write_transaction() as connection:
            deleted = delete_entries(
                connection, "config", read_live_application(connection, application), {name: version or None}, author
            )
        if not deleted:
            raise config_not_found_error(application, name)
        return deleted[name]
