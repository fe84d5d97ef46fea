"""Finds the versions that a rollback or an undelete needs in the SSO database, and writes them back."""

import os
from collections.abc import Collection, Sequence
from datetime import datetime
from functools import partial
from typing import Any, NamedTuple

from sqlalchemy import ColumnElement, Connection, case, exists, func, select

from ssod.applications.ciphertexts import encrypt_fields
from ssod.core.config_notes import ConfigNotes
from ssod.core.crypto.keyring import Keyring
from ssod.core.crypto.places import config_place, credential_place
from ssod.core.history import Author, ChangeRecord, EntryKind
from ssod.core.mappings import requires_unique_external_ids
from ssod.core.namesakes import END_OF_TIME, Periods
from ssod.core.pending import PENDING_SUFFIX, TARGET_CHANGE
from ssod.core.restore import (
    Candidate,
    ChangesSince,
    Destination,
    Step,
    Target,
    account_of,
    find_void_fields,
    other_spelling_of,
    plan_step,
    skip_second_spellings,
    skip_taken_accounts,
    target_at_time,
)
from ssod.core.rights import RowId
from ssod.db import schema as t
from ssod.db.applications import ApplicationCache, read_live_application
from ssod.db.bulk import where_any_of
from ssod.db.clock import from_microseconds
from ssod.db.database import Repository
from ssod.db.entries import ENTRY_TABLES, name_column, open_entry, read_entries, take_batch
from ssod.db.entry_deletion import delete_entries
from ssod.db.entry_writer import EntryWrite, WriteContext, WriteOptions, draft_entries, write_entries
from ssod.db.grant_writer import grant_from_row
from ssod.db.history import FOLLOWS_LOSS, is_in_periods, read_newest_versions, read_periods, record_from_row
from ssod.db.lost_reads import require_nothing_lost
from ssod.db.pagination import index_scan_read
from ssod.db.records import Application
from ssod.db.signing.connection import SigningConnection
from ssod.db.signing.tables import UNIT_GRANTS
from ssod.errors import VersionConflict
from ssod.history.repository import Entry, OldDefinition, is_destroyed, open_version, read_old_definition, read_old_version
from ssod.mappings.repository import read_account_owners, release_accounts

_H, _OLD, _M = t.history.c, t.old_version.c, t.mapping.c


class RestorePlan(NamedTuple):
    """`released` are mappings outside this plan whose accounts it takes. A later page of the rollback gives them others."""

    steps: list[Step]
    released: list[str]


def _changes_after(connection: Connection, application: str, kind: EntryKind, time: int) -> ColumnElement[bool]:
    """Leaves out the changes of other applications with this name."""
    periods = read_periods(connection, application, time).since(time + 1)
    return (_H.application == application) & (_H.kind == kind) & is_in_periods(periods)


def _read_records(
    connection: Connection, application: str, kind: EntryKind, names: Collection[str], *conditions: ColumnElement[bool]
) -> dict[str, list[ChangeRecord]]:
    """The changes of these entries, by name, in the database's order."""
    query = select(t.history).filter_by(application=application, kind=kind).where(_H.replaced.is_not(None), *conditions)
    records: dict[str, list[ChangeRecord]] = {name: [] for name in names}
    for row in connection.execute(where_any_of(connection, query, _H.name, names)) if names else ():
        records[row.name].append(record_from_row(row))
    return {name: sorted(each, key=lambda record: record.at) for name, each in records.items()}


def _read_next_gap(connection: Connection, application: str, time: int) -> tuple[int, int] | None:
    """The valid times around the lost changes about which somebody has decided after this time."""
    lost = t.lost_change.c
    query = select(func.min(lost.stamp), func.max(lost.decided_at))  # the gaps of two restores may follow each other
    first, last = connection.execute(query.where(lost.application == application, lost.went_back, lost.decided_at > time)).one()
    return None if first is None else (connection.scalar(select(func.max(_H.at)).where(_H.at < first)) or 0, last)


def _is_before_gap(connection: Connection, application: str, time: int) -> bool:
    """Whether a restored dump has this time. Then its history is right, however many later versions are lost."""
    return (gap := _read_next_gap(connection, application, time)) is not None and time <= gap[0]


