"""Writes configurations and mappings: it checks the old row, records the history, signs, writes and announces.

However many entries there are, it reads with one statement and writes with another. Callers limit the size of a batch.
A large batch is encrypted and signed before its transaction, as a `Draft`.
"""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime
from types import MappingProxyType
from typing import NamedTuple

from msgspec.structs import replace as replace_struct
from sqlalchemy import func, select

from ssod.core.config_notes import NO_NOTES, ConfigNotes, plan_notes
from ssod.core.config_size import require_config_size, size_of_encrypted
from ssod.core.field_dates import Dates, date_changes
from ssod.core.generation import GenerationRule
from ssod.core.history import ENTRY_NOUNS, Author, Changes, EntryKind, diff_fields
from ssod.core.mappings import mapping_problem, requires_unique_external_ids
from ssod.core.pending import TARGET_CHANGE
from ssod.core.rights import RowId
from ssod.core.row_states import RowState
from ssod.db import schema as t
from ssod.db.applications import ApplicationCache, require_config_store, require_declared_fields
from ssod.db.changes import MAX_ANNOUNCED_CHANGES, Change, announced_changes_of
from ssod.db.clock import as_utc
from ssod.db.config_notes import find_certificates, note_columns, read_current_notes
from ssod.db.database import Database
from ssod.db.entries import (
    ENTRY_TABLES,
    MAX_BATCH_BYTES,
    MAX_LOCKED_VALUES,
    VALUES_PER_ENTRY,
    OpenedEntry,
    StoredEntry,
    entry_not_found_error,
    open_entry,
    value_table,
)
from ssod.db.history import EntryChange, HistoryWriter, NewestVersions, is_in_periods, read_periods, write_action
from ssod.db.pagination import index_scan_read
from ssod.db.records import Application
from ssod.db.row_changes import RowChanges
from ssod.db.signing.connection import SigningConnection
from ssod.db.signing.signer import RowSigner
from ssod.db.signing.tables import Columns, Envelopes, Plaintexts
from ssod.db.write_basis import WriteBasis, read_write_basis
from ssod.errors import ConfigDeleted, InvalidValue, NotFound, Refused, Rejected, StaleMasterSecret, VersionConflict


class WriteOptions(NamedTuple):
    """`if_version` is the version to replace, and 0 means that there must be none. With `is_cas`, it is OpenBao's check-and-set: a
    deleted version counts, and equal values make a new version too.

    With `merge`, the other fields keep their values, except for those in `remove`. `restored` is the old version that comes back.
    A field in `generate` gets its new value only if it has none.

    Only configurations have the rest. `dates` are those that the caller gives. `notes` replace the stored ones. With `activated`
    (see ConfigNotes), the target has the new values too. `lowest` is the lowest number that the new version may get.
    With `skips_unchanged`, equal values make no new version.
    """

    if_version: int | None = None
    is_cas: bool = False
    merge: bool = False
    remove: Collection[str] = ()
    must_exist: bool = False
    restored: int | None = None
    is_undelete: bool = False
    generate: Mapping[str, GenerationRule] = MappingProxyType({})
    dates: Dates = MappingProxyType({})
    notes: ConfigNotes | None = None
    activated: int = 0
    lowest: int = 0
    skips_unchanged: bool = False

    @property
    def builds_on_stored(self) -> bool:
        return self.merge or bool(self.generate)


class WriteContext(NamedTuple):
    """`key_id` is the secret that has encrypted the new values, or None if there are none."""

    key_id: bytes | None
    author: Author
    now: datetime


@dataclass(frozen=True, kw_only=True, slots=True, repr=False)
class EntryWrite:
    """`attributes` are the signed columns of the entry's row, and a missing one is NULL. `plaintexts` has those old and new values
    that the caller has decrypted already.
    """

    application: str
    name: str
    envelopes: Envelopes
    options: WriteOptions
    context: WriteContext
    attributes: Columns = field(default_factory=dict)
    plaintexts: Plaintexts = field(default_factory=dict)


