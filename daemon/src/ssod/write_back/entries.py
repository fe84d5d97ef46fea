"""Writes back configurations and mappings with the one writer, and destroys again what a restore has brought back."""

import itertools
import os
from collections.abc import Collection, Mapping

from msgspec.structs import replace
from sqlalchemy import update

from ssod.core.copy_notes import erase_destroyed
from ssod.core.history import Author, EntryKind
from ssod.core.lost_rows import is_forked
from ssod.core.mappings import requires_unique_external_ids, supports_mappings
from ssod.core.pending import PENDING_SUFFIX
from ssod.core.rights import RowId
from ssod.core.row_states import RowState, SignedRow
from ssod.core.withdrawal_keys import DestroyedVersion
from ssod.core.write_back import RowPlan, adjust_base, choose_version, find_account, find_author, plan_row
from ssod.db import schema as t
from ssod.db.applications import ApplicationCache, read_applications
from ssod.db.changes import Change, announce_changes
from ssod.db.clock import as_utc, from_microseconds, to_microseconds
from ssod.db.config_notes import note_columns, parse_notes
from ssod.db.entries import read_entries
from ssod.db.entry_deletion import delete_entries, delete_fields
from ssod.db.entry_writer import EntryWrite, WriteContext, WriteOptions, write_entries
from ssod.db.history import read_newest_versions
from ssod.db.lost_changes import list_open_rows
from ssod.db.records import Application
from ssod.db.row_changes import RowChanges
from ssod.db.signing.connection import SigningConnection
from ssod.db.signing.signer import RowOrigin
from ssod.db.signing.tables import CONFIGS, MAPPINGS
from ssod.db.signing.whole_rows import read_signed_rows
from ssod.history.repository import Entry, destroy_versions, read_all_versions, read_current_version
from ssod.mappings.repository import read_account_owners, release_accounts
from ssod.write_back.batch import Batch

_FORKED = (
    "a part of its older version was changed after the restore. `--newer-rows keep` takes that version. After it, `restore` takes"
    " the lost one, and puts the other into the history"
)


