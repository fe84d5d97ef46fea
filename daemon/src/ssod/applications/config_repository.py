"""Reads and writes configurations in the SSO database. Values go in and out encrypted."""

from collections.abc import Collection
from datetime import datetime
from functools import partial
from typing import NamedTuple

from sqlalchemy import bindparam, delete, func, insert, select, update

from ssod.applications.ciphertexts import Changes, diff_fields
from ssod.applications.repository import (
    lock_and_require_current_key,
    read_live_application,
    require_config_store,
    require_declared_fields,
    require_expected_version,
)
from ssod.core.crypto.envelope import read_envelope_key_id
from ssod.core.crypto.places import config_place
from ssod.core.history import UNKNOWN_AUTHOR, Author
from ssod.db import schema as t
from ssod.db.bulk import insert_rows
from ssod.db.changes import Change, announce_changes
from ssod.db.clock import as_utc
from ssod.db.database import Repository
from ssod.db.entries import StoredEntry, content_of_entry, read_entries
from ssod.db.environment import lock_environment
from ssod.db.history import EntryChange, HistoryWriter, read_newest_versions, write_action
from ssod.db.records import ConfigEntry, ConfigRecord
from ssod.db.signing.signer import RowSigner
from ssod.db.signing.tables import CONFIGS
from ssod.errors import ConfigNotFound

_UPDATE_CONFIG = update(t.config).filter_by(application=bindparam("of_application"), name=bindparam("of_name"))
_DELETE_VALUES = delete(t.config_value).filter_by(application=bindparam("of_application"), name=bindparam("of_name"))


class WriteOptions(NamedTuple):
    """`if_version` is the version to replace, and 0 means that there must be none. With `is_cas`, it is OpenBao's check-and-set: a
    deleted version counts, and equal values make a new version too.

    With `merge`, the other fields keep their values, except for those in `remove`. `restored` is the old version that comes back.
    """

    if_version: int | None = None
    is_cas: bool = False
    merge: bool = False
    remove: Collection[str] = ()
    must_exist: bool = False
    restored: int | None = None
    is_undelete: bool = False


class WrittenConfig(NamedTuple):
    version: int
    changes: Changes
    updated_at: datetime


def config_not_found_error(application: str, name: str) -> ConfigNotFound:
    return ConfigNotFound(
        f"application {application} has no configuration {name!r}",
        next_step=f"list those that exist with `ssoctl config list {application}`",
    )


def write_config(history: HistoryWriter, desired: ConfigRecord, key_id: bytes | None, options: WriteOptions) -> WrittenConfig:
    """Store a new version, whose values are encrypted with `key_id`. The transaction must have locked the environment.

    Raises VersionConflict, ConfigNotFound, and InvalidValue if the application cannot have these values.
    """
    connection, application, name, signer = history.connection, history.application, desired.name, history.connection.signer
    require_config_store(application)
    require_declared_fields(application, desired.envelopes)
    stored = read_entries(connection, "config", application.name, [name], lock=True).get(name)
    _require_preconditions(history, desired, stored, options)
    envelopes = desired.envelopes
    if options.merge and stored is not None:
        signer.require(CONFIGS, stored.row, stored.envelopes)
        kept = {field.name for field in application.fields} - set(options.remove)
        envelopes = {field: each for field, each in stored.envelopes.items() if field in kept} | envelopes
    content = content_of_entry(connection, "config", application, stored) if stored is not None else None
    changes = Changes(sorted(envelopes), [], [])
    if content is not None and signer.keyring is not None:
        place = partial(config_place, application.name, name)
        changes = diff_fields(content.values, {f: signer.keyring.decrypt(place(f), each).decode() for f, each in envelopes.items()})
    current = stored.version if stored is not None else 0
    action = write_action(current, options.restored, undelete=options.is_undelete)
    (version,) = history.record("config", [EntryChange(name, action, current, content, changes.names, options.restored)])
    key, same_config = {"application": application.name, "name": name}, {"of_application": application.name, "of_name": name}
    row = signer.sign(
        CONFIGS, key | {"version": version, "updated_at": desired.updated_at}, stored.row if stored else None, envelopes
    )
    if stored is None:
        connection.execute(insert(t.config), row)
    else:
        connection.execute(_UPDATE_CONFIG, same_config | {column: row[column] for column in ("version", "updated_at", "signature")})
        connection.execute(_DELETE_VALUES, same_config)
    key_ids = {field: key_id if field in desired.envelopes else read_envelope_key_id(each) for field, each in envelopes.items()}
    insert_rows(connection, t.config_value, [key | {"field": f, "key_id": key_ids[f], "envelope": e} for f, e in envelopes.items()])
    announce_changes(connection, Change("config", application.name, name))
    return WrittenConfig(version, changes, desired.updated_at)


