"""Reads and writes what a rotation needs in the SSO database: the next secret, the switch to it, and the values to re-encrypt.

Each method that writes is one transaction. It raises an error if the caller is not the master any more.
"""

from collections.abc import Collection, Mapping, Sequence
from datetime import datetime
from typing import Literal, NamedTuple

from sqlalchemy import Connection, Table, bindparam, delete, func, insert, select, tuple_, update

from ssod.core.ha.ledger import LedgerRecord
from ssod.db import schema as t
from ssod.db.bulk import bulk_update_sql
from ssod.db.changes import Change, announce_changes
from ssod.db.database import Repository
from ssod.db.entries import MAX_BATCH_BYTES
from ssod.db.environment import master_transaction, require_master_with_secret
from ssod.db.ledger import put_ledger_records
from ssod.db.records import MasterKeyRecord
from ssod.errors import VersionConflict
from ssod.rotation.old_versions import count_old_versions
from ssod.secret.repository import save_backup_record

ValueOwnerKind = Literal["config", "mapping"]

# The tables with encrypted values, in the order in which they are re-encrypted. With each table is the column that contains the
# name of the configuration or principal.
ENCRYPTED_VALUE_TABLES: dict[ValueOwnerKind, tuple[Table, str]] = {
    "config": (t.config_value, "name"),
    "mapping": (t.mapping_value, "principal"),
}


class ValuePlace(NamedTuple):
    """The place of a value: its table, and its primary key there. A re-encryption goes through all values in the order of
    their places.
    """

    kind: ValueOwnerKind
    application: str
    owner: str
    field: str


class StoredCiphertext(NamedTuple):
    place: ValuePlace
    envelope: bytes


ReEncryptedValue = tuple[StoredCiphertext, bytes]


def is_full_batch(values: Sequence[StoredCiphertext], limit: int) -> bool:
    """A batch of large values ends early, so that its transaction is short too."""
    return len(values) == limit or sum(len(each.envelope) for each in values) > MAX_BATCH_BYTES


class RotationRepository(Repository):
    def set_next_secret(self, server: str, epoch: int, key: MasterKeyRecord) -> None:
        """Make `key` the next secret. If there is one already, replace it. Raises StaleEpoch."""
        with master_transaction(self._database, server, epoch) as (connection, _unused):
            connection.execute(delete(t.next_key))
            connection.execute(insert(t.next_key).values(one=1, key_id=key.key_id, canary=key.canary, created_at=key.created_at))

    def switch_to_next_secret(
        self, server: str, epoch: int, current: bytes, next_key_id: bytes, now: datetime, roster: str
    ) -> None:
        """Make the next secret, `next_key_id`, the current one instead of `current`. The database must still name these two as the
        current and the next secret, and the next one must have a verified backup. The servers must still be those of `roster`,
        which the caller has checked.

        Raises StaleEpoch, VersionConflict.
        """
        with master_transaction(self._database, server, epoch) as (connection, environment):
            key = environment.next_key
            if environment.current_key_id != current or key is None or key.key_id != next_key_id or key.backup is None:
                raise VersionConflict(
                    "the rotation was changed meanwhile", next_step="look at `ssoctl secret rotation`, and run it again"
                )
            if environment.roster != roster:
                raise VersionConflict("a server was enrolled, changed or removed meanwhile", next_step="run the rotation again")
            connection.execute(insert(t.master_key).values(key_id=key.key_id, canary=key.canary, created_at=key.created_at))
            connection.execute(update(t.master_key).where(t.master_key.c.key_id == current).values(retired_at=now))
            connection.execute(update(t.environment).values(current_key_id=next_key_id))
            save_backup_record(connection, key.backup)
            connection.execute(delete(t.next_key))

    def count_values_by_key_id(self) -> dict[bytes, int]:
        """How many values are encrypted with each secret. Leaves out secrets without values."""
        counts: dict[bytes, int] = {}
        with self._database.read_only_connection() as connection:
            for table, _unused in ENCRYPTED_VALUE_TABLES.values():
                for key_id, count in connection.execute(select(table.c.key_id, func.count()).group_by(table.c.key_id)):
                    counts[key_id] = counts.get(key_id, 0) + count
        return counts

    def count_values_under_keys(self, retired: Collection[bytes]) -> int:
        """How many values are encrypted with these secrets. This is fast if there are few, because it uses an index."""
        if not retired:
            return 0
        with self._database.read_only_connection() as connection:
            return sum(
                connection.execute(select(func.count()).where(table.c.key_id.in_(retired))).scalar_one()
                for table, _unused in ENCRYPTED_VALUE_TABLES.values()
            )

    def count_old_versions(self, key_ids: Collection[bytes]) -> dict[bytes, int]:
        with self._database.read_only_connection() as connection:
            return count_old_versions(connection, key_ids)

    def read_values_to_re_encrypt(self, key_id: bytes, after: ValuePlace | None, limit: int) -> list[StoredCiphertext]:
        """Up to `limit` values after the place `after` that are not encrypted with the secret `key_id`. See `is_full_batch`."""
        values: list[StoredCiphertext] = []
        with self._database.read_only_connection() as connection:
            for kind in ENCRYPTED_VALUE_TABLES:
                if after is None or kind >= after.kind:
                    condition = after if after is not None and after.kind == kind else None
                    values += _read_values_to_re_encrypt(connection, kind, key_id, condition, limit - len(values))
                if is_full_batch(values, limit):
                    break
        return values

    def store_re_encrypted(self, server: str, epoch: int, key_id: bytes, re_encrypted: Sequence[ReEncryptedValue]) -> int:
        """Replace values with their re-encrypted form. `key_id` must be the current secret. Returns the number of replaced values.

        If somebody has written a new value in the meantime, keep that one. Raises StaleEpoch, VersionConflict.
        """
        with self._database.transaction() as connection:
            require_master_with_secret(connection, server, epoch, key_id)
            return sum(
                _store_re_encrypted_values(connection, kind, key_id, [each for each in re_encrypted if each[0].place.kind == kind])
                for kind in ENCRYPTED_VALUE_TABLES
            )

    def prune_retired_secrets(
        self, server: str, epoch: int, prunes: Mapping[LedgerRecord, bytes], usable: Collection[bytes]
    ) -> None:
        """Delete the retired secrets that these records name, and store the records with their tags. Raises StaleEpoch, and
        VersionConflict if a value needs one of them, or an old version needs one that is `usable`.
        """
        with master_transaction(self._database, server, epoch) as (connection, environment):
            retired = {each: tag for each, tag in prunes.items() if bytes.fromhex(each.subject) != environment.current_key_id}
            key_ids = [bytes.fromhex(each.subject) for each in retired]
            # No foreign key protects the old versions.
            if count_old_versions(connection, [key_id for key_id in key_ids if key_id in usable]):
                raise VersionConflict(
                    "an old version was encrypted with one of these secrets meanwhile, so nothing was pruned",
                    next_step="finish the rotation with `ssoctl secret rotate`, then prune again",
                )
            delete_master_key_rows(connection, key_ids)
            put_ledger_records(connection, retired)


