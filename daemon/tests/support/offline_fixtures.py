"""Simulated servers with local copies. The test delivers the database's notifications, and cuts the database off."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from contextlib import suppress
from pathlib import Path

from history_fixtures import USER, caller, define
from simulation import Host, World
from timeline import Snapshot, Timeline, drain

from ssod.common.ports import Call
from ssod.db.changes import Change, TransactionChanges
from ssod.errors import DatabaseUnavailable, SsodError

DAY = 86400.0


class Site(Timeline):
    """m1 is the master, m2 a standby, and s1 a plain server. USER may read the application `store`."""

    def __init__(self, world: World) -> None:
        super().__init__(world)
        self.is_database_lost = False
        self._cut_off: set[str] = set()
        self._changes: list[Change] = []

    def __getitem__(self, name: str) -> Host:
        return self.running[name]

    async def set_up(self) -> None:
        for host in await self.begin("m1", "m2", "s1"):
            self._connect(host)
        await define(self["m1"], "store")
        await self.catch_up()

    def _connect(self, host: Host) -> None:
        def on_commit(announced: TransactionChanges) -> None:
            self._changes += announced.changes

        host.database.subscribe_to_commits(on_commit)
        host.database.lost = self.is_database_lost or host.node.state.server in self._cut_off
        if not host.database.lost:
            host.feed.mark_connected()

    def notify(self) -> None:
        changes, self._changes = [each for each in self._changes if each.kind != "environment"], []
        for host in self.running.values():
            if host.feed.is_connected:
                host.feed.publish(changes)

    async def poll(self, host: Host) -> None:
        await host.ha.fetcher.refresh()
        await host.offline.step()
        await host.rights_monitor.apply_news()
        with suppress(DatabaseUnavailable):
            await host.policy.reload()
        while await host.copy_follower.step():
            pass
        await host.offline.follow_master()
        await host.write_back.close_returned()
        await drain()

    async def catch_up(self, seconds: float = 1) -> None:
        """Deliver the notifications, and let all servers finish their work."""
        self.notify()
        await self.wait(seconds)
        for host in [*self.running.values()] * 2:
            await self.poll(host)

    async def start(self, name: str, *, as_plain_server: bool = False) -> Host:
        self.stop(name)
        host = Host(self.world, name, None, standby=False, cache_max_age=0) if as_plain_server else self.world.host(name)
        self.world.network.disconnected.discard(name)
        self._connect(host)
        await host.ha.keyring_store.load()
        await host.copy.open()
        await self.poll(host)
        return host

    async def lose_database(self) -> None:
        self.is_database_lost = True
        for host in self.running.values():
            host.database.lost = True
            host.feed.mark_disconnected()
        await self.catch_up(10)

    async def bring_database_back(self) -> None:
        self.is_database_lost = False
        self._cut_off.clear()
        for host in self.running.values():
            host.database.lost = False
        self.reconnect()
        await self.catch_up()

    def cut_off(self, name: str) -> None:
        """Only this server loses the database, until `bring_database_back`."""
        self._cut_off.add(name)
        if name in self.running:
            self[name].database.lost = True
            self[name].feed.mark_disconnected()

    def reconnect(self) -> None:
        """The servers that reach the database lose the notifications that are under way."""
        self._changes.clear()
        for host in self.running.values():
            if not host.database.lost:
                host.feed.mark_connected()

    def replace_database(self, snapshot: Snapshot) -> None:
        self.restore_database(snapshot)
        self.reconnect()

    async def cut_power(self, *booting: str) -> None:
        """All hosts lose their power, and these boot without the database."""
        for name in list(self.running):
            self.stop(name)
        self.is_database_lost = True
        for name in booting:
            await self.start(name)
        await self.catch_up()

    def copy_path(self, name: str) -> Path:
        (path,) = (self.world.root / f"{name}.state").glob("*.sqlite")
        return path


async def outcome(work: Awaitable[str]) -> str:
    """The result, or the name of the error."""
    try:
        return await work
    except SsodError as error:
        return type(error).__name__


async def password(host: Host, name: str = "db", call: Call = USER) -> str:
    async def read() -> str:
        return (await host.configs.get(call, "store", name, reveal=True)).properties["password"]

    return await outcome(read())


async def unit_password(host: Host, unit: str = "app.service") -> str:
    async def read() -> str:
        return (await host.unit_credentials.load_value(caller(f"unit:{unit}"), unit, "pw")).decode()

    return await outcome(read())


def run_on_site(root: Path, scenario: Callable[[Site], Awaitable[None]]) -> None:
    async def in_world() -> None:
        world = World(root)
        world.offline_max_age = 30 * DAY
        try:
            site = Site(world)
            await site.set_up()
            await scenario(site)
        finally:
            world.close()

    asyncio.run(in_world())
