"""Revokes certificates in a transaction that also changes other data, for example the one that removes a server."""

from datetime import datetime

from sqlalchemy import Connection, delete, select, update

from ssod.db import schema as t
from ssod.db.changes import Change, announce_changes
from ssod.db.clock import cap_at_database_time

_CERTIFICATE_COLUMNS = t.certificate.c


def revoke_certificates(connection: Connection, name: str, now: datetime) -> None:
    """Revoke all known certificates with this name, and all other certificates with the same keys."""
    delete_expired_certificates(connection, now)
    keys = select(_CERTIFICATE_COLUMNS.key).where(_CERTIFICATE_COLUMNS.name == name)
    connection.execute(
        update(t.certificate)
        .where(_CERTIFICATE_COLUMNS.key.in_(keys), _CERTIFICATE_COLUMNS.revoked_at.is_(None))
        .values(revoked_at=now)
    )
    announce_changes(connection, Change("certificate", name=name))


def delete_expired_certificates(connection: Connection, now: datetime) -> None:
    connection.execute(delete(t.certificate).where(_CERTIFICATE_COLUMNS.expires_at < cap_at_database_time(connection, now)))
