"""Finds the versions that a rollback or an undelete needs in the SSO database, and writes them back."""

import os
from collections.abc import Collection, Sequence
from datetime import datetime
from functools import partial
from typing import Any, NamedTuple

from sqlalchemy import ColumnElement, Connection, case, exists, func, select, update

from ssod.applications.ciphertexts import encrypt_fields
from ssod.applications.config_repository import WriteOptions, write_config
from ssod.applications.repository import lock_and_require_current_key, read_live_application
from ssod.core.crypto.keyring import Keyring
from ssod.core.crypto.places import config_place, credential_place
from ssod.core.history import Author, ChangeRecord, EntryKind
from ssod.core.mappings import requires_unique_external_ids
from ssod.core.restore import Candidate, ChangesSince, Destination, Step, Target, account_of, plan_step, skip_taken_accounts
from ssod.db import schema as t
from ssod.db.clock import from_microseconds
from ssod.db.database import Repository
from ssod.db.entries import ENTRY_TABLES, content_of_entry, name_column, read_entries, take_batch
from ssod.db.history import HistoryWriter, read_newest_versions
from ssod.db.pagination import index_scan_transaction
from ssod.db.records import Application, ConfigRecord, Mapping, MappingChange
from ssod.errors import VersionConflict
from ssod.history.repository import Entry, OldDefinition, open_version, read_old_definition, record_from_row
from ssod.mappings.repository import write_mappings

_H, _OLD, _M = t.history.c, t.old_version.c, t.mapping.c


class RestorePlan(NamedTuple):
    """`released` are mappings outside this plan whose accounts it takes. A later page of the rollback gives them others."""

    steps: list[Step]
    released: list[str]


def _changes_after(application: str, kind: EntryKind, time: int) -> ColumnElement[bool]:
    return (_H.application == application) & (_H.kind == kind) & (_H.at > time) & _H.replaced.is_not(None)


_HAS_CHANGE_BY_OWN_USER = func.max(case((_H.caller == _H.name, 1), else_=0))


class RestoreRepository(Repository):
    def list_definition_changes(self, application: str) -> list[ChangeRecord]:
        rows = self._database.fetch_all(select(t.history).where(_changes_after(application, "application", 0)))
        return sorted(map(record_from_row, rows), key=lambda each: (each.version, each.at))

    def read_definitions(self, application: str, versions: Collection[int]) -> dict[int, OldDefinition]:
        """Leaves out versions that are gone or unreadable."""
        with self._database.read_only_connection() as connection:
            return {version: found for version in versions if (found := read_old_definition(connection, application, version))}

    def list_changed_entries(self, application: str, kind: EntryKind, time: int, after: str, limit: int) -> list[ChangesSince]:
        """Up to `limit` entries after the name `after` that were changed after this time."""
        earlier = t.history.alias()

        def last_before(column: str) -> Any:
            same_entry = select(earlier.c[column]).filter_by(application=application, kind=kind).where(earlier.c.name == _H.name)
            changes = same_entry.where(earlier.c.at <= time, earlier.c.replaced.is_not(None))
            return changes.order_by(earlier.c.version.desc(), earlier.c.at.desc()).limit(1).scalar_subquery()

        columns = (
            _H.name,
            func.min(_H.at),
            func.max(_H.at),
            last_before("action"),
            last_before("version"),
            _HAS_CHANGE_BY_OWN_USER,
        )
        query = select(*columns).where(_changes_after(application, kind, time), _H.name > after).group_by(_H.name).order_by(_H.name)
        with index_scan_transaction(self._database) as connection:
            entries = connection.execute(query.limit(limit)).all()
            rows = connection.execute(select(t.history).where(_H.at.in_({at for each in entries for at in each[1:3]})))
            records = {
                (row.name, row.at): record_from_row(row) for row in rows if (row.application, row.kind) == (application, kind)
            }
        return [
            ChangesSince(records[name, first], records[name, last], action, version, bool(is_own))
            for name, first, last, action, version, is_own in entries
            if (name, first) in records  # it may have expired between the two statements
        ]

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
        with index_scan_transaction(self._database) as connection:
            return list(connection.scalars(select(name).where(changed).order_by(name).limit(limit)))

    def plan(
        self,
        application: Application,
        kind: EntryKind,
        targets: Sequence[Target],
        *,
        accepts_earlier: bool,
        time: int | None = None,
    ) -> RestorePlan:
        """Plan the first targets, as many as fit into one transaction. With `time`, they are a page of a rollback to that time."""
        destination = Destination(
            application.type, application.created_at, {each.name for each in application.fields}, accepts_earlier
        )
        with index_scan_transaction(self._database) as connection:
            candidates = _read_candidates(connection, application, kind, targets)
            steps = [plan_step(each, candidates[each.name], destination) for each in targets if each.name in candidates]
            if kind != "mapping" or not requires_unique_external_ids(application.type):
                return RestorePlan(steps, [])
            accounts = {account for step in steps if (account := account_of(step)) is not None}
            query = select(_M.exclusive_id, _M.principal, _M.application).where(_M.exclusive_id.in_(accounts))
            owners = {row.exclusive_id: row.principal for row in connection.execute(query) if row.application == application.name}
            others = set(owners.values()) - candidates.keys()
            moving: set[str] = set()
            if time is not None and others:
                changed = select(_H.name).where(_changes_after(application.name, kind, time), _H.name.in_(others)).group_by(_H.name)
                moving = set(connection.scalars(changed.having(_HAS_CHANGE_BY_OWN_USER == 0)))
        steps = skip_taken_accounts(steps, {account: owner for account, owner in owners.items() if owner not in moving})
        return RestorePlan(steps, [owner for step in steps if (owner := owners.get(account_of(step))) in moving])

    def apply(
        self, planned_for: Application, kind: EntryKind, plan: RestorePlan, keyring: Keyring, now: datetime, author: Author
    ) -> dict[str, int]:
        """Carry out the whole plan, or nothing. Returns the versions by name. Raises StaleMasterSecret, and VersionConflict if the
        application or an entry has changed since the plan.
        """
        with index_scan_transaction(self._database) as connection:
            lock_and_require_current_key(connection, keyring.current.id)
            application = read_live_application(connection, planned_for.name)
            deletions = {step.name: step.current for step in plan.steps if step.action == "delete"}
            stored = read_entries(connection, kind, application.name, deletions, lock=True) if deletions else {}
            if application.version != planned_for.version or {name: each.version for name, each in stored.items()} != deletions:
                raise VersionConflict(f"application {application.name} was changed meanwhile", next_step="run it again")
            history = HistoryWriter(connection, application, author)
            versions = dict(zip(stored, history.delete_entries(kind, stored), strict=True))
            if plan.released:
                same = (_M.application == application.name) & _M.principal.in_(plan.released)
                connection.execute(update(t.mapping).where(same).values(exclusive_id=None))
            writes = [step for step in plan.steps if step.action in {"rollback", "undelete"}]
            if kind == "config":
                numbers = [_write_config(history, step, keyring, now) for step in writes]
            else:
                numbers = (
                    write_mappings(history, [_mapping_change(application.name, step, keyring) for step in writes], now)
                    if writes
                    else []
                )
            return versions | {step.name: number for step, number in zip(writes, numbers, strict=True)}


