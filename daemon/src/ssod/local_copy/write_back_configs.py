"""Writes back configurations with the one writer, and destroys again what a restore has brought back."""

import itertools
import os
from collections.abc import Mapping
from functools import partial

from msgspec.structs import replace
from sqlalchemy import delete, update

from ssod.applications.ciphertexts import encrypt_fields
from ssod.core.crypto.places import config_place
from ssod.core.history import Author
from ssod.core.newest import RowState
from ssod.core.pending import PENDING_SUFFIX
from ssod.core.rights import RowId
from ssod.core.write_back import RowPlan, adjust_base, choose_version, find_author
from ssod.db import schema as t
from ssod.db.applications import ApplicationCache, read_applications
from ssod.db.changes import Change, announce_changes
from ssod.db.clock import as_utc, from_microseconds, to_microseconds
from ssod.db.config_notes import note_columns, parse_notes
from ssod.db.entries import read_entries
from ssod.db.entry_writer import EntryWrite, WriteContext, WriteOptions, delete_entries, delete_fields, write_entries
from ssod.db.history import read_newest_versions
from ssod.db.records import Application
from ssod.db.signing.connection import SigningConnection
from ssod.db.signing.tables import CONFIGS
from ssod.history.repository import Entry, destroy_versions, read_all_versions, read_current_version


def write_configs(
    connection: SigningConnection,
    plans: Mapping[RowId, RowPlan],
    stored: Mapping[RowId, RowState | None],
    owners: Mapping[str, Application],
    author: Author,
) -> None:
    """Write the planned states of these configurations into the database, and remove the fields that no longer exist.

    `stored` is what the database has of each row. `author` runs the repair.
    """
    newest = read_newest_versions(connection, "config", [(row.key[0], row.key[1]) for row in plans])
    for steps in itertools.zip_longest(*(plan.steps for plan in plans.values())):  # a statement changes a row only once
        states = {row: state for row, state in zip(plans, steps, strict=True) if state is not None}
        connection.signer.copy_rows({row: state.stamp for row, state in states.items()})
        writes = []
        for row, state in states.items():
            owner, plan = owners[row.key[0]], plans[row]
            if state.row is None:
                delete_entries(connection, "config", owner, {row.key[1]: None}, find_author(state))
                continue
            highest = max(newest[row.key[0], row.key[1]]) + len(plan.older)
            room = owner.history.versions - len(plan.steps) - 1
            lowest = choose_version(state.record.version, highest, room) if plan.newer is not None and state is plan.newer else 0
            writes.append(_entry_write(connection, row, state, lowest))
        write_entries(connection, "config", writes, ApplicationCache())
    for row, plan in plans.items():
        owner, last = owners[row.key[0]], plan.steps[-1]
        if last is stored[row] and last.row is not None:  # it has only got a higher number
            entry = Entry(row.key[0], "config", row.key[1])
            connection.execute(delete(t.old_version).where(entry.in_table(t.old_version)).filter_by(version=last.record.version))
        removed = connection.signer.decisions.find_removed_fields(owner.name, last.fields, last.stamp)
        if unknown := last.fields - {field.name for field in owner.fields} | removed:
            delete_fields(connection, "config", owner, [row.key[1]], unknown, author)
    for application, name in {(row.key[0], row.key[1].removesuffix(PENDING_SUFFIX)) for row in plans}:
        _fit_pending_value(connection, owners[application], name, author)


def _entry_write(connection: SigningConnection, row: RowId, state: RowState, lowest: int) -> EntryWrite:
    signer = connection.signer
    assert signer.keyring is not None  # noqa: S101  it has checked the row
    assert state.row is not None  # noqa: S101  for the type checker
    values = {field: value.decode() for (field, _unused), value in signer.decrypt_values(CONFIGS, *state.row).items()}
    notes = parse_notes(state.row.columns["notes"])
    return EntryWrite(
        application=row.key[0],
        name=row.key[1],
        envelopes=encrypt_fields(signer.keyring, partial(config_place, *row.key), values, os.urandom),
        options=WriteOptions(notes=notes, activated=notes.activated, lowest=lowest),
        context=WriteContext(key_id=signer.keyring.current.id, author=find_author(state), now=from_microseconds(state.updated_at)),
    )


def _fit_pending_value(connection: SigningConnection, application: Application, name: str, author: Author) -> None:
    """Bring the pending value NAME.next into line with NAME after a write-back.

    If NAME is the result of activating it, it is deleted. If NAME has another number now, its base is adjusted.
    """
    entries = read_entries(connection, "config", application.name, [name, name + PENDING_SUFFIX])
    current, staged = entries.get(name), entries.get(name + PENDING_SUFFIX)
    if current is None or staged is None or (pending := (notes := parse_notes(staged.row["notes"])).pending) is None:
        return
    if parse_notes(current.row["notes"]).activated == to_microseconds(as_utc(staged.row["updated_at"])):
        delete_entries(connection, "config", application, {name + PENDING_SUFFIX: None}, author)
        return
    is_staged_later = connection.signer.read_stamp(CONFIGS, staged.row) > connection.signer.read_stamp(CONFIGS, current.row)
    if (base := adjust_base(pending.base, current.version, is_staged_later=is_staged_later)) != pending.base:
        columns = note_columns(replace(notes, pending=replace(pending, base=base)), staged.row["noted_version"])
        connection.execute(update(t.config).filter_by(application=application.name, name=name + PENDING_SUFFIX).values(columns))
        announce_changes(connection, Change("config", application.name, name + PENDING_SUFFIX))


def destroy_again(connection: SigningConnection, row: RowId, author: Author | None) -> list[int]:
    """Destroy the versions that somebody had destroyed and a restore has brought back, and return their numbers.

    Without `author`, this only finds them. The current version stays if somebody has accepted it.
    """
    connection.signer.copy_rows({})
    decisions, entry = connection.signer.decisions, Entry(row.key[0], "config", row.key[1])
    application = next(iter(read_applications(connection, [entry.application])), None)
    if application is None:
        return []
    current, numbers = read_current_version(connection, entry), []
    for number, content in read_all_versions(connection, application, entry):
        since = decisions.generation if number == current else decisions.discarded_before
        if content and decisions.has_withdrawn(entry.name_version(content), since):
            numbers.append(number)
    return destroy_versions(connection, application, entry, numbers, author) if numbers and author is not None else sorted(numbers)
