"""Asks other servers for the epoch of their database, and makes this server refuse its own if that is outdated."""

import asyncio
from collections.abc import Iterable
from functools import partial

from ssod.common.executor import BlockingExecutor
from ssod.common.ports import PeerFailed, PeerRefusedAsRevoked, Peers
from ssod.core.ha.newer_database import UNKNOWN_EPOCH, PeerEpoch, find_highest_epoch
from ssod.core.ha.state import Mastership, is_from_before_restore
from ssod.db.database import Database
from ssod.db.environment import EnvironmentRepository
from ssod.db.records import ServerRecord
from ssod.errors import DatabaseUnavailable
from ssod.node.ha.followers import FollowerTracker
from ssod.node.state import Node

# The time limit for the answers (seconds).
EPOCH_REPLY_TIMEOUT = 2.0
# If all servers asked all others, the cost would grow with the square of their number. So each one asks this many, in turns.
SERVERS_PER_CHECK = 4


class DatabaseCheck:
    """Checks whether the other servers use a newer database than this server.

    Each check returns whether its result has changed. The caller must then read the database again.
    """

    def __init__(
        self, node: Node, database: Database, executor: BlockingExecutor, peers: Peers, followers: FollowerTracker
    ) -> None:
        self._node = node
        self._database = database
        self._read_environment = partial(executor, EnvironmentRepository(database).read)
        self._peers = peers
        self._followers = followers
        self._last_asked = node.state.server
        self._checked_epochs: tuple[int, int] | None = None

    async def check_new_rollback(self) -> bool:
        """Ask some servers if a new rollback has appeared, because it may be an outdated database instead.

        Call this after each read of the database.
        """
        state = self._node.state
        epochs = None if state.older_epoch is None else (state.older_epoch, state.epoch)
        is_new, self._checked_epochs = epochs not in {None, self._checked_epochs}, epochs
        return is_new and await self._check(self._take_turn(self._node.view.enrolled))

    async def check_before_activation(self) -> bool:
        """Ask all servers before this one becomes the master of a database that looks rolled back.

        A master of the outdated database would begin a higher epoch, and so stop all other servers.
        """
        return self._node.state.older_epoch is not None and await self.check_all()

    async def check_all(self) -> bool:
        return await self._check(self._node.view.enrolled)

    async def check_if_outdated(self) -> bool:
        """Check again whether a refusal of this database still holds.

        The other server may have come back to this database, or somebody may have undone the removal.
        """
        known = self._database.newer
        if known is not None and known.revoked_key and self._node.ledger.count_cancelled_revocations(known.revoked_key):
            return self._apply([PeerEpoch(0, known.server, known.address)])
        return known is not None and await self._check(())

    async def check_if_in_doubt(self) -> bool:
        """Ask some servers if this one lacks its master or its followers. Call this regularly.

        Nobody tells a server that has missed a restore, so this lack is the only sign.
        """
        node, view = self._node, self._node.view
        if self._database.is_outdated or view.environment is None or node.state.server not in view.enrolled:
            return await self.check_if_outdated()
        if node.mastership is Mastership.ACTIVE:
            return await self._check(self._take_turn(name for name in view.enrolled if not self._followers.has_open_request(name)))
        is_sure = node.is_attached and view.environment.epoch >= node.state.epoch
        return not is_sure and await self._check(self._take_turn(view.enrolled))

    def _take_turn(self, names: Iterable[str]) -> list[str]:
        chosen = sorted(names, key=lambda name: (name <= self._last_asked, name))[:SERVERS_PER_CHECK]
        self._last_asked = chosen[-1] if chosen else self._last_asked
        return chosen

    def note_refusal(self, server: ServerRecord) -> None:
        """Note that `server` has refused this server as revoked, which may mean that this database is outdated."""
        self._node.record_refusal(server.name)
        if self._node.view.environment is not None:
            self._apply([self._explain_refusal(server)])

    async def _check(self, names: Iterable[str]) -> bool:
        node, asked = self._node, {*names, self._node.state.master}
        servers = {name: each for name, each in node.view.enrolled.items() if name in asked and name != node.state.server}
        if (known := self._database.newer) is not None:  # after a restart, this server may know no other one
            servers[known.server] = ServerRecord(known.server, known.address, False, None, None, None, None, None, None)
        answers = await self._ask_all(servers.values())
        if not self._database.is_outdated and (own := node.view.last_known) is not None:
            answers = [each for each in answers if each.epoch > own.epoch]
            if answers and not is_from_before_restore(own.epoch, max(answers).epoch):
                answers = await self._ask_again([servers[each.server] for each in answers])
        return self._apply(answers)

    async def _ask_again(self, servers: Iterable[ServerRecord]) -> list[PeerEpoch]:
        """Read this database, ask the servers again, and return the answers that are still ahead of the database.

        A failover may have lost the epoch, and the server with it.
        """
        try:
            own = await self._read_environment()
        except DatabaseUnavailable:
            return []
        return [each for each in await self._ask_all(servers) if each.epoch > own.epoch]

    async def _ask_all(self, servers: Iterable[ServerRecord]) -> list[PeerEpoch]:
        return [each for each in await asyncio.gather(*map(self._ask, servers)) if each is not None]

    def _apply(self, answers: Iterable[PeerEpoch | None]) -> bool:
        """Tell the database the highest epoch of the other servers, and return whether that has changed.

        The next transaction compares the epochs, so a promotion between two reads causes no refusal.
        """
        known = self._database.newer
        highest = find_highest_epoch([each for each in answers if each is not None], known)
        if highest is None or highest == known:
            return False
        self._database.refuse_if_older(highest)
        return True

    async def _ask(self, server: ServerRecord) -> PeerEpoch | None:
        try:
            async with asyncio.timeout(EPOCH_REPLY_TIMEOUT):
                answer = await self._peers.read_epoch(server, EPOCH_REPLY_TIMEOUT)
        except PeerRefusedAsRevoked:
            self._node.record_refusal(server.name)
            return self._explain_refusal(server)
        except (PeerFailed, TimeoutError):
            return None
        return PeerEpoch(answer.epoch, server.name, server.address) if answer.environment == self._node.environment_id else None

    def _explain_refusal(self, server: ServerRecord) -> PeerEpoch | None:
        """Turn a server's refusal of this server's key into an answer that marks this database as outdated.

        Return None if this server knows of the revocation, or if the other one may only have missed its cancellation.
        """
        certificate = self._node.certificate
        if certificate.removal_message is not None or self._node.ledger.count_cancelled_revocations(certificate.key):
            return None
        return PeerEpoch(UNKNOWN_EPOCH, server.name, server.address, certificate.key)