class WrittenEntry(NamedTuple):
    """`attributes` names the other things that have changed. `state` has the new row, as a reader would find it."""

    version: int
    changes: Changes
    updated_at: datetime
    attributes: Sequence[str] = ()
    state: RowState | None = None
    transaction: str = ""

    @property
    def changed_names(self) -> list[str]:
        return [*self.changes.names, *self.attributes]


class Draft(NamedTuple):
    """The rows of some writes, ready to be sent while the database still has `basis`. The secret `key_id` has signed them."""

    basis: WriteBasis
    key_id: bytes | None
    signer: RowSigner
    rows: RowChanges
    written: list[WrittenEntry]


def draft_entries(
    database: Database, kind: EntryKind, writes: Sequence[EntryWrite], applications: ApplicationCache
) -> Draft | None:
    """Do the work of `write_entries` without a lock, so that no other writer waits for this host's CPU. Returns None if there is
    little to do, or if the writes are refused. Then `write_entries` decides, because its transaction may add their application.
    """
    values = sum(VALUES_PER_ENTRY + len(each.envelopes) for each in writes)
    size = sum(len(value) for each in writes for value in (each.plaintexts or each.envelopes).values())
    if values <= MAX_LOCKED_VALUES // 4 and size <= MAX_BATCH_BYTES // 4:
        return None
    signer = database.new_signer()
    try:
        with index_scan_read(database) as connection:
            draft = _make_draft(connection, kind, writes, applications)
            signer.take_over(connection.signer)
    except (NotFound, Refused, Rejected):
        return None
    if database.dialect_name == "postgresql":
        draft.rows.encode_ahead()
    return draft._replace(signer=signer)


def write_entries(
    connection: SigningConnection,
    kind: EntryKind,
    writes: Sequence[EntryWrite],
    applications: ApplicationCache,
    draft: Draft | None = None,
) -> list[WrittenEntry]:
    """Store a new version of each entry. The transaction must have locked the environment. `draft` is the result of
    `draft_entries` for the same writes.

    Raises DatabaseRolledBack if an application is held.
    Raises StaleMasterSecret unless the new values are encrypted with the current secret (promise 6). Also raises
    ApplicationNotFound, VersionConflict, ConfigDeleted, RowNotTrusted, the NotFound of the kind, and InvalidValue if an application
    cannot have an entry.
    """
    if not writes:
        return []
    if draft is None or not _take_over_if_current(connection, kind, draft):
        draft = _make_draft(connection, kind, writes, applications)
    draft.rows.send(connection)
    transaction = announced_changes_of(connection).nonce
    return [each._replace(transaction=transaction) if each.state else each for each in draft.written]


def _signing_key_id(connection: SigningConnection) -> bytes | None:
    keyring = connection.signer.keyring
    return None if keyring is None else keyring.current.id


def _take_over_if_current(connection: SigningConnection, kind: EntryKind, draft: Draft) -> bool:
    basis = read_write_basis(connection, kind, list(draft.basis.newest), with_values=False)
    if basis.fingerprint != draft.basis.fingerprint or _signing_key_id(connection) != draft.key_id:
        return False
    connection.signer.take_over(draft.signer)
    draft.rows.add_to_column(t.history, "at", basis.next_history_time - draft.basis.next_history_time)  # the order of the commits
    return True


def _make_draft(
    connection: SigningConnection, kind: EntryKind, writes: Sequence[EntryWrite], applications: ApplicationCache
) -> Draft:
    key_id = _signing_key_id(connection)
    if len(writes) > MAX_ANNOUNCED_CHANGES:
        connection.signer.skip_unseen()
    basis = read_write_basis(connection, kind, [(each.application, each.name) for each in writes])
    if any(each.context.key_id not in (None, basis.current_key_id) for each in writes):
        raise StaleMasterSecret("the master secret was changed while these values were being encrypted", next_step="repeat it")
    live = applications.read_live(connection, basis.applications)
    for key, stamp in basis.stamps.items():  # it may be that of a deletion, and the clock may have gone back since
        connection.signer.sign_after(RowId(kind, key), stamp)
    if not connection.signer.is_copying:
        _require_fit(kind, writes, live)
    _require_expected_versions(connection, kind, writes, live, basis)
    for each in writes:
        if each.options.generate and (key := (each.application, each.name)) not in basis.entries:
            refuse_to_generate_if_deleted(connection, live[each.application], each.name, basis.newest[key])
    history = HistoryWriter(connection, writes[0].context.author, basis.next_history_time, batch_size=len(writes))
    written = [_add_write(history.with_author(each.context.author), kind, live[each.application], each, basis) for each in writes]
    return Draft(basis, key_id, connection.signer, history.rows, written)


