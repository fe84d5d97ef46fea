"""The history of one configuration or mapping: what it shows, who may use it, and what it keeps for how long."""

from __future__ import annotations

import asyncio
import itertools
import os
from contextlib import closing
from typing import Any

import msgspec
import pytest
from history_fixtures import (
    FIELDS,
    OWNER,
    USER,
    OnServers,
    caller,
    config,
    define,
    expire,
    load,
    mapping,
    read,
    states,
    write,
)
from simulation import ADMIN, Host
from sqlalchemy import delete, event, insert, select, update

from ssod.applications.plan import ApplicationSpec
from ssod.common.ports import Call
from ssod.core.crypto.old_version import old_version_place, open_old_version, seal_old_version
from ssod.core.history import UNKNOWN_AUTHOR, split_page
from ssod.core.namesakes import ALL_TIMES
from ssod.core.restore import Target
from ssod.db import schema as t
from ssod.db.entry_writer import WriteOptions
from ssod.errors import Forbidden, MappingDisabled, RollbackRefused, VersionConflict, VersionNotFound, WouldLoseData
from ssod.history.repository import HistoryRepository
from ssod.history.restore_repository import RestoreRepository
from ssod.mappings.service import MappingSpec
from ssod.schemas.applications import ApplicationType, Field


def all_stored_bytes(host: Host) -> list[bytes]:
    with host.database.read_only_connection() as connection:
        rows = [row for table in t.metadata.sorted_tables for row in connection.execute(select(table))]
    return [cell for row in rows for cell in row if isinstance(cell, bytes)]


