"""Re-encrypts one batch of values or old versions after a rotation: decrypts them with the earlier secret, encrypts them with the
current one, and stores them.
"""

import msgspec

from ssod.core.crypto.envelope import CiphertextPlace
from ssod.core.crypto.keyring import Keyring, RandomBytesSource
from ssod.core.crypto.old_version import old_version_place
from ssod.core.crypto.places import config_place, credential_place
from ssod.db.database import Database
from ssod.errors import Rejected
from ssod.rotation.old_versions import OldVersionKey, OldVersionRepository, OldVersionUpdate
from ssod.rotation.repository import RotationRepository, ValuePlace
from ssod.rotation.signatures import SignatureRepository


class Batch(msgspec.Struct, frozen=True):
    """What to re-encrypt: up to `limit` values after the place `after`, and after the last value the old versions. With
    `signatures`, the signatures of rows instead. `server` is the master of `epoch`. Old versions under `pruned` secrets stay.
    """

    server: str
    epoch: int
    limit: int
    after: ValuePlace | None = None
    after_old_version: OldVersionKey | None = None
    pruned: frozenset[bytes] = frozenset()
    signatures: bool = False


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

    @property
    def last(self) -> ValuePlace | OldVersionKey | None:
        return self.last_value or self.last_old_version


def to_envelope_place(value: ValuePlace) -> CiphertextPlace:
    place = config_place if value.kind == "config" else credential_place
    return place(value.application, value.owner, value.field)


class BatchReEncryptor:
    def __init__(self, database: Database, random: RandomBytesSource) -> None:
        self._repository = RotationRepository(database)
        self._old_versions = OldVersionRepository(database)
        self._signatures = SignatureRepository(database)
        self._random = random

    def __call__(self, keyring: Keyring, batch: Batch) -> ReEncryptionBatchResult:
        """Blocks. Raises StaleEpoch, VersionConflict."""
        if batch.signatures:
            last = self._signatures.re_encrypt(keyring, self._random, (batch.server, batch.epoch), batch.after, batch.limit)
            return ReEncryptionBatchResult(0, last)
        if batch.after_old_version is not None:
            return self._re_encrypt_old_versions(keyring, batch, batch.limit)
        values = self._repository.read_values_to_re_encrypt(keyring.current.id, batch.after, batch.limit)
        re_encrypted, damaged = [], []
        for value in values:
            place = to_envelope_place(value.place)
            try:
                re_encrypted.append((value, keyring.encrypt(place, keyring.decrypt(place, value.envelope), self._random)))
            except Rejected:
                damaged.append(value.place)
        count = self._repository.store_re_encrypted(batch.server, batch.epoch, keyring.current.id, re_encrypted)
        if len(values) == batch.limit:
            return ReEncryptionBatchResult(count, values[-1].place, damaged)
        old = self._re_encrypt_old_versions(keyring, batch, batch.limit - len(values))
        return msgspec.structs.replace(old, re_encrypted=count + old.re_encrypted, damaged=damaged)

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
