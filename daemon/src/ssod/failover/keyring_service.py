"""Hands out the master's keyring to the enrolled servers that ask for it."""

from ssod.access.authorizer import NO_ROLE_REQUIRED
from ssod.common.ports import Call
from ssod.core.ha.state import Mastership
from ssod.errors import NotEnrolled, NotMaster
from ssod.failover.mastership import NOTICE_REPLY_WAIT_SECONDS, MastershipService
from ssod.node.context import ServiceBase, ServiceContext


class KeyringService(ServiceBase):
    def __init__(self, context: ServiceContext, mastership: MastershipService) -> None:
        super().__init__(context)
        self._followers = context.ha.followers
        self._mastership = mastership
        # The ledger may change between two requests of a server. So remember which digest each one has got.
        self._answered_digests: dict[str, str] = {}

    async def serve_keyring(self, call: Call, peer: str, etag: str | None, wait: float) -> tuple[int, str | None, bytes | None]:
        """Return the keyring for an enrolled server that asks this master: (epoch, etag, document).

        If the server already has it (its `etag` is current), wait up to `wait` seconds for a new keyring or ledger. If there is
        no new keyring, the document is None. Raises NotMaster, MastershipUnconfirmed.
        """
        with self._followers.track_request(peer):
            await self._wait_if_activating()
            answer = await self._long_poll_keyring(call, peer, etag, wait)
            self._answered_digests[peer] = self._node.ledger.digest
            return answer

    async def _wait_if_activating(self) -> None:
        """If this server is becoming the master, wait until it acts as the master. The other servers already know from the database
        that it is the master, and ask it now. If it refused them, they would ask again only after a second.
        """
        node = self._node
        deadline = node.clock.monotonic() + NOTICE_REPLY_WAIT_SECONDS
        while self._mastership.is_activating and node.mastership is not Mastership.ACTIVE:
            if (left := deadline - node.clock.monotonic()) <= 0:
                return
            await node.wait_for_change(left)

    async def _long_poll_keyring(
        self, call: Call, peer: str, etag: str | None, wait: float
    ) -> tuple[int, str | None, bytes | None]:
        node = self._node
        deadline, digest = node.clock.monotonic() + wait, self._answered_digests.get(peer, node.ledger.digest)
        while True:
            node.require_master()
            if peer not in node.view.enrolled or (node.keyring is not None and not node.view.may_get_keyring(peer)):
                raise NotEnrolled(f"{peer} is not enrolled", next_step="enrol it with `ssoctl servers enrol`, or site.yml")
            keyring = node.keyring
            current = keyring.etag if keyring is not None else None
            left = deadline - node.clock.monotonic()
            if current != etag and keyring is not None:
                self._authorizer.authorize(call, NO_ROLE_REQUIRED, audit=("disclose keyring", peer, keyring.current.id.hex()))
                return node.state.epoch, current, keyring.to_document()
            if node.is_stopping:
                raise NotMaster(
                    f"{node.state.server} is being stopped",
                    next_step="try again after it has restarted, or another server is promoted",
                )
            if left <= 0 or node.ledger.digest != digest:
                return node.state.epoch, current, None
            with self._followers.track_attached(peer):
                await node.wait_for_change(left)
