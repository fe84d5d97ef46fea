"""A row that is put back has no right that was taken away, and honest changes never look like that."""

from __future__ import annotations

import asyncio
from datetime import timedelta

import msgspec
import pytest
from rights_fixtures import ANN, BOB, adopt, assert_filled, fill, put_application, put_value, read_value
from simulation import ADMIN, World
from simulation_fixtures import Run
from sqlalchemy import Connection, event, select
from sqlalchemy.exc import OperationalError
from timeline import Timeline

from ssod.core.ha.ledger import Ledger
from ssod.core.rights import RowId, Withdrawal
from ssod.db.entry_writer import WriteOptions
from ssod.db.records import UnitCredential
from ssod.db.signing.tables import APPLICATIONS
from ssod.errors import DatabaseUnavailable, Forbidden, RowNotTrusted, TicketsNotAllowed
from ssod.export.document import ApplicationEntry, ImportRequest, RoleEntry, UnitCredentialEntry
from ssod.mappings.service import MappingSpec
from ssod.schemas.applications import ApplicationType, Field

pytestmark = pytest.mark.medium


def test_a_restore_brings_back_only_the_users_that_nobody_has_removed(run: Run) -> None:
    """A plain server removes Bob while the master is down. A standby keeps that, and passes it on."""

    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, m2, s1, _ = await timeline.begin("m1", "m2", "s1", "s2")
        await fill(m1)
        night = timeline.snapshot()
        timeline.stop("m1")
        await put_application(s1, "store", "user:ann")
        await timeline.poll(s1)
        timeline.stop("s1")
        timeline.restore_database(night)
        await timeline.promote(m2 := await timeline.start("m2"))
        s2 = await timeline.start("s2")
        assert await read_value(s2, ANN) == "first"
        with pytest.raises(Forbidden):
            await read_value(s2, BOB)
        assert s2.node.rights.problems == {RowId("application", ("store",)): "withdrawn"}
        assert (await m2.repair.repair(ADMIN, dry_run=True)).repaired == ["the withdrawal of application/store/users/user:bob"]
        assert (await m2.repair.repair(ADMIN, dry_run=False)).changed
        assert not (await m2.repair.repair(ADMIN, dry_run=False)).changed
        assert (await m2.applications.get(ADMIN, "store")).users == ("user:ann",)
        await assert_filled(s2)

    run(scenario)