def _add_write(
    history: HistoryWriter, kind: EntryKind, application: Application, write: EntryWrite, basis: WriteBasis
) -> WrittenEntry:
    table, signer, rows = ENTRY_TABLES[kind], history.connection.signer, history.rows
    options, context = write.options, write.context
    stored, newest = basis.entries.get((write.application, write.name)), basis.newest[write.application, write.name]
    old = open_entry(signer, kind, application, stored, write.plaintexts) if stored else OpenedEntry({}, None, False)
    present, kept = signer.omit_removed_fields(table, *stored) if stored else {}, dict[str, bytes]()
    if stored is not None and options.builds_on_stored:
        if old.is_rejected:
            signer.require(table, stored.row, stored.envelopes)
        if filled := present.keys() & options.generate.keys():
            write = replace(write, envelopes={name: each for name, each in write.envelopes.items() if name not in filled})
        wanted = {each.name for each in application.fields}.difference(options.remove, write.envelopes) if options.merge else filled
        kept = {name: each for name, each in present.items() if name in wanted}
        # The caller has checked the size, but not with a parallel merge. A password that its target has already must be stored.
        if kind == "config" and not (options.activated or signer.is_copying):
            size = size_of_encrypted([*kept.values(), *write.envelopes.values()])
            require_config_size(f"{write.application}/{write.name}", size_of_encrypted(present.values()), size)

    key = dict(zip(table.key_columns, (write.application, write.name), strict=True))
    plaintexts = {**old.plaintexts, **signer.decrypt_values(table, key, write.envelopes, write.plaintexts)}
    changes, attributes = Changes(sorted(write.envelopes), [], []), []
    if stored is not None and not old.is_rejected:
        # A value that cannot be decrypted is compared as a ciphertext.
        before, after = (
            {name: plaintexts.get((name, each), each) for name, each in envelopes.items()}
            for envelopes in (present, {**kept, **write.envelopes})
        )
        changes = diff_fields(before, after)
        attributes = [name for name in table.signed_columns if stored.row[name] != write.attributes.get(name)]
    notes = NO_NOTES
    if kind == "config":
        values_after = {name: plaintexts.get((name, each), b"") for name, each in {**kept, **write.envelopes}.items()}
        notes, attributes = _plan_notes(history.connection, None if old.is_rejected else stored, write, changes, values_after)
    if stored is not None and not old.is_rejected and (options.generate or options.skips_unchanged) and not (changes or attributes):
        # A parallel request has generated or written the values.
        return WrittenEntry(stored.version, changes, as_utc(stored.row["updated_at"]))

    current = stored.version if stored else 0
    change = EntryChange(
        name=write.name,
        action=write_action(current, options.restored, undelete=options.is_undelete),
        current=current,
        content=old.archived,
        fields=[*changes.names, *attributes],
        removed=changes.removed,
        restored=options.restored,
        lowest=options.lowest,
    )
    version = history.record(application, kind, change, newest)
    row = {
        **key,
        **{name: write.attributes.get(name) for name in table.signed_columns},
        "version": version,
        "updated_at": context.now,
    }
    if kind == "mapping":
        row["exclusive_id"] = row["external_id"] if requires_unique_external_ids(application.type) else None
    else:
        row |= note_columns(notes, version)
    envelopes = {**kept, **write.envelopes}
    is_partial = options.builds_on_stored or options.if_version not in {None, 0}  # its caller may send back what it has read
    row = signer.sign(table, row, stored.row if stored else None, envelopes, plaintexts, is_partial=is_partial)
    rows.put(table.table, row)
    values = value_table(kind)
    for name, envelope in write.envelopes.items():
        rows.put(values, {**key, "field": name, "key_id": context.key_id, "envelope": envelope})
    for name in stored.envelopes.keys() - kept.keys() - write.envelopes.keys() if stored else ():
        rows.delete(values, {**key, "field": name})
    rows.announce(Change(kind, write.application, write.name))
    return WrittenEntry(version, changes, context.now, attributes, signer.changes.get(table.row_id(row)))


