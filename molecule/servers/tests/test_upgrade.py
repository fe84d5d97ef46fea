"""Upgrades the environment to the next release and downgrades it again, server by server, while probes send requests. Then tries a
release that would break the environment.
"""

from __future__ import annotations

from collections.abc import Iterator
from itertools import pairwise

import pytest
from support import releases
from support.environment import Environment
from support.probes import SLOW_PERIOD, Recording, count_lost_values, running_probes
from support.releases import Release
from support.report import Report

pytestmark = [pytest.mark.incremental, pytest.mark.order(-1)]
RESTART_ORDER = ["m2", "s1", "m1"]  # the standby, the plain server, the master

Restarts = dict[str, list[tuple[float, float]]]


@pytest.fixture(scope="module", autouse=True)
def recording(env: Environment) -> Iterator[Recording]:
    with running_probes(env, env.servers, SLOW_PERIOD) as probes:
        yield probes.record()


@pytest.fixture(scope="module")
def restarts() -> Restarts:
    """The periods in which ssod was down on each host, in the probes' clock."""
    return {host: [] for host in RESTART_ORDER}


@pytest.fixture(scope="module")
def next_release(tmp_path_factory: pytest.TempPathFactory) -> Release:
    """The next release, with one more migration."""
    return releases.current().next(tmp_path_factory.mktemp("later"))


def directory(env: Environment, host: str, release: Release) -> str:
    return release.directory(env.ssh(host, "python3 -c 'import sysconfig; print(sysconfig.get_python_version())'").strip())


def install_partially(env: Environment, release: Release, hosts: list[str]) -> None:
    """Leave an incomplete installation of a release: it has the dependencies, but another ssod. site.yml must complete it, which takes
    much less time than a whole installation.
    """
    for host in hosts:
        target = f"/opt/ssod/{directory(env, host, release)}"
        env.ssh(host, f"rm -rf {target} && cp -aH /opt/ssod/current {target} && rm {target}/.wheelhouse")


def schema(env: Environment) -> str:
    return env.sql("m1", "SELECT version_num FROM alembic_version")


def install(env: Environment, release: Release, restarts: Restarts) -> float:
    """Run the release's site.yml. Every server must then run the release, and each must have run again before the next was stopped."""
    with env.using(collections=release.collections):
        run = env.run_playbook("site")
    servers = [env.server(host) for host in RESTART_ORDER]
    assert {(server["version"], server["can_encrypt"]) for server in servers} == {(release.version, True)}
    periods = [env.last_restart(host) for host in RESTART_ORDER]
    assert periods[0][0] > run.started
    assert all(earlier[1] < next_release[0] for earlier, next_release in pairwise(periods)), periods
    for host, period in zip(RESTART_ORDER, periods, strict=True):
        restarts[host].append(period)
    return run.seconds


def test_upgrade_migrates_and_restarts_one_server_at_a_time(env: Environment, next_release: Release, restarts: Restarts, report: Report) -> None:
    install_partially(env, next_release, RESTART_ORDER[:1])
    report.seconds("upgrade", install(env, next_release, restarts))
    assert schema(env) == next_release.revision


def test_downgrade_keeps_the_schema_and_the_newer_installation(env: Environment, next_release: Release, restarts: Restarts, report: Report) -> None:
    report.seconds("step_back", install(env, releases.current(), restarts))
    assert schema(env) == next_release.revision
    for host in env.servers:
        expected_directories = {directory(env, host, release) for release in (releases.current(), next_release)}
        assert set(env.host(host).file("/opt/ssod").listdir()) == {*expected_directories, "current", "previous"}


def test_release_whose_schema_would_break_the_servers_is_refused(env: Environment, next_release: Release, tmp_path_factory: pytest.TempPathFactory) -> None:
    def state() -> list[str]:
        show_state = "readlink /opt/ssod/current; systemctl show ssod -p MainPID --value; cat /etc/ssod/ssod.toml /etc/systemd/system/ssod.service"
        return [schema(env), *(env.ssh(host, show_state) for host in env.servers)]

    latest = next_release.next(tmp_path_factory.mktemp("latest"), tolerates_this=False)
    install_partially(env, latest, env.servers)
    before = state()
    with env.using(collections=latest.collections):
        refusal = env.run_failing_playbook("site")
    assert f"no host was switched to ssod {latest.version}" in refusal.text
    assert "stop ssod everywhere and use --stopped" in refusal.text
    assert state() == before


def test_requests_fail_only_on_the_server_that_restarts(env: Environment, recording: Recording, restarts: Restarts, report: Report) -> None:
    requests = recording.read()
    report.figures |= {"upgrade_decrypts": requests.count("decrypt"), "upgrade_refused_encrypts_elsewhere": len(requests.failed_outside("encrypt", restarts))}
    report.seconds("upgrade_longest_restart", max(end - start for periods in restarts.values() for start, end in periods))
    report.seconds("upgrade_longest_pause_of_encryption", max(requests.longest_pause(host, recording.began) for host in ("m2", "s1")))
    assert requests.failed_outside("decrypt", restarts) == []
    assert count_lost_values(env, requests, "s1") == 0
