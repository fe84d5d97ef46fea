"""Revokes certificates in a transaction that also changes other data, for example the one that removes a server."""

from datetime import datetime

from sqlalchemy import ColumnElement, exists, select, update

from ssod.db import schema as t
from ssod.db.bulk import delete_some
from ssod.db.changes import Change, announce_changes
from ssod.db.expiry import read_expiry_time
from ssod.db.signing.connection import SigningConnection
from ssod.db.signing.rows import sign_rows_as_they_are
from ssod.db.signing.tables import REVOCATIONS

_CERTIFICATE_COLUMNS = t.certificate.c


def revoke_certificates(connection: SigningConnection, name: str, now: datetime) -> None:
    """Revoke all known certificates with this name, and all other certificates with the same keys."""
    delete_expired_certificates(connection, now)
    keys = select(_CERTIFICATE_COLUMNS.key).where(_CERTIFICATE_COLUMNS.name == name)
    connection.execute(
        update(t.certificate)
        .where(_CERTIFICATE_COLUMNS.key.in_(keys), _CERTIFICATE_COLUMNS.revoked_at.is_(None))
        .values(revoked_at=now)
    )
    sign_revocations(connection, _CERTIFICATE_COLUMNS.key.in_(keys))
    announce_changes(connection, Change("certificate", name=name))


def sign_revocations(connection: SigningConnection, condition: ColumnElement[bool]) -> None:
    revoked = select(t.certificate).where(condition, _CERTIFICATE_COLUMNS.revoked_at.is_not(None))
    sign_rows_as_they_are(connection, REVOCATIONS, connection.execute(revoked).mappings().all())


def delete_expired_certificates(connection: SigningConnection, now: datetime) -> None:
    """Keep revoked certificates, and the last one of each key: its key may have a later certificate that no server has recorded."""
    later = t.certificate.alias("later")
    has_later = exists().where(later.c.key == _CERTIFICATE_COLUMNS.key, later.c.expires_at > _CERTIFICATE_COLUMNS.expires_at)
    has_expired = _CERTIFICATE_COLUMNS.expires_at < read_expiry_time(connection, now)
    delete_some(connection, t.certificate, has_expired, _CERTIFICATE_COLUMNS.revoked_at.is_(None), has_later)