def _plan_notes(
    connection: SigningConnection, stored: StoredEntry | None, write: EntryWrite, changes: Changes, values: Mapping[str, bytes]
) -> tuple[ConfigNotes, list[str]]:
    """The notes of a configuration's new version, and the names of what changes besides its values."""
    options, before = write.options, read_current_notes(connection, stored.row) if stored else NO_NOTES
    base, new_values = (before, changes.names) if options.notes is None else (options.notes, [])
    notes = plan_notes(
        base, options.dates, values.keys(), new_values, find_certificates(values), int(write.context.now.timestamp())
    )
    if activated := options.activated or before.activated:
        notes = replace_struct(notes, activated=activated)
    changes_target = notes.activated != before.activated
    return notes, [*date_changes(before.dates, notes.dates, changes.names), *([TARGET_CHANGE] if changes_target else [])]


def _require_fit(kind: EntryKind, writes: Sequence[EntryWrite], applications: Mapping[str, Application]) -> None:
    problems = []
    for each in writes:
        application = applications[each.application]
        if kind == "config":
            require_config_store(application)
            require_declared_fields(application, each.envelopes)
        elif problem := mapping_problem(application.type, {one.name for one in application.fields}, each.name, each.envelopes):
            problems.append((application.name, f"{each.name}: {problem}"))
    if problems:
        raise InvalidValue(
            "application {} cannot keep this: {}".format(*problems[0]), conditions=[text for _unused, text in problems]
        )


def _require_expected_versions(
    connection: SigningConnection,
    kind: EntryKind,
    writes: Sequence[EntryWrite],
    applications: Mapping[str, Application],
    basis: WriteBasis,
) -> None:
    conflicts = []
    for each in writes:
        key, expected = (each.application, each.name), each.options.if_version
        stored = basis.entries.get(key)
        if stored is None and each.options.must_exist:
            raise entry_not_found_error(kind, *key)
        found = stored.version if stored else 0
        if stored is None and each.options.is_cas:
            found = _deleted_version(connection, applications[each.application], each, basis.newest[key])
        if expected not in (None, found):
            conflicts.append((each, f"is at version {found}, and version {expected} was expected"))
    if conflicts:
        first, text = conflicts[0]
        raise VersionConflict(
            f"{ENTRY_NOUNS[kind]} {first.application}/{first.name} {text}",
            next_step="read it again and repeat the change",
            conditions=[f"{each.name}: it {text}" for each, text in conflicts] if kind == "mapping" else [],
        )


def _deleted_version(connection: SigningConnection, application: Application, write: EntryWrite, newest: NewestVersions) -> int:
    """The version that OpenBao's clients see of a deleted configuration. They see none of another application with this name."""
    own = _newest_own_version(connection, application, write.name)
    if write.options.if_version:
        return own if own == write.options.if_version else newest.recorded
    return own if newest.kept and own == newest.recorded else 0


def _newest_own_version(connection: SigningConnection, application: Application, name: str) -> int:
    periods = read_periods(connection, application.name).since(application.created_at)
    entry = select(func.max(t.history.c.version)).filter_by(application=application.name, kind="config", name=name)
    return connection.scalar(entry.where(is_in_periods(periods))) or 0


def refuse_to_generate_if_deleted(
    connection: SigningConnection, application: Application, name: str, newest: NewestVersions
) -> None:
    """For a configuration that does not exist. If `undelete` can bring it back, a target probably still expects its password."""
    if newest.kept and newest.kept == newest.recorded == _newest_own_version(connection, application, name):
        entry = f"{application.name} {name}"
        raise ConfigDeleted(
            f"configuration {application.name}/{name} is deleted, and a generated value would differ from the one that is in use",
            next_step=f"bring it back with `ssoctl config undelete {entry}`. For new values, first run `ssoctl config destroy {entry} --version {newest.kept}`",
        )
