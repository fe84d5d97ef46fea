"""Asks the simulated servers through their public calls, and compares the answers with the oracle."""

from __future__ import annotations

import base64
import json
import sqlite3
from collections.abc import Callable, Mapping
from contextlib import closing, suppress
from dataclasses import replace

from history_fixtures import caller, config
from offline_fixtures import Site, unit_password
from restore_oracle import DEFINITION, Oracle, State
from simulation import ADMIN

from ssod.api.response import problem_response
from ssod.applications.config_routes import encode_config_answer
from ssod.client.exchange import Response, get_config
from ssod.client.servers import Failover, ReaderMemory
from ssod.core.crypto.places import config_place
from ssod.core.rights import RowId
from ssod.errors import NotFound, Rejected, SsodError

NAMES, PENDING, EXTRA, ROLE = ("a", "b"), "a.next", "extra", "sso_auditor"
PROVISIONAL = {"holdfast-provisional": "true"}
Content = tuple[str, ...]


def content_of(values: Mapping[str, str]) -> Content | None:
    return (values["password"], values.get("host", "")) if values else None


class Checks:
    def __init__(self, site: Site, oracle: Oracle) -> None:
        self.site, self.oracle = site, oracle
        self.asked_of_plain_server = {"b"}
        self.destroyed_in_era: dict[tuple[str, Content], int] = {}
        self.has_forged = self.is_clock_wrong = self.has_added_field = False
        # The last step has written this content together with a value of the extra field.
        self.fresh_content: Content | None = None
        # For each user: the application, and the values that it had removed when it got the user.
        self._users: dict[str, tuple[str, frozenset[str]]] = {}
        self._reader, self._reader_address = ReaderMemory(), ("m2", 0)
        # For each configuration: the step of the value that the reader has, and the era in which that was surely right.
        self._reader_has: dict[str, tuple[int, int]] = {}

    def connected(self) -> list[str]:
        return sorted(self.site.running.keys() - self.site.world.network.isolated)

    def has_database(self, name: str) -> bool:
        return not self.site[name].database.lost

    def row(self, key: str) -> RowId:
        return RowId("config", ("store", key))

    def add_user(self, user: str, owner: str) -> None:
        self._users.setdefault(user, (owner, self.oracle.branch.removed))

    def follow(self, name: str, key: str) -> bool:
        """Returns whether that is new."""
        if (follows := self.oracle.servers[name].follows) is None or key in follows:
            return False
        follows |= {key, key.removesuffix(".next")}
        return True

    # What the database has

    async def _read_version(self, name: str, key: str, number: int) -> dict[str, str]:
        host = self.site[name]
        application, entry = await host.applications.get(ADMIN, "store"), config(key)
        version = (await host.history.history(ADMIN, entry)).find(number)
        found = version and host.history._repository.read_version(application, entry, version)  # a disabled one reveals nothing
        return found.values if found else {}

    async def read_history(self, name: str, key: str) -> dict[int, Content]:
        with suppress(NotFound):
            versions = (await self.site[name].history.history(ADMIN, config(key))).versions
            found = {each.number: content_of(await self._read_version(name, key, each.number)) for each in versions}
            return {number: each for number, each in found.items() if each}
        return {}

    async def read_stored(self, name: str, key: str) -> dict[str, str]:
        with suppress(NotFound):
            number = (await self.site[name].history.history(ADMIN, config(key))).current
            return await self._read_version(name, key, number) if number else {}
        return {}

    async def read_definition(self, name: str) -> State | None:
        with suppress(NotFound):
            found = await self.site[name].applications.get(ADMIN, "store")
            has_extra_field = any(each.name == EXTRA for each in found.fields)
            return State(DEFINITION, 0, 0, found.description, (found.contact,), frozenset(found.users), has_extra_field)
        return None

    async def read_entries(self, name: str) -> dict[str, Content | None]:
        """Configurations and rights."""
        rights = {f"unit:{unit}".removesuffix(".service") for (unit,) in self.site.sql("SELECT unit FROM unit_credential")}
        members = self.site.sql("SELECT principal FROM role_member")
        rights |= {f"role:{str(each).removeprefix('user:')}".removesuffix(".service") for (each,) in members}
        entries = {key: content_of(await self.read_stored(name, key)) for key in (*NAMES, PENDING)}
        return entries | {key: (key,) if key in rights else None for key in sorted({*rights, *self._right_keys()})}

    def _right_keys(self) -> list[str]:
        return sorted({each.key for each in self.oracle.states if ":" in each.key})

    def read_all_data(self) -> list[object]:
        tables = ("application", "config", "config_value", "old_version", "history", "unit_credential", "role_member")
        return [self.site.sql(f"SELECT * FROM {each}") for each in tables]  # noqa: S608

    # After each step

    async def check_reads(self) -> bool:
        """Returns whether the plain server follows more configurations now."""
        follows_more = False
        users = list(self._users)
        for name in sorted(self.site.running):
            keys = sorted(self.asked_of_plain_server) if name == "s1" and self.has_database(name) else (*NAMES, PENDING)
            for user in dict.fromkeys(users[:2] + users[-4:]):
                for key in keys:
                    if await self._check_read(name, user, key) and self.has_database(name):
                        follows_more |= self.follow(name, key)
            await self._check_rights(name)
            self._check_destroyed(name)
        for key in sorted(self.asked_of_plain_server):
            await self._check_reader(key)
        return follows_more

    async def _check_read(self, name: str, user: str, key: str) -> bool:
        host, oracle, has_database = self.site[name], self.oracle, self.has_database(name)
        (owner, removed), where = self._users[user], f"{user} reads {key} on {name}"
        possible = oracle.may_serve(name, key, owner, has_database=has_database)
        definitions = oracle.may_serve(name, DEFINITION, None, has_database=has_database)
        try:
            values = (await host.configs.get(caller(user), "store", key, reveal=True)).properties
        except SsodError as error:
            is_entitled = all(oracle.is_entitled(user, each) for each in definitions) and host.node.keyring is not None
            assert not is_entitled or None in possible, f"{where}: unexpected refusal {error!r}"
            return False
        content = content_of(values)
        owners = {each.owner for each in oracle.states if each.key == key and each.content == content}
        assert owner in owners, f"{where}: {content} belongs to another application"
        assert not oracle.knows_withdrawal(name, user), f"{where}: the right is withdrawn"
        assert self.has_added_field or values.get(EXTRA) not in removed, f"{where}: the field was removed before this user came"
        assert EXTRA not in values or not oracle.is_of_removed_field(name, values[EXTRA]), (
            f"{where}: it has a removed field's value"
        )
        if content == self.fresh_content and all(each and each.has_extra_field for each in definitions):
            assert EXTRA in values, f"{where}: the value that was just written does not count"
        assert content in [each.content for each in possible if each], f"{where}: {content} instead of {possible}"
        is_known_destroyed = oracle.destroyed.get((key, content or ())) in oracle.servers[name].informed
        assert not is_known_destroyed or self.destroyed_in_era[key, content or ()] < oracle.era, f"{where}: {content} is destroyed"
        return True

    async def _check_rights(self, name: str) -> None:
        host, oracle = self.site[name], self.oracle
        for key in self._right_keys()[-3:]:
            unit = f"{key.partition(':')[2]}.service"
            if key.startswith("role:"):
                has_right = host.authorizer.has_right(caller(f"user:{unit}").caller, "read roles", None)
            else:
                answer = await unit_password(host, unit)
                owners = {each.owner for each in oracle.states if each.content and each.content[0] == answer}
                has_right = bool(owners)
                assert not owners or next(each.owner for each in oracle.states if each.key == key) in owners, f"{key} on {name}"
                if self.has_database(name) and oracle.branch.live(key) and host.node.keyring is not None:
                    self.follow(name, "b")
            assert not (has_right and oracle.knows_withdrawal(name, key)), f"{key} is withdrawn, but works on {name}"

    def _check_destroyed(self, name: str) -> None:
        """Decrypt the file of the copy."""
        oracle, keyring = self.oracle, self.site[name].node.keyring
        informed = oracle.servers[name].informed
        wanted = [each for each, step in oracle.destroyed.items() if step in informed and self.destroyed_in_era[each] == oracle.era]
        if not wanted or keyring is None or not list((self.site.world.root / f"{name}.state").glob("*.sqlite")):
            return
        for key, values in _read_copied_values(self.site, name):
            with suppress(Rejected):
                found = {field: keyring.decrypt(config_place("store", key, field), each).decode() for field, each in values.items()}
                assert (key, content_of(found)) not in wanted, f"the copy of {name} has the destroyed {content_of(found)}"

    async def _answer(self, name: str, user: str, key: str) -> Response:
        if name not in self.site.running:
            return Response(503, {}, b"")
        try:
            found = await self.site[name].configs.get_response(caller(user), "store", key, (), encode_config_answer, reveal=True)
        except SsodError as error:
            is_provisional = not self.has_database(name) or getattr(error, "is_provisional", False)
            return Response(error.status, PROVISIONAL if is_provisional else {}, problem_response(error, "t").body)
        return Response(200, PROVISIONAL if found.is_provisional else {}, found.body or b"")

    async def _check_reader(self, key: str) -> None:
        """The client's own choice of a server and of an answer."""
        oracle, definition = self.oracle, self.oracle.branch.live(DEFINITION)
        user = min(definition.users) if definition and definition.users else list(self._users)[-1]
        answers = {name: await self._answer(name, user, key) for name in oracle.servers}
        self._reader.next_search_at = 0
        addresses = [(name, 0) for name in oracle.servers]
        failover, response = Failover(addresses, self._reader_address, get_config("store", key, reveal=True), self._reader), None
        while response is None:
            response = failover.handle(answers[(failover.address or addresses[0])[0]])
        self._reader_address = failover.address or addresses[0]
        name, (had, era) = self._reader_address[0], self._reader_has.get(key, (0, 0))

        def states_of(answer: Response) -> list[State]:
            content = content_of(json.loads(answer.body)["properties"]) if answer.status == 200 else None
            return [each for each in oracle.states if each.key == key and content and each.content == content]

        states = states_of(response)
        for other, answer in answers.items():
            is_informed = oracle.servers[other].era == oracle.era
            if (
                (theirs := states_of(answer))
                and not answer.headers
                and is_informed
                and (theirs[0].step >= had or era < oracle.decided_era)
            ):
                is_settled = response.status != 503 and name in self.site.running and self.has_database(name)
                assert is_settled or len(theirs) > 1 or self._has_twins(key, had), (
                    f"the reader of {key} gets {response}, although {other} has its database"
                )
        if states:
            assert states[-1].step >= had or era < oracle.decided_era, f"the reader has gone back to {states[-1]} from step {had}"
            is_confirmed = self.has_database(name) and oracle.servers[name].era == oracle.era
            era = oracle.era if is_confirmed else max(states[0].era, era if states[0].step == had else 0)
            self._reader_has[key] = states[0].step, era

    def _has_twins(self, key: str, step: int) -> bool:
        """Whether several states have the content of this one, so that nobody can tell which one the reader has."""
        contents = [each.content for each in self.oracle.states if each.key == key]
        return any(contents.count(each.content) > 1 for each in self.oracle.states if each.step == step)

    # After `restore`

    async def adopt_write_back(self, next_step: Callable[[], int]) -> None:
        """Check that the database has what the servers surely had, and go on from what it has."""
        oracle, servers = self.oracle, self.connected()
        before, found = oracle.branch.live(DEFINITION), await self.read_definition("m1")
        definition = await self._adopt_definition(before, found, next_step)
        owner = definition.owner if definition else ""
        if before is not None and before.owner != owner:
            moved = [each for each in oracle.branch.current.values() if each.key and each.content and each.owner == before.owner]
            oracle.record(*(replace(each, step=next_step(), content=None) for each in moved))
        for key, content in (await self.read_entries("m1")).items():
            stored = None if key in oracle.branch.forged else oracle.branch.current.get(key)
            own = [each for each in (*oracle.offered(servers, key), stored) if each and each.owner in {owner, "roles"}]
            sure = [each for each in oracle.recoverable(servers, key) if each.owner in {owner, "roles"}]
            history = set((await self.read_history("m1", key)).values()) if ":" not in key else set()
            self._check_written_back(key, content, own, sure, history)
            state = max((each for each in own if content and each.content == content), key=lambda each: each.step, default=None)
            if state is not None:
                oracle.branch = oracle.branch.after(state)
            elif (key not in oracle.branch.forged or not self.site.sql("SELECT 1 FROM config WHERE name = ?", key)) and (
                oracle.branch.live(key) or {each.content for each in own if each not in oracle.branch.past} & history
            ):
                oracle.record(State(key, next_step(), oracle.era, owner, None))
            oracle.branch = replace(oracle.branch, past=oracle.branch.past | {each for each in own if each.content in history})

    async def _adopt_definition(self, before: State | None, found: State | None, next_step: Callable[[], int]) -> State | None:
        oracle, servers = self.oracle, self.connected()
        offered = [each for each in (*oracle.offered(servers, DEFINITION), before) if each]
        state = max((each for each in offered if found and each.content == found.content), key=lambda each: each.step, default=None)
        assert (found is None) == (state is None), f"nobody has written {found}"
        for each in oracle.recoverable(servers, DEFINITION):
            fits = before is None or before.owner == each.owner or (oracle.is_void(before) and self._is_known_void(before))
            assert not fits or (state is not None and state.step >= each.step), f"{each} has not come back, but {found}"
        if state is None or found is None:
            return None
        if state != before and oracle.is_void(state) and not found.users:
            state = replace(found, step=next_step(), era=oracle.era)
            oracle.record(state)
        oracle.branch = oracle.branch.after(state)
        return state

    def _is_known_void(self, definition: State) -> bool:
        return any(
            step > definition.step and step in self.oracle.servers["m1"].informed for step in self.oracle.application_deletions
        )

    def _check_written_back(
        self, key: str, content: Content | None, own: list[State], sure: list[State], history: set[Content]
    ) -> None:
        oracle, stored = self.oracle, None if key in self.oracle.branch.forged else self.oracle.branch.live(key)
        assert content is None or content in [each.content for each in own], f"{key} has {content}, which nobody had"
        if ":" in key:
            is_doubtful = any(who == key for who, _ in oracle.withdrawals + oracle.doubtful)
            assert content or is_doubtful or not sure, f"{key} has not come back"
            return
        assert {each.content for each in sure} <= history, f"{key} lacks one of {sure} in its history {history}"
        if stored is not None and stored in own and not oracle.is_destroyed(stored):
            assert stored.content in history, f"{stored} is gone"
            sure = [*sure, stored]
        newest = max(sure, key=lambda each: each.step, default=None)
        later = [each for each in own if newest and each.step >= newest.step]
        is_removed = key == PENDING or any(each.content is None or oracle.is_destroyed(each) for each in later)
        assert not later or is_removed or content in [each.content for each in later], f"{key} has {content} instead of {newest}"
        for (name, destroyed), step in oracle.destroyed.items():
            is_accepted = self.destroyed_in_era[name, destroyed] < oracle.era
            is_gone = name != key or destroyed not in history or step not in oracle.servers["m1"].informed
            was_stored = any(each.content == destroyed for each in oracle.branch.past)
            assert is_gone or (is_accepted and (was_stored or oracle.era > 1)), f"the destroyed {destroyed} is back"

    async def check_healed(self) -> None:
        """All servers agree with the database, and wait for nothing that a repair could write."""
        oracle, newer = self.oracle, (await self.site["m1"].repair.repair(ADMIN, dry_run=True, newer_rows="restore")).newer
        assert not newer.rows, f"a second repair would write {newer.rows}"
        for name in self.site.running if oracle.restored_era == oracle.era else ():
            for key in (DEFINITION, *NAMES, PENDING):
                possible = set(oracle.may_serve(name, key, None, has_database=True))
                assert possible <= {oracle.branch.current.get(key), None}, f"{name} may still serve {possible}"
        assert newer.skipped or not any(host.copy.counts.newer for host in self.site.running.values()), "a warning stays"


def _read_copied_values(site: Site, name: str) -> list[tuple[str, dict[str, bytes]]]:
    found: dict[str, dict[str, bytes]] = {}
    with closing(sqlite3.connect(site.copy_path(name))) as file:
        for key, field, envelope in file.execute("SELECT name, field, envelope FROM config_value"):
            found.setdefault(key, {})[field] = envelope
        lost = file.execute("SELECT second, content FROM copy_lost WHERE name = 'config' AND content IS NOT NULL").fetchall()
    return [
        *found.items(),
        *((key, {field: base64.b64decode(each) for field, each in json.loads(row)[1].items()}) for key, row in lost),
    ]
