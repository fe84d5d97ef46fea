"""Writes back to the SSO database what it has lost in a rollback."""

from collections.abc import Mapping, Sequence
from datetime import datetime
from typing import NamedTuple

import msgspec
from sqlalchemy import Connection, bindparam, delete, exists, insert, select, update

from ssod.core.ha.ledger import LedgerRecord, LedgerRevocation, cancel_revocation_record, server_removal_record
from ssod.db import schema as t
from ssod.db.bulk import is_any_pair
from ssod.db.changes import Change, announce_changes
from ssod.db.clock import read_database_microseconds
from ssod.db.database import Repository
from ssod.db.environment import master_transaction
from ssod.db.ledger import put_ledger_records, read_ledger
from ssod.db.records import BackupRecord, Environment, MasterKeyRecord
from ssod.db.revocations import revoke_certificates, sign_revocations
from ssod.db.servers import read_servers
from ssod.db.signing.connection import SigningConnection
from ssod.db.signing.tables import SIGNED_TABLES
from ssod.rotation.repository import ENCRYPTED_VALUE_TABLES, delete_master_key_rows
from ssod.secret.repository import save_backup_record

_CERTIFICATE_COLUMNS = t.certificate.c


class RepairPlan(NamedTuple):
    """What the database must have. `current` is None if the master lacks the newest secret: then the current one stays.
    `pruned` are deleted, unless a value, an old version or a signature needs them.
    """

    keys: Sequence[MasterKeyRecord]
    current: bytes | None
    backup: BackupRecord | None
    pruned: frozenset[bytes]
    revocations: Sequence[LedgerRevocation]
    records: Mapping[LedgerRecord, bytes]


class RepairRepository(Repository):
    def read_time(self) -> int:
        with self._database.read_only_connection() as connection:
            return read_database_microseconds(connection)

    def repair(self, server: str, epoch: int, plan: RepairPlan, now: datetime) -> None:
        """Carry out the plan in one transaction. Raises StaleEpoch."""
        with self._database.read_only_connection() as connection:  # no index has these, so search before the lock
            signing = {key for key in plan.pruned if _has_signed(connection, key)}
        with master_transaction(self._database, server, epoch) as (connection, environment):
            _restore_master_key_rows(connection, environment, plan.keys, plan.current, now)
            if plan.backup is not None:
                save_backup_record(connection, plan.backup)
            unlisted = plan.pruned - signing - {plan.current or environment.current_key_id}
            delete_master_key_rows(connection, [key for key in unlisted if not _is_key_in_use(connection, key)])
            put_ledger_records(connection, plan.records)
            announce_changes(connection, Change("certificate"))
            _replay_revocations(connection, environment, plan)
            _replay_server_removals(connection, environment, plan, now)


def _restore_master_key_rows(
    connection: Connection, environment: Environment, keys: Sequence[MasterKeyRecord], current: bytes | None, now: datetime
) -> None:
    """Add the secrets that the database lacks. If `current` is given, make it the current secret, and retire all others."""
    for key in keys:
        if key.key_id not in environment.canaries:
            connection.execute(insert(t.master_key).values(key._asdict()))
        elif key.retired_at is not None:
            connection.execute(update(t.master_key).filter_by(key_id=key.key_id, retired_at=None).values(retired_at=key.retired_at))
    connection.execute(delete(t.next_key).where(t.next_key.c.key_id.in_([key.key_id for key in keys])))
    if current is not None:
        others = update(t.master_key).where(t.master_key.c.key_id != current, t.master_key.c.retired_at.is_(None))
        connection.execute(others.values(retired_at=now))
        connection.execute(update(t.environment).values(current_key_id=current))


def _has_signed(connection: Connection, key_id: bytes) -> bool:
    return any(connection.scalar(select(exists().where(table.signing_key_id == key_id))) for table in SIGNED_TABLES.values())


def _is_key_in_use(connection: Connection, key_id: bytes) -> bool:
    tables = (*(table for table, _unused in ENCRYPTED_VALUE_TABLES.values()), t.old_version)
    return any(connection.scalar(select(exists().where(table.c.key_id == key_id))) for table in tables)


def _replay_revocations(connection: SigningConnection, environment: Environment, plan: RepairPlan) -> None:
    columns = _CERTIFICATE_COLUMNS
    stored = read_ledger(connection, environment).ledger.revocations
    if cancelled := [(each.key, each.serial) for each in stored if cancel_revocation_record(each) in plan.records]:
        is_cancelled = is_any_pair(connection, columns.key, columns.serial, cancelled)
        connection.execute(update(t.certificate).where(is_cancelled).values(revoked_at=None, signature=None))
    if not plan.revocations:
        return
    is_revoked = columns.key.in_({each.key for each in plan.revocations})
    known = {(row.key, row.serial) for row in connection.execute(select(columns.key, columns.serial).where(is_revoked))}
    missing = {(each.key, each.serial): each for each in reversed(plan.revocations) if (each.key, each.serial) not in known}
    if missing:
        connection.execute(insert(t.certificate), list(map(msgspec.structs.asdict, missing.values())))
    revoke = update(t.certificate).filter_by(key=bindparam("of_key"), revoked_at=None).values(revoked_at=bindparam("at"))
    connection.execute(revoke, [{"of_key": each.key, "at": each.revoked_at} for each in plan.revocations])
    sign_revocations(connection, is_revoked)


def _replay_server_removals(connection: SigningConnection, environment: Environment, plan: RepairPlan, now: datetime) -> None:
    for each in read_servers(connection):
        if (
            each.enrolled_at
            and server_removal_record(each.name, each.enrolled_at) in plan.records
            and each.name != environment.master
        ):
            connection.execute(delete(t.server).filter_by(name=each.name))
            revoke_certificates(connection, each.name, now)
