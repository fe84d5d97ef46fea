"""Notifies other servers that something has changed, and collects their answers. A notified server then reads the database, and
asks the master for the keyring.
"""

import asyncio
from collections.abc import Collection, Iterable

from ssod.common.ports import MasterNoticeResult, Peers
from ssod.db.records import ServerRecord
from ssod.node.ha.followers import FollowerTracker
from ssod.node.state import Node
from ssod.system.tasks import spawn_background_task

# How long a server may take to answer a notice (seconds).
PEER_NOTICE_TIMEOUT = 10.0

# Most servers learn from the database that there is a new master, and attach to this master without a notice. So the new master
# waits while servers attach. When no server has attached for a while (ATTACH_WAIT_SECONDS_PER_SERVER * number of servers), the
# master sends notices to the servers that are still missing.
ATTACH_WAIT_SECONDS_PER_SERVER = 0.002

NoticeTasksByServer = dict[str, asyncio.Task[MasterNoticeResult]]


class PeerNotifier:
    def __init__(self, node: Node, peers: Peers, followers: FollowerTracker) -> None:
        self._node = node
        self._peers = peers
        self._followers = followers
        self.last_broadcast: NoticeTasksByServer = {}

    def notify(self, names: Iterable[str], grace: float | None = None) -> NoticeTasksByServer:
        """Notify these servers in the background. With `grace`, first let servers attach to this master by themselves, until none
        has done so for `grace` seconds. Then notify only the others.
        """
        state, enrolled = self._node.state, self._node.view.enrolled
        others = [name for name in names if name != state.server and name in enrolled]
        return {name: spawn_background_task(self._notify(enrolled[name], state.epoch, grace)) for name in others}

    async def _notify(self, server: ServerRecord, epoch: int, grace: float | None) -> MasterNoticeResult:
        node, started = self._node, self._node.clock.monotonic()
        if grace is not None and await self._followers.wait_attached(server.name, grace):
            elapsed = node.clock.monotonic() - started
            return MasterNoticeResult(
                server.name, True, True, node.key_id, epoch, elapsed, None, node.held_key_ids, server.sealed_key_id
            )
        return await self._peers.notify(server, node.state.server, epoch, PEER_NOTICE_TIMEOUT)

    def notify_all(self) -> None:
        enrolled = self._node.view.enrolled
        self.last_broadcast = self.notify(enrolled, len(enrolled) * ATTACH_WAIT_SECONDS_PER_SERVER)

    async def notify_and_wait(self, names: Collection[str], timeout: float) -> list[MasterNoticeResult]:
        """Notify these servers, and wait up to `timeout` seconds for their answers."""
        return await self.collect_replies(names, self.notify(names), timeout)

    async def collect_replies(
        self, names: Iterable[str], notifications: NoticeTasksByServer, timeout: float
    ) -> list[MasterNoticeResult]:
        """Wait up to `timeout` seconds for the answers to `notifications`. Returns one answer for each of `names`."""
        node = self._node
        if notifications:
            await asyncio.wait(notifications.values(), timeout=timeout)
        detail = f"no answer within {timeout:g} s"
        replies = {name: MasterNoticeResult(name, False, False, None, None, timeout, detail) for name in notifications}
        replies |= {name: task.result() for name, task in notifications.items() if task.done()}
        own = node.state.server
        replies[own] = MasterNoticeResult(
            own, True, node.is_attached, node.key_id, node.state.epoch, 0.0, None, node.held_key_ids, node.seal.key_id
        )
        return [replies[name] for name in names if name in replies]
