"""Drives three simulated servers through changes, restores, faults and attacks, and compares their answers with the oracle."""

from __future__ import annotations

import itertools
import random
from collections.abc import Awaitable
from contextlib import suppress
from dataclasses import replace
from typing import Any, NamedTuple

from history_fixtures import FIELDS, caller, config, define
from offline_fixtures import Site, outcome, unit_password
from restore_oracle import DISABLED, Fact, Holder, Oracle, newest
from simulation import ADMIN
from timeline import Snapshot

from ssod.db.entry_writer import WriteOptions
from ssod.db.records import UnitCredential
from ssod.errors import DatabaseUnavailable, MappingDisabled, SsodError
from ssod.history.repository import read_old_version
from ssod.mappings.service import MappingSpec
from ssod.schemas.applications import ApplicationType, Field

CONFIGS, MAPPINGS, USERS = ("config:a", "config:b"), ("mapping:user:m", "mapping:user:n"), ("user:x", "user:y")
GRANT, MEMBER, ROLE = "grant:app.service", "member:user:r", "sso_auditor"
KEYS = (*CONFIGS, *MAPPINGS, *USERS, GRANT, MEMBER)
# The keys that one hold covers.
STORE, PEOPLE, ROLES = ("config:", "user:", "grant:"), ("mapping:",), ("member:",)
# The steps of one episode come mostly from one of these groups, so that they meet. A name occurs as often as it should be chosen.
THEMES = [
    ["write", "write", "write", "merge", "merge", "delete", "destroy", "switch_field"],
    ["write_mapping", "write_mapping", "switch_mapping", "switch_mapping", "delete_mapping"],
    ["switch_user", "switch_user", "switch_grant", "switch_member", "write"],
    ["recreate", "write", "write", "switch_user", "switch_field"],
]
RARE = ["rotate", "lose_last_commit", "dump", "repair", "put_back", "edit_column", "put_back_row"]
FAULTS = ["restart", "restart", "stop", "stop", "stop", "cut_off", "cut_off", "isolate", "lose_copy", "lose_notifications"]
# Whoever writes to the database can set each column that no signature covers.
FORGED_COLUMNS = [
    *(f"{table} SET {each}" for table in ("latest_change", "lost_change") for each in ("stamp = stamp + 999999999", "stamp = stamp - 999999999",
      "effect = 'whole'", "effect = 'partial'", "effect = 'disabled'", "commit_number = commit_number + 5", "writer = 'other'",
      "version = version + 1", "value_count = 0", "value_count = 9", "application = 'other'", "key2 = key2 || 'x'", "caller = 'x'")),
    *(f"lost_change SET {each}" for each in ("status = 'closed'", "status = 'kept'", "status = 'open'", "status = 'missing'", "content = NULL",
      "content = x'00'", "rank = stamp + 999999999999", "tag = NULL", "went_back = 0", "identity = 7", "decided_at = 1")),
    "writer SET commits = commits + 100",
    "writer SET commits = 0",
]  # fmt: skip


class Step(NamedTuple):
    """`seed` decides its details, so that a shorter list repeats it."""

    name: str
    seed: int


class Dump(NamedTuple):
    snapshot: Snapshot
    database: Holder
    rotations: int


class Impossible(Exception):
    """The step does not apply now."""


def choose_steps(seed: int, count: int) -> list[Step]:
    source = random.Random(seed)  # noqa: S311  a seeded test
    names: list[str] = []
    rare = RARE if seed % 3 == 0 else RARE[:-2]  # after an attack, the oracle expects less

    def some(theme: list[str], least: int, most: int) -> list[str]:
        groups = source.choices(
            [theme, source.choice(THEMES), rare, FAULTS, ["heal"]], [12, 2, 3, 5, 1], k=source.randint(least, most)
        )
        return [source.choice(each) for each in groups]

    while len(names) < count:  # each episode is about one restore, and may lack any of its parts
        theme = source.choice(THEMES)
        parts = [some(theme, 0, 2), ["dump"], some(theme, 2, 5), source.choice([[], [], ["swap_servers"]]), ["put_back"]]
        parts += [
            some(theme, 0, 3),
            ["heal"],
            some(theme, 0, 1),
            ["repair"],
            source.choice([[], ["repair"], ["cut_power"]]),
            ["heal"],
        ]
        names += [name for part in parts if source.random() < 0.9 for name in part]
    return [Step(name, source.randrange(1000)) for name in names[:count]]