def delete_master_key_rows(connection: Connection, key_ids: Collection[bytes]) -> None:
    connection.execute(delete(t.backup).where(t.backup.c.key_id.in_(key_ids)))
    connection.execute(delete(t.master_key).where(t.master_key.c.key_id.in_(key_ids)))
    # Let servers drop cached values that are encrypted with these secrets.
    announce_changes(connection, Change("config"), Change("mapping"))


def _read_values_to_re_encrypt(
    connection: Connection, kind: ValueOwnerKind, key_id: bytes, after: ValuePlace | None, limit: int
) -> list[StoredCiphertext]:
    table, owner = ENCRYPTED_VALUE_TABLES[kind]
    place = (table.c.application, table.c[owner], table.c.field)
    statement = select(*place, table.c.envelope).where(table.c.key_id != key_id).order_by(*place).limit(limit)
    if after is not None:
        statement = statement.where(tuple_(*place) > tuple_(after.application, after.owner, after.field))
    rows = statement.subquery()
    size, order = func.length(rows.c.envelope), list(rows.c)[:3]
    sized = select(rows, (func.sum(size).over(order_by=order, rows=(None, 0)) - size).label("bytes_before")).subquery()
    batch = connection.execute(select(sized).where(sized.c.bytes_before <= MAX_BATCH_BYTES).order_by(*list(sized.c)[:3]))
    return [StoredCiphertext(ValuePlace(kind, *row[:3]), row[3]) for row in batch.all()]


def _store_re_encrypted_values(
    connection: Connection, kind: ValueOwnerKind, key_id: bytes, re_encrypted: Sequence[ReEncryptedValue]
) -> int:
    if not re_encrypted:
        return 0
    if connection.dialect.name == "postgresql":
        # Use one statement for all values, because many short ones would take much longer.
        columns = {
            "applications": [value.place.application for value, _unused in re_encrypted],
            "owners": [value.place.owner for value, _unused in re_encrypted],
            "fields": [value.place.field for value, _unused in re_encrypted],
            "before": [value.envelope for value, _unused in re_encrypted],
            "envelopes": [envelope for _unused, envelope in re_encrypted],
        }
        return connection.exec_driver_sql(_BULK_ENVELOPE_UPDATE_SQL[kind], {"key_id": key_id, **columns}).rowcount
    table, owner = ENCRYPTED_VALUE_TABLES[kind]
    condition = (
        (table.c.application == bindparam("in_application"))
        & (table.c[owner] == bindparam("of_owner"))
        & (table.c.field == bindparam("in_field"))
        & (table.c.envelope == bindparam("before"))
    )
    rows = [
        {
            "in_application": place.application,
            "of_owner": place.owner,
            "in_field": place.field,
            "before": before,
            "re_encrypted": envelope,
        }
        for (place, before), envelope in re_encrypted
    ]
    return connection.execute(
        update(table).where(condition).values(key_id=key_id, envelope=bindparam("re_encrypted")), rows
    ).rowcount


def _build_envelope_update_sql(table: Table, owner: str) -> str:
    # %b sends the arrays in binary form. As text, they would take more CPU time than everything else in a rotation.
    kinds = {"applications": "text", "owners": "text", "fields": "text", "before": "bytea", "envelopes": "bytea"}
    return bulk_update_sql(
        table.name,
        {name: f"%({name})b::{kind}[]" for name, kind in kinds.items()},
        f"r.application = n.applications AND r.{owner} = n.owners AND r.field = n.fields AND r.envelope = n.before",
        "key_id = %(key_id)b, envelope = n.envelopes",
        skips_locked=True,
    )


_BULK_ENVELOPE_UPDATE_SQL = {
    kind: _build_envelope_update_sql(table, owner) for kind, (table, owner) in ENCRYPTED_VALUE_TABLES.items()
}
