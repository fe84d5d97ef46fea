"""Seeded sequences of all operations give the same versions and values as a simple model, on SQLite and PostgreSQL. If teams use
one name in turn, nobody reads anything of another team.
"""

from __future__ import annotations

import random
from collections import Counter
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, field

import pytest
from history_fixtures import OWNER, Scenario, caller, config, define, expire, now, read, roll_back, write
from simulation import ADMIN, START_TIME, Host
from sqlalchemy import select

from ssod.common.ports import Call
from ssod.core.namesakes import END_OF_TIME
from ssod.db import schema as t
from ssod.db.entry_writer import WriteOptions
from ssod.db.records import BackupRecord
from ssod.errors import ConfigNotFound, Forbidden, NotFound, RollbackRefused, VersionConflict, VersionNotFound, WouldLoseData

KEPT_VERSIONS, STEPS, NAMES = 4, 120, ("a", "b", "c")
Values = dict[str, str]


@dataclass
class ModelEntry:
    """`values` has the current version and the kept ones. The newest version is a copy of the version `source`."""

    newest: int = 0
    is_live: bool = False
    source: int | None = None
    values: dict[int, Values] = field(default_factory=dict)

    @property
    def current(self) -> int:
        return self.newest if self.is_live else 0

    def write(self, values: Values, source: int | None = None) -> None:
        if not self.is_live or self.values[self.newest] != values:
            self.newest, self.is_live, self.source = self.newest + 1, True, source
            self.values = {n: each for n, each in self.values.items() if n > self.newest - KEPT_VERSIONS} | {self.newest: values}

    def restore(self, version: int) -> None:
        if version == self.newest:
            self.is_live = True
        else:
            self.write(self.values[version], version)


