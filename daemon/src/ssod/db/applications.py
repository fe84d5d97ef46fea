"""Reads applications from the SSO database. Every check of rights needs them."""

from collections.abc import Collection
from typing import Any

import msgspec
from sqlalchemy import Connection, select

from ssod.db import schema as t
from ssod.db.records import ALL_DATA_MARKER, Application
from ssod.schemas.applications import ApplicationType, Field, Flags

# While the data of a field is being deleted, the field's name has this prefix. If all data of the application is being deleted,
# there is also a field whose name is only the prefix. People cannot choose such names.
DELETING_FIELD_PREFIX = "-"


def application_from_row(row: Any) -> Application:
    fields = msgspec.convert(row.fields, tuple[Field, ...])
    deleting = tuple(
        field.name.removeprefix(DELETING_FIELD_PREFIX) for field in fields if field.name.startswith(DELETING_FIELD_PREFIX)
    )
    fields = tuple(msgspec.structs.replace(each, name=each.name.removeprefix(DELETING_FIELD_PREFIX)) for each in fields)
    return Application(
        row.name,
        row.description,
        row.contact,
        row.enabled,
        tuple(row.administrators),
        tuple(row.users),
        tuple(field for field in fields if field.name != ALL_DATA_MARKER),
        row.version,
        ApplicationType(row.type),
        msgspec.convert(row.flags, Flags),
        deleting,
    )


def read_applications(connection: Connection, names: Collection[str] | None = None) -> list[Application]:
    query = select(t.application).order_by(t.application.c.name)
    if names is not None:
        query = query.where(t.application.c.name.in_(names))
    return [application_from_row(row) for row in connection.execute(query)]
