"""Random histories of changes, restarts and losses of the database. After each step, every server is asked by every user."""

from __future__ import annotations

import random
from collections import defaultdict
from collections.abc import Awaitable, Callable
from contextlib import suppress

import pytest
from history_fixtures import OWNER, caller, config, define, write
from offline_fixtures import Site, password
from simulation import ADMIN

from ssod.errors import SsodError

OnSite = Callable[[Callable[[Site], Awaitable[None]]], None]
SERVERS, USERS, NAMES = ("m1", "m2", "s1"), ("user:ann", "user:bob", "user:eve"), ("a", "b")
STEPS = 40


class Model:
    """Each password is a number that rises. A user who is removed never comes back."""

    def __init__(self, site: Site, seed: int) -> None:
        self.site, self.random = site, random.Random(seed)  # noqa: S311  a seeded test
        self.number, self.users = 0, list(USERS)
        self.served: dict[tuple[str, str], int] = {}
        self.seen_removed: defaultdict[str, set[str]] = defaultdict(set)
        self.snapshot = site.snapshot()
        self.is_put_back = False
        self.offline_answers = 0

    async def write(self) -> None:
        self.number += 1
        await write(self.site["m1"], self.random.choice(NAMES), {"password": str(self.number)})

    async def delete(self) -> None:
        await self.site["m1"].config_writer.delete(OWNER, "store", self.random.choice(NAMES), dry_run=False)

    async def destroy(self) -> None:
        m1, entry = self.site["m1"], config(self.random.choice(NAMES))
        old = [each.number for each in (await m1.history.history(OWNER, entry)).versions if each.state != "current"]
        await m1.history.destroy(OWNER, entry, old, dry_run=False)

    async def withdraw(self) -> None:
        if len(self.users) > 1:
            await define(self.site["m1"], "store", users=tuple(self.users[:-1]))
            self.users.pop()

    async def rotate(self) -> None:
        await self.site.rotate(self.site["m1"])
        await self.site.catch_up()
        await self.site["m1"].rotation.re_encrypt(ADMIN, None, 1000)

    async def prune(self) -> None:
        await self.site.prune(self.site["m1"])

    async def repair(self) -> None:
        await self.site["m1"].repair.repair(ADMIN, dry_run=False, newer_rows=self.random.choice(["keep", "restore", "discard"]))
        self.served.clear()

    async def take_snapshot(self) -> None:
        self.snapshot = self.site.snapshot()

    async def restart(self) -> None:
        await self.site.start(self.random.choice(SERVERS))

    async def stop(self) -> None:
        self.site.stop(self.random.choice(SERVERS[1:]))

    async def toggle_database(self) -> None:
        await (self.site.bring_database_back if self.site.is_database_lost else self.site.lose_database)()

    async def put_database_back(self) -> None:
        await self.site.lose_database()
        self.site.restore_database(self.snapshot)
        await self.site.bring_database_back()

    async def step(self) -> None:
        changes = [self.write] * 5 + [
            self.delete,
            self.destroy,
            self.withdraw,
            self.rotate,
            self.prune,
            self.repair,
            self.take_snapshot,
        ]
        faults = [self.restart] * 5 + [self.toggle_database] * 3 + [self.stop, self.put_database_back]
        with suppress(SsodError):  # a server may refuse
            await self.random.choice(faults if self.site.is_database_lost else changes + faults)()
        await self.site.catch_up()
        await self.check()
        await self.site.catch_up()

    async def check(self) -> None:
        for server, host in self.site.running.items():
            withdrawn = {right.rpartition("/")[2] for right, each in host.node.rights.withdrawals.items() if each.is_active}
            if not self.site.is_database_lost and host.node.is_attached:
                withdrawn = set(USERS) - set(self.users)
            self.seen_removed[server] |= withdrawn
            for user in USERS:
                for name in NAMES:
                    if (answer := await password(host, name, caller(user))).isdigit():
                        assert user not in self.seen_removed[server], (server, user)
                        assert int(answer) >= self.served.get((server, name), 0), (server, name)
                        self.served[server, name] = int(answer)
                        self.offline_answers += host.policy.is_copied


@pytest.mark.parametrize("seed", [1, *(pytest.param(each, marks=pytest.mark.slow) for each in range(2, 7))])
def test_no_server_forgets_a_withdrawal_or_goes_back_to_an_older_value(on_site: OnSite, seed: int) -> None:
    async def scenario(site: Site) -> None:
        await define(site["m1"], "store", users=USERS)
        model = Model(site, seed)
        for _ in range(3):
            await model.write()
        await site.catch_up()
        for _ in range(STEPS):
            await model.step()
        await site.bring_database_back()
        await model.repair()
        await site.catch_up()
        await model.write()
        await site.catch_up()
        await site.cut_power("m1")
        await model.check()
        assert model.offline_answers

    on_site(scenario)
