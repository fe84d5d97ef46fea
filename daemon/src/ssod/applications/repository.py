"""Reads and writes the definitions of applications in the SSO database."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from typing import Any

import msgspec
from sqlalchemy import Connection, Table, func, select

from ssod.access.repository import replace_by_lost
from ssod.applications.batch_delete import (
    DELETION_BATCH_ROWS,
    DeletionCursor,
    batch_size_for,
    delete_data_at_once,
    delete_data_batch,
    exceeds_one_batch,
)
from ssod.applications.definition_writer import (
    add_definition,
    add_grant_deletions,
    changed_properties,
    find_used_names,
    insert_applications,
    record_replacement,
    replace_definitions,
)
from ssod.core.history import UNKNOWN_AUTHOR, Author
from ssod.core.lost_rows import Loss, held_error, lost_row_error
from ssod.core.rights import RowId
from ssod.db import schema as t
from ssod.db.applications import (
    DELETING_FIELD_PREFIX,
    application_from_row,
    application_to_row,
    read_applications,
    without_withdrawn_rights,
)
from ssod.db.changes import Change, announce_changes
from ssod.db.database import Database, Repository
from ssod.db.environment import lock_environment
from ssod.db.history import EntryChange, HistoryWriter, read_next_history_time, write_action
from ssod.db.lost_changes import write_losses
from ssod.db.lost_reads import LostRow, find_lost
from ssod.db.pagination import index_scan_transaction
from ssod.db.records import ALL_DATA_MARKER, Application, ApplicationUsage, ApplicationUsageCounts
from ssod.db.signing.connection import SigningConnection
from ssod.db.signing.rows import delete_signed_rows
from ssod.db.signing.signer import RowOrigin
from ssod.db.signing.tables import APPLICATIONS
from ssod.errors import ApplicationInUse, ApplicationNotFound, VersionConflict
from ssod.schemas.applications import Field


def _read_application_row(connection: Connection, name: str, *, lock: bool = False) -> Any:
    statement = select(t.application).where(t.application.c.name == name)
    # Compare the name again: the database could answer with another application, which has a valid signature.
    return next(
        (row for row in connection.execute(statement.with_for_update() if lock else statement).all() if row.name == name), None
    )


def _require_application_row(connection: Connection, name: str) -> Any:
    row = _read_application_row(connection, name)
    if row is None:
        raise ApplicationNotFound(f"there is no application {name!r}")
    return row


def _find_lost_definition(connection: SigningConnection, name: str, row: Any) -> LostRow | None:
    row_id = RowId(APPLICATIONS.name, (name,))
    return find_lost(connection, APPLICATIONS, {row_id: row and (row._mapping, {})}).get(row_id)


def require_expected_version(label: str, actual: int, expected: int | None) -> None:
    if expected is not None and actual != expected:
        raise VersionConflict(
            f"{label} is at version {actual}, and version {expected} was expected",
            next_step="read it again and repeat the change",
        )


def removed_fields(before: Application, desired: Application) -> list[str]:
    return sorted({field.name for field in before.fields} - {field.name for field in desired.fields})


def _fields_to_delete(before: Application, desired: Application) -> set[str]:
    """The fields whose data this change removes, and those whose data is already being deleted. ALL_DATA_MARKER means all data."""
    everything = {ALL_DATA_MARKER} if before.type != desired.type else set()
    return everything | set(removed_fields(before, desired)) | set(before.deleting)


def require_empty_application(name: str, counts: ApplicationUsageCounts) -> None:
    """Raises ApplicationInUse if the application has data. Grants to systemd units do not count as data."""
    if counts.configs or counts.mappings:
        raise ApplicationInUse(
            f"application {name} has {counts.configs} configurations and {counts.mappings} mappings",
            next_step="delete those first, or confirm their loss: `--with-data` with ssoctl, `data_loss: accept` in Ansible",
        )


def count_application_data(connection: Connection, name: str, fields: Iterable[str]) -> ApplicationUsage:
    def count(table: Table, field: str | None = None) -> int:
        statement = select(func.count()).select_from(table).where(table.c.application == name)
        if field is not None:
            statement = statement.where(table.c.field == field)
        return connection.execute(statement).scalar_one()

    return ApplicationUsage(
        ApplicationUsageCounts(count(t.config), count(t.mapping), count(t.unit_credential)),
        {
            field: ApplicationUsageCounts(
                count(t.config_value, field), count(t.mapping_value, field), count(t.unit_credential, field)
            )
            for field in fields
        },
    )


def _require_expected_usage(connection: Connection, name: str, deleting: set[str], expected: ApplicationUsage | None) -> None:
    if expected is not None and count_application_data(connection, name, sorted(deleting - {ALL_DATA_MARKER})) != expected:
        raise VersionConflict(
            f"the data of application {name} was changed meanwhile", next_step="look at the plan again and repeat the change"
        )


def _mark_data_for_deletion(history: HistoryWriter, application: Application, old: Any, deleting: Collection[str]) -> None:
    """Mark the data in `deleting` for deletion. From the end of this transaction on, nobody can read this data, or add to it."""
    fields = [
        msgspec.structs.replace(field, name=DELETING_FIELD_PREFIX + field.name) if field.name in deleting else field
        for field in application.fields
    ]
    if ALL_DATA_MARKER in deleting:
        fields.append(Field(DELETING_FIELD_PREFIX))
    add_definition(history, application._replace(fields=tuple(fields)), old._mapping)
    history.rows.send(history.connection)


def _is_recorded_as_deleted(connection: Connection, name: str) -> bool:
    newest = select(t.history.c.action).filter_by(application=name, kind="application", name=name)
    action: str | None = connection.scalar(newest.order_by(t.history.c.version.desc(), t.history.c.at.desc()).limit(1))
    return action == "delete"


class ApplicationRepository(Repository):
    def __init__(self, database: Database, batch_size: int = DELETION_BATCH_ROWS) -> None:
        """One transaction deletes at most `batch_size` rows of an application."""
        super().__init__(database)
        self._batch_size = batch_size

    def list_all(self) -> list[Application]:
        with self._database.read_only_connection() as connection:
            return read_applications(connection)

    def get(self, name: str) -> Application:
        with self._database.read_only_connection() as connection:
            return application_from_row(connection, _require_application_row(connection, name))

    def find_newest(self, name: str) -> Application | None:
        """What a change of this application replaces: the one that readers get, with the number of the stored version."""
        with self._database.read_only_connection() as connection:
            row = _read_application_row(connection, name)
            lost = _find_lost_definition(connection, name, row)
            stored = None if row is None else application_from_row(connection, row)
            served = stored if lost is None else replace_by_lost(connection.signer, stored, row and row._mapping, lost.served)
            return served if lost is None or served is None else served._replace(version=row.version if row else 0, deleting=())

    def take_away(self, desired: Application, author: Author) -> Application:
        """Like `put` for a held application, from which `desired` only takes rights away.

        If its definition is lost, this becomes another lost change, so that people can still choose the database's one.
        """
        with self._database.write_transaction() as connection:
            signer, row = connection.signer, _read_application_row(connection, desired.name, lock=True)
            signer.require_keyring()
            signer.may_change_held = True
            lost, row_id = _find_lost_definition(connection, desired.name, row), RowId(APPLICATIONS.name, (desired.name,))
            if lost is None:
                require_expected_version(f"application {desired.name}", 0 if row is None else row.version, desired.version)
                return replace_definitions(connection, [desired], author)[0]
            if lost.served is None or lost.served.row is None:
                raise lost_row_error(row_id)
            columns = lost.served.row.columns
            withdrawn = APPLICATIONS.rights_of(columns) - APPLICATIONS.rights_of(application_to_row(desired, desired.version))
            signer.set_origin(row_id, RowOrigin(author, lost.served.identity))
            signer.sign(APPLICATIONS, without_withdrawn_rights(columns, withdrawn) or columns, columns)
            write_losses(connection, {row_id: [Loss(signer.changes.pop(row_id))]})
            return desired

    def is_deleted(self, name: str) -> bool:
        """Whether an application had this name, and is deleted. An interrupted deletion counts."""
        with self._database.read_only_connection() as connection:
            if _read_application_row(connection, name) is None:
                return bool(find_used_names(connection, [name]))
            return _is_recorded_as_deleted(connection, name)

    def count_data(self, name: str, fields: Iterable[str] = ()) -> ApplicationUsage:
        with self._database.read_only_connection() as connection:
            return count_application_data(connection, name, fields)

    def has_old_values(self, name: str) -> bool:
        old = select(t.old_version.c.version).filter_by(application=name).where(t.old_version.c.kind > "application")
        return bool(self._database.fetch_all(old.limit(1)))

    def put(
        self,
        desired: Application,
        if_version: int | None,
        expected: ApplicationUsage | None = None,
        cleared: Collection[str] = (),
        *,
        author: Author = UNKNOWN_AUTHOR,
        restored: int | None = None,
    ) -> Application:
        """Create or replace an application. If the stored application is the same already, change nothing. `desired.version` is
        ignored. `restored` is the old version that `desired` comes from.

        This deletes the data that the new application cannot have: the values of removed fields, or all data if the type changes.
        `expected` is how much of this data there was when the caller planned the change. If the amount is different now, raises
        VersionConflict.

        If there is much data to delete, `put` only marks it, changes nothing else, and returns the application, whose `deleting`
        names the marked data. The caller must then delete this data with `delete_batch`, and call `put` again with these names in
        `cleared`, and with the returned version.
        """
        with self._database.write_transaction() as connection:
            connection.signer.require_keyring()
            row = _read_application_row(connection, desired.name, lock=True)
            require_expected_version(f"application {desired.name}", 0 if row is None else row.version, if_version)
            if _find_lost_definition(connection, desired.name, row) is not None:
                raise held_error([desired.name])
            if row is None:
                return insert_applications(connection, [desired], author, restored)[0]
            before = application_from_row(connection, row)
            if before.identity is not None:
                desired = desired._replace(created_at=before.created_at)
            if before._replace(version=0) == desired._replace(version=0):
                return before
            history, deleting = HistoryWriter(connection, author), _fields_to_delete(before, desired)
            has_data_to_delete = not deleting <= set(cleared) & set(before.deleting)
            if has_data_to_delete and exceeds_one_batch(connection, before, self._batch_size):
                if deleting != set(before.deleting):
                    change = EntryChange(name=desired.name, action="change", fields=["data"])
                    before = before._replace(version=record_replacement(history, before, change, deleting))
                    _mark_data_for_deletion(history, before, row, deleting)
                return before._replace(deleting=tuple(sorted(deleting)))
            if has_data_to_delete and not before.deleting:
                _require_expected_usage(connection, before.name, deleting, expected)
            change = EntryChange(
                name=desired.name,
                action=write_action(row.version, restored),
                fields=changed_properties(before, desired),
                restored=restored,
            )
            desired = desired._replace(version=record_replacement(history, before, change, deleting))
            history.rows.send(connection)
            if has_data_to_delete:
                delete_data_at_once(connection, before, deleting, author, self._batch_size)
            if before.identity is None and not restored:  # the row may claim to be an earlier application
                desired = desired._replace(created_at=read_next_history_time(connection))
            add_definition(history, desired, row._mapping)
            history.rows.send(connection)
            return desired

    def delete_batch(
        self, name: str, after: DeletionCursor, author: Author = UNKNOWN_AUTHOR, *, divisor: int = 1
    ) -> DeletionCursor | None:
        """Delete the next part of the data that is marked for deletion. Returns the value of `after` for the next call, or None
        when all of the data is deleted. `divisor` makes the part smaller.
        """
        with index_scan_transaction(self._database) as connection:
            if not any(ALL_DATA_MARKER in each.deleting for each in read_applications(connection, [name])):
                lock_environment(connection)  # others still write to the fields that stay
            # Lock the row. Otherwise, another server could finish the deletion and add new data, which would be deleted here.
            row = _read_application_row(connection, name, lock=True)
            application = None if row is None else application_from_row(connection, row)
            if application is None or not application.deleting:
                return None
            batch_size = max(1, batch_size_for(application, self._batch_size) // divisor)
            return delete_data_batch(connection, application, application.deleting, author, after, batch_size)

    def delete(self, name: str, *, with_data: bool, resume: bool = False, author: Author = UNKNOWN_AUTHOR) -> bool:
        """Delete an application with its data, and return True. If there is much data, only mark it, and return False. The caller
        must then delete the marked data with `delete_batch`, and call `delete` again with `resume`.

        Raises ApplicationNotFound, and ApplicationInUse if there is data and `with_data` is False.
        """
        with self._database.write_transaction() as connection:
            if resume and not any(ALL_DATA_MARKER in each.deleting for each in read_applications(connection, [name])):
                return True  # another server has finished the deletion. If the application exists, it is a new one
            row = _require_application_row(connection, name)
            application = application_from_row(connection, row)
            if not with_data:
                require_empty_application(name, count_application_data(connection, name, ()).all)
            history = HistoryWriter(connection, author)
            if ALL_DATA_MARKER in application.deleting and _is_recorded_as_deleted(connection, name):
                add_grant_deletions(history, name, {ALL_DATA_MARKER})
            else:
                record_replacement(history, application, EntryChange(name=name, action="delete"), {ALL_DATA_MARKER})
            if exceeds_one_batch(connection, application, self._batch_size):
                _mark_data_for_deletion(history, application, row, {ALL_DATA_MARKER})
                return False
            history.rows.send(connection)
            delete_data_at_once(connection, application, {ALL_DATA_MARKER}, author, self._batch_size)
            delete_signed_rows(connection, APPLICATIONS, t.application.c.name == name)
            announce_changes(connection, Change("application", name))
            return True