def _require_preconditions(
    history: HistoryWriter, desired: ConfigRecord, stored: StoredEntry | None, options: WriteOptions
) -> None:
    application, name, found = desired.application, desired.name, stored.version if stored is not None else 0
    if stored is None and options.must_exist:
        raise config_not_found_error(application, name)
    if stored is None and options.is_cas:
        newest = read_newest_versions(history.connection, application, "config", [name])[name]
        last = select(func.max(t.history.c.at + 0)).filter_by(application=application, kind="config", name=name)
        # Clients do not see the deleted versions of an earlier application with this name.
        is_listed = newest.kept and (history.connection.scalar(last) or 0) >= history.application.created_at
        found = newest.recorded if is_listed or options.if_version else 0
    require_expected_version(f"configuration {application}/{name}", found, options.if_version)


class ConfigRepository(Repository):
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

    def get_config(self, application: str, name: str, *, to_replace: bool = False) -> ConfigRecord:
        """Read a configuration with its values, with a single request to the database. Raises ConfigNotFound, and the errors of
        `RowSigner.require`. With `to_replace`, it returns a rejected configuration as such.
        """
        config, value, signer = t.config.c, t.config_value.c, RowSigner(self._database.rights)
        rows = self._database.fetch_all(
            select(t.config, value.field, value.envelope)
            .join_from(t.config, t.config_value, isouter=True)
            .where(config.application == application, config.name == name)
        )
        if not rows:
            raise config_not_found_error(application, name)
        envelopes = {row.field: row.envelope for row in rows if row.field is not None}
        record = ConfigRecord(application, name, rows[0].version, as_utc(rows[0].updated_at), envelopes)
        if not to_replace:
            signer.require(CONFIGS, rows[0]._mapping, envelopes)
        elif cause := signer.check_to_replace(CONFIGS, rows[0]._mapping, envelopes):
            return record._replace(envelopes={}, rejected=cause)
        return record

    def put_config(
        self, desired: ConfigRecord, key_id: bytes, options: WriteOptions, author: Author = UNKNOWN_AUTHOR
    ) -> WrittenConfig:
        """Store a configuration whose values were encrypted with the secret `key_id`. The same transaction checks that this secret
        is the current one (promise 6 in docs/internals/architecture.md).

        Raises StaleMasterSecret, and the errors of `write_config`.
        """
        with self._database.transaction() as connection:
            lock_and_require_current_key(connection, key_id)
            history = HistoryWriter(connection, read_live_application(connection, desired.application), author)
            return write_config(history, desired, key_id, options)

    def delete_config(self, application: str, name: str, author: Author = UNKNOWN_AUTHOR, version: int = 0) -> int:
        """Delete a configuration, and return its version. Raises ConfigNotFound, also if `version` is neither 0 nor that one."""
        with self._database.transaction() as connection:
            lock_environment(connection)
            found = read_entries(connection, "config", application, [name], lock=True)
            if not found or version not in (0, found[name].version):
                raise config_not_found_error(application, name)
            history = HistoryWriter(connection, read_live_application(connection, application), author)
            return history.delete_entries("config", found)[0]
