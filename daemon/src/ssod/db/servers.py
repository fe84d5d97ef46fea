"""Reads and writes the enrolled servers in the SSO database."""

from collections.abc import Mapping
from datetime import datetime

from sqlalchemy import insert, select, update

from ssod.core.ha.ledger import LedgerRecord
from ssod.db import schema as t
from ssod.db.changes import announce_changes
from ssod.db.clock import SQL_NOW_TIMESTAMP, as_utc
from ssod.db.database import Repository
from ssod.db.environment import ENVIRONMENT_CHANGE, lock_and_read_environment
from ssod.db.ledger import put_ledger_records
from ssod.db.records import ServerRecord, ServerReport
from ssod.db.revocations import revoke_certificates
from ssod.db.signing.connection import SigningConnection
from ssod.db.signing.rows import delete_signed_rows
from ssod.db.signing.signer import RowSigner
from ssod.db.signing.tables import SERVERS, Columns
from ssod.errors import ServerIsMaster, ServerNotFound


def server_from_row(signer: RowSigner, row: Columns) -> ServerRecord:
    verdict = signer.check(SERVERS, row)
    return ServerRecord(
        row["name"],
        row["address"],
        row["may_become_master"],
        row["attached"],
        row["key_id"],
        row["sealed_key_id"],
        row["epoch"],
        row["version"],
        as_utc(row["last_seen"]) if row["last_seen"] else None,
        row["audit_sequence"],
        row["audit_head"],
        as_utc(row["enrolled_at"]),
        None if verdict.cause == "unchecked" else verdict.grants,
    )


def read_servers(connection: SigningConnection) -> tuple[ServerRecord, ...]:
    return tuple(
        server_from_row(connection.signer, row) for row in connection.execute(select(t.server).order_by("name")).mappings()
    )


class ServerRepository(Repository):
    def all(self) -> tuple[ServerRecord, ...]:
        with self._database.read_only_connection() as connection:
            return read_servers(connection)

    def enrol(self, name: str, address: str, may_become_master: bool, now: datetime) -> ServerRecord:
        """Enrol a server, or change its address and whether it may become the master. A server without a keyring cannot sign the
        enrolment. It raises NoKeyring instead of changing a signed one.
        """
        values = {"name": name, "address": address, "may_become_master": may_become_master}
        query = select(t.server).where(t.server.c.name == name)
        with self._database.transaction() as connection:
            # Lock the environment before the server's row, as `remove` does. Otherwise, this transaction would lock the server's
            # row first, and then the environment, which a trigger changes. Then it and `remove` could wait for each other.
            lock_and_read_environment(connection)
            signer, old = connection.signer, connection.execute(query).mappings().one_or_none()
            if old is None:
                connection.execute(insert(t.server).values(signer.sign(SERVERS, values | {"enrolled_at": now})))
            elif any(old[column] != values[column] for column in values) or signer.inspect(SERVERS, old).cause not in {
                None,
                "unchecked",
            }:
                if old["signature"] is not None:
                    signer.require_keyring()
                signed = signer.sign(SERVERS, values | {"enrolled_at": old["enrolled_at"]}, old)
                connection.execute(update(t.server).where(t.server.c.name == name).values(signed))
            announce_changes(connection, ENVIRONMENT_CHANGE)
            return server_from_row(signer, connection.execute(query).mappings().one())

    def remove(self, name: str, now: datetime, records: Mapping[LedgerRecord, bytes] | None = None) -> None:
        """Remove a server, revoke its certificates, and store the signed records. Raises ServerIsMaster, ServerNotFound."""
        with self._database.transaction() as connection:
            if lock_and_read_environment(connection).master == name:
                raise ServerIsMaster(f"{name} is the master", next_step="make another server the master first")
            if delete_signed_rows(connection, SERVERS, t.server.c.name == name) == 0:
                raise ServerNotFound(f"server {name} is not enrolled")
            revoke_certificates(connection, name, now)
            put_ledger_records(connection, records or {})
            announce_changes(connection, ENVIRONMENT_CHANGE)

    def store_report(self, name: str, report: ServerReport, now: datetime | None = None) -> None:
        """Store what an enrolled server reports about itself. If the server is not enrolled, ignore the report.

        `now` is by the database's clock.
        """
        values = {key: value for key, value in report._asdict().items() if value is not None or not key.startswith("audit_")}
        with self._database.transaction() as connection:
            seen = now if now is not None else SQL_NOW_TIMESTAMP[connection.dialect.name]
            connection.execute(update(t.server).where(t.server.c.name == name).values(last_seen=seen, **values))
