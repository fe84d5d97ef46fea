"""An application comes back as it was: its definition, its grants and its data."""

from __future__ import annotations

from datetime import UTC, datetime

import pytest
from history_fixtures import (
    FIELDS,
    OWNER,
    USER,
    OnServers,
    caller,
    config,
    define,
    load,
    mapping,
    now,
    read,
    roll_back,
    write,
)
from simulation import ADMIN, Host
from sqlalchemy import delete, update

from ssod.applications.batch_delete import DELETION_BATCH_ROWS, DELETION_START_CURSOR
from ssod.db import schema as t
from ssod.db.entries import entries_per_transaction
from ssod.db.records import Mapping, MappingChange, UnitCredential
from ssod.errors import Forbidden, RollbackRefused, VersionNotFound, WouldLoseData
from ssod.history.application_rollback import RollbackPage
from ssod.mappings.repository import MappingRepository
from ssod.mappings.service import MappingSpec
from ssod.schemas.applications import ApplicationType
from ssod.unit_credentials.repository import UnitCredentialRepository

GRANT = UnitCredential("job.service", "key", "store", "in", "password")
PAGE_ENTRIES = entries_per_transaction(len(FIELDS))


def actions(page: RollbackPage) -> dict[str, str]:
    return {each.step.name: each.step.action for each in page.entries}


async def accounts(host: Host) -> dict[str, str]:
    return {each.principal: each.external_id for each in await host.mappings.list_page(OWNER, "people", "", 5000, None)}


def test_rollback_undoes_a_bad_run_and_a_second_one_changes_nothing(on_servers: OnServers) -> None:
    """The dry run names the same steps, and changes nothing."""

    async def scenario(m1: Host, s1: Host) -> None:
        grants = UnitCredentialRepository(m1.database)
        await write(m1, "in", {"host": "h", "password": "right"})
        for name in ("deleted", "untouched"):
            await write(m1, name, {"host": name})
        grants.put(GRANT, dry_run=False)
        time = now()
        await define(m1, "store", fields=FIELDS[:1], users=("user:ann", "user:eve"))
        await write(m1, "in", {"host": "wrong"})
        await write(m1, "added", {"host": "h"})
        await m1.config_writer.delete(OWNER, "store", "deleted", dry_run=False)
        plan = await roll_back(s1, "store", time, dry_run=True)
        assert await read(s1, "in") == (3, {"host": "wrong"})
        done = await roll_back(s1, "store", time)
        assert actions(plan) == actions(done) == {"added": "delete", "deleted": "undelete", "in": "rollback"}
        assert plan.changes == done.changes
        assert "user:eve is removed from the users" in done.changes
        assert [await read(s1, name) for name in ("in", "deleted", "untouched", "added")] == [
            (4, {"host": "h", "password": "right"}),
            (1, {"host": "deleted"}),
            (1, {"host": "untouched"}),
            None,
        ]
        assert grants.list_grants("store") == [GRANT]
        assert await roll_back(s1, "store", time) == ([], [], [], None)

    on_servers(scenario)


