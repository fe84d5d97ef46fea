"""Reads and writes applications and their configurations in the SSO database. Values are stored encrypted, and nothing here
decrypts them.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable
from datetime import datetime
from typing import Any

import msgspec
from sqlalchemy import Connection, Table, delete, func, insert, select, update

from ssod.applications.batch_delete import PART, Place, clear_part, has_more_than
from ssod.db import schema as t
from ssod.db.changes import DATA, Change, announce
from ssod.db.environment import Database, aware, read_environment
from ssod.db.pagination import by_index
from ssod.db.records import EVERYTHING, Application, ApplicationType, ConfigEntry, ConfigRecord, Field, Flags, Stored, Uses
from ssod.errors import ApplicationInUse, ApplicationNotFound, ConfigNotFound, InvalidValue, Refused, VersionConflict


class StaleKey(Refused):
    """A value was encrypted with a master secret that is no longer the current one. Get the new keyring, and encrypt the value
    again.
    """

    problem, title = "stale-epoch", "the master secret has changed meanwhile"


# While the data of a field is being deleted, the field's name has this prefix. If all data of the application is being deleted,
# there is also a field whose name is only the prefix. People cannot choose such names.
_LEAVING = "-"


def application_of(row: Any) -> Application:
    fields = msgspec.convert(row.fields, tuple[Field, ...])
    leaving = tuple(field.name.removeprefix(_LEAVING) for field in fields if field.name.startswith(_LEAVING))
    fields = tuple(msgspec.structs.replace(each, name=each.name.removeprefix(_LEAVING)) for each in fields)
    return Application(
        row.name,
        row.description,
        row.contact,
        row.enabled,
        tuple(row.administrators),
        tuple(row.users),
        tuple(field for field in fields if field.name != EVERYTHING),
        row.version,
        ApplicationType(row.type),
        msgspec.convert(row.flags, Flags),
        leaving,
    )


def values_of(application: Application, version: int) -> dict[str, Any]:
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


def _mark(connection: Connection, application: Application, leaving: Collection[str]) -> None:
    """Mark the data in `leaving` for deletion. From the end of this transaction on, nobody can read this data, or add to it."""
    fields = [
        msgspec.structs.replace(field, name=_LEAVING + field.name) if field.name in leaving else field
        for field in application.fields
    ]
    grants = t.unit_credential.c.application == application.name
    if EVERYTHING in leaving:
        fields.append(Field(_LEAVING))
    else:
        grants &= t.unit_credential.c.field.in_(leaving)
    connection.execute(delete(t.unit_credential).where(grants))
    connection.execute(
        update(t.application).where(t.application.c.name == application.name).values(fields=msgspec.to_builtins(fields))
    )
    announce(connection, *(Change(kind, application.name) for kind in DATA), Change("application", application.name))


def read_applications(connection: Connection, names: Collection[str] | None = None) -> list[Application]:
    wanted = select(t.application).order_by(t.application.c.name)
    if names is not None:
        wanted = wanted.where(t.application.c.name.in_(names))
    return [application_of(row) for row in connection.execute(wanted)]


def served(connection: Connection, name: str) -> Application:
    """The application without the fields that are being deleted. Raises ApplicationNotFound."""
    found = next(iter(read_applications(connection, [name])), None)
    application = found.served if found else None
    if application is None:
        raise ApplicationNotFound(f"there is no application {name!r}")
    return application


def removed_fields(before: Application, wanted: Application) -> list[str]:
    return sorted({field.name for field in before.fields} - {field.name for field in wanted.fields})


def _leaving(before: Application, wanted: Application) -> set[str]:
    """The fields whose data this change removes, and those whose data is already being deleted. EVERYTHING means all data."""
    everything = {EVERYTHING} if before.type != wanted.type else set()
    return everything | set(removed_fields(before, wanted)) | set(before.leaving)


def refuse_while_in_use(name: str, uses: Uses) -> None:
    """Raises ApplicationInUse if the application has data. Grants to systemd units do not count as data."""
    if uses.configs or uses.mappings:
        raise ApplicationInUse(
            f"application {name} has {uses.configs} configurations and {uses.mappings} mappings",
            next_step="delete those first, or confirm their loss: `--with-data` with ssoctl, `data_loss: accept` in Ansible",
        )


def _stored(connection: Connection, name: str, fields: Iterable[str]) -> Stored:
    def count(table: Table, field: str | None = None) -> int:
        statement = select(func.count()).select_from(table).where(table.c.application == name)
        if field is not None:
            statement = statement.where(table.c.field == field)
        return connection.execute(statement).scalar_one()

    return Stored(
        Uses(count(t.config), count(t.mapping), count(t.unit_credential)),
        {
            field: Uses(count(t.config_value, field), count(t.mapping_value, field), count(t.unit_credential, field))
            for field in fields
        },
    )


def _delete_data(connection: Connection, name: str) -> None:
    for table in (t.config_value, t.config, t.mapping_value, t.mapping, t.unit_credential):
        connection.execute(delete(table).where(table.c.application == name))
    announce(connection, *(Change(kind, name) for kind in DATA))


def _delete_fields(connection: Connection, name: str, fields: list[str]) -> None:
    """Delete the values of these fields. Each configuration or mapping that loses a value gets a new version, so that servers read
    it again.
    """
    for table, values, key in ((t.config, t.config_value, "name"), (t.mapping, t.mapping_value, "principal")):
        losing = (values.c.application == name) & values.c.field.in_(fields)
        connection.execute(
            update(table)
            .where(table.c.application == name, table.c[key].in_(select(values.c[key]).where(losing)))
            .values(version=table.c.version + 1)
        )
        connection.execute(delete(values).where(losing))
    connection.execute(
        delete(t.unit_credential).where(t.unit_credential.c.application == name, t.unit_credential.c.field.in_(fields))
    )
    announce(connection, *(Change(kind, name) for kind in DATA))


def add_field(application: str) -> str:
    return (
        f"add the field to `fields` in the output of `ssoctl application show {application} --json`, and give that to"
        f" `ssoctl application put {application} FILE`"
    )


def _check_kept(application: Application, wanted: ConfigRecord) -> None:
    if application.type is not ApplicationType.CONFIG_STORE:
        raise InvalidValue(
            f"application {application.name} is of the type {application.type} and keeps no configuration",
            next_step="put it into an application of the type config_store",
        )
    unknown = sorted(wanted.envelopes.keys() - {field.name for field in application.fields})
    if unknown:
        raise InvalidValue(
            f"application {application.name} has no field {', '.join(unknown)}",
            next_step=add_field(application.name),
        )


def _no_config(application: str, name: str) -> ConfigNotFound:
    return ConfigNotFound(
        f"application {application} has no configuration {name!r}",
        next_step=f"list those that exist with `ssoctl config list {application}`",
    )


def _check_version(what: str, found: int, expected: int | None) -> None:
    if expected is not None and found != expected:
        raise VersionConflict(
            f"{what} is at version {found}, and version {expected} was expected",
            next_step="read it again and repeat the change",
        )


class ApplicationRepository:
    def __init__(self, database: Database, part: int = PART) -> None:
        """One transaction deletes at most `part` rows of an application."""
        self._database = database
        self._part = part

    def all(self) -> list[Application]:
        with self._database.reads() as connection:
            return read_applications(connection)

    def find(self, name: str) -> Application:
        with self._database.reads() as connection:
            return self._find(connection, name)

    @staticmethod
    def _find(connection: Connection, name: str) -> Application:
        row = connection.execute(select(t.application).where(t.application.c.name == name)).one_or_none()
        if row is None:
            raise ApplicationNotFound(f"there is no application {name!r}")
        return application_of(row)

    def stored(self, name: str, fields: Iterable[str] = ()) -> Stored:
        with self._database.reads() as connection:
            return _stored(connection, name, fields)

    def put(
        self, wanted: Application, if_version: int | None, expected: Stored | None = None, cleared: Collection[str] = ()
    ) -> Application:
        """Create or replace an application. If the stored application is the same already, change nothing. `wanted.version` is
        ignored.

        This deletes the data that the new application cannot have: the values of removed fields, or all data if the type changes.
        `expected` is how much of this data there was when the caller planned the change. If the amount is different now, raises
        VersionConflict.

        If there is much data to delete, `put` only marks it, changes nothing else, and returns the application, whose `leaving`
        names the marked data. The caller must then delete this data with `clear`, and call `put` again with these names in
        `cleared`.
        """
        with by_index(self._database) as connection:
            read_environment(connection, lock=True)  # `put_config` locks this too, so no value is added meanwhile
            row = connection.execute(
                select(t.application).where(t.application.c.name == wanted.name).with_for_update()
            ).one_or_none()
            found = 0 if row is None else row.version
            _check_version(f"application {wanted.name}", found, if_version)
            before = None if row is None else application_of(row)
            if before is not None and before._replace(version=0) == wanted._replace(version=0):
                return before
            leaving = _leaving(before, wanted) if before else set()
            if before is not None and not leaving <= set(cleared) & set(before.leaving):
                if has_more_than(connection, wanted.name, self._part):
                    _mark(connection, before, leaving)
                    return before._replace(leaving=tuple(sorted(leaving)))
                self._make_room(connection, before, leaving, expected)
            values = values_of(wanted, found + 1)
            if row is None:
                connection.execute(insert(t.application).values(values))
            else:
                connection.execute(update(t.application).where(t.application.c.name == wanted.name).values(values))
            announce(connection, Change("application", wanted.name))
            return wanted._replace(version=found + 1)

    @staticmethod
    def _make_room(connection: Connection, before: Application, leaving: set[str], expected: Stored | None) -> None:
        gone = sorted(leaving - {EVERYTHING})
        if expected is not None and not before.leaving and _stored(connection, before.name, gone) != expected:
            raise VersionConflict(
                f"the data of application {before.name} was changed meanwhile",
                next_step="look at the plan again and repeat the change",
            )
        if EVERYTHING in leaving:
            _delete_data(connection, before.name)
        else:
            _delete_fields(connection, before.name, gone)

    def clear(self, name: str, after: Place) -> Place | None:
        """Delete the next part of the data that is marked for deletion. Returns the value of `after` for the next call, or None
        when all of the data is deleted.
        """
        with by_index(self._database) as connection:
            # Lock the row. Otherwise, another server could finish the deletion and add new data, which would be deleted here.
            row = connection.execute(select(t.application).where(t.application.c.name == name).with_for_update()).one_or_none()
            application = None if row is None else application_of(row)
            if application is None or not application.leaving:
                return None
            return clear_part(connection, application, after, self._part)

    def delete(self, name: str, *, with_data: bool, begun: bool = False) -> bool:
        """Delete an application with its data, and return True. If there is much data, only mark it, and return False. The caller
        must then delete the marked data with `clear`, and call `delete` again with `begun`.

        Raises ApplicationNotFound, and ApplicationInUse if there is data and `with_data` is False.
        """
        with by_index(self._database) as connection:
            read_environment(connection, lock=True)  # `put_config` locks this too, so no configuration is added meanwhile
            if begun and not any(EVERYTHING in each.leaving for each in read_applications(connection, [name])):
                return True  # another server has finished the deletion. If the application exists, it is a new one
            application = self._find(connection, name)
            if not with_data:
                refuse_while_in_use(name, _stored(connection, name, ()).all)
            if has_more_than(connection, name, self._part):
                _mark(connection, application, {EVERYTHING})
                return False
            _delete_data(connection, name)
            connection.execute(delete(t.application).where(t.application.c.name == name))
            announce(connection, Change("application", name))
            return True

    def configs(self, application: str) -> list[ConfigEntry]:
        with self._database.reads() as connection:
            fields: dict[str, list[str]] = {}
            for name, field in connection.execute(
                select(t.config_value.c.name, t.config_value.c.field)
                .where(t.config_value.c.application == application)
                .order_by(t.config_value.c.field)
            ):
                fields.setdefault(name, []).append(field)
            rows = connection.execute(select(t.config).where(t.config.c.application == application).order_by(t.config.c.name))
            return [ConfigEntry(r.name, r.version, aware(r.updated_at), tuple(fields.get(r.name, ()))) for r in rows]

    def config(self, application: str, name: str) -> ConfigRecord:
        """Read a configuration with its values, with a single request to the database. Raises ConfigNotFound."""
        config, value = t.config.c, t.config_value.c
        rows = self._database.rows(
            select(config.version, config.updated_at, value.field, value.envelope)
            .join_from(t.config, t.config_value, isouter=True)
            .where(config.application == application, config.name == name)
        )
        if not rows:
            raise _no_config(application, name)
        envelopes = {row.field: row.envelope for row in rows if row.field is not None}
        return ConfigRecord(application, name, rows[0].version, aware(rows[0].updated_at), envelopes)

    def put_config(self, wanted: ConfigRecord, key_id: bytes, if_version: int) -> int:
        """Store a configuration whose values were encrypted with the secret `key_id`, and return its new version.

        The same transaction checks that this secret is the current one (promise 6 in docs/architecture.md).

        Raises StaleKey if the secret is not the current one, VersionConflict if the stored version is not `if_version`, and
        InvalidValue if the application cannot have these values.
        """
        with self._database.transaction() as connection:
            current = read_environment(connection, lock=True).current_key_id
            if current != key_id:
                raise StaleKey("the master secret was changed while this value was being encrypted", next_step="repeat it")
            _check_kept(served(connection, wanted.application), wanted)
            here = (t.config.c.application == wanted.application) & (t.config.c.name == wanted.name)
            row = connection.execute(select(t.config).where(here).with_for_update()).one_or_none()
            found = 0 if row is None else row.version
            _check_version(f"configuration {wanted.application}/{wanted.name}", found, if_version)
            key = {"application": wanted.application, "name": wanted.name}
            stamp: dict[str, int | datetime] = {"version": found + 1, "updated_at": wanted.updated_at}
            if row is None:
                connection.execute(insert(t.config).values(**key, **stamp))
            else:
                connection.execute(update(t.config).where(here).values(stamp))
            connection.execute(
                delete(t.config_value).where(
                    t.config_value.c.application == wanted.application, t.config_value.c.name == wanted.name
                )
            )
            if wanted.envelopes:
                connection.execute(
                    insert(t.config_value),
                    [key | {"field": f, "key_id": key_id, "envelope": e} for f, e in wanted.envelopes.items()],
                )
            announce(connection, Change("config", wanted.application, wanted.name))
            return found + 1

    def delete_config(self, application: str, name: str) -> int:
        """Delete a configuration, and return its version. Raises ConfigNotFound."""
        with self._database.transaction() as connection:
            here = (t.config.c.application == application) & (t.config.c.name == name)
            row = connection.execute(select(t.config).where(here).with_for_update()).one_or_none()
            if row is None:
                raise _no_config(application, name)
            connection.execute(
                delete(t.config_value).where(t.config_value.c.application == application, t.config_value.c.name == name)
            )
            connection.execute(delete(t.config).where(here))
            announce(connection, Change("config", application, name))
            return int(row.version)
