"""Reads what the SSO database has of the ledger (core/ha/ledger.py), and writes signed records."""

from collections.abc import Mapping

import msgspec
from sqlalchemy import Connection, DateTime, LargeBinary, cast, delete, insert, null, select, union_all

from ssod.core.ha.ledger import Ledger, LedgerBackup, LedgerRecord, LedgerRevocation, LedgerSecret
from ssod.db import schema as t
from ssod.db.clock import as_utc
from ssod.db.records import Environment, StoredLedger

# One statement reads both tables, because one transaction ends a revocation and records that.
_SQL_NULL_TIMESTAMP = cast(null(), DateTime(timezone=True))
_SELECT_LEDGER = union_all(
    select(
        t.certificate.c.name,
        t.certificate.c.key,
        t.certificate.c.serial,
        t.certificate.c.expires_at,
        t.certificate.c.revoked_at,
        cast(null(), LargeBinary),
    ).where(t.certificate.c.revoked_at.is_not(None)),
    select(
        t.signed_record.c.kind,
        t.signed_record.c.subject,
        t.signed_record.c.at,
        _SQL_NULL_TIMESTAMP,
        _SQL_NULL_TIMESTAMP,
        t.signed_record.c.tag,
    ),
)


def read_ledger(connection: Connection, environment: Environment) -> StoredLedger:
    """Read `environment` before this. In the other order, a prune between the two reads would look like a rollback."""
    revocations, tags = [], {}
    for first, second, third, expires_at, revoked_at, tag in connection.execute(_SELECT_LEDGER):
        if tag is None:
            revocations.append(LedgerRevocation(first, second, third, as_utc(expires_at), as_utc(revoked_at)))
        else:
            tags[LedgerRecord(first, second, third)] = tag
    secrets = _ledger_secrets(environment)
    ledger = Ledger(environment.id, environment.epoch, environment.master, secrets, tuple(revocations), tuple(tags))
    return StoredLedger(ledger, tags)


def _ledger_secrets(environment: Environment) -> tuple[LedgerSecret, ...]:
    secrets = []
    for key in environment.keys:
        newest = environment.backup if environment.backup is not None and environment.backup.key_id == key.key_id else None
        backup = LedgerBackup(newest.verified_at, newest.sha256, newest.place, newest.protection) if newest else None
        secrets.append(LedgerSecret(key.key_id.hex(), key.created_at, key.retired_at, backup))
    return tuple(secrets)


def put_ledger_records(connection: Connection, tags: Mapping[LedgerRecord, bytes]) -> None:
    """Store records with their tags. If a record exists, replace its tag."""
    for record, tag in tags.items():
        key = msgspec.structs.asdict(record)
        connection.execute(delete(t.signed_record).filter_by(**key))
        connection.execute(insert(t.signed_record).values(**key, tag=tag))
