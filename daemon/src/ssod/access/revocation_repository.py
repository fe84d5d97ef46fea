"""Records in the SSO database which certificates the servers and the clients have, and which certificates are revoked.

A revocation is for a public key. So it also applies to other certificates with this key, even to unknown ones. For this reason,
it does not end when the revoked certificate expires.
"""

from collections.abc import Mapping
from datetime import datetime

from sqlalchemy import Connection, func, insert, select, update

from ssod.core.ha.ledger import LedgerRecord
from ssod.db import schema as t
from ssod.db.changes import Change, announce_changes
from ssod.db.clock import as_utc
from ssod.db.database import Repository
from ssod.db.ledger import put_ledger_records
from ssod.db.records import Certificate, Revocation
from ssod.db.revocations import delete_expired_certificates, sign_revocations
from ssod.errors import InvalidValue, LastCertificateOfServer

_CERTIFICATE_COLUMNS = t.certificate.c


def read_revocations(connection: Connection) -> tuple[Revocation, ...]:
    statement = (
        select(t.certificate)
        .where(_CERTIFICATE_COLUMNS.revoked_at.is_not(None))
        .order_by(_CERTIFICATE_COLUMNS.name, _CERTIFICATE_COLUMNS.key, _CERTIFICATE_COLUMNS.serial)
    )
    return tuple(
        Revocation(row.name, row.key, row.serial, as_utc(row.expires_at), as_utc(row.revoked_at))
        for row in connection.execute(statement)
    )


class CertificateRepository(Repository):
    def record(self, certificate: Certificate, now: datetime) -> None:
        """Record the certificate of an enrolled server. If the server is not enrolled, do nothing."""
        with self._database.read_only_connection() as connection:
            if _is_certificate_recorded(connection, certificate):
                return
        with self._database.transaction() as connection:
            # Lock the server's row. So two requests at the same time do not record the certificate twice, and nothing is recorded
            # while the server is being removed.
            server = select(t.server.c.name).where(t.server.c.name == certificate.name).with_for_update()
            enrolled = connection.execute(server).one_or_none()
            if enrolled is None or _is_certificate_recorded(connection, certificate):
                return
            delete_expired_certificates(connection, now)
            # If the key is already revoked, this certificate is revoked too.
            first_revocation = select(func.min(_CERTIFICATE_COLUMNS.revoked_at)).where(_CERTIFICATE_COLUMNS.key == certificate.key)
            revoked_at = connection.execute(first_revocation).scalar_one()
            connection.execute(insert(t.certificate).values(**certificate._asdict(), revoked_at=revoked_at))
            if revoked_at is not None:
                sign_revocations(connection, _CERTIFICATE_COLUMNS.key == certificate.key)

    def revoke(self, certificate: Certificate, now: datetime) -> None:
        """Revoke this certificate, and all others with the same key. Raises LastCertificateOfServer if an enrolled server would
        have no other certificate.
        """
        with self._database.transaction() as connection:
            holders = select(_CERTIFICATE_COLUMNS.name).where(
                _CERTIFICATE_COLUMNS.key == certificate.key, _CERTIFICATE_COLUMNS.revoked_at.is_(None)
            )
            for name in sorted({certificate.name, *connection.execute(holders).scalars()}):
                _require_other_certificate(connection, name, certificate.key, now)
            if not _is_certificate_recorded(connection, certificate):
                connection.execute(insert(t.certificate).values(certificate._asdict()))
            delete_expired_certificates(connection, now)
            connection.execute(
                update(t.certificate)
                .where(_CERTIFICATE_COLUMNS.key == certificate.key, _CERTIFICATE_COLUMNS.revoked_at.is_(None))
                .values(revoked_at=now)
            )
            sign_revocations(connection, _CERTIFICATE_COLUMNS.key == certificate.key)
            announce_changes(connection, Change("certificate", name=certificate.name))

    def list_client_certificates(self, name: str) -> list[Certificate]:
        """The recorded certificates of a client that are not revoked. Raises InvalidValue for the name of an enrolled server."""
        with self._database.read_only_connection() as connection:
            _refuse_server_name(connection, name)
            rows = connection.execute(
                select(t.certificate).filter_by(name=name, revoked_at=None).order_by(_CERTIFICATE_COLUMNS.key)
            )
            return [Certificate(row.name, row.key, row.serial, as_utc(row.expires_at)) for row in rows]

    def replace_client_key(self, certificate: Certificate, now: datetime) -> None:
        """Record the certificate of a client, and revoke its other keys. Raises InvalidValue for the name of an enrolled server."""
        with self._database.transaction() as connection:
            _refuse_server_name(connection, certificate.name)
            if not _is_certificate_recorded(connection, certificate):
                connection.execute(insert(t.certificate).values(certificate._asdict()))
            is_earlier = (_CERTIFICATE_COLUMNS.name == certificate.name) & (_CERTIFICATE_COLUMNS.key != certificate.key)
            revoke = update(t.certificate).where(is_earlier, _CERTIFICATE_COLUMNS.revoked_at.is_(None)).values(revoked_at=now)
            if connection.execute(revoke).rowcount:
                sign_revocations(connection, is_earlier)
                announce_changes(connection, Change("certificate", name=certificate.name))

    def cancel_revocation(self, name: str, key: str, cancellations: Mapping[LedgerRecord, bytes]) -> None:
        """Cancel the revocation of a key, and store the records of that with their tags."""
        with self._database.transaction() as connection:
            connection.execute(update(t.certificate).where(_CERTIFICATE_COLUMNS.key == key).values(revoked_at=None, signature=None))
            put_ledger_records(connection, cancellations)
            announce_changes(connection, Change("certificate", name=name))


def _is_certificate_recorded(connection: Connection, certificate: Certificate) -> bool:
    same = select(_CERTIFICATE_COLUMNS.key).where(
        _CERTIFICATE_COLUMNS.key == certificate.key, _CERTIFICATE_COLUMNS.serial == certificate.serial
    )
    return connection.execute(same).one_or_none() is not None


def _refuse_server_name(connection: Connection, name: str) -> None:
    if connection.execute(select(t.server.c.name).where(func.lower(t.server.c.name) == name)).first() is not None:
        raise InvalidValue(f"{name} is an enrolled server, and no client", next_step="check the name, or run remove_server.yml")


def _require_other_certificate(connection: Connection, name: str, key: str, now: datetime) -> None:
    if connection.execute(select(t.server.c.name).where(t.server.c.name == name)).one_or_none() is None:
        return
    others = select(func.count()).where(
        _CERTIFICATE_COLUMNS.name == name,
        _CERTIFICATE_COLUMNS.key != key,
        _CERTIFICATE_COLUMNS.revoked_at.is_(None),
        _CERTIFICATE_COLUMNS.expires_at > now,
    )
    with_key = select(func.count()).where(_CERTIFICATE_COLUMNS.name == name, _CERTIFICATE_COLUMNS.key == key)
    if connection.execute(with_key).scalar_one() and not connection.execute(others).scalar_one():
        raise LastCertificateOfServer(
            f"{name} is an enrolled server, and this is its only known certificate",
            next_step=f"remove the server (remove_server.yml, or `ssoctl servers remove {name}`), which revokes it too",
        )
