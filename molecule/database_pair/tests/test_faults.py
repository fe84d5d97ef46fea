"""What each of two members does when the other is lost. Pacemaker runs PostgreSQL and the master on them."""

from __future__ import annotations

import time

import pytest
from support import cluster_faults as faults
from support.cluster import Cluster
from support.cluster_faults import POSTMASTER, Fault, Incident, assert_survives, select_faults
from support.environment import Environment
from support.probes import APPLICATION, Probes
from support.report import Report
from support.waiting import wait_for

UNITS = "corosync corosync-qdevice pacemaker"
OBSERVATION_SECONDS = 10.0  # for how long a member that lacks data is watched


def power_off_without_rejoin(incident: Incident, host: str) -> None:
    """Cut the host's power. Its fence device switches it on again, but it does not rejoin the cluster, so it counts as off."""
    incident.cluster.env.ssh(host, f"systemctl disable --quiet {UNITS} && sync")
    incident.power("off", host)


def rejoin(env: Environment, host: str) -> None:
    wait_for(lambda: env.is_up(host), f"{host} is on again")
    env.ssh(host, f"systemctl enable --quiet --now {UNITS}")


def write_config(env: Environment) -> str:
    """Store a new configuration as soon as that is possible. Returns its path."""
    path = f"/v1/applications/{APPLICATION}/config/written-{time.time_ns()}"
    wait_for(lambda: env.request("s1", "PUT", path, {"properties": {"password": "new"}}, user="probe")[0] == 200, "s1 writes")
    return path


def missing_configs(env: Environment, paths: list[str]) -> list[str]:
    return [path for path in paths if env.request("s1", "GET", path, user="probe")[0] != 200]


def is_primary(env: Environment, host: str) -> bool:
    return env.sql(host, "SELECT pg_is_in_recovery()", check=False) == "f"


@pytest.mark.parametrize("fault", select_faults(faults.power_cut, faults.postgresql_frozen, faults.disk_full, faults.master_moved, faults.two_members_rebooted))
def test_pair_recovers_and_loses_nothing(fault: Fault, cluster: Cluster, probes: Probes, report: Report) -> None:
    with assert_survives(fault.__name__, cluster, probes, report) as incident:
        fault(incident)


def test_primary_writes_alone_without_its_standby_even_after_a_crash(env: Environment, cluster: Cluster, probes: Probes, report: Report) -> None:
    with assert_survives("standby_lost_then_postgresql_killed", cluster, probes, report) as incident:
        primary = incident.master
        power_off_without_rejoin(incident, incident.standby)
        config_paths = [write_config(env)]
        report.seconds("write_without_the_standby", time.time() - incident.effective_at, target=15)
        assert cluster.data_state(primary) == "alone"

        started = "SELECT pg_postmaster_start_time() WHERE NOT pg_is_in_recovery()"
        before = env.sql(primary, started)
        env.ssh(primary, f"kill -9 {POSTMASTER}")
        wait_for(lambda: env.sql(primary, started, check=False) not in {"", before}, "PostgreSQL is restarted, and is the primary again")
        assert cluster.data_state(primary) == "alone"
        config_paths.append(write_config(env))
        rejoin(env, incident.standby)
    assert missing_configs(env, config_paths) == []


def test_standby_that_lacks_acknowledged_writes_is_not_promoted(env: Environment, cluster: Cluster, probes: Probes, report: Report) -> None:
    with assert_survives("standby_lost_then_the_primary", cluster, probes, report) as incident:
        primary, standby = incident.master, incident.standby
        power_off_without_rejoin(incident, standby)
        config_paths = [write_config(env) for _number in range(3)]
        power_off_without_rejoin(incident, primary)
        rejoin(env, standby)
        wait_for(lambda: "this member was away" in env.ssh(standby, f"journalctl -t sso-database --since @{incident.began:.0f}"), "the journal says why")
        end = time.monotonic() + OBSERVATION_SECONDS
        wait_for(lambda: is_primary(env, standby) or time.monotonic() > end, "the observation ends")
        assert not is_primary(env, standby)
        rejoin(env, primary)
        wait_for(lambda: is_primary(env, primary), f"{primary} is the primary again")
    assert missing_configs(env, config_paths) == []