def _read_candidates(
    connection: Connection, application: Application, kind: EntryKind, targets: Sequence[Target]
) -> dict[str, Candidate]:
    wanted = {each.name: each.version for each in targets}
    of_application = (_OLD.application == application.name) & (_OLD.kind == kind)
    rows = connection.execute(
        select(_OLD.name, _OLD.version, func.length(_OLD.envelope)).where(of_application, _OLD.name.in_(wanted))
    )
    sizes = {name: size or 0 for name, version, size in rows if wanted[name] == version}
    names = take_batch({name: sizes.get(name, 0) for name in wanted})
    envelopes: dict[str, bytes | None] = {}
    for version in {wanted[name] for name in names if name in sizes}:
        same_version = (_OLD.version == version) & _OLD.name.in_([name for name in names if wanted[name] == version])
        envelopes |= dict(connection.execute(select(_OLD.name, _OLD.envelope).where(of_application, same_version)).all())
    live, newest = (
        read_entries(connection, kind, application.name, names),
        read_newest_versions(connection, application.name, kind, names),
    )
    return {
        name: Candidate(
            live[name].version if name in live else 0,
            content_of_entry(connection, kind, application, live[name]) if name in live else None,
            max(newest[name]),
            name in envelopes,
            open_version(connection, Entry(application.name, kind, name), wanted[name], envelopes.get(name)),
        )
        for name in names
    }


def _write_config(history: HistoryWriter, step: Step, keyring: Keyring, now: datetime) -> int:
    assert step.content is not None  # noqa: S101  for the type checker
    application = history.application.name
    envelopes = encrypt_fields(keyring, partial(config_place, application, step.name), step.content.values, os.urandom)
    options = WriteOptions(step.current, restored=step.target, is_undelete=step.action == "undelete")
    return write_config(
        history, ConfigRecord(application, step.name, step.current, now, envelopes), keyring.current.id, options
    ).version


def _mapping_change(application: str, step: Step, keyring: Keyring) -> MappingChange:
    assert step.content is not None  # noqa: S101  for the type checker
    envelopes = encrypt_fields(keyring, partial(credential_place, application, step.name), step.content.values, os.urandom)
    key_ids = dict.fromkeys(envelopes, keyring.current.id)
    mapping = Mapping(step.name, **step.content.attributes, version=step.current, updated_at=None, key_ids=key_ids)
    return MappingChange(mapping, envelopes, tuple(step.fields), step.target, step.action == "undelete")
