"""Causes the problem that each runbook solves, runs the runbook's commands, and checks that the problem is gone.

For alerts, Prometheus evaluates the alert's expression. tests/monitoring checks how long each alert waits before it fires.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from functools import partial

import pytest
from support import runbooks
from support.environment import Environment
from support.faults import blackhole, fill_disk, free_disk, heal, reissue_certificate, signal_ssod
from support.prometheus import Prometheus
from support.report import Report
from support.waiting import wait_for

DATABASE = "db1"
SEALED = "/var/lib/ssod/keyring.sealed"

OpenRunbook = Callable[[str], AbstractContextManager[runbooks.Runbook]]


class Alerts:
    """Whether the expression of an alert is true."""

    def __init__(self, prometheus: Prometheus) -> None:
        self._prometheus = prometheus

    def _is_true(self, alert: str) -> bool:
        return bool(self._prometheus.query(self._prometheus.rules[alert]))

    @contextmanager
    def expect_firing(self, alert: str) -> Iterator[None]:
        """The body of this context must make the expression true. Prometheus may still have the state from the previous test."""
        self.wait_until_false(alert)
        yield
        wait_for(lambda: self._is_true(alert), f"{alert} is true")

    def wait_until_false(self, alert: str) -> None:
        wait_for(lambda: not self._is_true(alert), f"{alert} is false")


@pytest.fixture
def alerts(prometheus: Prometheus) -> Alerts:
    return Alerts(prometheus)


@pytest.fixture
def runbook(env: Environment, report: Report) -> OpenRunbook:
    return partial(runbooks.runbook, env=env, report=report)


@pytest.fixture(autouse=True)
def roles(env: Environment) -> Iterator[tuple[str, str]]:
    """The master and its standby. Every test begins and must end with a healthy environment."""
    yield env.master_and_standby()
    env.wait_until_healthy()


@pytest.fixture
def master(roles: tuple[str, str]) -> str:
    return roles[0]


@pytest.fixture
def standby(roles: tuple[str, str]) -> str:
    return roles[1]


def test_master_lost_and_old_master_returns(env: Environment, master: str, standby: str, alerts: Alerts, runbook: OpenRunbook) -> None:
    with alerts.expect_firing("SsoMasterLost"):
        env.power("off", master)
    with runbook("master-lost") as book:
        book.run(standby, HOST=standby)
    env.boot(master)
    assert env.master_and_standby() == (standby, master)
    with runbook("old-master-returns") as book:
        book.run(master)
    alerts.wait_until_false("SsoMasterLost")


def test_master_cut_off(env: Environment, master: str, standby: str, runbook: OpenRunbook) -> None:
    env.power("cut", master)
    wait_for(lambda: env.encryption_refusal(standby), f"{standby} misses the master")
    with runbook("master-cut-off") as book:
        book.run(standby, HOST=standby)
    assert env.server(standby)["mastership"] == "active"
    env.power("join", master)


def test_server_down(env: Environment, standby: str, alerts: Alerts, runbook: OpenRunbook) -> None:
    with alerts.expect_firing("SsoServerDown"):
        env.ssh(standby, "systemctl stop ssod")
    with runbook("server-down") as book:
        book.run(standby)
    alerts.wait_until_false("SsoServerDown")


def test_server_detached(env: Environment, master: str, standby: str, alerts: Alerts, runbook: OpenRunbook) -> None:
    with alerts.expect_firing("SsoServerDetached"):
        blackhole(env, standby, [master])
    with runbook("server-detached") as book:
        book.run(standby, {"ssoctl status": 5})
        heal(env, standby, [master])
        alerts.wait_until_false("SsoServerDetached")
        env.wait_until_healthy()
        book.run(standby)


def test_ssod_killed(env: Environment, master: str, runbook: OpenRunbook) -> None:
    signal_ssod(env, master, "KILL")
    env.wait_until_healthy()
    with runbook("ssod-killed") as book:
        book.run(master)


def test_ssod_frozen(env: Environment, master: str, runbook: OpenRunbook) -> None:
    signal_ssod(env, master, "STOP")
    env.wait_until_healthy()
    with runbook("ssod-frozen") as book:
        book.run(master)


def test_not_backed_up(env: Environment, master: str, alerts: Alerts, runbook: OpenRunbook) -> None:
    with alerts.expect_firing("SsoNotBackedUp"):
        env.sql(DATABASE, "DELETE FROM backup")
    assert env.encryption_refusal(master)
    with runbook("not-backed-up") as book:
        book.run(master)
    alerts.wait_until_false("SsoNotBackedUp")


def test_rows_rejected(env: Environment, master: str, alerts: Alerts, runbook: OpenRunbook) -> None:
    with alerts.expect_firing("SsoRowsRejected"):
        env.sql(DATABASE, "INSERT INTO role_member (role, principal) VALUES ('sso_auditor', 'user:nobody')")
    with runbook("rows-rejected") as book:
        book.run(master, {"ssoctl rights check": 1})
        env.ssh(master, "ssoctl role set sso_auditor")
        book.run(master)
    alerts.wait_until_false("SsoRowsRejected")


def test_certificate_expires(env: Environment, standby: str, alerts: Alerts, runbook: OpenRunbook) -> None:
    with alerts.expect_firing("SsoCertificateExpires"):
        reissue_certificate(env, standby, days=10)
        env.ssh(standby, "systemctl reload ssod")
    with runbook("certificate-expires") as book:
        book.run(standby)
    alerts.wait_until_false("SsoCertificateExpires")


def test_certificate_expired(env: Environment, standby: str, runbook: OpenRunbook) -> None:
    reissue_certificate(env, standby, days=-1)
    wait_for(lambda: "expired" in " ".join(env.server(standby)["unfit"]), "it reports that its certificate has expired")
    with runbook("certificate-expired") as book:
        book.run(standby)


def test_no_standby(env: Environment, standby: str, alerts: Alerts, runbook: OpenRunbook) -> None:
    with alerts.expect_firing("SsoNoPromotableStandby"):
        # With a directory in its place, the server cannot write the sealed copy, as on a read-only disk. It checks this when it starts.
        env.ssh(standby, f"rm {SEALED} && mkdir -p {SEALED}/in-the-way && systemctl restart ssod")
    with runbook("no-standby") as book:
        book.run(standby)
        env.ssh(standby, f"rm -r {SEALED}")
        book.run(standby)
    alerts.wait_until_false("SsoNoPromotableStandby")


def test_database_unreachable(env: Environment, alerts: Alerts, runbook: OpenRunbook) -> None:
    with alerts.expect_firing("SsoDatabaseUnreachable"):
        env.ssh(DATABASE, "systemctl stop postgresql")
    with runbook("database-unreachable") as book:
        book.run(DATABASE)
    alerts.wait_until_false("SsoDatabaseUnreachable")


def test_key_ids_differ(env: Environment, master: str, standby: str, alerts: Alerts, runbook: OpenRunbook) -> None:
    others = [host for host in env.servers if host != standby]  # a standby would get the new secret from any of them
    with alerts.expect_firing("SsoKeyIdsDiffer"):
        blackhole(env, standby, others)
        wait_for(lambda: env.encryption_refusal(standby), f"{standby} is detached")
        rotate = f"ssoctl secret rotate --output /var/backups/without.age --passphrase-file - --without {standby} --yes"
        env.ssh(master, f"rm -f /var/backups/without.age; {rotate}", stdin=b"a passphrase of a test\n")
    with runbook("key-ids-differ") as book:
        book.run(standby)
        # The playbook asks the first server of the inventory. If that is the master, it gets no answer from the standby.
        assert re.search(rf"{standby} +(detached +passive|NO ANSWER)", book.output)
        heal(env, standby, others)
        alerts.wait_until_false("SsoKeyIdsDiffer")
        env.wait_until_healthy()
        book.run(standby)


def test_secret_old(env: Environment, master: str, runbook: OpenRunbook) -> None:
    """The alert would take 365 days, so this runs in a healthy environment."""
    before = env.server(master)["key_id"]
    with runbook("secret-old") as book:
        book.run(master)
    assert env.server(master)["key_id"] != before


def test_snapshots_overdue(env: Environment, master: str, alerts: Alerts, runbook: OpenRunbook) -> None:
    """The alert would take 15 minutes, so the master gets a shorter limit, which the runbook's site.yml takes back."""
    with alerts.expect_firing("SsoSnapshotsOverdue"):
        env.ssh(master, "rm /etc/ssod/snapshot-key.json && sed -i 's/^overdue_after = .*/overdue_after = 1/' /etc/ssod/ssod.toml")
        env.ssh(master, "systemctl restart ssod")
    with runbook("snapshots-overdue") as book:
        book.run(master, {"ssoctl snapshot status": 5})
        book.run(master)
        book.run(master)
    alerts.wait_until_false("SsoSnapshotsOverdue")


