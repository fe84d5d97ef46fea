"""An administrator signs the rows that an earlier version has written."""

from __future__ import annotations

import pytest
from rights_fixtures import adopt, assert_filled, fill, read_value
from simulation import ADMIN, World
from simulation_fixtures import Run
from timeline import Timeline

from ssod.db.entry_writer import WriteOptions
from ssod.db.signing.tables import APPLICATIONS, CONFIGS, SIGNED_TABLES
from ssod.errors import AuditUnavailable, CiphertextRejected, Forbidden, InvalidValue
from ssod.rights.adoption import ADOPTION_PAGE_ROWS
from ssod.rights.repository import RightsRepository

pytestmark = pytest.mark.medium


def remove_signatures(timeline: Timeline) -> None:
    for table in SIGNED_TABLES:
        timeline.sql(f"UPDATE {table} SET signature = NULL")  # noqa: S608  our own tables


def test_adoption_shows_what_it_signs_and_a_second_one_finds_nothing(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        (m1,) = await timeline.begin("m1")
        await fill(m1)
        remove_signatures(timeline)
        before = timeline.sql("SELECT * FROM application")
        shown = await adopt(m1, dry_run=True)
        assert timeline.sql("SELECT * FROM application") == before
        assert await adopt(m1) == shown
        assert {(row.table, row.name): row.grants for row in shown} == {
            ("environment", "1"): ["SSO is enabled"],
            ("server", "m1"): ["gets the keyring at m1:7443", "may become master"],
            ("role_member", "sso_auditor/user:ann"): ["user:ann has the role sso_auditor"],
            ("application", "app"): ["enabled, of the type config_store"],
            ("application", "erp"): ["enabled, of the type individual", "user user:ann"],
            ("application", "store"): ["enabled, of the type config_store", "user user:ann", "user user:bob"],
            ("config", "store/in"): [],
            ("mapping", "erp/user:ann"): [],
        }
        assert ("user:admin", "adopt row", "application store", "allowed") in m1.audit.lines
        await assert_filled(m1)
        assert await adopt(m1) == []

    run(scenario)


def test_adoption_goes_through_every_page(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline, count = Timeline(world), ADOPTION_PAGE_ROWS * 2
        (m1,) = await timeline.begin("m1")
        numbers = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ?)"
        timeline.sql(f"{numbers} INSERT INTO config SELECT 'app', i, 1, '2026-01-01', NULL, NULL, 1, NULL FROM n", count)  # noqa: S608  a constant
        assert len({row.name for row in await adopt(m1)}) == count
        assert await adopt(m1) == []

    run(scenario)


def test_a_row_that_is_edited_during_its_adoption_gets_no_valid_signature(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        (m1,) = await timeline.begin("m1")
        await fill(m1)
        timeline.sql("UPDATE application SET signature = NULL WHERE name = 'store'")
        repository = RightsRepository(m1.database)
        shown = repository.check_page(APPLICATIONS, None, 10).failed
        timeline.sql("""UPDATE application SET users = '["user:ann", "user:eve"]' WHERE name = 'store'""")
        repository.adopt(APPLICATIONS, shown)
        await m1.policy.reload()
        with pytest.raises(Forbidden):
            await read_value(m1)

    run(scenario)


def test_a_value_that_a_server_writes_during_the_adoption_stays_valid(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        (m1,) = await timeline.begin("m1")
        await fill(m1)
        timeline.sql("UPDATE config SET signature = NULL")
        repository = RightsRepository(m1.database)
        shown = repository.check_page(CONFIGS, None, 10).failed
        await m1.config_writer.put(ADMIN, "store", "in", {"x": "second"}, WriteOptions(), dry_run=False)
        repository.adopt(CONFIGS, shown)
        await assert_filled(m1, "second")

    run(scenario)


def test_a_damaged_value_does_not_stop_the_adoption_and_stays_unreadable(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        (m1,) = await timeline.begin("m1")
        await fill(m1)
        timeline.sql("UPDATE config_value SET envelope = (SELECT envelope FROM mapping_value)")
        assert [(row.name, row.cause) for row in await adopt(m1)] == [("store/in", "altered")]
        assert await adopt(m1) == []
        with pytest.raises(CiphertextRejected):
            await read_value(m1)

    run(scenario)


def test_nothing_is_adopted_without_an_audit_line(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        (m1,) = await timeline.begin("m1")
        remove_signatures(timeline)
        m1.audit.full = True
        with pytest.raises(AuditUnavailable):
            await adopt(m1)
        assert timeline.sql("SELECT signature FROM environment") == [(None,)]

    run(scenario)


@pytest.mark.parametrize("after", ["", "[8,[]]", "[-1,[]]", '[0,["1"]]', '[1,["a","b"]]', '[7,["a"]]', "\ud800"], ids=ascii)
def test_a_wrong_position_is_refused(run: Run, after: str) -> None:
    async def scenario(world: World) -> None:
        (m1,) = await world.servers("m1")
        with pytest.raises(InvalidValue, match="not a valid position"):
            await m1.adoption.adopt_page(ADMIN, after, dry_run=True)

    run(scenario)
