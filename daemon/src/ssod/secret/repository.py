"""Records the master secret and its backups in the SSO database. Each method is one transaction."""

from collections.abc import Collection, Mapping

from sqlalchemy import Connection, delete, insert, select, true, update

from ssod.core.crypto.keyring import Keyring
from ssod.core.ha.ledger import LedgerRecord
from ssod.db import schema as t
from ssod.db.changes import announce_changes
from ssod.db.database import Repository
from ssod.db.environment import ENVIRONMENT_CHANGE, master_transaction
from ssod.db.ledger import put_ledger_records
from ssod.db.records import BackupRecord, MasterKeyRecord
from ssod.db.revocations import sign_revocations
from ssod.db.signing.rows import sign_rows_as_they_are
from ssod.db.signing.tables import SERVERS, SSO_SWITCH
from ssod.errors import MasterSecretExists


class SecretRepository(Repository):
    def add_first_secret(self, server: str, epoch: int, key: MasterKeyRecord, keyring: Keyring | None = None) -> None:
        """Make `key` the current secret of an environment that has none yet. `keyring` signs the enrolments, because nobody could
        before. Raises MasterSecretExists, StaleEpoch.
        """
        with master_transaction(self._database, server, epoch) as (connection, environment):
            if environment.current_key_id is not None:
                raise MasterSecretExists(f"the environment has the master secret {environment.current_key_id.hex()}")
            connection.execute(insert(t.master_key).values(key._asdict()))
            connection.execute(update(t.environment).values(current_key_id=key.key_id))
            connection.signer.use_keyring(keyring)
            for table in (SSO_SWITCH, SERVERS):
                sign_rows_as_they_are(connection, table, connection.execute(select(table.table)).mappings().all())
            sign_revocations(connection, true())

    def record_backup(self, server: str, epoch: int, record: BackupRecord, held: Collection[bytes] = ()) -> None:
        """Record a verified backup of the secret that `record` names. `held` has the key ids of all secrets in the backup. If the
        next secret of a rotation is among them, record the backup for that secret too.

        Raises StaleEpoch.
        """
        with master_transaction(self._database, server, epoch) as (connection, environment):
            save_backup_record(connection, record)
            if environment.next_key is not None and environment.next_key.key_id in held:
                values = record._asdict() | {"key_id": environment.next_key.key_id}
                connection.execute(update(t.next_key).values(values))

    def add_ledger_records(self, tags: Mapping[LedgerRecord, bytes]) -> None:
        with self._database.transaction() as connection:
            put_ledger_records(connection, tags)
            announce_changes(connection, ENVIRONMENT_CHANGE)


def save_backup_record(connection: Connection, record: BackupRecord) -> None:
    connection.execute(delete(t.backup).where(t.backup.c.sha256 == record.sha256))
    connection.execute(insert(t.backup).values(record._asdict()))
