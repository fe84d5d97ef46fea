"""Drives three simulated servers through changes, restores and faults. restore_checks.py compares them with the oracle."""

from __future__ import annotations

import itertools
import random
from collections.abc import Awaitable, Callable, Collection
from dataclasses import replace
from datetime import timedelta
from typing import Any, NamedTuple

from history_fixtures import FIELDS, config, define, now, roll_back
from offline_fixtures import DAY, Site
from restore_checks import EXTRA, NAMES, PENDING, ROLE, Checks, Content, content_of
from restore_oracle import DEFINITION, Branch, Holding, Oracle, Server, State
from simulation import ADMIN, Host
from timeline import Snapshot

from ssod.core.generation import GenerationRule
from ssod.core.pending import Claimant
from ssod.db.entry_writer import WriteOptions
from ssod.db.records import UnitCredential
from ssod.errors import DatabaseUnavailable, SsodError
from ssod.pending.repository import ConfigKey
from ssod.schemas.applications import Field

KEY = ConfigKey("store", "a")
# The steps of one episode come mostly from one of these groups, so that they meet. A name occurs as often as it should be chosen.
THEMES = [
    ["write", "write", "write", "merge", "generate", "delete", "undelete"],
    ["write", "write", "delete", "destroy", "destroy"],
    ["stage", "stage", "activate", "activate", "discard", "write", "roll_back"],
    ["recreate", "write", "write", "delete_application", "roll_back", "change_users"],
    ["change_users", "change_users", "change_right", "change_right", "remove_field", "write"],
    ["remove_field", "remove_field", "add_field", "add_field", "write", "write", "merge", "roll_back"],
]
RARE = ["rotate", "lose_last_commit", "edit_row", "first_read", "dump", "repair", "put_back"]
FAULTS = [
    "restart",
    "restart",
    "stop",
    "cut_off",
    "cut_off",
    "isolate",
    "lose_database",
    "lose_copy",
    "lose_notifications",
    "expire",
    "set_clock_back",
]


class Step(NamedTuple):
    """`seed` decides its details, so that a shorter list repeats it."""

    name: str
    seed: int


class Mark(NamedTuple):
    """A time to which an application can go back. `branch` is None if the servers may have served something else."""

    time: int
    step: int
    branch: Branch | None


class Dump(NamedTuple):
    snapshot: Snapshot
    branch: Branch
    rotations: int


class Impossible(Exception):
    """The step does not apply now."""


def choose_steps(seed: int, count: int) -> list[Step]:
    source = random.Random(seed)  # noqa: S311  a seeded test
    names: list[str] = []

    def some(theme: list[str], least: int, most: int) -> list[str]:
        groups = source.choices(
            [theme, source.choice(THEMES), RARE, FAULTS, ["heal"]], [12, 2, 2, 3, 1], k=source.randint(least, most)
        )
        return [source.choice(each) for each in groups]

    while len(names) < count:  # each episode is about one restore, and may lack any of its parts
        theme = source.choice(THEMES)
        parts = [some(theme, 0, 3), ["dump"], some(theme, 2, 6), ["put_back"], some(theme, 0, 3), ["heal"], ["repair"]]
        parts += [source.choice([[], ["repair"], ["lose_database"], ["lose_database", "restart"]]), ["heal"]]
        names += [name for part in parts if source.random() < 0.85 for name in part]
    return [Step(name, source.randrange(1000)) for name in names[:count]]


