"""Access grows only by a command that names it: not by a missing key, a rollback, or a name that is used again."""

from __future__ import annotations

import pytest
from history_fixtures import FIELDS, OWNER, USER, OnServers, define, load, mapping, now, read, roll_back, write
from simulation import ADMIN, Host

from ssod.applications.batch_delete import DELETION_BATCH_ROWS
from ssod.applications.plan import ApplicationSpec
from ssod.db.records import UnitCredential
from ssod.errors import Forbidden, WouldLoseData
from ssod.mappings.service import MappingSpec
from ssod.schemas.applications import Field
from ssod.unit_credentials.repository import UnitCredentialRepository

GRANT = UnitCredential("job.service", "key", "store", "in", "password")


def test_rollback_brings_values_back_and_names_the_rights_that_it_withholds(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        await define(m1, "store", users=("user:ann", "certificate:Web"), flags={"tickets_allowed": True})
        await write(m1, "in", {"host": "right"})
        time = now()
        await write(m1, "in", {"host": "wrong"})
        fewer = {"users": ("certificate:web", "user:later"), "administrators": (), "flags": {"tickets_allowed": False}}
        await define(m1, "store", enabled=False, fields=(Field("host", masked=True), FIELDS[1]), **fewer)
        plan, done = await roll_back(m1, "store", time, dry_run=True), await roll_back(m1, "store", time)
        put = "to change that, use `ssoctl application put store FILE`"
        assert plan.problems == done.problems
        assert done.problems == [
            "user:ann is no user now; to change that, run `ssoctl application users store --add user:ann`",
            "it is disabled now; to change that, run `ssoctl application enable store`",
            f"user:owner is no administrator now; {put}",
            f"field host is masked now; {put}",
            f"tickets_allowed is false now; {put}",
        ]
        after = await m1.applications.get(ADMIN, "store")
        assert (after.users, after.administrators, after.enabled) == (("certificate:Web",), (), False)
        assert after.fields[0].masked and not after.flags.tickets_allowed
        await define(m1, "store")
        assert await read(m1, "in") == (3, {"host": "right"})

    on_servers(scenario)


def test_rollback_of_a_deleted_application_gives_only_the_rights_that_it_had_last(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        await define(m1, "store", users=("user:ann", "user:bob"))
        await write(m1, "in", {"host": "h"})
        time = now()
        await define(m1, "store", users=("user:bob",), fields=(Field("host", masked=True),))
        await define(m1, "store", users=("user:bob",), fields=())
        await m1.applications.delete(ADMIN, "store", with_data=True, dry_run=False)
        await roll_back(m1, "store", time)
        after = await m1.applications.get(ADMIN, "store")
        assert (after.users, after.fields) == (("user:bob",), (Field("host", masked=True), FIELDS[1]))
        with pytest.raises(Forbidden):
            await m1.configs.get(USER, "store", "in", reveal=False)

    on_servers(scenario)


@pytest.mark.parametrize("is_undelete", [False, True])
def test_second_run_does_not_bring_back_a_grant_that_was_removed_meanwhile(on_servers: OnServers, is_undelete: bool) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        grants = UnitCredentialRepository(m1.database)
        grants.put(GRANT, dry_run=False)
        time = None if is_undelete else now()
        await m1.applications.delete(ADMIN, "store", with_data=True, dry_run=False)
        await roll_back(m1, "store", time)
        grants.delete("store", GRANT.unit, GRANT.credential, dry_run=False)
        assert len((await roll_back(m1, "store", time)).problems) == (0 if is_undelete else 1)
        assert grants.list_grants("store") == []

    on_servers(scenario)


@pytest.mark.parametrize("way", ["application", "mapping", "deleted mapping"])
def test_rollback_leaves_a_mapping_disabled(on_servers: OnServers, way: str) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        await load(m1, {"user:ann": "right"}, "p")
        time = now()
        disabled = MappingSpec("user:ann", "wrong", disabled_by_administrator=True)
        await m1.mappings.put(OWNER, "people", disabled, None, dry_run=False)
        if way == "deleted mapping":
            await m1.mappings.delete(OWNER, "people", "user:ann", dry_run=False)
        if way != "application":
            told = (await m1.history.rollback(OWNER, mapping("user:ann"), 1, None, dry_run=False)).step.warning
        else:
            (told,) = (await roll_back(m1, "people", time)).problems
        (after,) = await m1.mappings.list_page(OWNER, "people", "", 10, None)
        assert (after.external_id, after.disabled_by_administrator) == ("right", True)
        assert "ssoctl mapping enable" in str(told)

    on_servers(scenario)


@pytest.mark.parametrize("way", ["present", "deleted", "undeleted before"])
def test_rollback_leaves_a_mapping_deleted_unless_it_went_with_its_application(on_servers: OnServers, way: str) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        async def principals() -> list[str]:
            return [each.principal for each in await m1.mappings.list_page(OWNER, "people", "", 10, None)]

        await load(m1, {"user:ann": "A", "user:bob": "B"}, "p")
        time = now()
        if way == "undeleted before":
            await m1.applications.delete(ADMIN, "people", with_data=True, dry_run=False)
            await roll_back(m1, "people", None)
        await m1.mappings.delete(OWNER, "people", "user:ann", dry_run=False)
        if way == "deleted":
            await m1.applications.delete(ADMIN, "people", with_data=True, dry_run=False)
        for dry_run in (True, False):
            entries = (await roll_back(m1, "people", time, dry_run=dry_run)).entries
            assert [each.step.problem for each in entries if each.step.action == "skip"] == [
                "it is deleted now; to change that, run `ssoctl mapping rollback people user:ann --to 1`"
            ]
        assert await principals() == ["user:bob"]
        await m1.history.rollback(OWNER, mapping("user:ann"), 1, None, dry_run=False)
        assert await principals() == ["user:ann", "user:bob"]

    on_servers(scenario)


@pytest.mark.parametrize("is_interrupted", [False, True])
def test_name_of_a_deleted_application_needs_consent(on_servers: OnServers, is_interrupted: bool) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        spec = ApplicationSpec("people", "", "", (), ("user:other",), FIELDS, True, None, {})
        if is_interrupted:
            await load(m1, {f"user:u{n}": str(n) for n in range(DELETION_BATCH_ROWS + 1)}, "p")
        assert m1.application_repository.delete("people", with_data=True) != is_interrupted
        for dry_run in (True, False):
            with pytest.raises(WouldLoseData, match="could decrypt its ciphertexts"):
                await m1.applications.put(ADMIN, spec, None, accept_loss=False, dry_run=dry_run)
        await m1.applications.put(ADMIN, spec._replace(name="unused"), None, accept_loss=False, dry_run=False)
        await m1.applications.put(ADMIN, spec, None, accept_loss=True, dry_run=False)
        await m1.applications.put(ADMIN, spec._replace(contact="later"), None, accept_loss=False, dry_run=False)

    on_servers(scenario)


def test_disabled_mapping_stays_through_new_credentials_and_a_rollback_to_before_it(on_servers: OnServers) -> None:
    async def scenario(m1: Host, _: Host) -> None:
        time = now()
        await m1.mappings.put(OWNER, "people", MappingSpec("user:ann", "A", disabled_by_administrator=True), None, dry_run=False)
        await load(m1, {"user:ann": "A"}, "first")
        assert [each.step.action for each in (await roll_back(m1, "people", time)).entries] == ["skip"]
        assert (await m1.mappings.get(OWNER, "people", "user:ann")).disabled_by_administrator

    on_servers(scenario)
