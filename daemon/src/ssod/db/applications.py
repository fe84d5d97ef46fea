"""Reads applications from the SSO database. Every check of rights needs them."""

from collections.abc import Collection
from typing import Any

import msgspec
from sqlalchemy import Connection, select

from ssod.core.history import DEFAULT_HISTORY_LIMITS, HistoryLimits
from ssod.core.rights import Verdict, row_right
from ssod.db import schema as t
from ssod.db.records import ALL_DATA_MARKER, Application
from ssod.db.signing.connection import SigningConnection
from ssod.db.signing.tables import APPLICATIONS, HISTORY_COLUMNS, PERMISSIVE_FLAGS, PRINCIPAL_COLUMNS, Columns, detail_right
from ssod.schemas.applications import ApplicationType, Field, Flags

# While the data of a field is being deleted, the field's name has this prefix. If all data of the application is being deleted,
# there is also a field whose name is only the prefix. People cannot choose such names.
DELETING_FIELD_PREFIX = "-"


def parse_application(row: Columns) -> Application:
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
        history=HistoryLimits(
            **{name: limit for name in ("versions", "days") if (limit := row.get(f"history_{name}")) is not None}
        ),
        created_at=row.get("created_at") or 0,
    )


def application_to_row(application: Application, version: int) -> dict[str, Any]:
    has_own_limits = application.history != DEFAULT_HISTORY_LIMITS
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
        "history_versions": application.history.versions if has_own_limits else None,
        "history_days": application.history.days if has_own_limits else None,
        "created_at": application.created_at or None,
    }


def is_well_formed_application(row: Columns) -> bool:
    """A row that no server has written may have any JSON."""
    try:
        msgspec.convert([row[column] for column in PRINCIPAL_COLUMNS], list[list[str]])
        msgspec.json.encode(parse_application(row))
    except (msgspec.ValidationError, ValueError):
        return False
    return True


def without_withdrawn_rights(row: Columns, withdrawn: frozenset[str]) -> dict[str, Any] | None:
    """The row without the withdrawn principals and settings. None if the application was deleted, or has got another type."""
    own_right = row_right(APPLICATIONS.row_id(row))
    if not withdrawn.isdisjoint({own_right, detail_right(own_right, "type", row["type"])}):
        return None
    kept = {
        column: [each for each in row[column] if detail_right(own_right, column, each) not in withdrawn]
        for column in PRINCIPAL_COLUMNS
    }
    strict = {flag: not value for flag, value in PERMISSIVE_FLAGS.items() if detail_right(own_right, "flags", flag) in withdrawn}
    fields = [
        each | {"masked": True} if detail_right(own_right, "unmasked", each["name"]) in withdrawn else each
        for each in row["fields"]
    ]
    is_enabled = row["enabled"] and f"{own_right}/enabled" not in withdrawn
    return {**row, **kept, "fields": fields, "flags": row["flags"] | strict, "enabled": is_enabled}


def _application_without_rights(row: Columns) -> Application:
    """Keep the fields and the type, so that an administrator can write the application again without losing its data."""
    harmless = {**row, "enabled": False, "administrators": [], "users": [], "flags": {}} | dict.fromkeys(HISTORY_COLUMNS)
    if not is_well_formed_application(harmless):
        harmless |= {"fields": [], "type": ApplicationType.CONFIG_STORE}
    application = parse_application(harmless)
    return application._replace(fields=tuple(msgspec.structs.replace(each, masked=True) for each in application.fields))


def _application_from_verdict(row: Columns, verdict: Verdict) -> Application:
    if verdict.grants:
        return parse_application(row)
    remaining = without_withdrawn_rights(row, verdict.withdrawn) if verdict.withdrawn else None
    return (parse_application(remaining) if remaining else _application_without_rights(row))._replace(rejected=verdict.cause)


def application_from_row(connection: SigningConnection, row: Any) -> Application:
    """The application with those of its rights that count. Raises NoKeyring if this server cannot check them."""
    signer = connection.signer
    verdict = signer.check(APPLICATIONS, row._mapping)
    if verdict.cause == "unchecked":
        raise signer.refusal(APPLICATIONS.row_id(row._mapping), verdict.cause)
    return _application_from_verdict(row._mapping, verdict)


def _select_applications(connection: Connection, names: Collection[str] | None) -> list[Any]:
    query = select(t.application).order_by(t.application.c.name)
    return list(connection.execute(query if names is None else query.where(t.application.c.name.in_(names))))


def read_applications(connection: SigningConnection, names: Collection[str] | None = None) -> list[Application]:
    return [application_from_row(connection, row) for row in _select_applications(connection, names)]


def read_applications_for_policy(connection: SigningConnection, names: Collection[str] | None) -> list[Application]:
    """Like `read_applications`, but one that this server cannot check has no rights, and raises no error."""
    rows = [row._mapping for row in _select_applications(connection, names)]
    return [_application_from_verdict(row, connection.signer.check(APPLICATIONS, row)) for row in rows]
