"""A seeded model of people and time: operations and rollbacks in any order lose no secret, and bring back no retired one.

To search further, set HOLDFAST_MODEL_SEEDS to a number of stories.
"""

from __future__ import annotations

import os
import random
from collections.abc import Awaitable, Callable
from contextlib import suppress
from typing import NamedTuple

import pytest
from rights_fixtures import adopt
from simulation import ADMIN, APP, Host, World
from timeline import Snapshot, Timeline, drain

from ssod.core.crypto import envelope
from ssod.core.crypto.keyring import Keyring
from ssod.core.ha.state import Mastership
from ssod.errors import SsodError

pytestmark = pytest.mark.medium

Run = Callable[[Callable[[World], Awaitable[None]]], None]

NAMES = ("m1", "m2", "m3", "s1", "s2")
REMOVABLE = ("m3", "s2")
SEEDS = int(os.environ.get("HOLDFAST_MODEL_SEEDS", "10"))
STEPS = 40


class Knowledge(NamedTuple):
    """What a server has read in the database: retired key ids, and revoked servers with the time of the revocation."""

    retired: frozenset[object] = frozenset()
    revoked: frozenset[tuple[object, ...]] = frozenset()


class Model:
    def __init__(self, world: World, seed: int) -> None:
        self.timeline = Timeline(world)
        self.running = self.timeline.running
        self.random = random.Random(seed)  # noqa: S311  a run that can be repeated
        self.ciphertexts: dict[bytes, str] = {}
        self.pruned: set[bytes] = set()
        self.cancelled: set[tuple[object, ...]] = set()
        self.knows = dict.fromkeys(NAMES, Knowledge())
        self.moments: list[tuple[Snapshot, dict[str, Knowledge]]] = []
        self.backups: list[Keyring] = []
        self.history: list[str] = []

    def secrets(self, name: str) -> set[bytes]:
        """What a server holds, in memory or sealed."""
        host = self.running.get(name)
        keyrings = [host.node.keyring if host else None, self.timeline.world.sealed(name)]
        return {key for keyring in keyrings if keyring is not None for key in keyring.keys}

    def random_host(self) -> Host | None:
        return self.random.choice(list(self.running.values())) if self.running else None

    def earlier_moment(self) -> int:
        """Any earlier moment, but mostly a recent one: then the epoch is often the same, and servers follow the old master."""
        return self.random.choice(range(len(self.moments))[-self.random.choice([4, 4, STEPS]) :])

    def master(self) -> Host | None:
        return next((each for each in self.running.values() if each.node.mastership is Mastership.ACTIVE), None)

    async def poll(self, host: Host) -> None:
        known = self.knows[host.node.state.server]
        retired = {key for (key,) in self.timeline.sql("SELECT key_id FROM master_key WHERE retired_at IS NOT NULL")}
        revoked = self.timeline.sql("SELECT name, revoked_at FROM certificate WHERE revoked_at IS NOT NULL")
        if not host.database.is_outdated:
            self.knows[host.node.state.server] = Knowledge(known.retired | retired, known.revoked | set(revoked))
        await self.timeline.poll(host)
        assert host.node.state.server in REMOVABLE or host.node.state.database_error is None, "a rollback is no second database"

    # The operations. Each returns the name of a server that may have lost secrets because of it.

    async def rotate(self) -> None:
        if master := self.master():
            await self.timeline.rotate(master)
            self.backups.append(master.node.keyring_for_decryption())

    async def prune(self) -> None:
        if master := self.master():
            self.pruned.update(await self.timeline.prune(master))

    async def promote(self) -> None:
        if host := self.running.get(self.random.choice(NAMES[:3])):
            await self.timeline.promote(host)

    async def remove(self) -> None:
        if host := self.random_host():
            await self.timeline.remove(self.random.choice(REMOVABLE), host)

    async def readmit(self) -> None:
        name = self.random.choice(REMOVABLE)
        if (host := self.random_host()) and name in host.revocation_list.revoked_keys:
            self.cancelled |= {each for known in self.knows.values() for each in known.revoked if each[0] == name}
            self.cancelled |= set(self.timeline.sql("SELECT name, revoked_at FROM certificate WHERE name = ?", name))
            await host.revocations.undo_revocation(ADMIN, name)
            host.servers.enrol(name, f"{name}:7443", name.startswith("m"), self.timeline.world.clock.now().utc)

    async def stop(self) -> str:
        self.timeline.stop(name := self.random.choice(NAMES))
        return name

    async def isolate(self) -> None:
        """Most servers accept no connection until the next `start`. They can still ask the others."""
        self.timeline.world.network.disconnected |= {name for name in NAMES if self.random.random() < 0.9}

    async def start(self) -> None:
        self.timeline.world.network.disconnected -= self.running.keys()
        for name in NAMES:
            if name not in self.running:
                await self.timeline.start(name)

    async def restore_database(self) -> None:
        self.timeline.restore_database(self.moments[self.earlier_moment()][0])

    async def restore_disk(self, moment: int | None = None, name: str | None = None) -> str:
        name = name or self.random.choice(NAMES)
        files, knows = self.moments[self.earlier_moment() if moment is None else moment]
        self.timeline.restore_disk(name, files)
        self.knows[name] = knows[name]
        await self.timeline.start(name)
        return name

    async def restore_machine(self) -> str:
        """The database and its master go back together."""
        moment = self.earlier_moment()
        self.timeline.restore_database(self.moments[moment][0])
        if self.random.random() < 0.7:
            await self.isolate()
        ((master,),) = self.timeline.sql("SELECT master FROM environment")
        return await self.restore_disk(moment, str(master))

    async def step(self) -> None:
        operations = [self.prune, self.promote, self.remove, self.readmit, self.stop, self.restore_database, self.restore_disk]
        operation = self.random.choice([*operations, self.isolate, *[self.rotate, self.start, self.restore_machine] * 3])
        self.moments.append((self.timeline.snapshot(), dict(self.knows)))
        before, victim = {name: self.secrets(name) for name in NAMES}, None
        await self.timeline.wait(1)
        try:
            victim = await operation()
            self.history.append(f"{operation.__name__} {victim or ''}")
        except SsodError as refusal:
            self.history.append(f"{operation.__name__}: {refusal.detail}")
        await drain()
        for host in list(self.running.values()):
            if self.random.random() < 0.7:  # the others hear of it later
                await self.poll(host)
        for name in set(NAMES) - {victim}:
            assert before[name] - self.secrets(name) <= self.pruned, f"{name} has dropped a secret"
        self.use()

    def use(self) -> None:
        for name, host in self.running.items():
            refused = {server for server, _ in self.knows[name].revoked - self.cancelled}
            assert refused <= host.revocation_list.revoked_keys.keys(), f"{name} has forgotten a revocation"
            with suppress(SsodError):
                (ciphertext,) = host.encryption.encrypt(ADMIN, APP, "c", [b"value"])
                key_id = envelope.read_envelope_key_id(envelope.envelope_from_text(ciphertext))
                assert key_id not in self.knows[name].retired, f"{name} has encrypted with a retired secret"
                self.ciphertexts[key_id] = ciphertext

    def enrolled(self) -> list[Host]:
        """The enrolled servers that nobody refuses."""
        refused = {name for host in self.running.values() for name in host.revocation_list.revoked_keys}
        return [self.running[name] for name in self.running["m1"].node.view.enrolled if name not in refused]

    async def promote_with_backups(self, master: Host, donors: list[Host]) -> None:
        """Take from the backups only the secrets that no donor has."""
        held = {key for host in donors for key in self.secrets(host.node.state.server)}
        for backup in self.backups:
            for secret in backup.keys.values():
                if secret.id not in held:
                    await master.ha.keyring_store.add_secrets(Keyring(backup.environment, 0, secret, backed_up=True))
        await self.timeline.promote(master)
        await self.timeline.settle()

    async def recover(self) -> None:
        """Do what the runbook says. The backups must be needed only for secrets that no enrolled server can give the master."""
        await self.start()
        await self.timeline.settle()
        master = self.running["m1"]
        await self.promote_with_backups(master, self.enrolled())
        # Two servers that have only pruned secrets in common cannot check each other's enrolment, and exchange no secret.
        usable = self.secrets("m1") - self.pruned
        related = [host for host in self.enrolled() if self.secrets(host.node.state.server) & usable]
        if related != self.enrolled():
            await self.promote_with_backups(master, related)
        await master.repair.repair(ADMIN, dry_run=False)
        if master.node.view.lost_changes.loss_descriptions == ["the retirement of its current secret"]:
            await self.timeline.rotate(master)
        # Only a prune, or a server without a keyring, leaves a row without a valid signature.
        assert {row.cause for row in await adopt(master)} <= {"unchecked", "unsigned"}
        await self.timeline.settle()
        for host in self.enrolled():
            assert host.node.state.database_error is None
            assert host.node.health.can_encrypt, host.node.health.summary()
            assert host.node.view.lost_changes.describe(host.node.keyring) is None
            for key_id in self.ciphertexts.keys() - self.pruned:
                assert host.encryption.decrypt(ADMIN, APP, "c", [self.ciphertexts[key_id]]) == [b"value"]
        self.use()


@pytest.mark.parametrize("seed", [0, 1, *(pytest.param(each, marks=pytest.mark.slow) for each in range(2, SEEDS))])
def test_ciphertext_stays_readable_until_its_secret_is_pruned(run: Run, seed: int) -> None:
    async def scenario(world: World) -> None:
        model = Model(world, seed)
        master, *_ = await model.timeline.begin(*NAMES)
        model.backups.append(master.node.keyring_for_decryption())
        try:
            for number in range(1, STEPS + 1):
                await model.step()
                if number % 20 == 0:
                    await model.recover()
        finally:
            print("\n".join(model.history))

    run(scenario)