def _read_changes_since(
    connection: Connection, application: str, kind: EntryKind, time: int, names: ColumnElement[bool], limit: int
) -> list[ChangesSince]:
    earlier = t.history.alias()

    def last_before(column: str) -> Any:
        same_entry = select(earlier.c[column]).filter_by(application=application, kind=kind).where(earlier.c.name == _H.name)
        changes = same_entry.where(earlier.c.at + 0 <= time, earlier.c.replaced.is_not(None))
        return changes.order_by(earlier.c.version.desc(), earlier.c.at.desc()).limit(1).scalar_subquery()

    # Like `normalize_principal`.
    is_same_certificate = _H.name.startswith("certificate:") & (func.lower(_H.caller) == func.lower(_H.name))
    by_own_user = func.max(case(((_H.caller == _H.name) | is_same_certificate, 1), else_=0))
    changes = _changes_after(connection, application, kind, time) & _H.replaced.is_not(None)
    columns = func.min(_H.at), func.max(_H.at), last_before("action"), last_before("version"), by_own_user
    query: Any = select(_H.name, *columns, func.max(case((FOLLOWS_LOSS, 1), else_=0)).label("has_loss"))
    entries = connection.execute(query.where(changes, names).group_by(_H.name).order_by(_H.name).limit(limit)).all()
    rows = connection.execute(select(t.history).where(_H.at.in_({at for each in entries for at in each[1:3]})))
    records = {(row.name, row.at): record_from_row(row) for row in rows if (row.application, row.kind) == (application, kind)}
    is_own = is_in_periods(read_periods(connection, application, time))
    with_loss = _read_records(connection, application, kind, [each.name for each in entries if each.has_loss], is_own)
    if with_loss and _is_before_gap(connection, application, time):
        with_loss = {}
    return [
        ChangesSince(records[name, first], records[name, last], action, version, bool(by_user), with_loss.get(name, ()))
        for name, first, last, action, version, by_user, _unused in entries
        if (name, first) in records  # it may have expired between the two statements
    ]


