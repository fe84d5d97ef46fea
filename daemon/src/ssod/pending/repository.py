"""Stores a pending value as the configuration NAME.next. Each change is one transaction."""

import os
from collections.abc import Mapping
from functools import partial
from typing import NamedTuple

from msgspec.structs import replace
from sqlalchemy import func, select, update

from ssod.applications.ciphertexts import encrypt_fields
from ssod.applications.config_repository import config_not_found_error
from ssod.core.config_notes import ConfigNotes
from ssod.core.config_size import require_config_size
from ssod.core.crypto.keyring import Keyring
from ssod.core.crypto.places import config_place
from ssod.core.field_dates import Dates, FieldDate, require_values_for_dates
from ssod.core.history import Author
from ssod.core.pending import PENDING_SUFFIX, Claim, Claimant, Pending, require_claim, require_same_base
from ssod.core.rights import RowId
from ssod.db import schema as t
from ssod.db.applications import ApplicationCache, read_live_application
from ssod.db.changes import Change, announce_changes
from ssod.db.clock import as_utc, to_microseconds
from ssod.db.config_notes import note_columns, parse_notes
from ssod.db.database import Repository
from ssod.db.entries import StoredEntry, read_entries
from ssod.db.entry_deletion import delete_entries
from ssod.db.entry_writer import EntryWrite, WriteContext, WriteOptions, WrittenEntry, write_entries
from ssod.db.lost_reads import require_nothing_lost
from ssod.db.signing.connection import SigningConnection
from ssod.db.signing.tables import CONFIGS
from ssod.errors import InvalidValue, PendingExists, PendingNotFound


class ConfigKey(NamedTuple):
    application: str
    name: str

    def __str__(self) -> str:
        return f"{self.application}/{self.name}"

    @property
    def of_pending(self) -> "ConfigKey":
        return self._replace(name=self.name + PENDING_SUFFIX)


class StoredPending(NamedTuple):
    """`version` is that of NAME.next."""

    key: ConfigKey
    version: int
    pending: Pending


class WrittenAt(NamedTuple):
    """When NAME.next was written, by the clock of that server and by that of the database (microseconds since 1970)."""

    version: int
    by_server: int
    by_database: int


class Staging(NamedTuple):
    values: Mapping[str, str]
    dates: Dates
    claim: Claim | None

    def __repr__(self) -> str:
        return f"Staging({len(self.values)} values)"


class _Pair(NamedTuple):
    current: StoredEntry | None
    staged: StoredEntry
    notes: ConfigNotes
    pending: Pending


def _read_both(connection: SigningConnection, key: ConfigKey) -> tuple[StoredEntry | None, StoredEntry | None]:
    """Raises RowNotTrusted if the database has lost a newer version of either, because the target may have that."""
    entries = read_entries(connection, "config", key.application, [key.name, key.of_pending.name])
    require_nothing_lost(
        connection, CONFIGS, {RowId(CONFIGS.name, tuple(each)): entries.get(each.name) for each in (key, key.of_pending)}
    )
    return entries.get(key.name), entries.get(key.of_pending.name)


def _read_pair(connection: SigningConnection, key: ConfigKey) -> _Pair:
    current, staged = _read_both(connection, key)
    if staged is not None and (notes := parse_notes(staged.row["notes"])).pending is not None:
        return _Pair(current, staged, notes, notes.pending)
    if current is None:
        raise config_not_found_error(*key)
    raise PendingNotFound(f"{key} has no pending value", next_step=f"see `ssoctl config history {key.application} {key.name}`")


def _decrypt(connection: SigningConnection, keyring: Keyring, key: ConfigKey, entry: StoredEntry) -> dict[str, str]:
    connection.signer.require(CONFIGS, *entry)
    envelopes = connection.signer.omit_removed_fields(CONFIGS, *entry)
    envelopes = read_live_application(connection, key.application).omit_deleting_fields(envelopes)
    return {field: keyring.decrypt(config_place(*key, field), each).decode() for field, each in envelopes.items()}


def _write(
    connection: SigningConnection,
    keyring: Keyring,
    key: ConfigKey,
    values: Mapping[str, str],
    options: WriteOptions,
    context: WriteContext,
) -> WrittenEntry:
    envelopes = encrypt_fields(keyring, partial(config_place, *key), values, os.urandom)
    write = EntryWrite(application=key.application, name=key.name, envelopes=envelopes, options=options, context=context)
    return write_entries(connection, "config", [write], ApplicationCache())[0]


def _delete(connection: SigningConnection, key: ConfigKey, author: Author) -> int:
    name = key.of_pending.name
    return delete_entries(connection, "config", read_live_application(connection, key.application), {name: None}, author)[name]


