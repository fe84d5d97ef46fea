"""The database records the end of each server's audit log. When a server starts, it compares its log with this record."""

from __future__ import annotations

from collections.abc import Awaitable, Callable

from simulation import World

from ssod.core.audit import AuditLogHead

Run = Callable[[Callable[[World], Awaitable[None]]], None]

LATER = AuditLogHead(70, "b" * 64)


def test_server_records_the_end_of_its_audit_log_in_the_database(run: Run) -> None:
    """The server reports a line only when the line is on the disk, and only if it is new."""

    async def scenario(world: World) -> None:
        m1, s1 = await world.servers("m1", "s1")
        assert m1.node.view.enrolled["m1"].audit_sequence is None
        for host in (m1, s1):
            host.audit.last_checkpoint = LATER
            await host.ha.heartbeat.report_audit_head()
        await m1.ha.node_sync.sync(reports=True)
        assert [(each.audit_sequence, each.audit_head) for each in m1.node.view.enrolled.values()] == [LATER, LATER]
        changed = m1.servers.all()[0].last_seen
        world.clock.seconds += 5
        await m1.ha.heartbeat.report_audit_head()
        assert m1.servers.all()[0].last_seen == changed

    run(scenario)


def test_starting_server_checks_its_audit_log_before_it_reports(run: Run) -> None:
    """This check happens once, and the journal reports missing lines. If the server has not read its log yet, the record stays."""

    async def scenario(world: World) -> None:
        (m1,) = await world.servers("m1")
        m1.audit.last_checkpoint = LATER
        await m1.ha.heartbeat.report_audit_head()
        again = world.host("m1")
        await again.ha.node_sync.sync()
        await again.ha.heartbeat.force_report()
        await again.ha.node_sync.sync()
        assert again.audit.expected == [LATER]
        assert again.warnings == ["the SSO database knows of line 70"]
        assert again.node.view.enrolled["m1"].audit_sequence == LATER.sequence

    run(scenario)
