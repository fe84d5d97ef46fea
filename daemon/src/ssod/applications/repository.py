"""Reads and writes the definitions of applications in the SSO database."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from typing import Any

import msgspec
from sqlalchemy import Connection, Table, func, insert, select, update

from ssod.applications.batch_delete import (
    DELETION_BATCH_ROWS,
    DeletionCursor,
    delete_data_at_once,
    delete_data_batch,
    exceeds_one_batch,
)
from ssod.core.crypto.old_version import VersionContent
from ssod.core.history import UNKNOWN_AUTHOR, Author
from ssod.db import schema as t
from ssod.db.applications import DELETING_FIELD_PREFIX, application_from_row, application_to_row, read_applications
from ssod.db.changes import APPLICATION_CHANGE_KINDS, Change, announce_changes
from ssod.db.database import Database, Repository
from ssod.db.environment import lock_environment
from ssod.db.history import EntryChange, HistoryWriter, read_next_history_time, write_action
from ssod.db.pagination import index_scan_transaction
from ssod.db.records import ALL_DATA_MARKER, Application, ApplicationUsage, ApplicationUsageCounts
from ssod.db.signing.connection import SigningConnection
from ssod.db.signing.rows import delete_signed_rows
from ssod.db.signing.tables import APPLICATIONS, UNIT_GRANTS
from ssod.errors import ApplicationInUse, ApplicationNotFound, InvalidValue, StaleMasterSecret, VersionConflict
from ssod.schemas.applications import ApplicationType, Field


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


def read_live_application(connection: SigningConnection, name: str) -> Application:
    """The application without the fields that are being deleted. Raises ApplicationNotFound."""
    found = next(iter(read_applications(connection, [name])), None)
    application = found.visible_to_callers if found else None
    if application is None:
        raise ApplicationNotFound(f"there is no application {name!r}")
    return application


def require_expected_version(label: str, actual: int, expected: int | None) -> None:
    if expected is not None and actual != expected:
        raise VersionConflict(
            f"{label} is at version {actual}, and version {expected} was expected",
            next_step="read it again and repeat the change",
        )


def lock_and_require_current_key(connection: SigningConnection, key_id: bytes | None) -> None:
    """Lock the environment. Raises StaleMasterSecret if the values to write were encrypted with a secret that is no longer the
    current one. `key_id` is that secret, or None if there are no values.
    """
    current = lock_environment(connection)
    if key_id is not None and current != key_id:
        raise StaleMasterSecret("the master secret was changed while these values were being encrypted", next_step="repeat it")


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


def require_declared_fields(application: Application, fields: Iterable[str]) -> None:
    name = application.name
    if unknown := sorted(set(fields) - {field.name for field in application.fields}):
        raise InvalidValue(
            f"application {name} has no field {', '.join(unknown)}",
            next_step=f"add the field to `fields` in the output of `ssoctl application show {name} --json`, and give that to"
            f" `ssoctl application put {name} FILE`",
        )


def require_config_store(application: Application) -> None:
    if application.type is not ApplicationType.CONFIG_STORE:
        raise InvalidValue(
            f"application {application.name} is of the type {application.type} and keeps no configuration",
            next_step="use an application of the type config_store",
        )


def _delete_grants(connection: SigningConnection, application: str, deleting: Collection[str]) -> list[tuple[str, str, str, str]]:
    """Delete the grants of the data in `deleting`. Returns those that counted."""
    if not deleting:
        return []
    signer, grants = connection.signer, t.unit_credential.c.application == application
    if ALL_DATA_MARKER not in deleting:
        grants &= t.unit_credential.c.field.in_(deleting)
    rows = connection.execute(select(t.unit_credential).where(grants)).all()
    valid = [(r.unit, r.credential, r.config, r.field) for r in rows if signer.check(UNIT_GRANTS, r._mapping).grants]
    delete_signed_rows(connection, UNIT_GRANTS, grants)
    announce_changes(connection, *(Change(kind, application) for kind in APPLICATION_CHANGE_KINDS))
    return valid


def _record_replacement(history: HistoryWriter, change: EntryChange, deleting: Collection[str]) -> int:
    """Keep the present definition, together with the grants that it loses. Returns the new version."""
    before, grants = history.application, _delete_grants(history.connection, history.application.name, deleting)
    content = VersionContent(before.type, before.created_at, attributes=application_to_row(before, before.version), grants=grants)
    (version,) = history.record(
        "application", [change._replace(current=before.version, content=None if before.rejected else content)]
    )
    return version


def _update_application(connection: SigningConnection, application: Application, old: Any) -> None:
    signed = connection.signer.sign(APPLICATIONS, application_to_row(application, application.version), old._mapping)
    connection.execute(update(t.application).where(t.application.c.name == application.name).values(signed))
    announce_changes(connection, Change("application", application.name))


def _mark_data_for_deletion(connection: SigningConnection, application: Application, old: Any, deleting: Collection[str]) -> None:
    """Mark the data in `deleting` for deletion. From the end of this transaction on, nobody can read this data, or add to it."""
    fields = [
        msgspec.structs.replace(field, name=DELETING_FIELD_PREFIX + field.name) if field.name in deleting else field
        for field in application.fields
    ]
    if ALL_DATA_MARKER in deleting:
        fields.append(Field(DELETING_FIELD_PREFIX))
    _update_application(connection, application._replace(fields=tuple(fields)), old)


def insert_application(
    connection: SigningConnection, application: Application, author: Author, change: EntryChange | None = None
) -> Application:
    """Create an application, and return it as stored. With `change`, it is a deleted one that comes back."""
    signer, name = connection.signer, application.name
    if change is None:
        has_history = connection.scalar(select(t.history.c.version).filter_by(application=name).limit(1)) is not None
        is_reused = has_history or signer.was_deleted(APPLICATIONS.row_id({"name": name}))
        application = application._replace(created_at=read_next_history_time(connection) if is_reused else 0)
    (version,) = HistoryWriter(connection, application, author).record("application", [change or EntryChange(name, "create")])
    connection.execute(insert(t.application).values(signer.sign(APPLICATIONS, application_to_row(application, version))))
    announce_changes(connection, Change("application", name))
    return application._replace(version=version)


def replace_definition(connection: SigningConnection, desired: Application, author: Author) -> Application:
    """Store a new version, and return it. The caller must have locked the environment, and checked that no data must go."""
    row = _require_application_row(connection, desired.name)
    before = application_from_row(connection, row)
    change = EntryChange(desired.name, "change", fields=changed_properties(before, desired))
    desired = desired._replace(version=_record_replacement(HistoryWriter(connection, before, author), change, ()))
    _update_application(connection, desired, row)
    return desired


def changed_properties(before: Application | None, after: Application) -> list[str]:
    names = ("description", "contact", "enabled", "type", "administrators", "users", "fields", "flags", "history")
    return [name for name in names if before is not None and getattr(before, name) != getattr(after, name)]


def _is_recorded_as_deleted(connection: Connection, name: str) -> bool:
    newest = select(t.history.c.action).filter_by(application=name, kind="application", name=name)
    return connection.scalar(newest.order_by(t.history.c.version.desc(), t.history.c.at.desc()).limit(1)) == "delete"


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
        with index_scan_transaction(self._database) as connection:
            lock_environment(connection)  # every write of a value locks this too, so none is added meanwhile
            connection.signer.require_keyring()
            row = _read_application_row(connection, desired.name, lock=True)
            require_expected_version(f"application {desired.name}", 0 if row is None else row.version, if_version)
            if row is None:
                undelete = EntryChange(desired.name, "undelete", restored=restored) if restored else None
                return insert_application(connection, desired, author, undelete)
            before = application_from_row(connection, row)
            if before._replace(version=0) == desired._replace(version=0):
                return before
            history, deleting = HistoryWriter(connection, before, author), _fields_to_delete(before, desired)
            has_data_to_delete = not deleting <= set(cleared) & set(before.deleting)
            if has_data_to_delete and exceeds_one_batch(connection, desired.name, self._batch_size):
                if deleting != set(before.deleting):
                    version = _record_replacement(history, EntryChange(desired.name, "change", fields=["data"]), deleting)
                    before = before._replace(version=version)
                    _mark_data_for_deletion(connection, before, row, deleting)
                return before._replace(deleting=tuple(sorted(deleting)))
            if has_data_to_delete and not before.deleting:
                _require_expected_usage(connection, before.name, deleting, expected)
            change = EntryChange(desired.name, write_action(row.version, restored), fields=changed_properties(before, desired))
            # If an earlier application with this name comes back, its values must not go to the units of the present one.
            revoked = {ALL_DATA_MARKER} if restored and desired.created_at != before.created_at else deleting
            desired = desired._replace(version=_record_replacement(history, change._replace(restored=restored), revoked))
            if has_data_to_delete:
                delete_data_at_once(history, deleting, self._batch_size)
            if before.rejected in {"unsigned", "altered"} and not restored:  # the row may claim to be an earlier application
                desired = desired._replace(created_at=read_next_history_time(connection))
            _update_application(connection, desired, row)
            return desired

    def delete_batch(self, name: str, after: DeletionCursor, author: Author = UNKNOWN_AUTHOR) -> DeletionCursor | None:
        """Delete the next part of the data that is marked for deletion. Returns the value of `after` for the next call, or None
        when all of the data is deleted.
        """
        with index_scan_transaction(self._database) as connection:
            if not any(ALL_DATA_MARKER in each.deleting for each in read_applications(connection, [name])):
                lock_environment(connection)  # others still write to the fields that stay
            # Lock the row. Otherwise, another server could finish the deletion and add new data, which would be deleted here.
            row = _read_application_row(connection, name, lock=True)
            application = None if row is None else application_from_row(connection, row)
            if application is None or not application.deleting:
                return None
            return delete_data_batch(HistoryWriter(connection, application, author), application.deleting, after, self._batch_size)

    def delete(self, name: str, *, with_data: bool, resume: bool = False, author: Author = UNKNOWN_AUTHOR) -> bool:
        """Delete an application with its data, and return True. If there is much data, only mark it, and return False. The caller
        must then delete the marked data with `delete_batch`, and call `delete` again with `resume`.

        Raises ApplicationNotFound, and ApplicationInUse if there is data and `with_data` is False.
        """
        with index_scan_transaction(self._database) as connection:
            lock_environment(connection)  # every write of a value locks this too, so none is added meanwhile
            if resume and not any(ALL_DATA_MARKER in each.deleting for each in read_applications(connection, [name])):
                return True  # another server has finished the deletion. If the application exists, it is a new one
            row = _require_application_row(connection, name)
            application = application_from_row(connection, row)
            if not with_data:
                require_empty_application(name, count_application_data(connection, name, ()).all)
            history = HistoryWriter(connection, application, author)
            if ALL_DATA_MARKER in application.deleting and _is_recorded_as_deleted(connection, name):
                _delete_grants(connection, name, {ALL_DATA_MARKER})
            else:
                _record_replacement(history, EntryChange(name, "delete"), {ALL_DATA_MARKER})
            if exceeds_one_batch(connection, name, self._batch_size):
                _mark_data_for_deletion(connection, application, row, {ALL_DATA_MARKER})
                return False
            delete_data_at_once(history, {ALL_DATA_MARKER}, self._batch_size)
            delete_signed_rows(connection, APPLICATIONS, t.application.c.name == name)
            announce_changes(connection, Change("application", name))
            return True
