"""Re-encrypts one batch of values after a rotation: decrypts them with the earlier secret, encrypts them with the current one, and
stores them.
"""

from typing import NamedTuple

from ssod.core.crypto.envelope import CiphertextPlace
from ssod.core.crypto.keyring import Keyring, RandomBytesSource
from ssod.core.crypto.places import config_place, credential_place
from ssod.db.database import Database
from ssod.errors import Rejected
from ssod.rotation.repository import RotationRepository, ValuePlace
from ssod.rotation.signatures import SignatureRepository


class ReEncryptionBatchResult(NamedTuple):
    """The result of a batch. `re_encrypted` is the number of values that were re-encrypted. The next batch begins after the place
    `last`, which is None if there is no next batch.

    `damaged` has the places of values that could not be decrypted. They were not changed.
    """

    re_encrypted: int
    last: ValuePlace | None
    damaged: list[ValuePlace]


def to_envelope_place(value: ValuePlace) -> CiphertextPlace:
    place = config_place if value.kind == "config" else credential_place
    return place(value.application, value.owner, value.field)


class BatchReEncryptor:
    def __init__(self, database: Database, random: RandomBytesSource) -> None:
        self._repository = RotationRepository(database)
        self._signatures = SignatureRepository(database)
        self._random = random

    def __call__(
        self, keyring: Keyring, server: str, epoch: int, after: ValuePlace | None, limit: int, *, signatures: bool = False
    ) -> ReEncryptionBatchResult:
        """Re-encrypt up to `limit` values, beginning after the place `after`. `server` is the master of `epoch`. Blocks.
        With `signatures`, re-encrypt the signatures of rows instead. Raises StaleEpoch, VersionConflict.
        """
        if signatures:
            return ReEncryptionBatchResult(0, self._signatures.re_encrypt(keyring, self._random, (server, epoch), after, limit), [])
        values = self._repository.read_values_to_re_encrypt(keyring.current.id, after, limit)
        re_encrypted, damaged = [], []
        for value in values:
            place = to_envelope_place(value.place)
            try:
                re_encrypted.append((value, keyring.encrypt(place, keyring.decrypt(place, value.envelope), self._random)))
            except Rejected:
                damaged.append(value.place)
        count = self._repository.store_re_encrypted(server, epoch, keyring.current.id, re_encrypted)
        return ReEncryptionBatchResult(count, values[-1].place if len(values) == limit else None, damaged)