class RestoreRepository(Repository):
    def list_definition_changes(self, application: str) -> list[ChangeRecord]:
        rows = self._database.fetch_all(select(t.history).filter_by(application=application, kind="application", name=application))
        return sorted(map(record_from_row, rows), key=lambda each: (each.version, each.at))

    def find_gap(self, application: str, time: int) -> tuple[int, int] | None:
        """If a restore has lost changes of the application, and nobody knows its state at this time: the valid times around it."""
        with self._database.read_only_connection() as connection:
            gap = _read_next_gap(connection, application, time)
        return gap if gap is not None and time > gap[0] else None

    def is_before_gap(self, application: str, time: int) -> bool:
        with self._database.read_only_connection() as connection:
            return _is_before_gap(connection, application, time)

    def read_periods(self, application: str) -> Periods:
        with self._database.read_only_connection() as connection:
            return read_periods(connection, application)

    def find_grant_changes(self, application: str, time: int) -> tuple[list[ChangeRecord], set[str]]:
        """Returns the changes of grants after this time, newest first, and `signed_later` of GrantFacts."""
        with self._database.read_only_connection() as connection:
            changes = _changes_after(connection, application, "application", time) & (_H.name != application)
            records = map(record_from_row, connection.execute(select(t.history).where(changes).order_by(_H.at.desc())))
            later = [each for each in records if each.made_at > time]
            grants = connection.execute(select(t.unit_credential).filter_by(application=application)).mappings()
            signatures = {grant_from_row(row).name: connection.signer.inspect(UNIT_GRANTS, row).signature for row in grants}
        return later, {name for name, each in signatures.items() if each is not None and each.signed_at > time}

    def read_definitions(self, application: str, versions: Collection[int]) -> dict[int, OldDefinition]:
        """Leaves out versions that are gone or unreadable."""
        with self._database.read_only_connection() as connection:
            return {version: found for version in versions if (found := read_old_definition(connection, application, version))}

    def list_changed_entries(self, application: str, kind: EntryKind, time: int, after: str, limit: int) -> list[ChangesSince]:
        """Up to `limit` entries after the name `after` that were changed after this time."""
        with index_scan_read(self._database) as connection:
            return _read_changes_since(connection, application, kind, time, _H.name > after, limit)

    def list_staged_fields(self, application: str, time: int) -> set[str]:
        """The fields that have had a pending value after this time. A target may have that value."""
        with self._database.read_only_connection() as connection:
            staged = _changes_after(connection, application, "config", time) & _H.name.endswith(PENDING_SUFFIX)
            return {field for row in connection.execute(select(t.history).where(staged)) for field in record_from_row(row).fields}

    def has_changes_after(self, application: str, time: int) -> bool:
        """Changes of grants do not count."""
        changes = select(_H.at).where(
            _H.application == application, _H.at > time, (_H.kind != "application") | (_H.name == application)
        )
        return bool(self._database.fetch_all(changes.limit(1)))

    def list_unrecorded_changes(self, application: str, kind: EntryKind, time: int, limit: int) -> list[str]:
        """Entries that only servers without history have written after this time."""
        table = ENTRY_TABLES[kind].table
        name = name_column(table)
        is_known = (_H.at > time) | ((_H.version == table.c.version) & (_H.action != "delete"))
        recorded = select(_H.name).filter_by(application=application, kind=kind).where(_H.name == name, is_known)
        # `offset(0)` makes PostgreSQL search for each entry separately.
        changed = (
            (table.c.application == application) & (table.c.updated_at > from_microseconds(time)) & ~exists(recorded.offset(0))
        )
        with index_scan_read(self._database) as connection:
            return list(connection.scalars(select(name).where(changed).order_by(name).limit(limit)))

    def plan(
        self,
        application: Application,
        kind: EntryKind,
        targets: Sequence[Target],
        time: int | None,
        *,
        accepts_earlier: bool,
        dry_run: bool,
    ) -> RestorePlan:
        """Plan the first targets, as many as fit into one transaction. With `time`, they are a page of a rollback to that time."""
        fields, keeps_deleted = (
            {each.name for each in application.fields},
            min(application.history.versions, application.history.days) > 0,
        )
        removals = {field: self._database.rights.decisions.find_removal(application.name, field) for field in fields}
        removed_at = {field: at for field, at in removals.items() if 0 < at <= (time or END_OF_TIME)}
        destination = Destination(application.type, application.created_at, fields, accepts_earlier, keeps_deleted, removed_at)
        with index_scan_read(self._database) as connection:
            # A dry run has not deleted the other application that has the name now.
            stored = connection.execute(select(t.application.c.created_at).filter_by(name=application.name)).one_or_none()
            is_foreign = dry_run and stored is not None and (stored.created_at or 0) != application.created_at
            steps = _plan_steps(connection, application, kind, targets, destination, is_empty=is_foreign)
            if kind != "mapping" or is_foreign:
                return RestorePlan(steps, [])
            accounts = {
                account for step in steps if (account := account_of(step)) and requires_unique_external_ids(application.type)
            }
            owners = read_account_owners(connection, application.name, accounts) if accounts else {}
            spellings = {other for step in steps if (other := other_spelling_of(step))}
            spellings = set(read_entries(connection, kind, application.name, spellings)) if spellings else set()
            others = {*owners.values(), *spellings} - {step.name for step in steps}
            theirs: list[Step] = []
            if time is not None and others:
                # In a dry run, the earlier pages have not given their accounts back either.
                pending = _H.name.in_(others) & (_H.name > ("" if dry_run else steps[-1].name))
                changes = _read_changes_since(connection, application.name, kind, time, pending, len(others))
                theirs = _plan_steps(connection, application, kind, [target_at_time(each, time) for each in changes], destination)
        moving = {step.name for step in theirs if step.is_change}
        steps = skip_second_spellings(steps, spellings - {step.name for step in (*steps, *theirs) if step.action == "delete"})
        steps = skip_taken_accounts(steps, {account: owner for account, owner in owners.items() if owner not in moving})
        return RestorePlan(steps, [owner for step in steps if (owner := owners.get(account_of(step) or "")) and owner in moving])

    def apply(
        self, planned_for: Application, kind: EntryKind, plan: RestorePlan, keyring: Keyring, now: datetime, author: Author
    ) -> dict[str, int]:
        """Carry out the whole plan, or nothing. Returns the versions by name. Raises StaleMasterSecret, and VersionConflict if the
        application or an entry has changed since the plan.
        """
        name, steps = planned_for.name, [step for step in plan.steps if step.action in {"rollback", "undelete"}]
        deletions = {step.name: step.current for step in plan.steps if step.action == "delete"}
        context = WriteContext(key_id=keyring.current.id, author=author, now=now)
        writes = [_entry_write(name, kind, step, keyring, context) for step in steps]
        draft = draft_entries(self._database, kind, writes, ApplicationCache())
        with self._database.write_transaction() as connection:
            application = read_live_application(connection, name)
            versions = delete_entries(connection, kind, application, deletions, author) if deletions else {}
            if application.version != planned_for.version or len(versions) < len(deletions):
                raise VersionConflict(f"application {name} was changed meanwhile", next_step="run it again")
            if len(_read_sizes(connection, name, kind, {step.name: step.target for step in steps})) < len(steps):
                raise VersionConflict(f"a version in application {name} was destroyed meanwhile", next_step="run it again")
            if kind == "mapping":
                release_accounts(connection, [(name, each) for each in (*plan.released, *(step.name for step in steps))])
            written = write_entries(connection, kind, writes, ApplicationCache(), draft)
        return versions | {step.name: each.version for step, each in zip(steps, written, strict=True)}