class Model:
    def __init__(self, master: Host, other: Host, seed: int) -> None:
        self.master, self.hosts, self.chance = master, (master, other), random.Random(seed)  # noqa: S311  seeded
        self.entries = {name: ModelEntry() for name in NAMES}
        self.checkpoint: tuple[int, dict[str, int]] = now(), dict.fromkeys(NAMES, 0)
        self.done: Counter[str] = Counter()

    def some_values(self) -> Values:
        return {name: self.chance.choice("xyz") for name in self.chance.sample(["host", "password"], self.chance.randint(1, 2))}

    def some_version(self, entry: ModelEntry) -> int:
        return self.chance.randint(max(1, entry.newest - KEPT_VERSIONS), entry.newest + 1)

    async def write(self, host: Host, name: str, entry: ModelEntry) -> None:
        values, merge = self.some_values(), self.chance.random() < 0.3
        entry.write((entry.values[entry.newest] if merge and entry.is_live else {}) | values)
        assert await write(host, name, values, merge=merge) == entry.newest

    async def write_if_version(self, host: Host, name: str, entry: ModelEntry) -> None:
        values, expected = self.some_values(), self.chance.choice([0, 1, entry.newest])
        if expected == entry.current:
            entry.write(values)
            assert await write(host, name, values, if_version=expected) == entry.newest
        else:
            with pytest.raises(VersionConflict):
                await write(host, name, values, if_version=expected)

    async def delete(self, host: Host, name: str, entry: ModelEntry) -> None:
        if entry.is_live:
            assert await host.config_writer.delete(OWNER, "store", name, dry_run=False) == entry.newest
            entry.is_live = False

    async def undelete(self, host: Host, name: str, entry: ModelEntry) -> None:
        if entry.newest in entry.values:
            assert (await host.history.undelete(OWNER, config(name), dry_run=False)).version == entry.newest
            entry.is_live = True
        else:
            with pytest.raises(VersionNotFound if entry.newest else ConfigNotFound):
                await host.history.undelete(OWNER, config(name), dry_run=False)

    async def rollback(self, host: Host, name: str, entry: ModelEntry) -> None:
        version = self.some_version(entry)
        if version in entry.values:
            entry.restore(version)
            assert (await host.history.rollback(OWNER, config(name), version, None, dry_run=False)).version == entry.newest
        elif entry.is_live and entry.source == version <= entry.newest - KEPT_VERSIONS:
            assert (await host.history.rollback(OWNER, config(name), version, None, dry_run=False)).step.action == "none"
        else:
            with pytest.raises(VersionNotFound if entry.newest else ConfigNotFound):
                await host.history.rollback(OWNER, config(name), version, None, dry_run=False)

    async def destroy(self, host: Host, name: str, entry: ModelEntry) -> None:
        version = self.some_version(entry)
        password = entry.values.get(version, {}).get("password")
        same = [number for number, each in entry.values.items() if password and each.get("password") == password]
        if version == entry.current:
            with pytest.raises(RollbackRefused):
                await host.history.destroy(OWNER, config(name), [version], dry_run=False)
        elif len(same) > 1 and entry.current not in same:
            with pytest.raises(RollbackRefused, match="same masked values"):
                await host.history.destroy(OWNER, config(name), [version], dry_run=False)
            assert (await host.history.destroy(OWNER, config(name), same, dry_run=False)).destroyed == sorted(same)
            entry.values = {number: each for number, each in entry.values.items() if number not in same}
        elif version <= entry.newest:
            result = await host.history.destroy(OWNER, config(name), [version], dry_run=False)
            assert result.destroyed == ([version] if entry.values.pop(version, None) else [])

    async def rotate(self, *_: object) -> None:
        master = self.master
        current = master.environment.read().current_key_id
        await master.rotation.prepare_next_secret(ADMIN)
        assert current is not None and master.node.keyring is not None
        backup = BackupRecord(f"{self.done['rotate']:064}", current, START_TIME, "m1:/backup", "passphrase")
        master.secret_repository.record_backup("m1", master.node.state.epoch, backup, frozenset(master.node.keyring.keys))
        await master.rotation.switch_to_next_secret(ADMIN, [], 1, dry_run=False)
        await self.hosts[1].ha.fetcher.refresh_now()

    async def prune(self, *_: object) -> None:
        """Re-encrypt everything or only a part. The prune must keep exactly the secrets that a version needs."""
        is_complete = self.chance.random() < 0.5
        batch = await self.master.rotation.re_encrypt(ADMIN, None, 4)
        while is_complete and batch.last is not None:
            batch = await self.master.rotation.re_encrypt(ADMIN, batch.last, 4)
        result = await self.master.rotation.prune(ADMIN, 0, 0, dry_run=False)
        assert not (is_complete and result.kept)
        self.done["pruned secrets"] += len(result.pruned)
        await self.hosts[1].ha.fetcher.refresh_now()

    async def expire(self, *_: object) -> None:
        days = self.chance.choice([29, 31])
        expire(self.master, days)
        if days == 31:
            for entry in self.entries.values():
                entry.values = entry.values if entry.is_live else {}
            await self.set_checkpoint()  # the records of changes before it may be gone

    async def set_checkpoint(self, *_: object) -> None:
        self.checkpoint = now(), {name: entry.current for name, entry in self.entries.items()}

    async def roll_back_application(self, host: Host, *_: object) -> None:
        time, versions = self.checkpoint
        lost = {name for name, version in versions.items() if version and version not in self.entries[name].values}
        skipped = {each.step.name for each in (await roll_back(host, "store", time)).entries if each.step.action == "skip"}
        assert skipped <= lost
        for name, entry in self.entries.items():
            if not versions[name]:
                entry.is_live = False
            elif name not in lost:
                entry.restore(versions[name])

    async def delete_and_undelete_application(self, host: Host, *_: object) -> None:
        await host.applications.delete(ADMIN, "store", with_data=True, dry_run=False)
        await roll_back(host, "store", None)
        await self.set_checkpoint()

    async def step(self) -> None:
        weights = {"write": 10, "write_if_version": 3, "delete": 4, "undelete": 3, "rollback": 4, "destroy": 3, "rotate": 2}
        weights |= {"prune": 2, "expire": 1, "set_checkpoint": 1, "roll_back_application": 2, "delete_and_undelete_application": 1}
        (operation,), name = self.chance.choices(list(weights), list(weights.values())), self.chance.choice(NAMES)
        await getattr(self, operation)(self.chance.choice(self.hosts), name, self.entries[name])
        self.done[operation] += 1

    async def compare(self) -> None:
        host = self.chance.choice(self.hosts)
        with host.database.read_only_connection() as connection:
            stored = connection.execute(select(t.old_version.c.name, t.old_version.c.version).filter_by(kind="config")).all()
        assert set(map(tuple, stored)) == {(name, n) for name, e in self.entries.items() for n in e.values if n != e.current}
        for name, entry in self.entries.items():
            assert await read(host, name) == ((entry.newest, entry.values[entry.newest]) if entry.is_live else None)
        name = self.chance.choice(NAMES)
        for version, values in self.entries[name].values.items():
            assert (await host.history.get_config_version(OWNER, "store", name, version, reveal=True)).properties == values


@pytest.mark.parametrize("seed", [1, *(pytest.param(seed, marks=pytest.mark.slow) for seed in (2, 3, 4))])
def test_history_behaves_like_the_model(on_servers: Callable[[Scenario], None], seed: int) -> None:
    async def scenario(master: Host, other: Host) -> None:
        await define(master, "store", history={"versions": KEPT_VERSIONS})
        model = Model(master, other, seed)
        for _ in range(STEPS):
            master.node.clock.seconds += 0.001  # the ledger names a destroyed version by its time
            await model.step()
            await model.compare()
        assert all(model.done[each] for each in ("write", "delete", "undelete", "rollback", "destroy", "rotate", "pruned secrets"))
        assert not master.node.rights.problems

    on_servers(scenario)