class Model:
    def __init__(self, site: Site) -> None:
        self.site = site
        self.oracle = Oracle({"m1": Server(None), "m2": Server(None), "s1": Server(set())})
        self.checks = Checks(site, self.oracle)
        self.random = random.Random(0)  # noqa: S311  a seeded test
        self.dumps: list[Dump] = []
        self._steps = itertools.count(1)
        self._marks: list[Mark] = []
        # The last step that may have removed the extra field. The ledger has only the time of the last removal.
        self._last_removal = 0
        self._rotations = self._rotations_in_database = 0
        # Contents that several versions have.
        self._copied: set[tuple[str, ...] | None] = set()
        self._has_removed_field = self._has_restored = False
        self._removed_values: set[str] = set()
        # An undelete may bring back the extra values that counted when their entry was deleted.
        self._deleted_values: set[str] = set()
        self._expiries = 0

    async def begin(self) -> None:
        await self.site["m1"].applications.delete(ADMIN, "store", with_data=True, dry_run=False)
        await self._create("m1")
        await self.settle()
        for step in (Step("write", 0), Step("write", 1), Step("write", 4), Step("dump", 0)):
            await self.run(step)

    async def run(self, step: Step) -> None:
        self.random.seed(step.seed)
        try:
            await getattr(self, step.name)()
        except Impossible:
            if step.seed % 3 or ("m1" in self.site.running and self.checks.has_database("m1")):
                return
            await self.heal()  # otherwise, most steps of a history could be impossible
        await self.settle()
        self.checks.fresh_content = None
        self._marks.append(Mark(now(), next(self._steps), None if self._has_restored else self.oracle.branch))

    async def finish(self) -> None:
        await self.heal()
        await self.settle()
        await self._repair("restore")
        await self.settle()
        await self.checks.check_healed()
        await self.run(Step("activate", 0))
        await self.site.cut_power("m1", "m2", "s1")
        await self.checks.check_reads()

    async def settle(self) -> None:
        await self._catch_up()
        if await self.checks.check_reads():
            await self._catch_up()

    async def _catch_up(self) -> None:
        await self.site.catch_up(31)
        connected = self.checks.connected()
        if "m1" in connected and self.checks.has_database("m1"):
            self.oracle.share_ledgers(name for name in connected if self.site[name].node.keyring is not None)
        for name, host in self.site.running.items():
            if self.checks.has_database(name) and host.node.keyring is not None:
                self.oracle.read_database(name)

    # Changes

    def _writer(self, *choices: str) -> str:
        ready = [name for name in self.checks.connected() if self.checks.has_database(name)]
        if "m1" not in ready or self._rotations_in_database < self._rotations or not set(choices or ready) & set(ready):
            raise Impossible
        return self.random.choice(sorted(set(choices or ready) & set(ready)))

    def _definition(self) -> State:
        if (definition := self.oracle.branch.live(DEFINITION)) is None or DEFINITION in self.oracle.branch.forged:
            raise Impossible
        return definition

    def _state(self, key: str, content: tuple[str, ...] | None, owner: str | None = None, **more: Any) -> State:
        return State(key, next(self._steps), self.oracle.era, owner or self._definition().owner, content, **more)

    def _token(self, kind: str) -> str:
        return f"{kind}{next(self._steps)}"

    def _newer(self, name: str, key: str) -> dict[State, Holding]:
        current = None if key in self.oracle.branch.forged else self.oracle.branch.current.get(key)
        lost = self.oracle.lost_states(name, key)
        return {
            state: each for state, each in lost.items() if not current or state.step > current.step or state.owner != current.owner
        }

    async def _attempt(self, work: Awaitable[object], permitted: Collection[str] = (), *, must_fail: bool = False) -> None:
        try:
            await work
        except SsodError as error:
            assert type(error).__name__ in permitted, f"unexpected refusal: {error!r}"
            raise Impossible from None
        assert not must_fail, "a write has built on an older state, although the server has a newer one"

    async def _change(
        self, name: str, work: Awaitable[object], builds_on: Collection[str] = (), also: Collection[str] = ()
    ) -> None:
        """A change of configurations or grants."""
        oracle, owner = self.oracle, self.oracle.branch.current[DEFINITION].owner
        newer = {state: each for key in builds_on for state, each in self._newer(name, key).items() if state.owner == owner}
        is_blocked = any(each.owner != owner for each in self._newer(name, DEFINITION)) or oracle.branch.forged.intersection(
            builds_on
        )
        is_blocked = is_blocked or any(oracle.is_destroyed(each) for key in builds_on if (each := oracle.branch.live(key)))
        lost_removals = self._removed_values - oracle.branch.removed if self._has_restored else set()  # each has made a version
        is_blocked = is_blocked or any(
            f"x{each.content[0]}" in lost_removals for key in builds_on if (each := oracle.branch.live(key)) and each.content
        )
        # The ledger names what another server has.
        is_blocked = is_blocked or any(self._newer(other, key) for other in oracle.servers for key in builds_on)
        if name != "m1":  # the master tells it of the losses
            newer |= {
                state: each
                for key in builds_on
                for state, each in self._newer("m1", key).items()
                if state.owner == owner and each.first == oracle.era
            }
            is_blocked = is_blocked or bool(self._undecided() and builds_on)
        must_fail = any(state.content and oracle.is_intact(state, each) for state, each in newer.items())
        must_fail = must_fail and all(state.content for state in newer)
        await self._attempt(work, {*also, *["RowNotTrusted"] * bool(newer or is_blocked)}, must_fail=must_fail)

    def _undecided(self) -> list[str]:
        """The refusal of work on the history, which may lack what the copies have."""
        return ["RowNotTrusted"] * (self._has_restored or self.checks.has_forged)

    def _record(self, name: str, *states: State) -> None:
        self.oracle.record(*states)
        self._write_extra_values([each for each in self.oracle.extra_values if not self.oracle.is_of_removed_field(name, each)])
        for each in states:  # a server remembers what it has written, even if it does not copy it
            self.oracle.servers[name].held[each] = Holding(self.oracle.era, self.oracle.era, is_sure=False)

    def _write_extra_values(self, values: Collection[str]) -> None:
        """A write may have taken over these values."""
        self.oracle.extra_values |= dict.fromkeys(values, next(self._steps))

    def _note_field_removal(self, name: str, *, is_sure: bool) -> None:
        self._last_removal = self._withdraw(name, ())
        self.oracle.field_removals += [self._last_removal] * is_sure

    def _withdraw(self, name: str, users: Collection[str]) -> int:
        step = next(self._steps)
        self.oracle.withdrawals += [(each, step) for each in users]
        self.oracle.servers[name].informed.add(step)
        return step

    def _put(self, name: str, key: str, values: dict[str, str], **options: Any) -> Awaitable[object]:
        return self.site[name].config_writer.put(ADMIN, "store", key, values, WriteOptions(**options), dry_run=False)

    def _live(self, *keys: str) -> State:
        self._definition()
        if not (states := [each for key in keys if (each := self.oracle.branch.live(key))]):
            raise Impossible
        return self.random.choice(states)

    async def write(self, *writers: str) -> None:
        name, key, definition = self._writer(*writers), self.random.choice(NAMES), self._definition()
        values = {"password": self._token("p"), "host": "h"}
        if all(each.has_extra_field for each in (definition, *self._newer(name, DEFINITION))):
            values[EXTRA] = f"x{values['password']}"
        await self._change(name, self._put(name, key, values))
        self._record(name, self._state(key, content_of(values)))
        if EXTRA in values:
            self._write_extra_values([values[EXTRA]])
            self.checks.fresh_content = content_of(values)

    async def merge(self) -> None:
        name, before, host = self._writer(), self._live(*NAMES), self._token("h")
        await self._change(name, self._put(name, before.key, {"host": host}, merge=True), [before.key])
        self._record(name, self._state(before.key, ((before.content or ())[0], host)))

    async def generate(self) -> None:
        name, key, _ = self._writer(), self.random.choice(NAMES), self._definition()
        work = self._put(name, key, {}, merge=True, generate={"password": GenerationRule()})
        await self._change(name, work, [key], ["ConfigDeleted"] * (key in self.oracle.branch.current))
        if self.oracle.branch.live(key) is None:
            self._record(name, self._state(key, content_of(await self.checks.read_stored(name, key))))

    async def delete(self) -> None:
        name, key = self._writer(), self._live(*NAMES).key
        await self._change(name, self.site[name].config_writer.delete(ADMIN, "store", key, dry_run=False))
        self._deleted_values |= {each for each in self.oracle.extra_values if not self.oracle.is_of_removed_field(name, each)}
        self._record(name, self._state(key, None))

    async def undelete(self) -> None:
        name, key, owner = self._writer(), self.random.choice(NAMES), self._definition().owner
        last = self.oracle.branch.current.get(key)
        if last is None or last.content is not None or last.owner != owner:
            raise Impossible
        gone = ["VersionNotFound", "RollbackRefused"] * bool(self.oracle.destroyed or self.oracle.era or self.checks.has_forged)
        await self._change(
            name, self.site[name].history.undelete(ADMIN, config(key), dry_run=False), (), [*gone, *self._undecided()]
        )
        content = content_of(await self.checks.read_stored(name, key))
        self._copied |= {content} if self._has_removed_field or self.oracle.era else set()
        self._write_extra_values([each for each in self.oracle.extra_values if each in self._deleted_values])
        self._record(name, self._state(key, content))

    async def destroy(self) -> None:
        name, key, definition = self._writer(), self.random.choice(NAMES), self._definition()
        if self.oracle.is_void(definition) or not definition.users or self._newer(name, DEFINITION):
            raise Impossible
        versions, current = await self.checks.read_history(name, key), self.oracle.branch.live(key)
        # If `keep` has accepted a destroyed version, the removal of a field can have made a second one from it.
        twins = {content for _key, content in self.oracle.destroyed if self._has_removed_field}
        if not (choices := sorted(set(versions.values()) - self._copied - twins - {current and current.content})):
            raise Impossible
        content = self.random.choice(choices[-2:])
        numbers = [number for number, each in versions.items() if each == content]
        await self._change(name, self.site[name].history.destroy(ADMIN, config(key), numbers, dry_run=False), (), self._undecided())
        self.oracle.destroyed[key, content] = self._withdraw(name, ())
        self.checks.destroyed_in_era[key, content] = self.oracle.era

    async def stage(self) -> None:
        name, before, password = self._writer(), self._live("a"), self._token("p")
        work = self.site[name].pending.stage(ADMIN, KEY, {"password": password}, {}, {}, None, dry_run=False)
        await self._change(name, work, ["a", PENDING], ["PendingExists"] * bool(self.oracle.branch.live(PENDING)))
        self._record(name, self._state(PENDING, (password, (before.content or ())[1])))
        if "s1" in self.checks.connected() and self.checks.has_database("s1"):  # the check for a second host does this
            self.site["s1"].copy.follow([self.checks.row(PENDING)])
            self.checks.follow("s1", PENDING)

    async def activate(self) -> None:
        name, staged, before = self._writer(), self._live(PENDING), self._live("a")
        conflict = ["VersionConflict"] * (before.step > staged.step or self._has_removed_field)
        await self._change(
            name, self.site[name].pending.activate(ADMIN, KEY, Claimant(), None, dry_run=False), ["a", PENDING], conflict
        )
        content = (staged.content or ())[0], (before.content or ())[1]
        self._copied |= {content} if any(each.key == "a" and each.content == content for each in self.oracle.states) else set()
        self._record(name, self._state("a", content), self._state(PENDING, None))

    async def discard(self) -> None:
        name, _ = self._writer(), self._live(PENDING)
        await self._change(name, self.site[name].pending.discard(ADMIN, KEY, Claimant(), dry_run=False), ["a", PENDING])
        self._record(name, self._state(PENDING, None))

    async def _define(self, name: str, owner: str, users: Collection[str], *, has_extra_field: bool) -> None:
        oracle, marker, newer = self.oracle, self._token("d"), self._newer(name, DEFINITION)
        others = {state: each for state, each in newer.items() if state.owner != owner and state.content}
        current = oracle.branch.current.get(DEFINITION)
        must_fail = any(oracle.is_intact(*each) and (not current or each[0].step > current.step) for each in others.items())
        fields = (*FIELDS, *[Field(EXTRA, masked=True)] * has_extra_field)
        changes = {"description": owner, "contact": marker, "users": tuple(sorted(users)), "fields": fields}
        work = define(self.site[name], "store", **changes, history={"versions": 100})
        await self._attempt(work, ["RowNotTrusted"] * bool(others), must_fail=must_fail and len(others) == len(newer))
        before = oracle.branch.live(DEFINITION)
        known = [before, self._newest_definition(newer, owner)]
        if before is not None and before.owner == owner:  # the master tells the writer of the lost rights
            told = {state: each for state, each in self._newer("m1", DEFINITION).items() if each.first == oracle.era}
            known.append(self._newest_definition(told, owner))
            newer = {state: each for server in oracle.servers for state, each in self._newer(server, DEFINITION).items()}
        step = self._withdraw(name, {user for each in known if each for user in each.users}.difference(users))
        oracle.doubtful += [(user, step) for each in newer for user in each.users.difference(users)]
        if not has_extra_field:
            self._note_field_removal(name, is_sure=before is not None and before.has_extra_field)
        if before is not None and before.has_extra_field and not has_extra_field:
            values = {f"x{each.content[0]}" for each in oracle.branch.current.values() if each.content and each.key in NAMES}
            oracle.branch, self._has_removed_field = replace(oracle.branch, removed=oracle.branch.removed | values), True
            self._copied |= {each.content for each in oracle.branch.current.values()}
            self._removed_values |= values
        for user in users:
            self.checks.add_user(user, owner)
        self._record(name, self._state(DEFINITION, (marker,), owner, users=frozenset(users), has_extra_field=has_extra_field))

    def _newest_definition(self, lost: dict[State, Holding], owner: str) -> State | None:
        newest = max(lost, key=lambda each: each.step, default=None)
        return newest if newest and newest.owner == owner and self.oracle.is_intact(newest, lost[newest]) else None

    async def _create(self, name: str) -> None:
        await self._define(name, self._token("application"), [self._token("user:u")], has_extra_field=True)

    def _kept_users(self, definition: State) -> list[str]:
        return sorted(each for each in definition.users if self.oracle.is_entitled(each, definition))

    async def change_users(self) -> None:
        name, before = self._writer(), self._definition()
        users = self._kept_users(before)
        users = self.random.sample(users, len(users) - 1) if len(users) > 1 else [*users, self._token("user:u")]
        await self._define(name, before.owner, users, has_extra_field=before.has_extra_field)

    async def remove_field(self) -> None:
        name, before = self._writer(), self._definition()
        if any(map(self.oracle.is_destroyed, self.oracle.branch.current.values())):  # see docs/reference/known-limits.md
            raise Impossible
        await self._define(name, before.owner, self._kept_users(before) or [self._token("user:u")], has_extra_field=False)

    async def add_field(self) -> None:
        name, before = self._writer(), self._definition()
        await self._define(name, before.owner, [*self._kept_users(before), self._token("user:u")], has_extra_field=True)
        self.checks.has_added_field = True

    async def delete_application(self) -> None:
        name, before = self._writer(), self._definition()
        await self._attempt(self.site[name].applications.delete(ADMIN, "store", with_data=True, dry_run=False))
        self._note_deletion(name, before)

    def _note_deletion(self, name: str, before: State) -> None:
        self._deleted_values |= self.oracle.extra_values.keys()
        keys = [key for key in self.oracle.branch.current if self.oracle.branch.live(key) and not key.startswith("role:")]
        self.oracle.application_deletions.append(self._withdraw(name, {*before.users, *(key for key in keys if ":" in key)}))
        self._record(name, *(self._state(key, None, before.owner) for key in keys))

    async def recreate(self) -> None:
        if self.oracle.branch.live(DEFINITION) is not None:
            await self.delete_application()
            await self._catch_up()
        await self._create(self._writer())

    async def roll_back(self) -> None:
        name, oracle = self._writer(), self.oracle
        if not self._marks or oracle.branch.forged or any(self._newer(name, key) for key in (DEFINITION, *NAMES, PENDING)):
            raise Impossible
        before, staged = oracle.branch.live(DEFINITION), oracle.branch.live(PENDING)
        if before is not None and self._kept_users(before) != sorted(before.users):
            raise Impossible
        mark, entries = self.random.choice(self._marks[-self.random.choice([8, 100]) :]), await self.checks.read_entries(name)
        await self._attempt(roll_back(self.site[name], "store", mark.time), ["RollbackRefused", *self._undecided()])
        found = await self.checks.read_definition(name)
        assert found is not None
        if before is not None and before.owner == found.owner:
            await self._check_rollback(name, mark, entries)
        until = mark.step if self._last_removal < mark.step else 0
        self._write_extra_values([each for each in oracle.extra_values if not oracle.is_of_removed_field(name, each, until)])
        if not found.has_extra_field:
            self._note_field_removal(name, is_sure=before is not None and before.owner == found.owner and before.has_extra_field)
        if before is not None and before.owner != found.owner:
            self._note_deletion(name, before)
        elif before is not None:
            self._withdraw(name, before.users - found.users)
            assert staged is None or content_of(await self.checks.read_stored(name, PENDING)) == staged.content
        if before is None or (before.content, before.users) != (found.content, found.users):
            self._record(name, replace(found, step=next(self._steps), era=oracle.era))
        self._has_removed_field = True
        if found.has_extra_field:  # it has come back on purpose
            oracle.branch = replace(oracle.branch, removed=frozenset())
        for key, content in (await self.checks.read_entries(name)).items():
            current = oracle.branch.live(key)
            self._copied.add(content)
            if content != (current and current.content):
                if ":" in key and content is None:
                    self._withdraw(name, [key])
                self._record(name, self._state(key, content, current.owner if ":" in key and current else None))

    async def _check_rollback(self, name: str, mark: Mark, before: dict[str, Content | None]) -> None:
        """If the database has the version of that time, an entry gets it, or is skipped. It never gets another one."""
        for key in NAMES:
            if (then := mark.branch and mark.branch.live(key)) and then in self.oracle.branch.past:
                found = content_of(await self.checks.read_stored(name, key))
                assert found in {then.content, before[key]}, f"the rollback has given {found} to {key}, which had {then}"

    async def change_right(self) -> None:
        name, kind, branch = self._writer(), self.random.choice(["unit:", "role:"]), self.oracle.branch
        host, present = self.site[name], [key for key in branch.current if key.startswith(kind) and branch.live(key)]
        owner, key = self._definition().owner if kind == "unit:" else "roles", present[0] if present else self._token(kind + "r")
        unit = f"{key.removeprefix(kind)}.service"
        if kind == "role:":
            await self._attempt(host.roles.replace_members(ADMIN, ROLE, [] if present else [f"user:{unit}"], dry_run=False))
            others = sorted({each.key for server in self.oracle.servers.values() for each in server.held} - {key})
            self.oracle.doubtful += [(each, next(self._steps)) for each in others if each.startswith(kind)]
        elif present:
            gone = ["UnitCredentialNotFound" for who, _ in self.oracle.withdrawals if who == key]  # a repair deletes it again
            await self._change(name, host.unit_credentials.delete_grant(ADMIN, "store", unit, "pw", dry_run=False), (), gone)
        else:
            grant = UnitCredential(unit, "pw", "store", "b", "password")
            await self._change(name, host.unit_credentials.put_grant(ADMIN, grant, dry_run=False))
        self._withdraw(name, present if kind == "role:" else present[:1])
        self._record(name, *(self._state(each, None, owner) for each in (present if kind == "role:" else present[:1])))
        self._record(name, *[self._state(key, (key,), owner)] * (not present))

    async def rotate(self) -> None:
        m1 = self.site[self._writer("m1")]
        if len([name for name in self.checks.connected() if self.checks.has_database(name)]) < len(self.oracle.servers):
            raise Impossible
        await self.site.rotate(m1)
        self._rotations_in_database = self._rotations = self._rotations + 1
        await self._catch_up()
        while (await m1.rotation.re_encrypt(ADMIN, None, 1000)).re_encrypted:
            pass
        if self.random.random() < 0.5 and not self.oracle.branch.forged and await self.site.prune(m1):
            self.dumps.clear()  # they need a backup of the secret

    # Restores

    def _dump(self) -> Dump:
        return Dump(self.site.snapshot(), self.oracle.branch, self._rotations_in_database)

    async def dump(self) -> None:
        self.dumps.append(self._dump())

    async def put_back(self, dump: Dump | None = None) -> None:
        if dump is None and not self.dumps:
            raise Impossible
        dump = dump or self.random.choice(self.dumps[-1:] if self.random.random() < 0.7 else self.dumps)
        self.site.replace_database(dump.snapshot)
        self._has_restored = True
        self.oracle.branch, self._rotations_in_database = dump.branch, dump.rotations

    async def lose_last_commit(self) -> None:
        """No copy has read it yet."""
        dump = self._dump()
        await self.write("m1", "m2")
        for server in self.oracle.servers.values():
            if (state := self.oracle.states[-1]) in server.held:
                server.held[state] = Holding(state.era, state.era)
        await self.put_back(dump)

    async def repair(self) -> None:
        await self._repair(
            self.random.choice([None, None, "keep", "restore", "restore", "restore", "discard"]), self.random.randrange(60)
        )

    async def _repair(self, choice: Any, interrupt_after: int = 99) -> None:
        if "m1" not in self.checks.connected() or not self.checks.has_database("m1"):
            raise Impossible
        m1, oracle = self.site["m1"], self.oracle
        if choice == "restore" and interrupt_after < 30:
            await self._interrupt(m1, lambda: m1.repair.repair(ADMIN, dry_run=False, newer_rows="restore"), interrupt_after)
        result = await m1.repair.repair(ADMIN, dry_run=False, **({"newer_rows": choice} if choice else {}))
        self._rotations_in_database = self._rotations
        if choice == "restore":
            await self.site.catch_up()
            await self.checks.adopt_write_back(lambda: next(self._steps))
            before = self.checks.read_all_data()
            await m1.repair.repair(ADMIN, dry_run=False, newer_rows="restore")
            assert self.checks.read_all_data() == before, "a second repair has changed the data"
        elif choice is None and (result.newer.rows or result.newer.skipped or result.newer.deleted):
            return
        is_whole = len([name for name in self.checks.connected() if self.checks.has_database(name)]) == len(oracle.servers)
        self._has_restored &= not (is_whole and (choice == "discard" or (choice == "restore" and not result.newer.skipped)))
        oracle.decide(choice)
        oracle.restored_era = oracle.era if choice == "restore" and not self._has_restored else oracle.restored_era
        oracle.servers["m1"].era = oracle.era

    async def _interrupt(self, host: Host, work: Callable[[], Awaitable[object]], after: int) -> None:
        uses = itertools.count()

        def fail() -> None:
            if next(uses) >= after:
                raise DatabaseUnavailable("the test has interrupted this")

        host.database.hold = fail
        try:
            await work()
        except SsodError:
            pass
        finally:
            host.database.hold = lambda: None
        await self.site.catch_up()

    # Faults

    async def edit_row(self) -> None:
        key = self._live(*NAMES).key
        self.site.sql("UPDATE config SET signature = (SELECT signature FROM environment) WHERE name = ?", key)
        self.oracle.branch, self.checks.has_forged = replace(self.oracle.branch, forged=self.oracle.branch.forged | {key}), True
        await self.lose_notifications()

    async def first_read(self) -> None:
        self.checks.asked_of_plain_server.add(self.random.choice([*NAMES, PENDING]))

    async def restart(self, name: str = "") -> None:
        name = name or self.random.choice(sorted(self.oracle.servers))
        await self.site.start(name)
        if self.checks.is_clock_wrong:
            self.oracle.servers[name].has_valid_copy = False

    async def stop(self) -> None:
        self.site.stop(self.random.choice(sorted(self.oracle.servers)))

    async def cut_off(self) -> None:
        self.site.cut_off(self.random.choice(["m1", "m2", "m2", "s1", "s1"]))

    async def isolate(self) -> None:
        self.site.world.network.isolated.add(self.random.choice(["m2", "s1"]))

    async def lose_database(self) -> None:
        await self.site.lose_database()

    async def heal(self) -> None:
        self.site.world.network.isolated.clear()
        for name in sorted(self.oracle.servers.keys() - self.site.running.keys()):
            await self.restart(name)
        await self.site.bring_database_back()

    async def lose_copy(self) -> None:
        name = self.random.choice(sorted(self.oracle.servers))
        self.site.stop(name)
        for path in (self.site.world.root / f"{name}.state").iterdir():
            path.unlink()
        self.oracle.lose_copy(name)
        await self.restart(name)

    async def lose_notifications(self) -> None:
        self.site.reconnect()

    async def expire(self) -> None:
        self._expiries += 1
        if self._expiries > 3:  # the servers' clock must stay behind that of the database, which is real
            raise Impossible
        self.site.world.clock.seconds += 31 * DAY
        for server in self.oracle.servers.values():
            server.has_valid_copy = False

    async def set_clock_back(self) -> None:
        self.site.world.clock.start_time -= timedelta(hours=2)
        self.checks.is_clock_wrong = True
