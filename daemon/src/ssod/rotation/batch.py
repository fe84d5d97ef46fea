"""Re-encrypts one batch of values or old versions after a rotation: decrypts them with the earlier secret, encrypts them with the
current one, and stores them.
"""

from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor

import msgspec

from ssod.core.crypto.envelope import CiphertextPlace
from ssod.core.crypto.keyring import Keyring, RandomBytesSource, draw_nonces
from ssod.core.crypto.old_version import old_version_place
from ssod.core.crypto.places import config_place, credential_place
from ssod.db.database import Database
from ssod.errors import Rejected
from ssod.rotation.old_versions import OldVersionKey, OldVersionRepository, OldVersionUpdate
from ssod.rotation.repository import ReEncryptedValue, RotationRepository, StoredCiphertext, ValuePlace, is_full_batch
from ssod.rotation.signatures import SignatureRepository


class Batch(msgspec.Struct, frozen=True):
    """What to re-encrypt: with `values`, up to `limit` values after the place `after`, and after the last value the old versions.
    With `signatures`, as many signatures of rows. `server` is the master of `epoch`. Old versions and signatures under `pruned`
    secrets stay: they do not count, and must not become valid.
    """

    server: str
    epoch: int
    limit: int
    after: ValuePlace | None = None
    after_old_version: OldVersionKey | None = None
    pruned: frozenset[bytes] = frozenset()
    values: bool = True
    signatures: bool = False
    after_signature: ValuePlace | None = None


class ReEncryptionBatchResult(msgspec.Struct, frozen=True):
    """`re_encrypted` counts values and old versions. The next batch, if there is one, begins after `last`.

    `damaged` has the values that could not be decrypted. They were not changed. `unreadable` has the old versions that could not
    be decrypted. Nobody can write those again, so they were marked as unreadable, and keep no secret from being pruned.
    """

    re_encrypted: int = 0
    last_value: ValuePlace | None = None
    damaged: list[ValuePlace] = []
    last_old_version: OldVersionKey | None = None
    unreadable: list[OldVersionKey] = []
    last_signature: ValuePlace | None = None

    @property
    def last(self) -> ValuePlace | OldVersionKey | None:
        return self.last_value or self.last_old_version


def to_envelope_place(value: ValuePlace) -> CiphertextPlace:
    place = config_place if value.kind == "config" else credential_place
    return place(value.application, value.owner, value.field)


def _re_encrypt_values(
    keyring: Keyring, values: Sequence[StoredCiphertext], random: RandomBytesSource
) -> tuple[list[ReEncryptedValue], list[ValuePlace]]:
    """Also returns the damaged values."""
    re_encrypted, damaged, nonces = [], [], draw_nonces(random, len(values))
    for value in values:
        place = to_envelope_place(value.place)
        try:
            re_encrypted.append((value, keyring.encrypt(place, keyring.decrypt(place, value.envelope), nonces)))
        except Rejected:
            damaged.append(value.place)
    return re_encrypted, damaged


class BatchReEncryptor:
    def __init__(self, database: Database, random: RandomBytesSource) -> None:
        self._repository = RotationRepository(database)
        self._old_versions = OldVersionRepository(database)
        self._signatures = SignatureRepository(database)
        self._random = random
        self._is_sqlite = database.dialect_name == "sqlite"

    def __call__(self, keyring: Keyring, batch: Batch) -> ReEncryptionBatchResult:
        """Blocks. Raises StaleEpoch, VersionConflict."""
        values = []
        if batch.values and batch.after_old_version is None:
            values = self._repository.read_values_to_re_encrypt(keyring.current.id, batch.after, batch.limit)
        re_encrypted, damaged = _re_encrypt_values(keyring, values, self._random)
        with ThreadPoolExecutor(1) as thread:  # while PostgreSQL stores the values, this process encrypts the signatures
            stored = thread.submit(self._store_values, keyring, batch, re_encrypted)
            if self._is_sqlite:  # it has only one writer
                stored.result()
            last_signature = self._re_encrypt_signatures(keyring, batch) if batch.signatures else None
        result = ReEncryptionBatchResult(stored.result(), damaged=damaged, last_signature=last_signature)
        if not batch.values:
            return result
        if is_full_batch(values, batch.limit):
            return msgspec.structs.replace(result, last_value=values[-1].place)
        old = self._re_encrypt_old_versions(keyring, batch, batch.limit - len(values))
        count = result.re_encrypted + old.re_encrypted
        return msgspec.structs.replace(old, re_encrypted=count, damaged=damaged, last_signature=last_signature)

    def _store_values(self, keyring: Keyring, batch: Batch, values: Sequence[ReEncryptedValue]) -> int:
        return self._repository.store_re_encrypted(batch.server, batch.epoch, keyring.current.id, values) if batch.values else 0

    def _re_encrypt_signatures(self, keyring: Keyring, batch: Batch) -> ValuePlace | None:
        keyring, master = keyring.without_secrets(batch.pruned), (batch.server, batch.epoch)
        return self._signatures.re_encrypt(keyring, self._random, master, batch.after_signature, batch.limit)

    def _re_encrypt_old_versions(self, keyring: Keyring, batch: Batch, limit: int) -> ReEncryptionBatchResult:
        keyring = keyring.without_secrets(batch.pruned)
        envelopes, last = self._old_versions.read_batch(
            [each.id for each in keyring.retired_secrets], batch.after_old_version, limit
        )
        re_encrypted, unreadable = [], []
        for key, before in envelopes.items():
            place = old_version_place(*key)
            try:
                envelope = keyring.encrypt(place, keyring.decrypt(place, before), self._random)
            except Rejected:
                unreadable.append(OldVersionUpdate(key, before, None, before))
            else:
                re_encrypted.append(OldVersionUpdate(key, before, keyring.current.id, envelope))
        count = self._old_versions.store(batch.server, batch.epoch, keyring.current.id, re_encrypted)
        self._old_versions.store(batch.server, batch.epoch, keyring.current.id, unreadable)
        return ReEncryptionBatchResult(count, last_old_version=last, unreadable=[each.key for each in unreadable])