@dataclass
class Team:
    """`passwords` are the current ones by configuration, and `written` all that it has ever had."""

    name: str
    passwords: dict[str, str] = field(default_factory=dict)
    written: set[str] = field(default_factory=set)

    @property
    def administrator(self) -> Call:
        return caller(f"user:admin-{self.name}")

    @property
    def user(self) -> Call:
        return caller(f"user:user-{self.name}")


class NamesakeModel:
    """`owner` has the name `store` now. Each checkpoint has a time, the team that had the name then, and its passwords."""

    def __init__(self, host: Host, seed: int) -> None:
        self.host, self.chance = host, random.Random(seed)  # noqa: S311  seeded
        self.teams: list[Team] = []
        self.owner: Team | None = None
        self.checkpoints: list[tuple[int, Team, dict[str, str]]] = []
        self.done: Counter[str] = Counter()

    async def delete_application(self) -> None:
        if await self.host.applications.find("store"):
            await self.host.applications.delete(ADMIN, "store", with_data=True, dry_run=False)
        self.owner = None

    async def reuse_name(self) -> None:
        await self.delete_application()
        self.owner = team = Team(str(len(self.teams)))
        self.teams.append(team)
        members = {"administrators": (team.administrator.caller.name,), "users": (team.user.caller.name,)}
        await define(self.host, "store", history={"versions": 100}, **members)

    async def write(self) -> None:
        if (team := self.owner) is not None:
            name = self.chance.choice([*NAMES[:2], f"only-{team.name}"])
            team.passwords[name] = password = f"{team.name}/{len(team.written)}"
            team.written.add(password)
            await self.host.config_writer.put(
                team.administrator, "store", name, {"password": password}, WriteOptions(), dry_run=False
            )
            self.checkpoints.append((now(), team, dict(team.passwords)))

    async def roll_back(self) -> None:
        time, team, passwords = self.chance.choice(self.checkpoints)
        if self.owner is not None and self.owner is not team:
            for after, dry_run in ((None, False), ("after ", False), ("after ", True)):
                with pytest.raises(Forbidden):
                    await self.host.application_rollback.run_page(self.owner.administrator, "store", time, after, dry_run=dry_run)
            with pytest.raises(WouldLoseData, match="another application has the name"):
                await self.host.application_rollback.run_page(ADMIN, "store", time, None, dry_run=False)
            await self.delete_application()
            self.done["rollback over another team"] += 1
        page = await self.host.application_rollback.run_page(ADMIN, "store", time, None, dry_run=False)
        while page.next is not None:
            for each in self.teams:
                assert await self.readable(each.user) | await self.readable(each.administrator) <= each.written
            page = await self.host.application_rollback.run_page(ADMIN, "store", time, page.next, dry_run=False)
        self.owner, team.passwords = team, dict(passwords)

    async def readable(self, call: Call) -> set[str]:
        """All passwords that this caller gets, from current versions and from old ones."""
        found = set()
        for name in [*NAMES[:2], *(f"only-{each.name}" for each in self.teams)]:
            with suppress(Forbidden, NotFound):
                found.add((await self.host.configs.get(call, "store", name, reveal=True)).properties["password"])
            with suppress(Forbidden, NotFound):
                versions = (await self.host.history.history(call, config(name))).versions
                authors = {each.written.caller for each in versions if each.written}
                assert authors <= {call.caller.name, ADMIN.caller.name}
                for each in versions:
                    old = await self.host.history.get_config_version(call, "store", name, each.number, reveal=True)
                    found.add(old.properties["password"])
        return found

    async def compare(self) -> None:
        for team in self.teams:
            is_owner = team is self.owner
            assert await self.readable(team.user) == (set(team.passwords.values()) if is_owner else set())
            assert await self.readable(team.administrator) == (team.written if is_owner else set())
        if (team := self.owner) is not None:
            changes = await self.host.history.changes(team.administrator, "store", 0, END_OF_TIME, 1000)
            names = {each.name for each in changes} | set(await self.host.history.deleted_config_names(team.administrator, "store"))
            assert names <= {"store", *NAMES, f"only-{team.name}"}
            assert {each.caller for each in changes} <= {team.administrator.caller.name, ADMIN.caller.name}


@pytest.mark.parametrize("seed", [1, *(pytest.param(seed, marks=pytest.mark.slow) for seed in (2, 3))])
def test_each_team_reads_all_of_its_own_history_and_nothing_of_another(on_servers: Callable[[Scenario], None], seed: int) -> None:
    async def scenario(master: Host, _: Host) -> None:
        model, weights = NamesakeModel(master, seed), {"write": 6, "roll_back": 4, "reuse_name": 1, "delete_application": 1}
        for operation in ["reuse_name", "write", "reuse_name", *model.chance.choices(list(weights), list(weights.values()), k=20)]:
            await getattr(model, operation)()
            await model.compare()
        assert model.done["rollback over another team"]

    on_servers(scenario)
