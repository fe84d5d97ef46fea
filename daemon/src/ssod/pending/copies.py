"""Finds out whether a pending value would survive the loss of the database's host."""

import asyncio

from ssod.common.ports import PeerFailed
from ssod.core.pending import find_second_host
from ssod.local_copy.row_confirmer import KEEP_TIMEOUT, RowConfirmer
from ssod.node.context import ServiceBase, ServiceContext
from ssod.pending.repository import ConfigKey, WrittenAt
from ssod.schemas.pending import KeptInCopy, PendingCopies
from ssod.snapshots.monitor import SnapshotMonitor
from ssod.snapshots.repository import MICROSECONDS, PlaceState

# Besides this server and the standbys, ask this many servers. They keep the value only because they were asked.
MAX_PLAIN_SERVERS = 3
# A snapshot that began during a write lacks it. No write takes this long (microseconds).
_LONGEST_WRITE = 30 * MICROSECONDS


def has_saved(place: PlaceState, written_at: int) -> bool:
    return place.taken_at is not None and place.taken_at > written_at + (0 if place.unsaved_since is None else _LONGEST_WRITE)


class CopyCheck(ServiceBase):
    def __init__(self, context: ServiceContext, confirmer: RowConfirmer, snapshots: SnapshotMonitor) -> None:
        super().__init__(context)
        self._peers = context.ha.peers
        self._confirmer = confirmer
        self._snapshots = snapshots

    async def run(self, key: ConfigKey, written: WrittenAt) -> PendingCopies:
        """`key` is that of NAME.next. This takes a few seconds at most. Raises DatabaseUnavailable."""
        here = self._node.state.server
        own = await self._confirmer.follow_and_confirm(*key, written.version, written.by_server)
        answers = {here: own}
        holders: dict[str, bool | None] = {here: own.is_database_host} if own.problem is None else {}
        reasons = [f"{here}: {own.problem}"] if own.problem else []
        requests = [
            asyncio.ensure_future(self._ask(name, key, written)) for name in ([] if find_second_host(holders) else self._others())
        ]
        try:
            for request in asyncio.as_completed(requests):
                name, answer = await request
                if isinstance(answer, str):
                    reasons.append(answer)
                    continue
                answers[name] = answer
                if answer.problem is not None:
                    reasons.append(f"{name}: {answer.problem}")
                    continue
                holders[name] = answer.is_database_host
                if find_second_host(holders):
                    break
        finally:
            for each in requests:
                each.cancel()
        # Nobody knows whether a directory is on another host.
        places = [] if find_second_host(holders) else [each for each in await self._snapshots.refresh() if each.kind != "directory"]
        for place in places:
            if not has_saved(place, written.by_database):
                reasons.append(f"{place.name}: no snapshot has it yet{f' ({place.error})' if place.error else ''}")
            elif place.kind == "server":
                name = place.name.partition(" ")[2]
                holders[name] = answers[name].is_database_host if name in answers else None
            else:
                holders[place.name] = False
        hosts = find_second_host(holders)
        is_alone = own.is_database_host and not self._others() and all(each.kind == "server" for each in places)
        return PendingCopies(safe=bool(hosts) or is_alone, hosts=hosts, reasons=[] if hosts or is_alone else reasons)

    def _others(self) -> list[str]:
        others = {name: each for name, each in self._node.view.enrolled.items() if name != self._node.state.server}
        plain = sorted(
            (name for name in others if not others[name].may_become_master), key=lambda name: (not others[name].attached, name)
        )
        return [name for name in others if others[name].may_become_master] + plain[:MAX_PLAIN_SERVERS]

    async def _ask(self, name: str, key: ConfigKey, written: WrittenAt) -> tuple[str, KeptInCopy | str]:
        """The server's answer, or why there is none."""
        if (server := self._node.view.enrolled.get(name)) is None:
            return name, f"{name} was removed"
        try:
            return name, await self._peers.keep_in_copy(server, key, written.version, written.by_server, KEEP_TIMEOUT + 2)
        except PeerFailed as error:
            return name, str(error)