def test_a_restore_brings_back_no_right_that_an_import_has_replaced(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        (m1,) = await timeline.begin("m1")
        await fill(m1)
        await m1.unit_credentials.put_grant(ADMIN, UnitCredential("a.service", "c", "store", "in", "x"), dry_run=False)
        night = timeline.snapshot()
        request = ImportRequest(
            "holdfast store 1",
            applications=[ApplicationEntry("store", ApplicationType.CONFIG_STORE, True, users=["user:ann"], fields=[Field("x")])],
            roles=[RoleEntry("sso_auditor", [])],
            unit_credentials=[UnitCredentialEntry("store", "a.service", "c", "other", "x")],
        )
        await m1.importer.import_store(ADMIN, request, replace=True, dry_run=False, with_rights=True)
        await timeline.settle()
        timeline.stop("m1")
        timeline.restore_database(night)
        m1 = await timeline.start("m1")
        assert await read_value(m1, ANN) == "first"
        for attempt in (
            lambda: read_value(m1, BOB),
            lambda: m1.roles.list_roles(ANN),
            lambda: m1.unit_credentials.load_value(BOB, "a.service", "c"),
        ):
            with pytest.raises(Forbidden):
                await attempt()

    run(scenario)


def test_a_tightened_setting_stays_tight_after_a_restore_and_its_repair(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        (m1,) = await timeline.begin("m1")
        await fill(m1)
        await put_application(m1, "erp", "user:ann", kind="individual", tickets_allowed=True)
        night = timeline.snapshot()
        await put_application(m1, "erp", "user:ann", kind="individual", tickets_allowed=False)
        timeline.restore_database(night)
        for step in (m1.policy.reload, lambda: m1.repair.repair(ADMIN, dry_run=False)):
            await step()
            with pytest.raises(TicketsNotAllowed):
                await m1.tickets.issue(ANN, "erp")
        await assert_filled(m1)

    run(scenario)


def test_a_restore_keeps_the_rights_that_were_granted_again(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, s1 = await timeline.begin("m1", "s1")
        await fill(m1)
        night = timeline.snapshot()
        for host, users in ((m1, []), (s1, ["user:ann"])):
            await host.sso.set_enabled(ADMIN, enabled=bool(users))
            await host.roles.replace_members(ADMIN, "sso_auditor", users, dry_run=False)
            await put_application(host, "store", "user:bob", *users)
            await timeline.settle()
        timeline.restore_database(night)
        await assert_filled(await timeline.start("m1"))
        await put_application(s1 := await timeline.start("s1"), "store", "user:bob")
        timeline.restore_database(night)
        await s1.policy.reload()
        with pytest.raises(Forbidden):
            await read_value(s1, ANN)

    run(scenario)


def test_a_new_application_with_the_same_name_does_not_bring_back_the_old_users(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        (m1,) = await timeline.begin("m1")
        await fill(m1)
        night = timeline.snapshot()
        await m1.applications.delete(ADMIN, "store", with_data=True, dry_run=False)
        await put_application(m1, "store", "user:ann", accept_loss=True)
        timeline.restore_database(night)
        await m1.policy.reload()
        with pytest.raises(Forbidden):
            await read_value(m1, BOB)

    run(scenario)


def test_a_removal_counts_although_the_answer_to_its_commit_is_lost(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        (m1,) = await timeline.begin("m1")
        await fill(m1)
        night = timeline.snapshot()

        def commit_and_fail(connection: Connection) -> None:
            connection.connection.commit()
            raise OperationalError("COMMIT", None, OSError("the connection is lost"))

        event.listen(m1.database.engine, "commit", commit_and_fail, once=True)
        with pytest.raises(DatabaseUnavailable):
            m1.access_repository.replace_role_members("sso_auditor", [])
        assert timeline.sql("SELECT * FROM role_member") == []
        timeline.restore_database(night)
        assert m1.access_repository.read_policy().members == {}

    run(scenario)


def test_withdrawals_of_another_environment_do_not_count(run: Run) -> None:
    """The host of s1 has belonged to another environment, in which Ann has lost the same role later."""

    async def scenario(world: World) -> None:
        other = Ledger("other", withdrawals={"role_member/sso_auditor/user:ann": Withdrawal(2**62, True)})
        (world.root / "s1.ledger").write_bytes(msgspec.json.encode({"format": "holdfast ledger 1", "ledgers": [other]}))
        timeline = Timeline(world)
        m1, s1 = await timeline.begin("m1", "s1")
        await fill(m1)
        await put_application(s1, "store", "user:ann")
        await timeline.settle()
        await assert_filled(s1)
        assert list(m1.node.ledger.withdrawals) == ["application/store/users/user:bob"]

    run(scenario)


def test_a_partial_change_keeps_the_credentials_that_wait_for_the_repair(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        (m1,) = await timeline.begin("m1")
        await fill(m1)
        night = timeline.snapshot()
        await m1.mappings.put(ADMIN, "erp", MappingSpec("user:ann", position=1), None, dry_run=False)
        await put_value(m1, "second")
        timeline.restore_database(night)
        for request in (
            lambda: m1.mappings.put_many(ADMIN, "erp", [MappingSpec("user:ann", "ANN")], dry_run=False),
            lambda: m1.mappings.get_own(ANN, "erp"),
            lambda: m1.config_writer.put(ADMIN, "store", "in", {}, WriteOptions(), dry_run=False),
        ):
            with pytest.raises(RowNotTrusted):
                await request()
        await m1.repair.repair(ADMIN, dry_run=False, newer_rows="keep")
        assert (await m1.credentials.look_up_own(ANN, "erp")).credentials == {"x": "pw"}

    run(scenario)


def test_a_server_whose_clock_is_ahead_accepts_what_another_creates_again(run: Run) -> None:
    async def scenario(world: World) -> None:
        m1, s1 = await world.servers("m1", "s1")
        await put_application(m1, "store", "user:ann")
        world.clock.start_time += timedelta(days=400)
        await put_value(m1, "first")
        await m1.config_writer.delete(ADMIN, "store", "in", dry_run=False)
        world.clock.start_time -= timedelta(days=400)
        await put_value(s1, "second")
        assert await read_value(m1) == "second"

    run(scenario)


def test_a_deleted_application_comes_back_from_a_restore_without_users(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        (m1,) = await timeline.begin("m1")
        await fill(m1)
        night = timeline.snapshot()
        await m1.applications.delete(ADMIN, "store", with_data=True, dry_run=False)
        timeline.restore_database(night)
        await m1.repair.repair(ADMIN, dry_run=False, newer_rows="restore")
        with pytest.raises(Forbidden):
            await read_value(m1)
        assert await adopt(m1) == []
        await put_application(m1, "store", "user:ann")
        assert await read_value(m1) == "first"

    run(scenario)


def test_a_forged_row_cannot_hide_the_real_one_from_a_removal(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        (m1,) = await timeline.begin("m1")
        await fill(m1)
        night = timeline.snapshot()
        timeline.sql("UPDATE application SET signature = NULL WHERE name = 'store'")
        assert "the row that was rejected is replaced" in await put_application(m1, "store", "user:ann")
        timeline.restore_database(night)
        await m1.policy.reload()
        with pytest.raises(Forbidden):
            await read_value(m1, BOB)

    run(scenario)


@pytest.mark.parametrize("change", ["write", "delete"])
def test_a_server_follows_the_changes_of_a_value_that_it_has_read(run: Run, change: str) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, s1 = await timeline.begin("m1", "s1")
        await fill(m1)
        await assert_filled(s1)
        night = timeline.snapshot()
        await (put_value(m1, "second") if change == "write" else m1.config_writer.delete(ADMIN, "store", "in", dry_run=False))
        while await s1.copy_follower.step():
            pass
        timeline.restore_database(night)
        with pytest.raises(RowNotTrusted, match="the database has lost its last change"):
            await read_value(s1)
        await m1.repair.repair(ADMIN, dry_run=False, newer_rows="keep")
        await assert_filled(s1)

    run(scenario)


def test_a_server_whose_clock_is_behind_can_grant_a_right_again(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, s1 = await timeline.begin("m1", "s1")
        await fill(m1)
        await assert_filled(s1)
        await m1.roles.replace_members(ADMIN, "sso_auditor", [], dry_run=False)
        await put_application(m1, "store", "user:bob")
        await timeline.settle()
        world.clock.start_time -= timedelta(days=400)
        await put_value(s1, "second")
        await put_application(s1, "store", "user:ann")
        await s1.roles.replace_members(ADMIN, "sso_auditor", ["user:ann"], dry_run=False)
        await timeline.settle()
        await assert_filled(m1, "second")

    run(scenario)


def test_a_row_that_was_read_just_before_a_change_is_not_reported(run: Run) -> None:
    async def scenario(world: World) -> None:
        (m1,) = await world.servers("m1")
        await fill(m1)
        with m1.database.read_only_connection() as connection:
            signer = connection.signer
            row = connection.execute(select(APPLICATIONS.table).filter_by(name="store")).mappings().one()
        await put_application(m1, "store", "user:ann")
        assert signer.check(APPLICATIONS, row).cause is None
        with m1.database.read_only_connection() as connection:
            assert connection.signer.check(APPLICATIONS, row).cause == "withdrawn"

    run(scenario)


def test_writers_and_readers_at_the_same_time_raise_no_alarm(run: Run) -> None:
    async def scenario(world: World) -> None:
        m1, s1 = await world.servers("m1", "s1")
        await fill(m1)

        async def write() -> None:
            for number in range(20):
                await put_value(m1, str(number))
                await put_application(m1, "store", "user:ann", f"user:{number}")

        writing = asyncio.create_task(write())
        while not writing.done():
            for host in (m1, s1):
                await asyncio.gather(host.policy.reload(), read_value(host), host.exporter.export_page(ADMIN, None))
                assert host.node.rights.problems == {}
        await writing

    run(scenario)