class EntryWriteBack:
    """`owners` are the applications of the batch's rows, as they are after the repair."""

    def __init__(self, batch: Batch, owners: Mapping[str, Application], undone_removals: Collection[tuple[str, str]]) -> None:
        self._batch = batch
        self._connection = batch.connection
        self._signer = batch.connection.signer
        self._kind: EntryKind = "mapping" if batch.table is MAPPINGS else "config"
        self._owners = owners
        self._undone_removals = undone_removals
        self._plans: dict[RowId, RowPlan] = {}
        self._released: list[tuple[str, str]] = []

    def run(self) -> None:
        batch = self._batch
        for row in list(batch.found):
            self._plan(row)
        for name in {row.key[0] for row in self._plans} if batch.table is MAPPINGS else ():
            if name in self._owners and requires_unique_external_ids(self._owners[name].type):
                self._plan_accounts(name)
        for row, plan in self._plans.items():
            if not batch.is_skipped(row):
                unknown = sorted(self._find_unknown_fields(row, plan)) if plan.verdict == "restored" else []
                remark = f" (its application has no field {', '.join(unknown)}, so only the history has that value)"
                batch.report.note_plan(row, plan, batch.losses[row], remark if unknown else "")
        if batch.author is not None:
            self._write(batch.author)

    def _plan(self, row: RowId) -> None:
        batch, owner = self._batch, self._owners.get(row.key[0])
        found, losses = batch.found[row], batch.losses[row]
        is_own_kind = owner is not None and supports_mappings(owner.type) == (batch.table is MAPPINGS)
        if batch.choices[row] == "restore":
            undecided = [each for each in losses if each.status == "open"]
            if batch.table is CONFIGS and found.flaw is None and undecided and is_forked(found, undecided):
                batch.leave_open(row, _FORKED)
                return
            if any(each.state.row and not (is_own_kind and owner and each.state.identity == owner.identity) for each in losses):
                batch.keep(row, "the database does not have its application")
            elif owner is not None and (unknown := _find_fields_without_place(owner, losses[-1].state)):
                batch.keep(row, f"its application has no field {', '.join(unknown)}, and no history to keep that value")
        stored = found.stored and erase_destroyed(row, found.stored, self._signer.decisions)
        self._plans[row] = plan_row(row, found._replace(stored=stored), losses, batch.choices[row])

    def _plan_accounts(self, application: str) -> None:
        """An account belongs to one principal. Its present owner gives it up if that has a lost change too."""
        batch = self._batch
        wanted = {
            row: find_account(each.current) for row, each in self._plans.items() if row.key[0] == application and each.current
        }
        present = read_account_owners(self._connection, application, set(wanted.values()))
        others = [RowId(MAPPINGS.name, (application, each)) for each in present.values()]
        moving = {row.key[1] for row in (*list_open_rows(self._connection, MAPPINGS, others), *batch.found)}
        taken: set[str] = set()
        # The lost rows come first, because they are the later changes.
        for row, account in sorted(wanted.items(), key=lambda each: self._plans[each[0]].verdict != "restored"):
            plan, holder = self._plans[row], present.get(account, row.key[1])
            is_lost = plan.current is not batch.found[row].stored
            if account not in taken and (holder == row.key[1] or (is_lost and holder in moving)):
                taken.add(account)
                self._released += [(application, holder)] if is_lost else []
                self._plans[row] = plan._replace(older=[each for each in plan.older if find_account(each) == account])
            elif is_lost:
                batch.keep(row, f"{account} is the account of another principal now")
                self._plans[row] = plan_row(row, batch.found[row], batch.losses[row], "keep")._replace(disables=True)
            else:
                batch.report.note("skipped", row, f": {account} is the account of another principal now, so it stays deleted")
                self._plans[row] = RowPlan(plan.verdict, None)
        for row, plan in self._plans.items():
            self._plans[row] = plan if plan.current or row.key[0] != application else plan._replace(older=())

    def _find_unknown_fields(self, row: RowId, plan: RowPlan) -> set[str]:
        """The fields whose values must move into the history. With a new signature, those of a removed field would count again."""
        if plan.current is None or row.key[0] not in self._owners:
            return set()
        removed = self._signer.decisions.find_removed_fields(row.key[0], plan.current.fields, plan.current.stamp)
        if plan.verdict == "given up":
            return {each for each in removed if (row.key[0], each) not in self._undone_removals}
        return set(plan.current.fields) - {each.name for each in self._owners[row.key[0]].fields} | removed

    def _write(self, author: Author) -> None:
        batch, plans = self._batch, {row: each for row, each in self._plans.items() if row.key[0] in self._owners}
        release_accounts(self._connection, self._released)
        self._write_steps(plans, author)
        unsigned = set()
        for row, plan in plans.items():
            owner, stored, unknown = self._owners[row.key[0]], batch.found[row].stored, self._find_unknown_fields(row, plan)
            if plan.current is None and (plan.older or (stored is not None and stored.row is not None)):
                delete_entries(self._connection, self._kind, owner, {row.key[1]: None}, author)
            elif unknown:
                delete_fields(self._connection, self._kind, owner, [row.key[1]], unknown, author)
            if plan.current is not None and (unknown or _must_disable(plan) or batch.needs_new_stamp(row, plan.current)):
                unsigned.add(row)
        self._sign_anew(unsigned)
        for application, name in {(row.key[0], row.key[1].removesuffix(PENDING_SUFFIX)) for row in plans if row.table == "config"}:
            _fit_pending_value(self._connection, self._owners[application], name, author)

    def _write_steps(self, plans: Mapping[RowId, RowPlan], author: Author) -> None:
        """Each row keeps its stamp and its author."""
        steps = {row: self._list_steps(row, plan, author) for row, plan in plans.items()}
        newest = read_newest_versions(self._connection, self._kind, [(row.key[0], row.key[1]) for row in plans]) if plans else {}
        for number, states in enumerate(itertools.zip_longest(*steps.values())):  # a statement changes a row only once
            written, writes = {row: state for row, state in zip(steps, states, strict=True) if state is not None}, []
            for row, state in written.items():
                highest = max(newest[row.key[0], row.key[1]]) + len(plans[row].older)
                room = self._owners[row.key[0]].history.versions - len(steps[row]) - 1
                lowest = choose_version(state.version, highest, room)
                writes.append(self._entry_write(row, state, lowest if len(steps[row]) - 1 == number else 0))
            self._signer.copy_rows({row: state.stamp for row, state in written.items()})
            write_entries(self._connection, self._kind, writes, ApplicationCache())

    def _list_steps(self, row: RowId, plan: RowPlan, author: Author) -> list[RowState]:
        current, steps = plan.current, list(plan.older)
        if current is not None and (steps or current is not self._batch.found[row].stored):
            steps.append(current)
        if current is not None and current.row is not None and _must_disable(plan):
            disabled = SignedRow(current.row.columns | {"disabled_by_administrator": True}, current.row.values)
            steps.append(current._replace(row=disabled, author=author, version=0))
        return steps

    def _entry_write(self, row: RowId, state: RowState, lowest: int) -> EntryWrite:
        table, keyring = self._batch.table, self._signer.keyring
        assert keyring is not None and state.row is not None and table.values is not None  # noqa: S101  it has checked the row
        plaintexts = self._signer.decrypt_values(table, *state.row)
        envelopes = {
            field: keyring.encrypt(table.values.place(row.key[0], row.key[1], field), value, os.urandom)
            for (field, _unused), value in plaintexts.items()
        }
        notes, is_new = parse_notes(state.row.columns.get("notes")), state.version == 0
        return EntryWrite(
            application=row.key[0],
            name=row.key[1],
            envelopes=envelopes,
            options=WriteOptions(notes=notes, activated=notes.activated, lowest=lowest),
            context=WriteContext(
                key_id=keyring.current.id,
                author=state.author if is_new else find_author(state),
                now=self._signer.state.host.utc_now() if is_new else from_microseconds(state.updated_at),
            ),
            attributes={name: state.row.columns[name] for name in table.signed_columns},
        )

    def _sign_anew(self, rows: Collection[RowId]) -> None:
        """This makes no new version."""
        table, changes = self._batch.table, RowChanges()
        self._signer.copy_rows({})
        for row, (columns, values) in read_signed_rows(self._connection, table, rows).items() if rows else ():
            plan = self._plans[row]
            if plan.current is None or self._signer.inspect(table, columns, values).signature is None:
                continue
            notes = {}
            if table is CONFIGS:
                first_stamp = plan.current.stamp if plan.verdict == "missing" else 0
                notes = note_columns(replace(parse_notes(columns["notes"]), first_stamp=first_stamp), columns["noted_version"])
            self._signer.set_origin(row, RowOrigin(plan.current.author))
            changes.put(table.table, self._signer.sign(table, columns | notes, columns, values))
            changes.announce(Change(self._kind, *row.key))
        changes.send(self._connection)


