"""A server without the keyring can neither check nor sign a right, and says so."""

from __future__ import annotations

import pytest
from rights_fixtures import ANN, BOB, assert_filled, fill, put_application, read_value
from simulation import ADMIN, START_TIME, World
from simulation_fixtures import Run
from timeline import Timeline

from ssod.errors import Forbidden, NoKeyring


def test_it_tells_callers_with_stored_rights_to_try_again(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, _ = await timeline.begin("m1", "s1")
        await fill(m1)
        world.network.disconnected.add("m1")
        s1 = await timeline.start("s1")
        for request in (
            lambda: read_value(s1),
            lambda: s1.roles.list_roles(ANN),
            lambda: s1.roles.replace_members(ADMIN, "sso_auditor", [], dry_run=False),
            lambda: s1.applications.list_visible(ADMIN.caller),
            lambda: put_application(s1, "new", "user:ann"),
            lambda: s1.sso.set_enabled(ADMIN, enabled=True),
            lambda: s1.exporter.export_page(ADMIN, None),
        ):
            with pytest.raises(NoKeyring):
                await request()
        with pytest.raises(Forbidden):
            await s1.roles.list_roles(BOB)
        world.network.disconnected.clear()
        await s1.ha.fetcher.refresh()
        await s1.rights_monitor.apply_news()
        assert await s1.roles.list_roles(ANN)
        await assert_filled(s1)

    run(scenario)


def test_it_cannot_enrol_itself_or_spoil_its_enrolment(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        (m1,) = await timeline.begin("m1")
        s1 = await timeline.start("s1")
        s1.servers.enrol("s1", "s1:7443", False, START_TIME)
        await timeline.settle()
        assert s1.node.keyring is None
        assert [each.is_signed for each in m1.servers.all()] == [True, False]
        assert m1.servers.enrol("s1", "s1:7443", False, START_TIME).is_signed
        s1.servers.enrol("s1", "s1:7443", False, START_TIME)
        with pytest.raises(NoKeyring):
            s1.servers.enrol("s1", "elsewhere:7443", False, START_TIME)
        await timeline.settle()
        await timeline.poll(s1)
        assert s1.node.held_key_ids == m1.node.held_key_ids

    run(scenario)


def test_an_enrolment_under_an_unknown_secret_gets_no_keyring_from_a_standby(run: Run) -> None:
    """A standby cannot tell such a signature from that of a rotation that it has missed."""

    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        _, m2 = await timeline.begin("m1", "m2")
        m9 = world.host("m9")
        m9.servers.enrol("m9", "m9:7443", True, START_TIME)
        timeline.sql("UPDATE server SET address = address, signature = ? WHERE name = 'm9'", b"\1" + bytes(100))
        timeline.stop("m1")
        timeline.sql("UPDATE environment SET master = 'm9'")
        await timeline.settle()
        assert "m9" in m2.node.view.enrolled
        await m9.ha.ledger_sync.pull(m9.node.view.enrolled["m2"])
        assert m9.node.keyring is None

    run(scenario)
