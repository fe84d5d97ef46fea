"""One server reports the state of all servers."""

from __future__ import annotations

from collections.abc import Awaitable, Callable

from simulation import ADMIN, World

Run = Callable[[Callable[[World], Awaitable[None]]], None]


def test_report_contains_every_server(run: Run) -> None:
    """One server works, one does not answer, and one cannot encrypt."""

    async def scenario(world: World) -> None:
        m1, _, s2 = await world.servers("m1", "s1", "s2")
        world.network.disconnected.add("s1")
        s2.audit.full = True
        master, cut, full = await m1.peer_status.collect(ADMIN, selftest=True)
        assert [each.name for each in (master, cut, full)] == ["m1", "s1", "s2"]
        assert (master.answers, master.proved, master.problem) == (True, True, "")
        assert (cut.answers, cut.proved, cut.problem) == (False, None, "no answer from s1")
        assert (full.answers, full.proved, full.problem) == (True, False, "no space left")

    run(scenario)


def test_report_without_a_self_test_encrypts_nothing(run: Run) -> None:
    async def scenario(world: World) -> None:
        m1, s1 = await world.servers("m1", "s1")
        lines = [len(host.audit.lines) for host in (m1, s1)]
        assert [each.proved for each in await m1.peer_status.collect(ADMIN, selftest=False)] == [None, None]
        assert [len(host.audit.lines) for host in (m1, s1)] == lines

    run(scenario)