def test_administrator_of_an_application_rolls_back_its_data_but_not_its_definition(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        before_definition = now()
        await define(m1, "store", contact="new")
        before_write = now()
        await write(m1, "in", {"host": "h"})
        with pytest.raises(Forbidden):
            await roll_back(m1, "store", before_definition, OWNER)
        with pytest.raises(Forbidden):
            await roll_back(m1, "store", before_write, USER)
        assert actions(await roll_back(m1, "store", before_write, OWNER)) == {"in": "delete"}
        with pytest.raises(RollbackRefused, match="did not exist"):
            await roll_back(m1, "store", 1)

    on_servers(scenario)


def test_accounts_that_a_load_has_shifted_come_back_across_pages(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        count = PAGE_ENTRIES + 2
        right = {f"user:u{n:04}": f"account{n}" for n in range(count)}
        await load(m1, right, "right")
        time = now()
        await load(m1, {f"user:u{n:04}": f"account{(n - 1) % count}" for n in range(count)}, "wrong")
        assert actions(await roll_back(m1, "people", time)) == dict.fromkeys(right, "rollback")
        assert await accounts(m1) == right
        assert len(await m1.mappings.list_page(OWNER, "people", "", 10, f"account{count - 2}")) == 1

    on_servers(scenario)


def test_rollback_keeps_what_a_user_has_changed_and_names_what_it_skips(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        await load(m1, {"user:ann": "a", "user:bob": "b", "user:cy": "c"}, "right")
        time = now()
        await load(m1, {"user:bob": "c", "user:cy": "x"}, "wrong")
        await m1.mappings.put_own(USER, "people", MappingSpec("user:ann", "b", credentials={"password": "own"}), dry_run=False)
        assert {each.step.name: each.step.problem for each in (await roll_back(m1, "people", time)).entries} == {
            "user:ann": "its own user has changed it since",
            "user:bob": "b is now the account of user:ann",
            "user:cy": "c is now the account of user:bob",
        }
        assert (await m1.credentials.look_up_own(USER, "people")).credentials == {"password": "own"}

    on_servers(scenario)


def test_rollback_names_destroyed_versions_and_writes_of_a_server_without_history(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        for name in ("destroyed", "gap"):
            await write(m1, name, {"host": "right"})
        time = now()
        await write(m1, "destroyed", {"host": "wrong"})
        await m1.history.destroy(OWNER, config("destroyed"), [1], dry_run=False)
        with m1.database.transaction() as connection:
            connection.execute(update(t.config).filter_by(name="gap").values(version=2, updated_at=datetime.now(UTC)))
        page = await roll_back(m1, "store", time)
        assert actions(page) == {"destroyed": "skip"}
        assert [each.partition(",")[0] for each in page.problems] == ["configuration gap: the history has a gap"]

    on_servers(scenario)


def test_undelete_brings_back_only_what_was_deleted_with_the_application(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        grants = UnitCredentialRepository(m1.database)
        for name in ("in", "earlier", "later"):
            await write(m1, name, {"password": name})
        grants.put(GRANT, dry_run=False)
        await m1.config_writer.delete(OWNER, "store", "earlier", dry_run=False)
        await m1.applications.delete(ADMIN, "store", with_data=True, dry_run=False)
        with pytest.raises(Forbidden):
            await roll_back(m1, "store", None, OWNER)
        assert actions(await roll_back(m1, "store", None)) == {"in": "undelete", "later": "undelete"}
        assert grants.list_grants("store") == [GRANT]
        assert (await m1.configs.get(USER, "store", "in", reveal=True)).properties == {"password": "in"}
        await m1.config_writer.delete(OWNER, "store", "later", dry_run=False)
        assert await roll_back(m1, "store", None) == ([], [], [], None)

    on_servers(scenario)


def test_application_that_was_created_again_is_replaced_only_after_its_deletion(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        await write(m1, "in", {"password": "right"})
        time = now()
        await m1.applications.delete(ADMIN, "store", with_data=True, dry_run=False)
        await define(m1, "store")
        with pytest.raises(RollbackRefused, match="created again"):
            await roll_back(m1, "store", None)
        with pytest.raises(Forbidden):
            await roll_back(m1, "store", time, OWNER)
        with pytest.raises(WouldLoseData, match="could decrypt its ciphertexts"):
            await roll_back(m1, "store", time)
        await m1.applications.delete(ADMIN, "store", with_data=True, dry_run=False)
        await roll_back(m1, "store", time)
        await write(m1, "in", {"password": "new"})
        assert (await m1.history.get_config_version(OWNER, "store", "in", 1, reveal=True)).properties == {"password": "right"}

    on_servers(scenario)


def test_grants_of_a_later_application_do_not_get_the_restored_values(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        grants = UnitCredentialRepository(m1.database)
        grants.put(GRANT, dry_run=False)
        time = now()
        for unit in ("second.service", "third.service"):
            await m1.applications.delete(ADMIN, "store", with_data=True, dry_run=False)
            await define(m1, "store")
            grants.put(GRANT._replace(unit=unit), dry_run=False)
        await m1.applications.delete(ADMIN, "store", with_data=True, dry_run=False)
        await roll_back(m1, "store", time)
        assert grants.list_grants("store") == [GRANT]

    on_servers(scenario)


def test_rollback_loses_nothing_within_small_limits(on_servers: OnServers) -> None:
    """Removing the added field makes a version, but must not push out the one that is needed."""

    async def scenario(m1: Host, _: Host) -> None:
        await define(m1, "store", fields=FIELDS[:1], history={"versions": 2})
        await write(m1, "in", {"host": "right"})
        time = now()
        await define(m1, "store")
        await write(m1, "in", {"host": "wrong", "password": "p"})
        await roll_back(m1, "store", time)
        assert await read(m1, "in") == (4, {"host": "right"})
        await define(m1, "store", history={"days": 0})
        time = now()
        await write(m1, "added", {"host": "h"})
        assert actions(await roll_back(m1, "store", time)) == {"added": "skip"}

    on_servers(scenario)


def test_value_comes_back_with_its_field_after_a_rollback_without_it(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        await write(m1, "in", {"host": "right", "password": "p"})
        time = now()
        await write(m1, "in", {"host": "wrong"})
        await define(m1, "store", fields=FIELDS[:1])
        assert (await m1.history.rollback(OWNER, config("in"), 1, None, dry_run=False)).step.left_out == ["password"]
        await roll_back(m1, "store", time)
        assert await read(m1, "in") == (4, {"host": "right", "password": "p"})

    on_servers(scenario)


def test_account_stays_with_a_mapping_that_a_later_page_skips(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        between = {f"user:m{n:04}": str(n) for n in range(PAGE_ENTRIES)}
        await load(m1, between | {"user:a": "A", "user:z": "Z"}, "right")
        time = now()
        await load(m1, between | {"user:a": "B", "user:z": "A"}, "wrong")
        await m1.history.destroy(OWNER, mapping("user:z"), [1], dry_run=False)
        await roll_back(m1, "people", time)
        assert await accounts(m1) == between | {"user:a": "B", "user:z": "A"}

    on_servers(scenario)


def test_undelete_that_was_interrupted_before_the_grants_continues_there(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        grants, definition = UnitCredentialRepository(m1.database), await m1.applications.get(ADMIN, "store")
        grants.put(GRANT, dry_run=False)
        await m1.applications.delete(ADMIN, "store", with_data=True, dry_run=False)
        await m1.applications.restore(ADMIN, None, definition, dry_run=False)
        await roll_back(m1, "store", None)
        assert grants.list_grants("store") == [GRANT]

    on_servers(scenario)


def test_interrupted_deletion_of_a_large_application_is_undone_whole(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        right = {f"user:u{n:04}": f"account{n}" for n in range(DELETION_BATCH_ROWS + 1)}
        await load(m1, right, "right")
        repository = m1.application_repository
        assert not repository.delete("people", with_data=True)
        after_configs = repository.delete_batch("people", DELETION_START_CURSOR)
        assert after_configs is not None
        repository.delete_batch("people", after_configs)
        assert actions(await roll_back(m1, "people", None)) == dict.fromkeys(right, "undelete")
        assert await accounts(m1) == right

    on_servers(scenario)


def test_rollback_removes_later_grants_and_names_those_that_it_cannot_bring_back(on_servers: OnServers) -> None:
    """`dropped` was made later too, but was then deleted with its field."""

    async def scenario(m1: Host, _: Host) -> None:
        grants = UnitCredentialRepository(m1.database)
        kept, changed, revoked, later, dropped = (GRANT._replace(unit=f"{name}.service", field="host") for name in "kcrld")
        for each in (kept, changed, revoked):
            grants.put(each, dry_run=False)
        time = now()
        for each in (later, changed._replace(config="other"), dropped._replace(field="password")):
            grants.put(each, dry_run=False)
        grants.delete("store", revoked.unit, revoked.credential, dry_run=False)
        await define(m1, "store", fields=FIELDS[:1])
        plan, done = await roll_back(m1, "store", time, dry_run=True), await roll_back(m1, "store", time)
        assert plan == done
        assert done.changes[-1] == f"unit l.service no longer gets in/host as {GRANT.credential}"
        assert [each.split("`")[1] for each in done.problems] == [
            f"ssoctl unit-credential set store {unit}.service {GRANT.credential} in host" for unit in "cr"
        ]
        assert grants.list_grants("store") == [changed._replace(config="other"), kept]
        for each in (changed, revoked):
            grants.put(each, dry_run=False)
        assert await roll_back(m1, "store", time) == ([], [], [], None)

    on_servers(scenario)


def test_rollback_names_a_later_grant_that_a_server_has_not_recorded(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        time = now()
        UnitCredentialRepository(m1.database).put(GRANT, dry_run=False)
        with m1.database.transaction() as connection:
            connection.execute(delete(t.history).filter_by(name=GRANT.name))
        (problem,) = (await roll_back(m1, "store", time)).problems
        assert f"ssoctl unit-credential delete store {GRANT.unit}" in problem

    on_servers(scenario)


def test_forged_record_gives_no_unit_anything(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        grants, time = UnitCredentialRepository(m1.database), now()
        grants.put(GRANT, dry_run=False)
        with m1.database.transaction() as connection:
            connection.execute(update(t.history).filter_by(name=GRANT.name).values(name="evil.service/password", action="delete"))
        await roll_back(m1, "store", time)
        assert grants.list_grants("store") == [GRANT]

    on_servers(scenario)


def test_rollback_refuses_to_delete_another_application_whose_history_keeps_nothing(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        time = now()
        await m1.applications.delete(ADMIN, "store", with_data=True, dry_run=False)
        await define(m1, "store", history={"days": 0})
        await write(m1, "in", {"password": "the only copy"})
        with pytest.raises(WouldLoseData, match="another application"):
            await roll_back(m1, "store", time)
        assert await read(m1, "in") == (1, {"password": "the only copy"})

    on_servers(scenario)


@pytest.mark.parametrize("is_new_mapping", [False, True])
def test_user_is_one_person_in_every_spelling(on_servers: OnServers, is_new_mapping: bool) -> None:
    """An import keeps the upper case of a certificate's name."""

    async def scenario(m1: Host, _: Host) -> None:
        stored, user = "certificate:App", caller("certificate:app")
        await define(m1, "people", users=(stored,))
        row = Mapping(stored, "first", 0, False, False, 0, None, {})
        MappingRepository(m1.database).put("people", [MappingChange(row, {})], None, datetime.now(UTC))
        time = now()
        if is_new_mapping:
            await m1.mappings.delete(OWNER, "people", stored, dry_run=False)
            await m1.mappings.put_own(user, "people", MappingSpec(user.caller.name, "own"), dry_run=False)
            with pytest.raises(RollbackRefused, match="now has the mapping certificate:app"):
                await m1.history.undelete(OWNER, mapping(stored), dry_run=False)
        else:
            await m1.mappings.put_own(caller("certificate:APP"), "people", MappingSpec(stored, "own"), dry_run=False)
        assert set(actions(await roll_back(m1, "people", time)).values()) == {"skip"}
        assert list((await accounts(m1)).values()) == ["own"]

    on_servers(scenario)


def test_dry_run_and_default_rollback_ignore_the_other_application_with_this_name(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        for password in ("first", "second"):
            await write(m1, "in", {"password": password})
        await load(m1, {"user:ann": "account"}, "of ann")
        time = now()
        for name, kind in (("store", ApplicationType.CONFIG_STORE), ("people", ApplicationType.INDIVIDUAL)):
            await m1.applications.delete(ADMIN, name, with_data=True, dry_run=False)
            await define(m1, name, type=kind)
        await write(m1, "in", {"host": "other", "password": "of the other team"})
        await load(m1, {"user:bob": "account"}, "of bob")
        UnitCredentialRepository(m1.database).put(GRANT, dry_run=False)
        for name in ("people", "store"):
            await m1.applications.delete(ADMIN, name, with_data=True, dry_run=False)
            plan, done = await roll_back(m1, name, time, dry_run=True), await roll_back(m1, name, time)
            assert (plan.changes, [each.step for each in plan.entries]) == (done.changes, [each.step for each in done.entries])
        assert UnitCredentialRepository(m1.database).list_grants("store") == []
        assert (await m1.history.rollback(ADMIN, config("in"), None, None, dry_run=True)).step.target == 2
        with pytest.raises(VersionNotFound, match="belongs to another application"):
            await m1.history.rollback(OWNER, config("in"), 3, None, dry_run=True)

    on_servers(scenario)


def test_change_that_is_stored_succeeds_although_the_database_is_lost_right_after_it(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        m1.database.subscribe_to_commits(lambda _: setattr(m1.database, "lost", True))
        await define(m1, "store", description="stored")
        assert m1.database.lost

    on_servers(scenario)
