"""Asks other servers for the epoch of their database, and makes this server refuse its own if that is outdated."""

import asyncio
from collections.abc import Iterable

from ssod.common.ports import PeerFailed, PeerRefusedAsRevoked, Peers
from ssod.core.ha.newer_database import PeerEpoch, find_newer_database, guess_after_removal
from ssod.core.ha.state import Mastership
from ssod.db.database import Database
from ssod.db.records import Environment, ServerRecord
from ssod.node.ha.followers import FollowerTracker
from ssod.node.state import Node

# The time limit for the answers (seconds).
EPOCH_REPLY_TIMEOUT = 2.0
# If all servers asked all others, the cost would grow with the square of their number. So each one asks this many, in turns.
SERVERS_PER_CHECK = 4


class DatabaseCheck:
    """Each check returns whether its result has changed. The caller must then read the database again."""

    def __init__(self, node: Node, database: Database, peers: Peers, followers: FollowerTracker) -> None:
        self._node = node
        self._database = database
        self._peers = peers
        self._followers = followers
        self._last_asked = node.state.server
        self._checked_epochs: tuple[int, int] | None = None

    async def check_new_rollback(self) -> bool:
        """Call this after each read of the database. What looks like a rollback may be an outdated database."""
        state = self._node.state
        epochs = None if state.older_epoch is None else (state.older_epoch, state.epoch)
        is_new, self._checked_epochs = epochs not in {None, self._checked_epochs}, epochs
        return is_new and await self._check(self._take_turn(self._node.view.enrolled))

    async def check_before_activation(self) -> bool:
        """A master of the outdated database would begin a higher epoch, and so stop all other servers."""
        return self._node.state.older_epoch is not None and await self._check(self._node.view.enrolled)

    async def check_if_in_doubt(self) -> bool:
        """Call this regularly. Nobody tells a server that has missed a restore, but it lacks its master or its followers."""
        node, view = self._node, self._node.view
        if not self._database.is_outdated:
            if view.environment is None or node.state.server not in view.enrolled:
                return False
            if node.mastership is Mastership.ACTIVE:
                absent = [name for name in view.enrolled if not self._followers.has_open_request(name)]
                return await self._check(self._take_turn(absent))
            if node.is_attached and view.environment.epoch >= node.state.epoch:
                return False
        return await self._check(self._take_turn(view.enrolled))

    def _take_turn(self, names: Iterable[str]) -> list[str]:
        chosen = sorted(names, key=lambda name: (name <= self._last_asked, name))[:SERVERS_PER_CHECK]
        self._last_asked = chosen[-1] if chosen else self._last_asked
        return chosen

    async def _check(self, names: Iterable[str]) -> bool:
        node, own, known = self._node, self._node.view.last_known, self._database.newer
        if own is None:
            return False
        asked = {*names, node.state.master, known.server if known else None} - {node.state.server}
        answers = await asyncio.gather(*(self._ask(each, own) for name, each in node.view.enrolled.items() if name in asked))
        newer = find_newer_database(own.epoch, [each for each in answers if each is not None], known)
        if newer != known:
            self._database.refuse_if_older(newer)
        return newer != known

    async def _ask(self, server: ServerRecord, own: Environment) -> PeerEpoch | None:
        try:
            async with asyncio.timeout(EPOCH_REPLY_TIMEOUT):
                answer = await self._peers.read_epoch(server, EPOCH_REPLY_TIMEOUT)
        except PeerRefusedAsRevoked:
            certificate = self._node.certificate
            is_news = certificate.removal_message is None and not self._node.ledger.has_cancelled_revocation(certificate.key)
            return guess_after_removal(own.epoch, server.name) if is_news else None
        except (PeerFailed, TimeoutError):
            return None
        return PeerEpoch(answer.epoch, server.name) if answer.environment == own.id else None