def _name_taken_error(key: ConfigKey, staged: StoredEntry) -> PendingExists:
    arguments = f"{key.application} {key.name}"
    if parse_notes(staged.row["notes"]).pending is None:
        return PendingExists(
            f"the configuration {key.of_pending} exists, and is not a pending value",
            next_step=f"store its values under another name, and run `ssoctl config delete {arguments}{PENDING_SUFFIX}`",
        )
    return PendingExists(
        f"{key} has a pending value already, which its target may have",
        next_step=f"if it has, run `ssoctl config activate {arguments}`. Otherwise, run `ssoctl config discard {arguments}`",
    )


class PendingRepository(Repository):
    """The methods raise ConfigNotFound, and all but `stage` raise PendingNotFound."""

    def read(self, key: ConfigKey) -> StoredPending:
        with self._database.read_only_connection() as connection:
            pair = _read_pair(connection, key)
        return StoredPending(key, pair.staged.version, pair.pending)

    def read_written_at(self, key: ConfigKey) -> WrittenAt:
        with self._database.read_only_connection() as connection:
            staged = _read_pair(connection, key).staged
            changes = select(func.max(t.history.c.at + 0)).filter_by(
                kind="config", version=staged.version, **key.of_pending._asdict()
            )
            by_server = to_microseconds(as_utc(staged.row["updated_at"]))
            return WrittenAt(staged.version, by_server, connection.scalar(changes) or by_server)

    def stage(self, key: ConfigKey, staging: Staging, keyring: Keyring, context: WriteContext, *, dry_run: bool) -> StoredPending:
        """Raises PendingExists."""
        with self._database.write_transaction() as connection:
            current, staged = _read_both(connection, key)
            if current is None:
                raise config_not_found_error(*key)
            if staged is not None:
                raise _name_taken_error(key, staged)
            if parse_notes(current.row["notes"]).pending is not None:
                raise InvalidValue(f"{key} is a pending value itself", next_step=f"leave out {PENDING_SUFFIX}")
            values = _decrypt(connection, keyring, key, current)
            fields = sorted(field for field, value in staging.values.items() if values.get(field) != value)
            if not fields:
                raise InvalidValue(f"{key} has these values already", next_step="give the new ones")
            require_config_size(
                str(key), *(len("".join(each.values()).encode()) for each in (values, {**values, **staging.values}))
            )
            require_values_for_dates(staging.dates, staging.values)
            pending = Pending(current.version, fields, int(context.now.timestamp()), staging.claim)
            options = WriteOptions(if_version=0, dates=staging.dates, notes=ConfigNotes(pending=pending))
            version = (
                0
                if dry_run
                else _write(connection, keyring, key.of_pending, {**values, **staging.values}, options, context).version
            )
            return StoredPending(key, version, pending)

    def claim(self, key: ConfigKey, claim: Claim, *, force: bool, dry_run: bool) -> StoredPending:
        """Raises PendingClaimed."""
        with self._database.write_transaction() as connection:
            _unused, staged, notes, pending = _read_pair(connection, key)
            require_claim(str(key), pending, Claimant(claim.run, force or pending.claim is None))
            pending = replace(pending, claim=claim)
            if not dry_run:
                columns = note_columns(replace(notes, pending=pending), staged.row["noted_version"])
                connection.execute(update(t.config).filter_by(**key.of_pending._asdict()).values(columns))
                announce_changes(connection, Change("config", *key.of_pending))
            return StoredPending(key, staged.version, pending)

    def activate(
        self, key: ConfigKey, claimant: Claimant, if_version: int | None, keyring: Keyring, context: WriteContext | None
    ) -> tuple[int, list[str]]:
        """Returns the version of NAME, and the fields that it gets. Without `context`, this is a dry run. Raises PendingClaimed and
        VersionConflict.
        """
        with self._database.write_transaction() as connection:
            current, staged, notes, pending = _read_pair(connection, key)
            require_claim(str(key), pending, claimant)
            if current is None:
                raise config_not_found_error(*key)
            require_same_base(*key, pending, current.version, if_version)
            values = {
                field: each
                for field, each in _decrypt(connection, keyring, key.of_pending, staged).items()
                if field in pending.fields
            }
            if context is None:
                return current.version, sorted(values)
            # A duration counts from the activation.
            dates = {field: FieldDate(lifetime=each.lifetime) if each.lifetime else each for field, each in notes.dates.items()}
            activated = to_microseconds(as_utc(staged.row["updated_at"]))
            options = WriteOptions(if_version=current.version, merge=True, dates=dates, activated=activated)
            version = _write(connection, keyring, key, values, options, context).version
            _delete(connection, key, context.author)
            return version, sorted(values)

    def discard(self, key: ConfigKey, claimant: Claimant, author: Author, *, dry_run: bool) -> int:
        """Returns the version of NAME.next. Raises PendingClaimed."""
        with self._database.write_transaction() as connection:
            pair = _read_pair(connection, key)
            require_claim(str(key), pair.pending, claimant)
            return pair.staged.version if dry_run else _delete(connection, key, author)
