"""Sequences of power cuts during promotions. No acknowledged write is lost, and the cluster heals without a person."""

from __future__ import annotations

import os
import random
import time
from collections.abc import Iterator
from contextlib import contextmanager

import pytest
from support.cluster import Cluster
from support.power_cuts import PowerCuts, Step, power_cuts
from support.report import Report
from support.waiting import wait_for
from support.writer import Writer, running_writer

pytestmark = pytest.mark.slow
FIRST_SEED, _, LAST_SEED = os.environ.get("HOLDFAST_CUT_SEEDS", "1-2").partition("-")


@contextmanager
def assert_heals(name: str, cluster: Cluster, report: Report) -> Iterator[tuple[PowerCuts, Writer]]:
    """At the end of this context, all members boot."""
    cluster.wait_until_healthy()
    with running_writer(cluster.env) as writer:
        with power_cuts(cluster) as cuts:
            yield cuts, writer
            cuts.bring_back(cluster.members)
            booted = time.time()
            writer.wait_for_writes()
        lost = writer.lost(cluster.env.master())
        figures = {
            "acknowledged_writes": len(writer.acknowledged()),
            "acknowledged_lost": len(lost),
            "writes_after_boot_seconds": round(writer.acknowledged(booted)[0].answered - booted, 1),
            "settled_after_seconds": round(time.time() - booted, 1),
        }
        report.add_fault(name, figures)
        assert lost == []


def abandon_timelines(cluster: Cluster, cuts: PowerCuts, writer: Writer, count: int) -> tuple[str, str]:
    """One member is promoted `count` times, and nobody follows it. Then the others go on. Returns this member, and their primary."""
    first = cluster.env.master()
    before = cuts.timeline(first)
    # A standby may follow a new primary before its power is cut. So take their way to the floating address. A boot gives it back.
    address = cluster.env.ssh(first, "crm_resource --resource sso-database-address --get-parameter ip").strip()
    for host in cluster.others(first):
        cluster.env.ssh(host, f"ip route add unreachable {address}")
    cuts.cut([first])
    abandoned = cuts.cut_at(Step.COMPLETE)
    for _again in range(count - 1):
        cuts.bring_back([abandoned])
        assert cuts.cut_at(Step.COMPLETE) == abandoned
    assert [cuts.timeline(host) for host in cluster.others(abandoned)] == [before, before], "a standby has followed"
    (witness,) = set(cluster.members) - {first, abandoned}
    cluster.env.ssh(witness, f"ip route delete unreachable {address}")
    cuts.bring_back([first])
    writer.wait_for_writes(20)
    return abandoned, str(cluster.primary(first))


@pytest.mark.parametrize("count", [2, 1])
def test_abandoned_timeline_does_not_win_when_all_members_boot(count: int, cluster: Cluster, report: Report) -> None:
    with assert_heals("abandoned_timeline", cluster, report) as (cuts, writer):
        abandoned, _primary = abandon_timelines(cluster, cuts, writer, count)
        cuts.cut(cluster.members)
    assert cluster.env.ssh(abandoned, "cat /var/lib/postgresql/*/main.abandoned/PG_VERSION && rm -r /var/lib/postgresql/*/main.abandoned")


def test_abandoned_copy_and_one_good_copy_write_again(cluster: Cluster, report: Report) -> None:
    with assert_heals("abandoned_timeline_in_the_majority", cluster, report) as (cuts, writer):
        _abandoned, primary = abandon_timelines(cluster, cuts, writer, 1)
        cuts.cut(cluster.members)
        cuts.bring_back(cluster.others(primary))
        writer.wait_for_writes()


@pytest.mark.parametrize("seed", range(int(FIRST_SEED), int(LAST_SEED or FIRST_SEED) + 1))
def test_random_power_cuts_during_promotions(seed: int, cluster: Cluster, report: Report) -> None:
    chance = random.Random(seed)

    def restore_majority() -> None:
        cuts.bring_back(chance.sample(sorted(cuts.out), max(0, len(cuts.out) - chance.choice([1, 1, 1, 0]))))

    def find_primary() -> str | None:
        running = (host for host in cluster.members if host not in cuts.out)
        return next((host for host in running if cluster.env.sql(host, "SELECT pg_is_in_recovery()", check=False) == "f"), None)

    with assert_heals("random_power_cuts", cluster, report) as (cuts, writer):
        cuts.cut([cluster.env.master()])
        for _promotion in range(chance.choice([1, 2, 2, 3])):
            restore_majority()
            step = chance.choice([Step.RESERVED, Step.BEGUN, Step.COMPLETE, Step.COMPLETE])
            cuts.cut_at(step, chance.choice([0, 0, chance.uniform(0, 2)]))
            # A member that has reserved the timeline need not be the candidate. End that promotion too.
            if step is Step.RESERVED or chance.random() < 0.2:
                cuts.cut(set(cluster.members) - cuts.out)
            if chance.random() < 0.5:
                restore_majority()
                writer.wait_for_writes(5)
                cuts.cut(chance.choice([cluster.members, [wait_for(find_primary, "there is a primary")]]))