def _find_fields_without_place(owner: Application, state: RowState) -> list[str]:
    has_history = owner.history.versions > 1 and owner.history.days > 0
    return [] if has_history else sorted(state.fields - {each.name for each in owner.fields})


def _must_disable(plan: RowPlan) -> bool:
    columns = plan.current.row.columns if plan.current is not None and plan.current.row is not None else None
    return plan.disables and columns is not None and not columns["disabled_by_administrator"]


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
    is_staged_later = as_utc(staged.row["updated_at"]) >= as_utc(current.row["updated_at"])
    if (base := adjust_base(pending.base, current.version, is_staged_later=is_staged_later)) != pending.base:
        columns = note_columns(replace(notes, pending=replace(pending, base=base)), staged.row["noted_version"])
        connection.execute(update(t.config).filter_by(application=application.name, name=name + PENDING_SUFFIX).values(columns))
        announce_changes(connection, Change("config", application.name, name + PENDING_SUFFIX))


def destroy_again(
    connection: SigningConnection, application_name: str, name: str, author: Author | None
) -> tuple[Entry, list[int]]:
    """Destroy the versions that somebody had destroyed and a restore has brought back, and return their numbers.

    Without `author`, this only finds them. The current version stays if `keep` of release 0.5.0 has accepted it.
    """
    connection.signer.copy_rows({})
    decisions, application = connection.signer.decisions, next(iter(read_applications(connection, [application_name])), None)
    entry = Entry(application_name, "mapping" if application and supports_mappings(application.type) else "config", name)
    if application is None:
        return entry, []
    current, numbers = read_current_version(connection, entry), []
    for number, content in read_all_versions(connection, application, entry):
        if content is None:
            continue
        is_in_destroyed_entry = not current and decisions.has_withdrawn(
            DestroyedVersion(*entry.key, content.created_at), content.updated_at
        )
        if is_in_destroyed_entry or decisions.has_withdrawn(
            entry.name_version(content), decisions.generation if number == current else 0
        ):
            numbers.append(number)
    return entry, destroy_versions(connection, application, entry, numbers, author) if numbers and author else sorted(numbers)