class Model:
    def __init__(self, site: Site) -> None:
        self.site, self.oracle = site, Oracle({name: Holder() for name in ("m1", "m2", "s1")})
        self.random = random.Random(0)  # noqa: S311  a seeded test
        self.dumps: list[Dump] = []
        self._tokens = itertools.count(1)
        self._rotations = self._rotations_in_database = 0
        # For each key, the lost fact that `keep` has kept, and the fact of that decision.
        self._kept: dict[str, tuple[Fact, Fact]] = {}
        self._ever_kept: set[str] = set()
        # For the fact of each `keep`, the values that a later `restore` may bring. A restore can lose a `keep` too.
        self._kept_values: dict[Fact, set[str | None]] = {}
        self._saved_rows: list[tuple[str, str, dict[str, list[tuple[object, ...]]]]] = []

    async def begin(self) -> None:
        await define(self.site["m1"], "people", type=ApplicationType.INDIVIDUAL, users=("user:m", "user:n"))
        await self._define("m1", "first", USERS)
        for step in (
            Step("write", 0),
            Step("write", 1),
            Step("write_mapping", 0),
            Step("write_mapping", 1),
            Step("switch_grant", 0),
        ):
            await self.run(step)

    async def run(self, step: Step) -> None:
        self.random.seed(step.seed)
        with suppress(Impossible):
            await getattr(self, step.name)()
        await self.settle()

    async def finish(self) -> None:
        """In the end, one repair makes everything work, also without the database."""
        await self.run(Step("heal", 0))
        await self._repair("restore")
        await self.settle()
        assert not any(host.node.rights.has_lost_changes for host in self.site.running.values()), "a hold stays"
        await self.site.cut_power("m1", "m2", "s1")
        await self._check_reads()

    async def settle(self) -> None:
        await self.site.catch_up(31)
        self.site.notify()  # of what the servers have handed in
        for host in self.site.running.values():
            await self.site.poll(host)
        oracle, with_database = self.oracle, [name for name in self.site.running if self._has_database(name)]
        oracle.share(with_database)
        for name in set(self._connected()) - set(with_database) if "m1" in with_database and not oracle.is_forged else ():
            if self.site[name].node.is_attached and self.site[name].copy.header is not None:
                oracle.servers[name] = oracle.servers[name].learn(Holder(oracle.database.decided), with_rows=False)
        await self._check_reads()

    def _connected(self) -> list[str]:
        return sorted(self.site.running.keys() - self.site.world.network.isolated)

    def _has_database(self, name: str) -> bool:
        return not self.site[name].database.lost and self.site[name].node.keyring is not None

    # What the servers answer

    async def _read(self, name: str, key: str) -> str | None:
        """None stands for any refusal."""
        host, (kind, _, subject) = self.site[name], key.partition(":")
        with suppress(SsodError):
            if kind == "config":
                values = (await host.configs.get(ADMIN, "store", subject, reveal=True)).properties
                return f"{values['password']} {values['host']}"
            if kind == "mapping":
                try:
                    return (await host.credentials.look_up_own(caller(subject), "people")).credentials["password"]
                except MappingDisabled:
                    return DISABLED
            if kind == "grant":
                return "yes" if await unit_password(host) not in {"Forbidden", "RowNotTrusted", "DatabaseUnavailable"} and (
                    await host.unit_credentials._find_grant(subject, "pw")) else None  # fmt: skip
            application = await host.policy.load_served_application("store") if kind == "user" else None
            right = "read configuration" if kind == "user" else "read roles"
            return (
                "yes" if host.authorizer.has_right(caller(key if kind == "user" else subject).caller, right, application) else None
            )
        return None

    async def _check_reads(self) -> None:
        oracle = self.oracle
        for name, key in itertools.product(sorted(self.site.running), KEYS):
            if (name, key) == ("s1", "config:a"):  # so that a plain server has only the records of this one
                continue
            found, where = await self._read(name, key), f"{key} on {name}"
            if found not in {None, DISABLED}:
                assert found in oracle.may_serve(name, key), f"{where} is {found}, although it has heard of a later change"
                destroyed = oracle.destroyed.get(found)
                assert destroyed not in oracle.servers[name].knows, f"{where} is {found}, which was destroyed"
            if self._has_database(name) and not oracle.is_forged:
                await self._check_with_database(name, key, found)

    async def _check_with_database(self, name: str, key: str, found: str | None) -> None:
        oracle, where = self.oracle, f"{key} on {name} is {found}"
        last, lost = newest(oracle.database.knows, key), newest(oracle.database.undecided, key)
        if last is None:
            return
        if key in (*CONFIGS, *MAPPINGS) and oracle.is_forked(last):
            assert found in {None, DISABLED}, f"{where}, although that has built on an older version"
        elif key in MAPPINGS and lost is not None and lost.takes_away and lost.step > getattr(oracle.stored(key), "step", 0):
            assert found in {None, DISABLED}, f"{where}, although a lost change has taken it away"
        elif oracle.is_complete and await self._is_usable(name, last):
            is_served = not oracle.database.undecided or (key in CONFIGS and last in oracle.database.rows and not self._is_mixed())
            assert found == last.value or not is_served, f"{where}, instead of {last}"

    async def _is_usable(self, name: str, fact: Fact) -> bool:
        application = self.site[name].policy.cached_application("store")
        if not fact.key.startswith(STORE):
            return True
        return application is not None and application.enabled and application.description == fact.owner

    def _is_mixed(self) -> bool:
        """Whether the lost changes include those of an application's name that was used again."""
        return len({each.owner for each in self.oracle.facts if each.key in CONFIGS}) > 1

    # Changes

    def _writer(self, *choices: str) -> str:
        ready = [name for name in self._connected() if self._has_database(name) and name in (choices or self.oracle.servers)]
        if (
            "m1" not in self._connected()
            or not self._has_database("m1")
            or not ready
            or self._rotations_in_database < self._rotations
        ):
            raise Impossible
        return self.random.choice(ready)

    async def _change(self, keys: tuple[str, ...], work: Awaitable[object], *allowed: str, takes_away: bool = False) -> None:
        """A held application takes no change, but taking access away always works."""
        oracle = self.oracle
        try:
            await work
        except SsodError as error:
            may_be_held = any(each.key.startswith(keys) for each in oracle.database.undecided) or not oracle.is_complete
            permitted = {*allowed, *(["DatabaseRolledBack", "RowNotTrusted"] if may_be_held and not takes_away else [])}
            assert oracle.is_forged or type(error).__name__ in permitted, f"unexpected refusal: {error!r}"
            raise Impossible from None
        assert takes_away or not oracle.must_hold(keys), "a held application has taken a change"

    def _record(self, name: str, key: str, value: str | None, owner: str = "", base: Fact | None = None) -> Fact:
        fact = self.oracle.record(name, key, value, owner, base)
        application = "store" if key.startswith(STORE) else "people" if key.startswith(PEOPLE) else ""
        if application in self.site[name].node.rights.holds and any(each.key == key for each in self.oracle.database.undecided):
            self.oracle.database = replace(self.oracle.database, decided=self.oracle.database.decided - {fact})
        return fact

    async def _definition(self, name: str) -> Any:
        try:
            return await self.site[name].applications.get(ADMIN, "store")
        except SsodError:
            raise Impossible from None

    def _live(self, *keys: str) -> Fact:
        if not (facts := [each for key in keys if (each := self.oracle.stored(key)) and each.value]) or self.oracle.is_forged:
            raise Impossible
        return self.random.choice(facts)

    def _put(self, name: str, key: str, values: dict[str, str], **options: Any) -> Awaitable[object]:
        return self.site[name].config_writer.put(
            ADMIN, "store", key.partition(":")[2], values, WriteOptions(**options), dry_run=False
        )

    async def write(self, *writers: str) -> None:
        name, key, password = self._writer(*writers), self.random.choice(CONFIGS), f"p{next(self._tokens)}"
        definition = await self._definition(name)
        await self._change(STORE, self._put(name, key, {each.name: "h" for each in definition.fields} | {"password": password}))
        self._record(name, key, f"{password} h", definition.description)

    async def merge(self) -> None:
        name, before, host = self._writer(), self._live(*CONFIGS), f"h{next(self._tokens)}"
        await self._change(STORE, self._put(name, before.key, {"host": host}, merge=True))
        self._record(name, before.key, f"{(before.value or '').split()[0]} {host}", before.owner, before)

    async def delete(self) -> None:
        name, before = self._writer(), self._live(*CONFIGS)
        await self._change(STORE, self.site[name].config_writer.delete(ADMIN, "store", before.key.partition(":")[2], dry_run=False))
        self._record(name, before.key, None, before.owner)

    async def destroy(self) -> None:
        """Replace a leaked password, and destroy all its versions."""
        name, before, password = self._writer(), self._live(*CONFIGS), f"p{next(self._tokens)}"
        await self._change(STORE, self._put(name, before.key, {"password": password, "host": "h"}))
        fact, entry = self._record(name, before.key, f"{password} h", before.owner), config(before.key.partition(":")[2])
        versions = [each.number for each in (await self.site[name].history.history(ADMIN, entry)).versions[1:]]
        with self.site[name].database.read_only_connection() as connection:
            old = [content.values for each in versions if (content := read_old_version(connection, entry, each))]
        await self._change(STORE, self.site[name].history.destroy(ADMIN, entry, versions, dry_run=False), "RollbackRefused")
        self.oracle.destroyed |= {f"{each['password']} {each['host']}": fact for each in old}

    def _put_mapping(self, name: str, key: str, **changes: Any) -> Awaitable[object]:
        return self.site[name].mappings.put(ADMIN, "people", MappingSpec(key.partition(":")[2], **changes), None, dry_run=False)

    async def write_mapping(self) -> None:
        """It names no flag, so a disabled mapping stays so."""
        name, key, password = self._writer(), self.random.choice(MAPPINGS), f"p{next(self._tokens)}"
        await self._change(PEOPLE, self._put_mapping(name, key, external_id=key, credentials={"password": password}))
        self._record(name, key, await self._read_own_write(name, key, password), base=self.oracle.stored(key))

    async def _read_own_write(self, name: str, key: str, *expected: str) -> str:
        before, found = self.oracle.stored(key), await self.site[name].mappings.get(ADMIN, "people", key.partition(":")[2])
        assert self.oracle.is_forged or not expected or found.enabled == (before is None or before.value != DISABLED)
        self.site.notify()
        return (expected[0] if expected else await self._read(name, key) or DISABLED) if found.enabled else DISABLED

    async def switch_mapping(self) -> None:
        name, key = self._writer(), self._live(*MAPPINGS).key
        before = newest(self.oracle.database.knows, key)
        disables = before is None or before.value != DISABLED
        await self._change(PEOPLE, self._put_mapping(name, key, disabled_by_administrator=disables), takes_away=disables)
        self._record(name, key, DISABLED if disables else await self._read_own_write(name, key), base=self.oracle.stored(key))

    async def delete_mapping(self) -> None:
        name, key = self._writer(), self._live(*MAPPINGS).key
        await self._change(PEOPLE, self.site[name].mappings.delete(ADMIN, "people", key.partition(":")[2], dry_run=False))
        self._record(name, key, None)

    async def _define(
        self, name: str, owner: str, users: tuple[str, ...], fields: Any = FIELDS, *, takes_away: bool = False
    ) -> None:
        work = define(self.site[name], "store", description=owner, users=users, fields=fields, history={"versions": 100})
        await self._change(STORE, work, takes_away=takes_away)
        for user in USERS if not takes_away else set(USERS) - set(users):
            self._record(name, user, "yes" if user in users else None, owner)
        for user in users if takes_away and not self.site[name].node.rights.holds else ():
            self._record(name, user, "yes", owner)

    async def switch_user(self) -> None:
        name, user = self._writer(), self.random.choice(USERS)
        before = await self._definition(name)
        users = tuple(sorted(set(before.users) ^ {user}))
        await self._define(name, before.description, users, before.fields, takes_away=user in before.users and before.enabled)

    async def switch_field(self) -> None:
        """Removing a field changes each configuration in part."""
        name = self._writer()
        before = await self._definition(name)
        has_field = len(before.fields) > len(FIELDS)
        await self._define(name, before.description, before.users, FIELDS if has_field else (*FIELDS, Field("extra", masked=True)))
        changed = (
            "SELECT 1 FROM history WHERE name = ? AND fields = '-extra' AND at > (SELECT max(at) FROM history WHERE name = 'store')"
        )
        for fact in (
            each for key in CONFIGS if (each := self.oracle.stored(key)) and self.site.sql(changed, key.partition(":")[2])
        ):
            self._record(name, fact.key, fact.value, fact.owner, fact)

    async def recreate(self) -> None:
        name = self._writer()
        owner = (await self._definition(name)).description
        await self._change(STORE, self.site[name].applications.delete(ADMIN, "store", with_data=True, dry_run=False))
        for key in (key for key in (*CONFIGS, *USERS, GRANT) if (each := self.oracle.stored(key)) and each.value):
            self._record(name, key, None, owner)
        await self._define(name, f"application{next(self._tokens)}", USERS[:1])

    async def switch_grant(self) -> None:
        name, before = self._writer(), newest(self.oracle.database.knows, GRANT)
        grants, owner = self.site[name].unit_credentials, (await self._definition(name)).description
        if before is not None and before.value:
            gone = ["UnitCredentialNotFound"] * (not self.oracle.is_complete or before.owner != owner)
            await self._change(
                STORE, grants.delete_grant(ADMIN, "store", "app.service", "pw", dry_run=False), *gone, takes_away=True
            )
        else:
            await self._change(
                STORE, grants.put_grant(ADMIN, UnitCredential("app.service", "pw", "store", "b", "password"), dry_run=False)
            )
        self._record(name, GRANT, None if before is not None and before.value else "yes", owner)

    async def switch_member(self) -> None:
        name, before = self._writer(), newest(self.oracle.database.knows, MEMBER)
        removes = before is not None and before.value is not None
        work = self.site[name].roles.replace_members(ADMIN, ROLE, [] if removes else ["user:r"], dry_run=False)
        # A database that has not heard of the member takes this for a request without effect.
        unheard = [] if self.oracle.is_complete else ["DatabaseRolledBack", "RowNotTrusted"]
        await self._change(ROLES, work, *unheard, takes_away=removes)
        self._record(name, MEMBER, None if removes else "yes")

    async def rotate(self) -> None:
        m1 = self.site[self._writer("m1")]
        if len([name for name in self._connected() if self._has_database(name)]) < len(self.oracle.servers):
            raise Impossible
        await self.site.rotate(m1)
        self._rotations_in_database = self._rotations = self._rotations + 1
        await self.settle()
        while (await m1.rotation.re_encrypt(ADMIN, None, 1000)).re_encrypted:
            pass
        if self.random.random() < 0.5 and await self.site.prune(m1):
            self.dumps.clear()  # they need a backup of the secret
            self._saved_rows.clear()

    # Restores

    def _dump(self) -> Dump:
        return Dump(self.site.snapshot(), self.oracle.database, self._rotations_in_database)

    async def dump(self) -> None:
        self.dumps.append(self._dump())
        for table, column, name in (("config", "name", "a"), ("config", "name", "b"), ("mapping", "principal", "user:m")):
            rows = {each: self.site.sql(f"SELECT * FROM {each} WHERE {column} = ?", name) for each in (table, f"{table}_value")}  # noqa: S608
            self._saved_rows.append((column, name, rows))

    async def put_back(self, dump: Dump | None = None) -> None:
        if dump is None and not self.dumps:
            raise Impossible
        dump = dump or self.random.choice(self.dumps[-1:] if self.random.random() < 0.7 else self.dumps)
        self.site.replace_database(dump.snapshot)
        self.oracle.database, self._rotations_in_database = dump.database, dump.rotations
        self._kept.clear()

    async def lose_last_commit(self) -> None:
        """No copy has read it yet."""
        dump = self._dump()
        await self.write()
        await self.put_back(dump)

    async def repair(self) -> None:
        await self._repair(
            self.random.choice([None, "keep", "restore", "restore", "restore", "discard"]), self.random.randrange(150)
        )

    async def _repair(self, choice: Any, interrupt_after: int = 999) -> None:
        if "m1" not in self._connected() or not self._has_database("m1"):
            raise Impossible
        m1, oracle, versions = self.site["m1"], self.oracle, self._read_versions()
        await self._interrupt(m1.repair.repair(ADMIN, dry_run=False, newer_rows=choice), interrupt_after)
        result = await m1.repair.repair(ADMIN, dry_run=False, newer_rows=choice)
        self._rotations_in_database = self._rotations
        if choice is None:
            await self._adopt_ledger()
            return
        forks = {
            key
            for key in CONFIGS
            if any(each.startswith(f"configuration store/{key[-1]}: a part") for each in result.newer.skipped)
        }
        if forks:
            assert oracle.is_forged or oracle.database.undecided
            await m1.repair.repair(ADMIN, dry_run=False, newer_rows="keep")
        await self.site.catch_up()
        assert not m1.node.rights.holds, f"{choice} has left the hold {m1.node.rights.holds}: {result.newer}"
        await self._adopt_decision(choice, forks, {key for key, _unused in self._read_versions() - versions})

    def _read_versions(self) -> set[tuple[object, ...]]:
        entries = "SELECT 'config:' || name, version FROM config UNION SELECT 'mapping:' || principal, version FROM mapping"
        definitions = self.site.sql("SELECT version FROM application WHERE name = 'store'")
        return {*self.site.sql(entries), *((user, *each) for user in USERS for each in definitions)}

    async def _adopt_ledger(self) -> None:
        """Each repair deletes a withdrawn grant or role member again. Then nobody needs to decide about it."""
        await self.settle()
        database = self.oracle.database
        for key, table, name in ((GRANT, "unit_credential", "app.service"), (MEMBER, "role_member", ROLE)):
            last = newest(database.knows, key)
            is_gone = not any(name in each for each in self.site.sql(f"SELECT * FROM {table}"))  # noqa: S608
            is_open = self.site.sql("SELECT 1 FROM lost_change WHERE kind = ? AND status = 'open'", table)
            if last is not None and last.takes_away and is_gone and not is_open:
                database = replace(database, decided=database.decided | {each for each in database.knows if each.key == key})
        self.oracle.database = database

    async def _interrupt(self, work: Any, after: int) -> None:
        database, uses = self.site["m1"].database, itertools.count()

        def fail() -> None:
            if next(uses) >= after:
                raise DatabaseUnavailable("the test has interrupted this")

        if after > 75:
            work.close()
            return
        database.hold = fail
        try:
            await outcome(work)
        finally:
            database.hold = lambda: None
        await self.site.catch_up()

    async def _adopt_decision(self, choice: str, forks: set[str], rewritten: set[object]) -> None:
        """Check what the database has after a decision, and go on from that. The `rewritten` keys have a new version."""
        oracle = self.oracle
        keys = [
            key for key in KEYS if any(each.key == key for each in oracle.database.undecided) or key in self._ever_kept | rewritten
        ]
        keys = list(KEYS) if oracle.is_forged else keys
        owner = getattr(self.site["m1"].policy.cached_application("store"), "description", "")
        found = {key: await self._read_stored(key) for key in keys}
        for key in keys:
            self._check_decision(key, found[key], "keep" if key in forks else choice, owner)
        for key in keys:
            lost, stored = newest(oracle.database.undecided, key), oracle.stored(key)
            if lost is None and found[key] == (stored and stored.value) and key not in rewritten and not oracle.is_forged:
                continue
            fact = oracle.record("m1", key, found[key], owner if key.startswith(STORE) else "")
            self._ever_kept |= {key} if key in (*CONFIGS, *MAPPINGS) else set()
            if choice == "keep" and lost is not None and lost == newest(oracle.database.knows - {fact}, key):
                self._kept[key] = lost, fact
                self._kept_values[fact] = {lost.value, *self._kept_values.get(lost, ())}
        self._kept = self._kept if choice == "keep" else {}
        oracle.settle()

    async def _read_stored(self, key: str) -> str | None:
        """A disabled application gives no value, but still has it."""
        m1 = self.site["m1"]
        with suppress(SsodError):
            if key in CONFIGS:
                values = {
                    field: each.decode()
                    for (field, _), each in m1.config_repository.get_config("store", key[-1]).plaintexts.items()
                }
                return f"{values['password']} {values['host']}"
        return None if key in CONFIGS else await self._read("m1", key)

    def _check_decision(self, key: str, found: str | None, choice: str, owner: str) -> None:
        oracle, where = self.oracle, f"after {choice}, {key} is {found}"
        last, stored = newest(oracle.servers["m1"].knows, key), oracle.stored(key)
        assert oracle.destroyed.get(found or "") not in oracle.servers["m1"].knows or not oracle.is_complete, (
            f"{where}, which was destroyed"
        )
        if key not in CONFIGS:
            allowed = {None, DISABLED, *oracle.may_serve("m1", key)}
            assert last is None or not last.takes_away or found in allowed, f"{where}, although it was taken away"
            assert choice == "restore" or oracle.is_forged or found in {None, DISABLED, stored and stored.value}, where
        if (
            last is None
            or last.owner != (owner if key.startswith(STORE) else "")
            or not last.value
            or last.value in oracle.destroyed
        ):
            return
        is_lost = last in oracle.database.undecided and last in oracle.database.rows and key not in self._ever_kept
        if choice == "restore" and is_lost and not oracle.is_forged and (key in CONFIGS or oracle.is_complete):
            has_taken_away = any(each.key == key and each.takes_away for each in oracle.database.undecided) or self._is_mixed()
            assert found == last.value or (key not in CONFIGS and (has_taken_away or self._ever_kept)), (
                f"{where}, instead of {last}"
            )
        if (
            choice == "restore"
            and oracle.is_forged
            and key in CONFIGS
            and last in oracle.servers["m1"].rows
            and key not in self._ever_kept
        ):
            assert found in oracle.may_serve("m1", key) or self._is_mixed(), f"{where}: an attack has erased {last}"
        if choice == "restore" and key in CONFIGS and key in self._kept and not oracle.is_forged and self._kept[key][1] == last:
            kept = self._kept[key][0]
            is_whole = kept.value and kept in oracle.database.rows and kept.owner == owner and kept.value not in oracle.destroyed
            assert not is_whole or found in self._kept_values[last], f"{where}, instead of the kept {kept}"
        if choice != "restore" and key in CONFIGS and not oracle.is_forged and stored and stored.value not in oracle.destroyed:
            assert found == stored.value, f"{where}, instead of the database's {stored}"

    # Attacks

    async def edit_column(self) -> None:
        self.oracle.is_forged = True
        if self.random.random() < 0.2:
            self.site.sql(f"DELETE FROM {self.random.choice(['lost_change', 'latest_change', 'writer'])}")  # noqa: S608
        else:
            self.site.sql(f"UPDATE OR IGNORE {self.random.choice(FORGED_COLUMNS)}")
        await self.lose_notifications()

    async def put_back_row(self) -> None:
        if not self._saved_rows:
            raise Impossible
        self.oracle.is_forged, (column, name, tables) = True, self.random.choice(self._saved_rows)
        for table, rows in tables.items():
            self.site.sql(f"DELETE FROM {table} WHERE {column} = ?", name)  # noqa: S608
            for row in rows:
                self.site.sql(f"INSERT INTO {table} VALUES ({', '.join('?' * len(row))})", *row)  # noqa: S608
        await self.lose_notifications()

    # Faults

    async def restart(self, name: str = "") -> None:
        await self.site.start(name or self.random.choice(sorted(self.oracle.servers)))

    async def stop(self) -> None:
        self.site.stop(self.random.choice(sorted(self.oracle.servers)))

    async def swap_servers(self) -> None:
        """The master misses some changes, and is then the only server that runs."""
        if "m1" not in self.site.running or not self._has_database("m1"):
            raise Impossible
        await self.heal()
        if (before := self._live(*MAPPINGS)).value == DISABLED:
            raise Impossible
        await self.dump()
        self.site.cut_off("m1")
        self.site.world.network.isolated.add("m1")
        await self._change(PEOPLE, self._put_mapping("s1", before.key, disabled_by_administrator=True), takes_away=True)
        self._record("s1", before.key, DISABLED, base=before)
        await self.settle()
        self.site.stop("m2")
        self.site.stop("s1")
        await self.put_back()
        self.site.world.network.isolated.clear()
        await self.site.bring_database_back()

    async def cut_off(self) -> None:
        self.site.cut_off(self.random.choice(["m1", "m2", "m2", "s1", "s1"]))

    async def isolate(self) -> None:
        self.site.world.network.isolated.add(self.random.choice(["m2", "s1"]))

    async def cut_power(self) -> None:
        await self.site.cut_power("m1", "m2", "s1")

    async def heal(self) -> None:
        self.site.world.network.isolated.clear()
        for name in sorted(self.oracle.servers.keys() - self.site.running.keys()):
            await self.restart(name)
        await self.site.bring_database_back()
        await self.settle()

    async def lose_copy(self) -> None:
        name = self.random.choice(sorted(self.oracle.servers))
        self.site.stop(name)
        for path in (self.site.world.root / f"{name}.state").iterdir():
            path.unlink()
        self.oracle.servers[name] = Holder()
        await self.restart(name)

    async def lose_notifications(self) -> None:
        self.site.reconnect()