def _read_sizes(connection: Connection, application: str, kind: EntryKind, versions: dict[str, int]) -> dict[str, int]:
    """The size of each of these old versions, by name. Leaves out those that are not stored."""
    query = select(_OLD.name, _OLD.version, func.length(_OLD.envelope).label("size")).filter_by(application=application, kind=kind)
    rows = connection.execute(where_any_of(connection, query, _OLD.name, versions))
    return {name: size or 0 for name, version, size in rows if versions[name] == version}


def _read_last_activations(connection: Connection, application: str, names: Collection[str]) -> dict[str, int]:
    """The newest version of each configuration that has changed its target too."""
    query = select(_H.name, _H.version).filter_by(application=application, kind="config").where(_H.fields.endswith(TARGET_CHANGE))
    return dict(sorted(map(tuple, connection.execute(where_any_of(connection, query, _H.name, names)))))


def _plan_steps(
    connection: SigningConnection,
    application: Application,
    kind: EntryKind,
    targets: Sequence[Target],
    destination: Destination,
    *,
    is_empty: bool = False,
) -> list[Step]:
    wanted = {each.name: each.version for each in targets}
    sizes = _read_sizes(connection, application.name, kind, wanted)
    names = take_batch({name: sizes.get(name, 0) for name in wanted})
    envelopes: dict[str, bytes | None] = {}
    for version in {wanted[name] for name in names if name in sizes}:
        query = select(_OLD.name, _OLD.envelope).filter_by(application=application.name, kind=kind, version=version)
        same_version = [name for name in names if wanted[name] == version]
        envelopes |= dict(connection.execute(where_any_of(connection, query, _OLD.name, same_version)).all())
    live = {} if is_empty else read_entries(connection, kind, application.name, names)
    if not is_empty:
        require_nothing_lost(
            connection, ENTRY_TABLES[kind], {RowId(kind, (application.name, name)): live.get(name) for name in names}
        )
    newest = read_newest_versions(connection, kind, [(application.name, name) for name in names])
    activated = _read_last_activations(connection, application.name, names) if kind == "config" else {}
    records = _read_records(connection, application.name, kind, names if destination.removed_at else ())

    def candidate(name: str) -> Candidate:
        current = open_entry(connection.signer, kind, application, live[name]).content if name in live else None
        entry = Entry(application.name, kind, name)
        old = open_version(connection, entry, wanted[name], envelopes.get(name))
        is_kept = name in envelopes and not is_destroyed(connection, entry, old)
        last, newest_version = current, max(newest[application.name, name])
        if kind == "mapping" and name not in live and newest_version != wanted[name]:
            last = read_old_version(connection, entry, newest_version)
        return Candidate(
            live[name].version if name in live else 0,
            current,
            newest_version,
            is_kept,
            old if is_kept else None,
            activated.get(name, 0) > wanted[name],
            find_void_fields(records.get(name, ()), wanted[name], old.updated_at if old else 0, destination.removed_at),
            last is not None and bool(last.attributes.get("disabled_by_administrator")),
        )

    return [plan_step(each, candidate(each.name), destination) for each in targets[: len(names)]]


def _entry_write(application: str, kind: EntryKind, step: Step, keyring: Keyring, context: WriteContext) -> EntryWrite:
    assert step.content is not None  # noqa: S101  for the type checker
    values, place = step.content.values, config_place if kind == "config" else credential_place
    envelopes = encrypt_fields(keyring, partial(place, application, step.name), values, os.urandom)
    return EntryWrite(
        application=application,
        name=step.name,
        envelopes=envelopes,
        options=WriteOptions(
            if_version=step.current,
            restored=step.target,
            is_undelete=step.action == "undelete",
            notes=ConfigNotes(step.content.dates, pending=step.content.pending),
        ),
        # An undelete brings back the same version. The ledger names a destroyed version by this time.
        context=context._replace(now=from_microseconds(step.content.updated_at)) if step.action == "undelete" else context,
        attributes=step.content.attributes,
        plaintexts={each: values[each[0]].encode() for each in envelopes.items()},
    )
