"""Gives the keyring to a plain server that has no master, so that it can decrypt."""

import asyncio

from ssod.access.authorizer import NO_ROLE_REQUIRED
from ssod.common.ports import Call
from ssod.core.crypto.keyring import Keyring
from ssod.errors import NoKeyring, NotEnrolled
from ssod.local_copy.copy import LocalCopy
from ssod.local_copy.offline import LEDGER_WAIT_SECONDS
from ssod.node.context import ServiceBase, ServiceContext
from ssod.system.tasks import spawn_background_task


class KeyringLender(ServiceBase):
    def __init__(self, context: ServiceContext, copy: LocalCopy) -> None:
        super().__init__(context)
        self._copy = copy
        self._ha = context.ha
        self._merge: asyncio.Task[None] | None = None

    async def merge_ledgers(self) -> None:
        """Learn of every removal that a reachable server knows. Call this before `lend`, and then check the caller's certificate
        again. Callers at the same time share the work.
        """
        self._require_own_keyring()
        if self._merge is None or self._merge.done():
            self._merge = spawn_background_task(self._merge_now())
        await asyncio.shield(self._merge)

    async def _merge_now(self) -> None:
        await self._ha.ledger_sync.pull_from_all(LEDGER_WAIT_SECONDS)
        if not self._copy.is_database_lost:
            await self._node_sync.sync()
        await self._ha.ledger_store.save()

    def lend(self, call: Call, peer: str) -> Keyring:
        """Raises NoKeyring, NotEnrolled, AuditUnavailable."""
        keyring = self._require_own_keyring()
        if not self._node.view.may_get_keyring(peer):
            raise NotEnrolled(f"{peer} is not enrolled", next_step="enrol it with `ssoctl servers enrol`, or site.yml")
        self._authorizer.authorize(call, NO_ROLE_REQUIRED, audit=("disclose keyring", peer, keyring.current.id.hex()))
        return keyring

    def _require_own_keyring(self) -> Keyring:
        node = self._node
        if not (self._copy.max_age and node.settings.may_become_master) or self._copy.is_removed:
            raise NoKeyring(f"{node.state.server} lends no keyring", next_step="ask a standby")
        if self._copy.is_database_lost and (problem := self._copy.problem()) is not None:
            raise NoKeyring(
                f"{node.state.server} lends no keyring without the database, because {problem}", next_step="bring the database back"
            )
        return node.keyring_for_decryption()
