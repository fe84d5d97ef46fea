"""Reads applications from the SSO database. Every check of rights needs them."""

from collections.abc import Collection
from typing import Any

import msgspec
from sqlalchemy import Connection, select

from ssod.core.rights import Verdict, row_right
from ssod.db import schema as t
from ssod.db.records import ALL_DATA_MARKER, Application
from ssod.db.signing.signer import signer_of
from ssod.db.signing.tables import APPLICATIONS, PERMISSIVE_FLAGS, PRINCIPAL_COLUMNS, Columns, part_right
from ssod.schemas.applications import ApplicationType, Field, Flags

# While the data of a field is being deleted, the field's name has this prefix. If all data of the application is being deleted,
# there is also a field whose name is only the prefix. People cannot choose such names.
DELETING_FIELD_PREFIX = "-"


def _parse_application(row: Columns) -> Application:
    fields = msgspec.convert(row["fields"], tuple[Field, ...])
    deleting = tuple(
        field.name.removeprefix(DELETING_FIELD_PREFIX) for field in fields if field.name.startswith(DELETING_FIELD_PREFIX)
    )
    fields = tuple(msgspec.structs.replace(each, name=each.name.removeprefix(DELETING_FIELD_PREFIX)) for each in fields)
    return Application(
        row["name"],
        row["description"],
        row["contact"],
        row["enabled"],
        tuple(row["administrators"]),
        tuple(row["users"]),
        tuple(field for field in fields if field.name != ALL_DATA_MARKER),
        row["version"],
        ApplicationType(row["type"]),
        msgspec.convert(row["flags"], Flags),
        deleting,
    )


def without_withdrawn_rights(row: Columns, withdrawn: frozenset[str]) -> dict[str, Any]:
    """Remove the withdrawn principals, and mask the fields that were masked since. If a setting was withdrawn, disable the
    application too.
    """
    own_right = row_right(APPLICATIONS.row_id(row))
    rights = {column: {part_right(own_right, column, each): each for each in row[column]} for column in PRINCIPAL_COLUMNS}
    kept = {column: [each for right, each in rights[column].items() if right not in withdrawn] for column in PRINCIPAL_COLUMNS}
    unmasked = {part_right(own_right, "unmasked", field["name"]): field for field in row["fields"]}
    fields = [field | {"masked": True} if right in withdrawn else field for right, field in unmasked.items()]
    strict = {flag: not value for flag, value in PERMISSIVE_FLAGS.items() if part_right(own_right, "flags", flag) in withdrawn}
    is_enabled = row["enabled"] and not withdrawn.difference(*rights.values(), unmasked)
    return {**row, **kept, "fields": fields, "flags": row["flags"] | strict, "enabled": is_enabled}


def _application_without_rights(row: Columns) -> Application:
    """Keep the fields and the type, so that an administrator can write the application again without losing its data."""
    harmless = {**row, "enabled": False, "administrators": [], "users": [], "flags": {}}
    try:
        application = _parse_application(harmless)
    except (msgspec.ValidationError, ValueError):
        application = _parse_application(harmless | {"fields": [], "type": ApplicationType.CONFIG_STORE})
    return application._replace(fields=tuple(msgspec.structs.replace(each, masked=True) for each in application.fields))


def _application_from_verdict(row: Columns, verdict: Verdict) -> Application:
    if verdict.grants:
        return _parse_application(row)
    if verdict.withdrawn and row_right(APPLICATIONS.row_id(row)) not in verdict.withdrawn:
        return _parse_application(without_withdrawn_rights(row, verdict.withdrawn))._replace(rejected=verdict.cause)
    return _application_without_rights(row)._replace(rejected=verdict.cause)


def application_from_row(connection: Connection, row: Any) -> Application:
    """The application with those of its rights that count. Raises NoKeyring if this server cannot check them."""
    signer = signer_of(connection)
    verdict = signer.check(APPLICATIONS, row._mapping)
    if verdict.cause == "unchecked":
        raise signer.refusal(APPLICATIONS.row_id(row._mapping), verdict.cause)
    return _application_from_verdict(row._mapping, verdict)


def _select_applications(connection: Connection, names: Collection[str] | None) -> list[Any]:
    query = select(t.application).order_by(t.application.c.name)
    return list(connection.execute(query if names is None else query.where(t.application.c.name.in_(names))))


def read_applications(connection: Connection, names: Collection[str] | None = None) -> list[Application]:
    return [application_from_row(connection, row) for row in _select_applications(connection, names)]


def read_applications_for_policy(connection: Connection, names: Collection[str] | None) -> list[Application]:
    """Like `read_applications`, but one that this server cannot check has no rights, and raises no error."""
    rows = [row._mapping for row in _select_applications(connection, names)]
    return [_application_from_verdict(row, signer_of(connection).check(APPLICATIONS, row)) for row in rows]