def test_writes_that_share_a_transaction_keep_their_authors_and_their_errors(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        callers = {f"c{number}": each for number, each in enumerate((ADMIN, OWNER) * 4)}
        puts = (
            m1.config_writer.put(each, "store", name, {"host": name}, WriteOptions(), dry_run=False)
            for name, each in callers.items()
        )
        await asyncio.gather(*puts)
        for name, each in callers.items():
            (version,) = (await m1.history.history(OWNER, config(name))).versions
            assert (version.written and version.written.caller, await read(m1, name)) == (each.caller.name, (1, {"host": name}))

        results = await asyncio.gather(
            *(write(m1, name, {"host": "new"}, if_version=1) for name in [*callers] * 2), return_exceptions=True
        )
        assert (results.count(2), sum(isinstance(each, VersionConflict) for each in results)) == (8, 8)

    on_servers(scenario)


def test_history_names_the_author_the_server_and_the_fields(on_servers: OnServers) -> None:
    async def scenario(m1: Host, s1: Host) -> None:
        await write(m1, "in", {"host": "h", "password": "right"})
        await write(s1, "in", {"host": "h", "password": "wrong"})
        await m1.history.rollback(ADMIN, config("in"), None, None, dry_run=False)
        written = [each.written for each in (await s1.history.history(OWNER, config("in"))).versions]
        assert [(each.version, each.action, each.caller, each.server, each.fields) for each in written if each] == [
            (3, "rollback", ADMIN.caller.name, "m1", ("password",)),
            (2, "change", "user:owner", "s1", ("password",)),
            (1, "create", "user:owner", "m1", ("host", "password")),
        ]
        assert await read(s1, "in") == (3, {"host": "h", "password": "right"})

    on_servers(scenario)


def test_second_rollback_to_the_oldest_version_changes_nothing(on_servers: OnServers) -> None:
    """The first one has pushed this version out of the history."""

    async def scenario(m1: Host, _: Host) -> None:
        await define(m1, "store", history={"versions": 2})
        for host in ("right", "wrong"):
            await write(m1, "in", {"host": host})
        for action in ("rollback", "none"):
            assert (await m1.history.rollback(OWNER, config("in"), 1, None, dry_run=False)).step.action == action
        assert await read(m1, "in") == (3, {"host": "right"})

    on_servers(scenario)


def test_server_finds_a_wanted_version_before_its_notification_arrives(on_servers: OnServers) -> None:
    async def scenario(m1: Host, s1: Host) -> None:
        await write(m1, "in", {"host": "first"})
        s1.feed.mark_connected()
        assert await s1.configs.current_version(USER, "store", "in", 1) == 1
        await write(m1, "in", {"host": "second"})
        assert [await s1.configs.current_version(USER, "store", "in", wanted) for wanted in (1, 2)] == [1, 2]

    on_servers(scenario)


def test_no_table_has_the_ciphertext_after_destroy(on_servers: OnServers) -> None:
    """A password that another old version has too is destroyed only together with that version."""

    async def scenario(m1: Host, _: Host) -> None:
        await write(m1, "in", {"host": "h", "password": "leaked"})
        with m1.database.read_only_connection() as connection:
            ciphertexts = list(connection.scalars(select(t.config_value.c.envelope)))
        await write(m1, "in", {"host": "other", "password": "leaked"})
        with m1.database.read_only_connection() as connection:
            ciphertexts += connection.scalars(select(t.old_version.c.envelope).filter_by(kind="config"))
        await write(m1, "in", {"host": "h", "password": "new"})
        with pytest.raises(RollbackRefused, match="same masked values"):
            await m1.history.destroy(OWNER, config("in"), [1], dry_run=False)
        assert await m1.history.destroy(OWNER, config("in"), [1, 2], dry_run=True) == ([1, 2], [], [])
        assert ciphertexts[-1] in all_stored_bytes(m1)
        assert await m1.history.destroy(OWNER, config("in"), [1, 2], dry_run=False) == ([1, 2], [], [])
        assert not [each for each in ciphertexts for cell in all_stored_bytes(m1) if each in cell]
        assert await states(m1, config("in")) == {3: "current", 2: "destroyed", 1: "destroyed"}
        with pytest.raises(VersionNotFound, match="was destroyed"):
            await m1.history.get_config_version(OWNER, "store", "in", 1, reveal=True)

    on_servers(scenario)


@pytest.mark.parametrize("call", [OWNER, ADMIN], ids=["owner", "administrator"])
def test_work_to_read_one_version_does_not_grow_with_the_others(on_servers: OnServers, call: Call) -> None:
    """The test counts the rows that the database returns."""

    async def scenario(m1: Host, _: Host) -> None:
        rows: list[int] = []

        def count_rows(connection: Any, _cursor: Any, statement: str, parameters: Any, *_unused: Any) -> None:
            if statement.startswith("SELECT"):
                with closing(connection.connection.cursor()) as cursor:
                    cursor.execute(statement, parameters)
                    rows[-1] += len(cursor.fetchall())

        for numbers in (range(2), range(2, 9)):
            for number in numbers:
                await write(m1, "in", {"host": "h", "password": str(number)})
            rows.append(0)
            event.listen(m1.database.engine, "before_cursor_execute", count_rows)
            assert (await m1.history.get_config_version(call, "store", "in", 1, reveal=True)).properties["password"] == "0"
            event.remove(m1.database.engine, "before_cursor_execute", count_rows)
        assert 0 < rows[1] <= rows[0]

    on_servers(scenario)


def test_only_administrators_read_old_values_and_each_read_is_audited(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        for password in ("old", "new"):
            await write(m1, "in", {"host": "h", "password": password})
        with pytest.raises(Forbidden):
            await m1.history.get_config_version(USER, "store", "in", 1, reveal=False)
        assert (await m1.history.get_config_version(OWNER, "store", "in", 1, reveal=False)).properties == {"host": "h"}
        assert (await m1.history.get_config_version(OWNER, "store", "in", 1, reveal=True)).properties["password"] == "old"
        assert [line[1:3] for line in m1.audit.lines[-2:]] == [
            ("read old version", "store/in version 1"),
            ("reveal old version", "store/in version 1"),
        ]

    on_servers(scenario)


def test_new_application_with_an_old_name_does_not_get_the_old_values(on_servers: OnServers) -> None:
    """Its administrators get none even if somebody edits the history."""

    async def scenario(m1: Host, _: Host) -> None:
        await write(m1, "in", {"password": "of the first team"})
        await m1.applications.delete(ADMIN, "store", with_data=True, dry_run=False)
        await define(m1, "store")
        assert await write(m1, "in", {"password": "of the second team"}, if_version=0, is_cas=True) == 2
        assert await states(m1, config("in")) == {2: "current"}
        with m1.database.transaction() as connection:
            connection.execute(update(t.history).values(at=t.history.c.at + 10**9))
            connection.execute(delete(t.history).filter_by(kind="application"))
        with pytest.raises(Forbidden, match="earlier application"):
            await m1.history.get_config_version(OWNER, "store", "in", 1, reveal=True)
        with pytest.raises(RollbackRefused, match="earlier application"):
            await m1.history.rollback(OWNER, config("in"), 1, None, dry_run=False)
        await m1.history.rollback(ADMIN, config("in"), 1, None, dry_run=False)
        assert await read(m1, "in") == (3, {"password": "of the first team"})

    on_servers(scenario)


def test_credentials_do_not_come_back_into_an_application_of_another_type(on_servers: OnServers) -> None:
    """In a `host_group`, every user of a host would get the credentials of its certificate."""

    async def scenario(m1: Host, _: Host) -> None:
        await load(m1, {"certificate:m1": "host"}, "secret")
        await define(m1, "people", type=ApplicationType.HOST_GROUP)
        with pytest.raises(RollbackRefused, match="of the type individual"):
            await m1.history.undelete(ADMIN, mapping("certificate:M1"), dry_run=False)

    on_servers(scenario)


def test_mapping_that_its_user_has_deleted_comes_back_disabled(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        await load(m1, {"user:ann": "ann"}, "secret")
        await m1.mappings.delete_own(USER, "people", dry_run=False)
        await m1.history.undelete(OWNER, mapping("user:ann"), dry_run=False)
        await m1.history.rollback(OWNER, mapping("user:ann"), 1, None, dry_run=False)
        with pytest.raises(MappingDisabled, match="its user"):
            await m1.credentials.look_up_own(USER, "people")
        await m1.mappings.put_own(USER, "people", MappingSpec("user:ann", disabled_by_user=False), dry_run=False)
        assert (await m1.credentials.look_up_own(USER, "people")).credentials == {"password": "secret"}

    on_servers(scenario)


@pytest.mark.parametrize("act", ["disable", "delete"])
def test_administrator_cannot_undo_that_a_user_has_switched_off_their_mapping(on_servers: OnServers, act: str) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        await load(m1, {"user:ann": "ann"}, "secret")
        if act == "disable":
            await m1.mappings.put_own(USER, "people", MappingSpec("user:ann", disabled_by_user=True), dry_run=False)
            await m1.mappings.delete(OWNER, "people", "user:ann", dry_run=False)
        else:
            await m1.mappings.delete_own(USER, "people", dry_run=False)
        await load(m1, {"user:ann": "ann"}, "dummy")
        await m1.history.rollback(OWNER, mapping("user:ann"), 1, None, dry_run=False)
        assert (await m1.mappings.get(OWNER, "people", "user:ann")).disabled_by_user

    on_servers(scenario)


def test_planned_rollback_fails_if_its_version_is_destroyed_first(on_servers: OnServers) -> None:
    async def scenario(m1: Host, s1: Host) -> None:
        for password in ("leaked", "new"):
            await write(m1, "in", {"password": password})
        repository, application = RestoreRepository(m1.database), await m1.applications.get(ADMIN, "store")
        plan = repository.plan(application, "config", [Target("in", 1)], None, accepts_earlier=False, dry_run=False)
        await s1.history.destroy(OWNER, config("in"), [1], dry_run=False)
        with pytest.raises(VersionConflict, match="destroyed meanwhile"):
            repository.apply(application, "config", plan, m1.node.keyring_for_decryption(), m1.node.utc_now(), UNKNOWN_AUTHOR)

    on_servers(scenario)


def test_forged_row_does_not_become_a_version_that_can_be_brought_back(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        await load(m1, {"user:ann": "ann"}, "secret")
        with m1.database.transaction() as connection:
            connection.execute(update(t.mapping).values(external_id="root"))
        await m1.mappings.delete(OWNER, "people", "user:ann", dry_run=False)
        assert await states(m1, mapping("user:ann")) == {1: "unreadable"}
        with pytest.raises(VersionNotFound, match="unreadable"):
            await m1.history.undelete(OWNER, mapping("user:ann"), dry_run=False)

    on_servers(scenario)


def test_destroyed_version_can_be_put_back_but_only_into_its_own_place(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        for name, password in itertools.product(("in", "out"), ("old", "new")):
            await write(m1, name, {"password": f"{password} {name}"})
        with m1.database.read_only_connection() as connection:
            copy = connection.execute(select(t.old_version).filter_by(name="in")).mappings().one()
        await m1.history.destroy(OWNER, config("in"), [1], dry_run=False)
        with m1.database.transaction() as connection:
            connection.execute(insert(t.old_version).values(copy))
            connection.execute(update(t.old_version).filter_by(name="out").values(envelope=copy["envelope"]))
        assert (await m1.history.get_config_version(OWNER, "store", "in", 1, reveal=True)).properties == {"password": "old in"}
        with pytest.raises(RollbackRefused, match="unreadable"):
            await m1.history.rollback(OWNER, config("out"), 1, None, dry_run=False)

    on_servers(scenario)


def test_writes_without_a_version_never_conflict_and_each_gets_its_own(on_servers: OnServers) -> None:
    async def scenario(m1: Host, s1: Host) -> None:
        hosts = [m1, s1] * 8
        versions = await asyncio.gather(*(write(host, "in", {"host": str(n)}) for n, host in enumerate(hosts)))
        assert sorted(versions) == list(range(1, 17))
        await asyncio.gather(write(m1, "in", {"host": "h"}, merge=True), write(s1, "in", {"password": "p"}, merge=True))
        assert await read(m1, "in") == (18, {"host": "h", "password": "p"})
        await asyncio.gather(*(load(host, {"user:ann": "ann"}, str(n)) for n, host in enumerate(hosts)))
        assert (await m1.mappings.get(OWNER, "people", "user:ann")).version == 16
        await asyncio.gather(*(define(host, "store", contact=str(n)) for n, host in enumerate(hosts)))
        assert (await m1.applications.get(ADMIN, "store")).version == 17

    on_servers(scenario)


def test_versions_never_start_again_even_without_history(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        await define(m1, "store", history={"versions": 0})
        await write(m1, "in", {"host": "first"})
        await load(m1, {"user:ann": "ann"}, "first")
        for name in ("store", "people"):
            await m1.applications.delete(ADMIN, name, with_data=True, dry_run=False)
        with m1.database.read_only_connection() as connection:
            assert not connection.execute(select(t.old_version).filter_by(kind="config")).all()
        expire(m1, 1000)
        await define(m1, "store")
        await define(m1, "people", type=ApplicationType.INDIVIDUAL)
        assert await write(m1, "in", {"host": "second"}, if_version=0) == 2
        with pytest.raises(VersionConflict):
            await write(m1, "in", {"host": "stale"}, if_version=1)
        await load(m1, {"user:ann": "ann"}, "second")
        assert (await m1.mappings.get(OWNER, "people", "user:ann")).version == 2
        assert (await m1.applications.get(ADMIN, "store")).version == 3

    on_servers(scenario)


def test_writes_of_a_server_without_history_show_as_gaps(on_servers: OnServers) -> None:
    """Such a server only raises the version, and begins again at 1 after a deletion."""

    async def scenario(m1: Host, _: Host) -> None:
        def set_version(version: int) -> None:
            with m1.database.transaction() as connection:
                connection.execute(update(t.config).values(version=version))

        await write(m1, "in", {"host": "a"})
        await m1.config_writer.delete(OWNER, "store", "in", dry_run=False)
        await m1.history.undelete(OWNER, config("in"), dry_run=False)
        set_version(3)
        await write(m1, "in", {"host": "b"})
        assert await states(m1, config("in")) == {4: "current", 3: "kept", 2: "missing", 1: "missing"}
        set_version(1)
        assert await write(m1, "in", {"host": "c"}) == 6
        await m1.history.rollback(OWNER, config("in"), None, None, dry_run=False)
        assert await read(m1, "in") == (7, {"host": "b"})

    on_servers(scenario)


def test_deleted_application_keeps_its_own_limits(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        def kept() -> set[str]:
            with m1.database.read_only_connection() as connection:
                return set(connection.scalars(select(t.old_version.c.kind).filter_by(application="store")))

        await define(m1, "store", history={"days": 100})
        await write(m1, "in", {"host": "h"})
        await m1.applications.delete(ADMIN, "store", with_data=True, dry_run=False)
        expire(m1, 99)
        assert kept() == {"application", "config"}
        expire(m1, 101)
        assert kept() == set()

    on_servers(scenario)


def test_lower_limits_need_consent_and_only_the_master_applies_them(on_servers: OnServers) -> None:
    """The records of the changes stay for 30 days."""

    async def scenario(m1: Host, s1: Host) -> None:
        for number in range(4):
            await write(m1, "in", {"host": str(number)})
        stored = await m1.applications.get(ADMIN, "store")
        spec = ApplicationSpec("store", "", "", stored.administrators, stored.users, stored.fields, None, None, {}, {"versions": 2})
        with pytest.raises(WouldLoseData):
            await m1.applications.put(ADMIN, spec, None, accept_loss=False, dry_run=False)
        await m1.applications.put(ADMIN, spec, None, accept_loss=True, dry_run=False)
        await s1.history_expiry.expire_batch()
        assert len(await states(m1, config("in"))) == 4
        await m1.history_expiry.expire_batch()
        assert await states(m1, config("in")) == {4: "current", 3: "kept"}
        for days, versions in ((29, [4, 3, 2, 1]), (31, [4, 3])):
            expire(m1, days)
            changes = await m1.history.changes(OWNER, "store", 0, 2**62, 100)
            assert [each.version for each in changes if each.kind == "config"] == versions

    on_servers(scenario)


def test_changes_of_the_environment_need_an_environment_wide_role(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        with m1.database.transaction() as connection:
            connection.execute(delete(t.history))
        await write(m1, "in", {"host": "h"})
        await load(m1, {"user:ann": "ann", "user:bob": "bob"}, "secret")
        changes = await m1.history.changes(ADMIN, None, 0, 2**62, 100)
        assert [each.name for each in changes] == ["user:bob", "user:ann", "in"]
        assert split_page(changes, 2) == (changes[:2], changes[2].at)
        assert await m1.history.changes(OWNER, "store", 0, 2**62, 100) == changes[2:]
        for call, application in ((OWNER, None), (USER, "store"), (caller("user:eve"), "store")):
            with pytest.raises(Forbidden):
                await m1.history.changes(call, application, 0, 2**62, 100)

    on_servers(scenario)


def test_versions_are_listed_on_a_new_connection(on_servers: OnServers) -> None:
    """Its first transaction begins with a check of the environment. After a query, the isolation level cannot change."""

    async def scenario(master: Host, _other: Host) -> None:
        await write(master, "c", {"password": "first"})
        application = await master.policy.load_application("store")
        master.database.replace_connections()
        assert len(HistoryRepository(master.database).list_versions(application, config("c"), ALL_TIMES)) == 1

    on_servers(scenario)


@pytest.mark.parametrize("is_from_0_2_0", [False, True])
def test_old_password_stays_masked_after_its_field_has_come_back_unmasked(on_servers: OnServers, is_from_0_2_0: bool) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        await write(m1, "in", {"host": "h", "password": "secret"})
        await define(m1, "store", fields=FIELDS[:1])
        await define(m1, "store", fields=(FIELDS[0], Field("password")))
        if is_from_0_2_0:
            keyring, place = m1.node.keyring_for_decryption(), old_version_place("store", "config", "in", 1)
            with m1.database.transaction() as connection:
                content = open_old_version(
                    keyring, place, connection.scalars(select(t.old_version.c.envelope).filter_by(name="in")).one()
                )
                sealed = seal_old_version(keyring, place, msgspec.structs.replace(content, unmasked=None), os.urandom)
                connection.execute(update(t.old_version).filter_by(name="in").values(envelope=sealed))
        old = await m1.history.get_config_version(OWNER, "store", "in", 1, reveal=False)
        assert (old.properties, old.masked) == ({"host": "h"}, ["password"])
        with pytest.raises(RollbackRefused, match="masked value for password"):
            await m1.history.rollback(OWNER, config("in"), 1, None, dry_run=True)
        await define(m1, "store")
        assert (await m1.history.rollback(OWNER, config("in"), 1, None, dry_run=False)).version == 3

    on_servers(scenario)


def test_history_says_which_fields_a_change_has_removed(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        for values in ({"host": "h", "password": "p"}, {"host": "other"}):
            await write(m1, "in", values)
            await m1.mappings.put(OWNER, "people", MappingSpec("user:ann", "a", credentials=values), None, dry_run=False)
        for entry in (config("in"), mapping("user:ann")):
            await define(m1, entry.application, fields=FIELDS[1:])
            changes = [each.written for each in (await m1.history.history(OWNER, entry)).versions]
            assert [(each.fields, each.removed) for each in changes if each] == [
                (("host",), ("host",)),
                (("host", "password"), ("password",)),
                (("host", "password"), ()),
            ]

    on_servers(scenario)
