"""Re-encrypts the signatures of rows with the current secret, so that a prune of the earlier one takes no right away."""

from collections.abc import Sequence
from typing import Any

from sqlalchemy import Select, select, tuple_

from ssod.core.crypto.keyring import Keyring, RandomBytesSource, draw_nonces
from ssod.core.crypto.signature import signature_place
from ssod.db.database import Repository
from ssod.db.environment import read_environment, require_master_of_epoch, require_master_with_secret
from ssod.db.pagination import index_scan_read, index_scan_transaction
from ssod.db.signing.rows import NewSignature, store_signatures
from ssod.db.signing.tables import SIGNED_TABLES, SMALL_TABLES, Columns, SignedTable
from ssod.errors import Rejected
from ssod.rotation.repository import ENCRYPTED_VALUE_TABLES, ValuePlace

# Nobody can write during a batch, so it must be short.
SMALL_TABLE_BATCH_ROWS = 500


def _select_old_signatures(table: SignedTable, current: bytes) -> Select[Any]:
    key = table.table.primary_key.columns
    return select(*key, table.table.c.signature).where(table.signing_key_id != current).order_by(*key)


class SignatureRepository(Repository):
    def re_encrypt(
        self, keyring: Keyring, random: RandomBytesSource, master: tuple[str, int], after: ValuePlace | None, limit: int
    ) -> ValuePlace | None:
        """Re-encrypt the signatures of up to `limit` configurations or mappings after `after`. The first batch also has those of
        all other tables. Returns where to continue, or None at the end. `master` is a server and its epoch. Raises StaleEpoch.
        """
        if after is None:
            self._re_encrypt_small_tables(keyring, random, master)
        for kind in ENCRYPTED_VALUE_TABLES:
            if after is not None and kind < after.kind:
                continue
            table = SIGNED_TABLES[kind]
            statement = _select_old_signatures(table, keyring.current.id).limit(limit)
            if after is not None and after.kind == kind:
                statement = statement.where(tuple_(*table.table.primary_key.columns) > tuple_(after.application, after.owner))
            with index_scan_read(self._database) as connection:
                rows = connection.execute(statement).mappings().all()
            if rows:
                signatures = _re_encrypted(table, rows, keyring, random)
                with index_scan_transaction(self._database) as connection:
                    require_master_with_secret(connection, *master, None)
                    store_signatures(connection, table, signatures)
            if len(rows) == limit:
                application, owner = table.row_id(rows[-1]).key
                return ValuePlace(kind, application, owner, "")
        return None

    def _re_encrypt_small_tables(self, keyring: Keyring, random: RandomBytesSource, master: tuple[str, int]) -> None:
        with self._database.write_transaction():
            pass  # wait for writers that have signed with the earlier secret
        for table in SMALL_TABLES:
            with self._database.read_only_connection() as connection:
                rows = connection.execute(_select_old_signatures(table, keyring.current.id)).mappings().all()
            for start in range(0, len(rows), SMALL_TABLE_BATCH_ROWS):
                signatures = _re_encrypted(table, rows[start : start + SMALL_TABLE_BATCH_ROWS], keyring, random)
                with self._database.write_transaction() as connection:
                    require_master_of_epoch(read_environment(connection), *master)
                    store_signatures(connection, table, signatures)


def _re_encrypted(table: SignedTable, rows: Sequence[Columns], keyring: Keyring, random: RandomBytesSource) -> list[NewSignature]:
    signatures, nonces = [], draw_nonces(random, len(rows))
    for row in rows:
        place = signature_place(table.row_id(row))
        try:
            signatures.append(NewSignature(row, keyring.encrypt(place, keyring.decrypt(place, row["signature"]), nonces)))
        except Rejected:
            continue  # the row stays rejected
    return signatures
