"""Runs a simulated environment over time, and restores its database or a disk from an earlier snapshot."""

from __future__ import annotations

import asyncio
import sqlite3
from contextlib import closing, suppress
from datetime import timedelta
from typing import NamedTuple

from simulation import ADMIN, START_TIME, Host, World

from ssod.access.revocation_repository import CertificateRepository
from ssod.core.ha.newer_database import DatabaseOutdated
from ssod.db.records import BackupRecord, Certificate
from ssod.servers.removal import remove_server


class Snapshot(NamedTuple):
    """A copy of the database, and the files of all servers by their names."""

    database: bytes
    files: dict[str, bytes]


async def drain() -> None:
    """Wait until all servers have finished their work in the background."""
    while tasks := asyncio.all_tasks() - {asyncio.current_task()}:
        await asyncio.gather(*tasks)


class Timeline:
    """`running` has the servers that are switched on."""

    def __init__(self, world: World) -> None:
        self.world = world
        self.running = world.network.hosts

    async def begin(self, *names: str) -> list[Host]:
        """Like World.servers. Each server has a certificate, whose key is the server's name."""
        hosts = await self.world.servers(*names)
        for name, host in zip(names, hosts, strict=True):
            CertificateRepository(host.database).record(Certificate(name, name, "1", START_TIME + timedelta(days=9999)), START_TIME)
        await drain()
        return hosts

    def _database(self) -> closing[sqlite3.Connection]:
        return closing(sqlite3.connect(self.world.root / "sso.db"))

    def sql(self, statement: str, *values: object) -> list[tuple[object, ...]]:
        with self._database() as database, database:
            return database.execute(statement, values).fetchall()

    def snapshot(self) -> Snapshot:
        copy = self.world.root / "copy.db"
        with self._database() as live, closing(sqlite3.connect(copy)) as saved:
            live.backup(saved)
        paths = [*self.world.root.glob("*.sealed"), *self.world.root.glob("*.ledger")]
        return Snapshot(copy.read_bytes(), {path.name: path.read_bytes() for path in paths})

    def restore_database(self, snapshot: Snapshot) -> None:
        copy = self.world.root / "copy.db"
        copy.write_bytes(snapshot.database)
        with closing(sqlite3.connect(copy)) as saved, self._database() as live:
            saved.backup(live)

    def restore_disk(self, name: str, snapshot: Snapshot) -> None:
        """Switch the server off, and put its files back."""
        self.stop(name)
        for file in (f"{name}.sealed", f"{name}.ledger"):
            (self.world.root / file).unlink(missing_ok=True)
            if file in snapshot.files:
                (self.world.root / file).write_bytes(snapshot.files[file])

    def stop(self, name: str) -> None:
        self.world.network.disconnected.add(name)
        if name in self.running:
            self.running.pop(name).close()

    async def start(self, name: str) -> Host:
        """Start a server as ssod does. If it runs, restart it."""
        self.stop(name)
        host = self.world.host(name)
        self.world.network.disconnected.discard(name)
        await host.ha.keyring_store.load()
        await self.poll(host)
        return host

    async def poll(self, host: Host) -> None:
        """Run each loop of a server once."""
        await host.ha.fetcher.refresh()
        await host.rights_monitor.apply_news()
        with suppress(DatabaseOutdated):  # a removed server
            await host.policy.reload()
        await host.ha.ledger_sync.retry_if_incomplete()
        await host.ha.node_sync.check_database()
        await drain()

    async def settle(self) -> None:
        """Let enough time pass for all servers to hear of each other."""
        for _ in range(3):
            await self.wait(31)
            for host in self.running.values():
                await self.poll(host)

    async def wait(self, seconds: float) -> None:
        """Move the clock. Afterwards, the master confirms its mastership again."""
        self.world.clock.seconds += seconds
        for host in self.running.values():
            if host.node.state.master == host.node.state.server:
                await host.ha.node_sync.sync()
        await drain()

    async def promote(self, host: Host) -> None:
        """The database has a real clock, so withdraw the earlier master's confirmation instead of waiting until it expires."""
        self.world.clock.seconds += 10
        self.sql("UPDATE environment SET confirmed_at = NULL, confirmed_epoch = NULL")
        await host.repair.activate_and_repair(ADMIN, None, dry_run=False)
        await drain()

    async def rotate(self, master: Host) -> bytes:
        """Rotate without the servers that do not get the next secret. Returns the new key id."""
        prepared = await master.rotation.prepare_next_secret(ADMIN)
        held = master.node.keyring_for_decryption().keys.keys()
        record = BackupRecord(prepared.next_key_id.hex() * 2, prepared.current, START_TIME, "m1:/backup", "passphrase")
        master.secret_repository.record_backup(master.node.state.server, master.node.state.epoch, record, held)
        answers = await master.ha.notifier.notify_and_wait(sorted(master.node.view.enrolled), 30)
        without = [each.name for each in answers if prepared.next_key_id.hex() not in each.held_key_ids]
        await master.rotation.switch_to_next_secret(ADMIN, without, 30, dry_run=False)
        await drain()
        return prepared.next_key_id

    async def prune(self, master: Host) -> list[bytes]:
        """Prune every secret that may be pruned."""
        await self.wait(1)
        pruned = (await master.rotation.prune(ADMIN, 0, 0, dry_run=False)).pruned
        await drain()
        return pruned

    async def remove(self, name: str, by: Host) -> None:
        await remove_server(by.context, name)
        await self.poll(by)
