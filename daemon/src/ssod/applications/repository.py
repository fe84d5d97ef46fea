"""Reads and writes applications and their configurations in the SSO database. Values go in and out encrypted."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from typing import Any

import msgspec
from sqlalchemy import Connection, Table, delete, func, insert, select, update

from ssod.applications.batch_delete import DELETION_BATCH_ROWS, DeletionCursor, delete_marked_data_batch, has_more_data_rows_than
from ssod.db import schema as t
from ssod.db.applications import DELETING_FIELD_PREFIX, application_from_row, read_applications
from ssod.db.changes import APPLICATION_CHANGE_KINDS, Change, announce_changes
from ssod.db.clock import as_utc
from ssod.db.database import Database, Repository
from ssod.db.environment import read_environment
from ssod.db.pagination import index_scan_transaction
from ssod.db.records import ALL_DATA_MARKER, Application, ApplicationUsage, ApplicationUsageCounts, ConfigEntry, ConfigRecord
from ssod.db.signing.rows import delete_signed_rows
from ssod.db.signing.signer import RowSigner, signer_of
from ssod.db.signing.tables import APPLICATIONS, CONFIGS, UNIT_GRANTS
from ssod.errors import ApplicationInUse, ApplicationNotFound, ConfigNotFound, InvalidValue, StaleMasterSecret, VersionConflict
from ssod.schemas.applications import ApplicationType, Field


def application_to_row(application: Application, version: int) -> dict[str, Any]:
    return {
        "name": application.name,
        "description": application.description,
        "contact": application.contact,
        "enabled": application.enabled,
        "administrators": list(application.administrators),
        "users": list(application.users),
        "fields": msgspec.to_builtins(application.fields),
        "version": version,
        "type": application.type,
        "flags": msgspec.to_builtins(application.flags),
    }


def _update_application(connection: Connection, application: Application, old: Any) -> None:
    signed = signer_of(connection).sign(APPLICATIONS, application_to_row(application, application.version), old._mapping)
    connection.execute(update(t.application).where(t.application.c.name == application.name).values(signed))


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


def _mark_data_for_deletion(connection: Connection, application: Application, old: Any, deleting: Collection[str]) -> None:
    """Mark the data in `deleting` for deletion. From the end of this transaction on, nobody can read this data, or add to it."""
    fields = [
        msgspec.structs.replace(field, name=DELETING_FIELD_PREFIX + field.name) if field.name in deleting else field
        for field in application.fields
    ]
    grants = t.unit_credential.c.application == application.name
    if ALL_DATA_MARKER in deleting:
        fields.append(Field(DELETING_FIELD_PREFIX))
    else:
        grants &= t.unit_credential.c.field.in_(deleting)
    delete_signed_rows(connection, UNIT_GRANTS, grants)
    _update_application(connection, application._replace(fields=tuple(fields)), old)
    announce_changes(
        connection, *(Change(kind, application.name) for kind in APPLICATION_CHANGE_KINDS), Change("application", application.name)
    )


def read_live_application(connection: Connection, name: str) -> Application:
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


def lock_and_require_current_key(connection: Connection, key_id: bytes | None) -> None:
    """Lock the environment. Raises StaleMasterSecret if the values to write were encrypted with a secret that is no longer the
    current one. `key_id` is that secret, or None if there are no values.
    """
    current = read_environment(connection, lock=True).current_key_id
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


def _count_application_data(connection: Connection, name: str, fields: Iterable[str]) -> ApplicationUsage:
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


def _delete_application_data(connection: Connection, name: str) -> None:
    for table in (t.config_value, t.config, t.mapping_value, t.mapping):
        connection.execute(delete(table).where(table.c.application == name))
    delete_signed_rows(connection, UNIT_GRANTS, t.unit_credential.c.application == name)
    announce_changes(connection, *(Change(kind, name) for kind in APPLICATION_CHANGE_KINDS))


def _delete_field_values(connection: Connection, name: str, fields: list[str]) -> None:
    """Delete the values of these fields. Each configuration or mapping that loses a value gets a new version, so that servers read
    it again.
    """
    for table, values, key in ((t.config, t.config_value, "name"), (t.mapping, t.mapping_value, "principal")):
        affected = (values.c.application == name) & values.c.field.in_(fields)
        connection.execute(
            update(table)
            .where(table.c.application == name, table.c[key].in_(select(values.c[key]).where(affected)))
            .values(version=table.c.version + 1)
        )
        connection.execute(delete(values).where(affected))
    delete_signed_rows(connection, UNIT_GRANTS, t.unit_credential.c.application == name, t.unit_credential.c.field.in_(fields))
    announce_changes(connection, *(Change(kind, name) for kind in APPLICATION_CHANGE_KINDS))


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


def _config_not_found_error(application: str, name: str) -> ConfigNotFound:
    return ConfigNotFound(
        f"application {application} has no configuration {name!r}",
        next_step=f"list those that exist with `ssoctl config list {application}`",
    )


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
            return _count_application_data(connection, name, fields)

    def put(
        self, desired: Application, if_version: int | None, expected: ApplicationUsage | None = None, cleared: Collection[str] = ()
    ) -> Application:
        """Create or replace an application. If the stored application is the same already, change nothing. `wanted.version` is
        ignored.

        This deletes the data that the new application cannot have: the values of removed fields, or all data if the type changes.
        `expected` is how much of this data there was when the caller planned the change. If the amount is different now, raises
        VersionConflict.

        If there is much data to delete, `put` only marks it, changes nothing else, and returns the application, whose `deleting`
        names the marked data. The caller must then delete this data with `delete_batch`, and call `put` again with these names in
        `cleared`.
        """
        with index_scan_transaction(self._database) as connection:
            read_environment(connection, lock=True)  # `put_config` locks this too, so no value is added meanwhile
            signer_of(connection).require_keyring()
            row = _read_application_row(connection, desired.name, lock=True)
            found = 0 if row is None else row.version
            require_expected_version(f"application {desired.name}", found, if_version)
            before = None if row is None else application_from_row(connection, row)
            if before is not None and before._replace(version=0) == desired._replace(version=0):
                return before
            deleting = _fields_to_delete(before, desired) if before else set()
            if before is not None and not deleting <= set(cleared) & set(before.deleting):
                if has_more_data_rows_than(connection, desired.name, self._batch_size):
                    _mark_data_for_deletion(connection, before, row, deleting)
                    return before._replace(deleting=tuple(sorted(deleting)))
                self._delete_obsolete_data(connection, before, deleting, expected)
            if row is None:
                signed = signer_of(connection).sign(APPLICATIONS, application_to_row(desired, 1))
                connection.execute(insert(t.application).values(signed))
            else:
                _update_application(connection, desired._replace(version=found + 1), row)
            announce_changes(connection, Change("application", desired.name))
            return desired._replace(version=found + 1)

    @staticmethod
    def _delete_obsolete_data(
        connection: Connection, before: Application, deleting: set[str], expected: ApplicationUsage | None
    ) -> None:
        removed = sorted(deleting - {ALL_DATA_MARKER})
        if expected is not None and not before.deleting and _count_application_data(connection, before.name, removed) != expected:
            raise VersionConflict(
                f"the data of application {before.name} was changed meanwhile",
                next_step="look at the plan again and repeat the change",
            )
        if ALL_DATA_MARKER in deleting:
            _delete_application_data(connection, before.name)
        else:
            _delete_field_values(connection, before.name, removed)

    def delete_batch(self, name: str, after: DeletionCursor) -> DeletionCursor | None:
        """Delete the next part of the data that is marked for deletion. Returns the value of `after` for the next call, or None
        when all of the data is deleted.
        """
        with index_scan_transaction(self._database) as connection:
            # Lock the row. Otherwise, another server could finish the deletion and add new data, which would be deleted here.
            row = _read_application_row(connection, name, lock=True)
            application = None if row is None else application_from_row(connection, row)
            if application is None or not application.deleting:
                return None
            return delete_marked_data_batch(connection, application, after, self._batch_size)

    def delete(self, name: str, *, with_data: bool, resume: bool = False) -> bool:
        """Delete an application with its data, and return True. If there is much data, only mark it, and return False. The caller
        must then delete the marked data with `delete_batch`, and call `delete` again with `resume`.

        Raises ApplicationNotFound, and ApplicationInUse if there is data and `with_data` is False.
        """
        with index_scan_transaction(self._database) as connection:
            read_environment(connection, lock=True)  # `put_config` locks this too, so no configuration is added meanwhile
            if resume and not any(ALL_DATA_MARKER in each.deleting for each in read_applications(connection, [name])):
                return True  # another server has finished the deletion. If the application exists, it is a new one
            row = _require_application_row(connection, name)
            application = application_from_row(connection, row)
            if not with_data:
                require_empty_application(name, _count_application_data(connection, name, ()).all)
            if has_more_data_rows_than(connection, name, self._batch_size):
                _mark_data_for_deletion(connection, application, row, {ALL_DATA_MARKER})
                return False
            _delete_application_data(connection, name)
            delete_signed_rows(connection, APPLICATIONS, t.application.c.name == name)
            announce_changes(connection, Change("application", name))
            return True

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
            raise _config_not_found_error(application, name)
        envelopes = {row.field: row.envelope for row in rows if row.field is not None}
        record = ConfigRecord(application, name, rows[0].version, as_utc(rows[0].updated_at), envelopes)
        if not to_replace:
            signer.require(CONFIGS, rows[0]._mapping, envelopes)
        elif cause := signer.check_to_replace(CONFIGS, rows[0]._mapping, envelopes):
            return record._replace(envelopes={}, rejected=cause)
        return record

    def put_config(self, desired: ConfigRecord, key_id: bytes, if_version: int) -> int:
        """Store a configuration whose values were encrypted with the secret `key_id`, and return its new version.

        The same transaction checks that this secret is the current one (promise 6 in docs/internals/architecture.md).

        Raises StaleMasterSecret if the secret is not the current one, VersionConflict if the stored version is not `if_version`,
        and InvalidValue if the application cannot have these values.
        """
        with self._database.transaction() as connection:
            lock_and_require_current_key(connection, key_id)
            application = read_live_application(connection, desired.application)
            require_config_store(application)
            require_declared_fields(application, desired.envelopes)
            condition = (t.config.c.application == desired.application) & (t.config.c.name == desired.name)
            row = connection.execute(select(t.config).where(condition).with_for_update()).one_or_none()
            found = 0 if row is None else row.version
            require_expected_version(f"configuration {desired.application}/{desired.name}", found, if_version)
            key = {"application": desired.application, "name": desired.name}
            new = key | {"version": found + 1, "updated_at": desired.updated_at}
            signed = signer_of(connection).sign(CONFIGS, new, row._mapping if row is not None else None, desired.envelopes)
            connection.execute((insert(t.config) if row is None else update(t.config).where(condition)).values(signed))
            connection.execute(
                delete(t.config_value).where(
                    t.config_value.c.application == desired.application, t.config_value.c.name == desired.name
                )
            )
            if desired.envelopes:
                connection.execute(
                    insert(t.config_value),
                    [key | {"field": f, "key_id": key_id, "envelope": e} for f, e in desired.envelopes.items()],
                )
            announce_changes(connection, Change("config", desired.application, desired.name))
            return found + 1

    def delete_config(self, application: str, name: str) -> int:
        """Delete a configuration, and return its version. Raises ConfigNotFound."""
        with self._database.transaction() as connection:
            condition = (t.config.c.application == application) & (t.config.c.name == name)
            row = connection.execute(select(t.config).where(condition).with_for_update()).one_or_none()
            if row is None:
                raise _config_not_found_error(application, name)
            connection.execute(
                delete(t.config_value).where(t.config_value.c.application == application, t.config_value.c.name == name)
            )
            connection.execute(delete(t.config).where(condition))
            signer_of(connection).delete(CONFIGS, row._mapping)
            announce_changes(connection, Change("config", application, name))
            return int(row.version)
