"""Encrypts and decrypts values that a program stores itself: one value, or a batch of up to 1,000."""

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from contextlib import suppress
from typing import TypeVar

from ssod.access.authorizer import NO_ROLE_REQUIRED
from ssod.common.ports import Call
from ssod.core.crypto import envelope
from ssod.core.crypto.envelope import CiphertextPlace
from ssod.core.crypto.keyring import Keyring
from ssod.db.records import Application
from ssod.errors import MasterLost, SsodError, StaleMasterSecret
from ssod.node.context import ServiceBase, ServiceContext

# If the master seems lost, a request to encrypt first tries to reach it, for up to MASTER_PROBE_TIMEOUT_SECONDS seconds. If this
# fails, other requests are refused at once during the next MIN_MASTER_PROBE_GAP_SECONDS seconds.
MASTER_PROBE_TIMEOUT_SECONDS = 1.5
MIN_MASTER_PROBE_GAP_SECONDS = 0.25

# If the master secret changes before a value is stored, encrypt the value again. Try this many times in total.
MAX_STALE_KEY_ATTEMPTS = 4

T = TypeVar("T")


def standalone_value_place(application: str, context: str) -> CiphertextPlace:
    return CiphertextPlace(application, "value", context, "")


class EncryptionService(ServiceBase):
    def __init__(self, context: ServiceContext, count: Callable[[str, int], None]) -> None:
        super().__init__(context)
        self._fetcher = context.ha.fetcher
        self._count = count
        self._probed_at = 0.0

    def encrypt(self, call: Call, application: Application, context: str, plaintexts: Sequence[bytes]) -> list[str]:
        """Return the ciphertexts as text. Raises Unavailable if this server must not encrypt now."""
        permit = self._authorizer.authorize(call, "encrypt", application, audit="later")
        self._authorizer.require_application_enabled(application)
        keyring = self._node.keyring_for_encryption()
        permit.audit("encrypt", application.name, keyring.current.id.hex())
        self._count("encrypt", len(plaintexts))
        sealed = keyring.encrypt_many(standalone_value_place(application.name, context), plaintexts, self._random)
        return list(map(envelope.envelope_to_text, sealed))

    def decrypt(self, call: Call, application: Application, context: str, ciphertexts: Sequence[str]) -> list[bytes]:
        """Return all plaintexts. If one ciphertext cannot be decrypted, raise an error."""
        permit = self._authorizer.authorize(call, "decrypt", application, audit="later")
        self._authorizer.require_application_enabled(application)
        keyring = self._node.keyring_for_decryption()
        envelopes = list(map(envelope.envelope_from_text, ciphertexts))
        permit.audit("decrypt", application.name, envelope.read_envelope_key_id(envelopes[0]).hex())
        self._count("decrypt", len(ciphertexts))
        try:
            return keyring.decrypt_many(standalone_value_place(application.name, context), envelopes)
        except SsodError as error:
            permit.audit("decrypt", application.name, outcome=error.problem)
            raise

    async def keyring_for_encryption(self) -> Keyring:
        """Like Node.keyring_for_encryption, but if the master seems lost, first try to reach it.

        So encryption works again as soon as the master is back.
        """
        try:
            return self._node.keyring_for_encryption()
        except MasterLost:
            # During a restart, all other callers would wait for this probe.
            if self._node.is_stopping or self._node.clock.monotonic() - self._probed_at < MIN_MASTER_PROBE_GAP_SECONDS:
                raise
        await self.probe_master()
        return self._node.keyring_for_encryption()

    async def probe_master(self) -> None:
        """Wait a short time until the master answers, or until another change attaches this server."""
        probe = asyncio.create_task(self._fetcher.refresh(join=True))
        attached = asyncio.create_task(self._node.wait_for_change(MASTER_PROBE_TIMEOUT_SECONDS))
        try:
            await asyncio.wait({probe, attached}, return_when=asyncio.FIRST_COMPLETED)
            if probe.done():
                probe.result()  # if the probe failed with an unexpected exception, raise it here
        finally:
            probe.cancel()
            attached.cancel()
        self._probed_at = self._node.clock.monotonic()

    async def write_with_current_keyring(self, write: Callable[[Keyring], Awaitable[T]]) -> T:
        """Call `write` with the keyring that may encrypt now. If a rotation changes the current secret before the value is stored,
        call `write` again with the new keyring. Raises StaleMasterSecret if this server does not get the new keyring in time.
        """
        for _unused in range(MAX_STALE_KEY_ATTEMPTS - 1):
            with suppress(StaleMasterSecret):
                return await write(await self.keyring_for_encryption())
            await self._fetcher.refresh()
        return await write(await self.keyring_for_encryption())

    async def selftest(self, call: Call) -> tuple[str, float]:
        """Encrypt a random value with the current secret, and decrypt it. Returns the key id, and how many seconds this took."""
        keyring = await self.keyring_for_encryption()
        await self._policy.ensure_loaded()  # until it has read the database once, this server refuses every program
        self._authorizer.authorize(call, NO_ROLE_REQUIRED, audit=("selftest", "", keyring.current.id.hex()))
        started = self._node.clock.monotonic()
        place, value = CiphertextPlace("", "selftest", "", ""), self._random(32)
        if keyring.decrypt(place, keyring.encrypt(place, value, self._random)) != value:
            raise AssertionError("a value does not survive encryption and decryption")
        return keyring.current.id.hex(), self._node.clock.monotonic() - started
