"""Reads applications from the SSO database. Every check of rights needs them."""

from collections.abc import Collection, Iterable, Mapping
from typing import Any, NamedTuple

import msgspec
from sqlalchemy import Connection, select

from ssod.core.history import DEFAULT_HISTORY_LIMITS, HistoryLimits
from ssod.core.rights import Verdict, row_right
from ssod.db import schema as t
from ssod.db.records import ALL_DATA_MARKER, Application
from ssod.db.signing.connection import SigningConnection
from ssod.db.signing.tables import APPLICATIONS, HISTORY_COLUMNS, PERMISSIVE_FLAGS, PRINCIPAL_COLUMNS, Columns, detail_right
from ssod.errors import ApplicationNotFound, InvalidValue
from ssod.schemas.applications import ApplicationType, Field, Flags

# While the data of a field is being deleted, the field's name has this prefix. If all data of the application is being deleted,
# there is also a field whose name is only the prefix. People cannot choose such names.
DELETING_FIELD_PREFIX = "-"
MAX_CACHED_APPLICATIONS = 1000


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


def application_without_rights(row: Columns, *, is_signed: bool) -> Application:
    """Keep the fields and the type, so that an administrator can write the application again without losing its data. A forged row
    has no identity, and nothing may depend on its `created_at`.
    """
    harmless = {**row, "enabled": False, "administrators": [], "users": [], "flags": {}}
    if not is_signed:
        harmless |= dict.fromkeys(HISTORY_COLUMNS)
    if not is_well_formed_application(harmless):
        harmless |= {"fields": [], "type": ApplicationType.CONFIG_STORE}
    application = parse_application(harmless)
    return application._replace(fields=tuple(msgspec.structs.replace(each, masked=True) for each in application.fields))


def application_from_verdict(row: Columns, verdict: Verdict) -> Application:
    if verdict.grants:
        return parse_application(row)
    remaining = without_withdrawn_rights(row, verdict.withdrawn) if verdict.withdrawn else None
    is_signed = verdict.signature is not None
    application = parse_application(remaining) if remaining else application_without_rights(row, is_signed=is_signed)
    return application._replace(rejected=verdict.cause)


def keep_masks(lost: Application, stored: Application) -> Application:
    """The database still has the values of the fields that `stored` masks. A field of `lost` with that name may be another one."""
    masked = {each.name for each in stored.fields if each.masked}
    fields = (msgspec.structs.replace(each, masked=True) if each.name in masked else each for each in lost.fields)
    return lost._replace(fields=tuple(fields))


def application_from_row(connection: SigningConnection, row: Any) -> Application:
    """The application with those of its rights that count. Raises NoKeyring if this server cannot check them."""
    signer = connection.signer
    verdict = signer.check(APPLICATIONS, row._mapping)
    if verdict.cause == "unchecked":
        raise signer.refusal(APPLICATIONS.row_id(row._mapping), verdict.cause)
    return application_from_verdict(row._mapping, verdict)


def select_applications(connection: Connection, names: Collection[str] | None) -> list[Any]:
    query = select(t.application).order_by(t.application.c.name)
    return list(connection.execute(query if names is None else query.where(t.application.c.name.in_(names))))


def read_applications(connection: SigningConnection, names: Collection[str] | None = None) -> list[Application]:
    return [application_from_row(connection, row) for row in select_applications(connection, names)]


def read_applications_for_policy(connection: SigningConnection, names: Collection[str] | None) -> list[Application]:
    """Like `read_applications`, but one that this server cannot check has no rights, and raises no error."""
    rows = [row._mapping for row in select_applications(connection, names)]
    return [application_from_verdict(row, connection.signer.check(APPLICATIONS, row)) for row in rows]


def _require_live(name: str, found: Application | None) -> Application:
    application = found.visible_to_callers if found else None
    if application is None:
        raise ApplicationNotFound(f"there is no application {name!r}")
    return application


def read_live_application(connection: SigningConnection, name: str) -> Application:
    """The application without the fields that are being deleted. Raises ApplicationNotFound."""
    return _require_live(name, next((each for each in read_applications(connection, [name]) if each.name == name), None))


class ApplicationStamp(NamedTuple):
    """Each write of an application changes its signature."""

    version: int | None
    signature: bytes | None


class ApplicationCache:
    """Spares a write of an entry the work of reading and checking its application, which may have thousands of users. Never use it
    for rights, because it does not notice withdrawals. Several threads may use it.
    """

    def __init__(self) -> None:
        self._known: dict[str, tuple[ApplicationStamp, Application]] = {}

    def read_live(self, connection: SigningConnection, stamps: Mapping[str, ApplicationStamp]) -> dict[str, Application]:
        """Like `read_live_application`. `stamps` says what the transaction has found under its lock, by name."""
        known = ((name, self._known.get(name)) for name in stamps)
        found = {name: each[1] for name, each in known if each is not None and each[0] == stamps[name]}
        if missing := stamps.keys() - found.keys():
            if len(self._known) > MAX_CACHED_APPLICATIONS:
                self._known = {}
            for each in read_applications(connection, missing):
                found[each.name] = each
                if each.rejected is None and each.name in missing:
                    self._known[each.name] = stamps[each.name], each._replace(administrators=(), users=())
        return {name: _require_live(name, found.get(name)) for name in stamps}


def require_declared_fields(application: Application, fields: Iterable[str]) -> None:
    name = application.name
    if unknown := sorted(set(fields) - {field.name for field in application.fields}):
        raise InvalidValue(
            f"application {name} has no field {', '.join(unknown)}",
            next_step=f"add the field to `fields` in the output of `ssoctl application show {name} --json`, and give that to"
            f' `ssoctl application put {name} FILE`. A field for a secret needs "masked": true',
        )


def require_config_store(application: Application) -> None:
    if application.type is not ApplicationType.CONFIG_STORE:
        raise InvalidValue(
            f"application {application.name} is of the type {application.type} and keeps no configuration",
            next_step="use an application of the type config_store",
        )
