"""Asks every enrolled server for its state, so that people need not log in to each host."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Mapping

from ssod import __version__
from ssod.applications.encryption import Encryption
from ssod.common.ports import Call, Looked, PeerFailed, Peers, PeerTooOld
from ssod.db.records import ServerRecord
from ssod.errors import SsodError
from ssod.node.state import Node

LOOK_SECONDS = 5.0


class Looks:
    def __init__(
        self, node: Node, encryption: Encryption, peers: Peers, enrolled: Callable[[], Mapping[str, ServerRecord]]
    ) -> None:
        self._node = node
        self._encryption = encryption
        self._peers = peers
        self._enrolled = enrolled

    async def own(self, call: Call, *, selftest: bool) -> Looked:
        proved, problem = None, ""
        if selftest:
            try:
                await self._encryption.selftest(call)
                proved = True
            except SsodError as error:
                proved, problem = False, error.detail
        node = self._node
        return Looked(
            node.state.server,
            True,
            node.attachment,
            node.mastership,
            node.state.epoch,
            node.key_id,
            __version__,
            node.sentence(),
            proved,
            problem,
        )

    async def all(self, call: Call, *, selftest: bool) -> list[Looked]:
        others = [server for name, server in self._enrolled().items() if name != self._node.state.server]
        found = await asyncio.gather(
            self.own(call, selftest=selftest), *(self._ask(server, selftest=selftest) for server in others)
        )
        return sorted(found)

    async def _ask(self, server: ServerRecord, *, selftest: bool) -> Looked:
        try:
            return await self._peers.look(server, LOOK_SECONDS, selftest=selftest)
        except PeerTooOld:
            state = self._node.state
            noticed = await self._peers.notify(server, state.master or state.server, state.epoch, LOOK_SECONDS)
            attached = "attached" if noticed.attached else "detached"
            why = noticed.detail or "it runs an earlier version, which cannot be tested from here: run site.yml"
            return Looked(server.name, noticed.reachable, attached, epoch=noticed.epoch, key_id=noticed.key_id, problem=why)
        except PeerFailed as error:
            return Looked(server.name, False, problem=str(error))
