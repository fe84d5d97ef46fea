"""Asks every enrolled server for its state, so that people need not log in to each host."""

import asyncio

import msgspec

from ssod import __version__
from ssod.applications.encryption import EncryptionService
from ssod.common.ports import Call, PeerFailed
from ssod.db.records import ServerRecord
from ssod.errors import SsodError
from ssod.node.context import ServiceBase, ServiceContext
from ssod.schemas.peers import Looked, PeerLook

PEER_STATUS_TIMEOUT_SECONDS = 5.0


class PeerStatusCollector(ServiceBase):
    def __init__(self, context: ServiceContext, encryption: EncryptionService) -> None:
        super().__init__(context)
        self._encryption = encryption
        self._peers = context.ha.peers

    async def local_status(self, call: Call, *, selftest: bool) -> PeerLook:
        node, proved, problem = self._node, None, ""
        if selftest:
            try:
                await self._encryption.selftest(call)
                # The test proves a promotion. A server that does not reach the new master will soon stop encrypting.
                if node.health.is_waiting_for_takeover:
                    await self._encryption.probe_master()
                proved, problem = (False, node.health.summary()) if node.health.is_waiting_for_takeover else (True, "")
            except SsodError as error:
                proved, problem = False, error.detail
        mastership = node.recheck_mastership()
        return PeerLook(
            node.attachment,
            mastership,
            node.state.epoch,
            node.key_id,
            __version__,
            node.health.summary(),
            proved,
            problem,
        )

    async def collect(self, call: Call, *, selftest: bool) -> list[Looked]:
        others = [server for name, server in self._node.view.enrolled.items() if name != self._node.state.server]
        statuses = await asyncio.gather(
            self._query_self(call, selftest=selftest), *(self._query_peer(server, selftest=selftest) for server in others)
        )
        return sorted(statuses, key=lambda status: status.name)

    async def _query_self(self, call: Call, *, selftest: bool) -> Looked:
        return Looked(self._node.state.server, True, **msgspec.structs.asdict(await self.local_status(call, selftest=selftest)))

    async def _query_peer(self, server: ServerRecord, *, selftest: bool) -> Looked:
        try:
            status = await self._peers.get_status(server, PEER_STATUS_TIMEOUT_SECONDS, selftest=selftest)
            return Looked(server.name, True, **msgspec.structs.asdict(status))
        except PeerFailed as error:
            return Looked(server.name, False, problem=str(error))