def test_value_expires(env: Environment, master: str, alerts: Alerts, runbook: OpenRunbook) -> None:
    env.api(master, "PUT", "/v1/applications/partner", {"enabled": True, "users": ["user:root"], "fields": [{"name": "password", "masked": True}]})
    with alerts.expect_firing("SsoValueExpires"):
        env.api(master, "PUT", "/v1/applications/partner/config/sftp", {"generate": {"password": {}}, "expires": {"password": "2001-01-01"}})
    with runbook("value-expires") as book:
        book.run(master)
        book.run(master, APP="partner", NAME="sftp")
        book.run(master, APP="partner", NAME="sftp")
    alerts.wait_until_false("SsoValueExpires")


def test_values_vanished(env: Environment, master: str, alerts: Alerts, runbook: OpenRunbook) -> None:
    env.api(master, "PUT", "/v1/applications/vanishing", {"fields": [{"name": "password"}], "data_loss": "accept"})
    env.ssh(master, "ssoctl snapshot create")
    with alerts.expect_firing("SsoValuesVanished"):
        env.sql(DATABASE, "DELETE FROM application WHERE name = 'vanishing'")
        env.ssh(master, "ssoctl snapshot create")
    with runbook("values-vanished") as book:
        book.run(master, {"ssoctl snapshot status": 5})
        book.run(master)
    alerts.wait_until_false("SsoValuesVanished")


