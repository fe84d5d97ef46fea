"""Keeps the progress of a re-encryption in the memory of the master, so that requests for the status do not need the database."""

from typing import Literal, get_args

from ssod.core.ha.state import Mastership
from ssod.node.context import ServiceBase, ServiceContext
from ssod.rotation.batch import ReEncryptionBatchResult
from ssod.rotation.repository import RotationRepository

RotationPhase = Literal["idle", "prepared", "backed_up", "re_encrypting"]
ROTATION_PHASES: tuple[RotationPhase, ...] = get_args(RotationPhase)


class ReEncryptionCounter(ServiceBase):
    """`re_encrypted` values were re-encrypted by this process. `damaged` values could not be decrypted the last time."""

    def __init__(self, context: ServiceContext, repository: RotationRepository) -> None:
        super().__init__(context)
        self._repository = repository
        self.re_encrypted = 0
        self.damaged = 0

    @property
    def _current_key_id(self) -> bytes | None:
        """The id of the current secret. None if this server is not the master, or if there is no master secret."""
        environment = self._node.view.environment
        return environment.current_key_id if environment is not None and self._node.mastership is Mastership.ACTIVE else None

    @property
    def remaining(self) -> int | None:
        """How many values and old versions are still under retired secrets. None if this server does not know."""
        return self._node.view.values_to_re_encrypt if self._current_key_id is not None else None

    @property
    def phase(self) -> RotationPhase | None:
        environment = self._node.view.environment
        if environment is None or self._current_key_id is None:
            return None
        if environment.next_key is not None:
            return "prepared" if environment.next_key.backup is None else "backed_up"
        return "re_encrypting" if self.remaining else "idle"

    @property
    def needs_recount(self) -> bool:
        """Whether this server is the master, but does not yet know how many values are under retired secrets."""
        return self._current_key_id is not None and self.remaining is None

    async def recount(self) -> None:
        """Let the database count the values under retired secrets. An index makes this fast. Raises DatabaseUnavailable."""
        current, environment, before = self._current_key_id, self._node.view.environment, self.re_encrypted
        if current is None or environment is None:
            return
        retired = [key.key_id for key in environment.keys if key.key_id != current]
        values = await self._executor(self._repository.count_values_under_keys, retired)
        old_versions = await self._executor(self._repository.count_old_versions, self._node.rights.signing_key_ids() - {current})
        self.set_remaining(current, values + sum(old_versions.values()), before)

    def set_remaining(self, current: bytes, remaining: int, re_encrypted_before: int) -> None:
        """Remember the number that the database has counted, unless a batch was re-encrypted in the meantime."""
        if self.re_encrypted == re_encrypted_before:
            self._node.view.set_values_to_re_encrypt(current, remaining)

    def add_batch(self, batch: ReEncryptionBatchResult, *, first: bool) -> None:
        """Call this after each batch that was re-encrypted. `first` is true for the first batch of a re-encryption."""
        self.re_encrypted += batch.re_encrypted
        self.damaged = len(batch.damaged) + (0 if first else self.damaged)
        if (current := self._current_key_id) is not None and (remaining := self.remaining) is not None:
            self._node.view.set_values_to_re_encrypt(current, max(0, remaining - batch.re_encrypted - len(batch.unreadable)))