def test_sealed_copy_missing(env: Environment, master: str, standby: str, alerts: Alerts, runbook: OpenRunbook) -> None:
    with alerts.expect_firing("SsoNoKeyring"):
        env.ssh(standby, f"systemctl stop ssod && rm {SEALED}")
        env.power("off", master)
        env.ssh(standby, "systemctl start ssod")
    with runbook("sealed-copy-missing") as book:
        book.run(standby, HOST=standby)
    env.boot(master)
    alerts.wait_until_false("SsoNoKeyring")
    assert env.master_and_standby() == (standby, master)


def test_disk_full(env: Environment, master: str, standby: str, runbook: OpenRunbook) -> None:
    fill_disk(env, master)
    wait_for(lambda: env.server(master)["unfit"], f"{master} notices that its disk is full")
    # The audit log has reserved space.
    assert not env.encryption_refusal(master)
    assert not env.encryption_refusal(standby)
    with runbook("disk-full") as book:
        book.run(master)
        free_disk(env, master)
        wait_for(lambda: not env.server(master)["unfit"], f"{master} notices the free space")  # it reuses a check for a moment
        book.run(master)


def test_all_rebooted(env: Environment, master: str, standby: str, runbook: OpenRunbook) -> None:
    for host in (master, standby, DATABASE):
        env.power("off", host)
    for host in (master, standby, DATABASE):
        env.power("on", host, "--no-wait")
    env.wait_until_healthy()
    with runbook("all-rebooted") as book:
        book.run(master)
    assert env.server(master)["mastership"] == "active"


def test_two_masters(master: str, runbook: OpenRunbook) -> None:
    """Two masters need a second database, so this runs in a healthy environment."""
    with runbook("two-masters") as book:
        book.run(master)
