"""The host with the database and the master is gone for good, and a host with another name and address replaces it.

Then that host and the standby are lost too, and the restore is killed again and again. With HOLDFAST_INTERRUPT=all, it is killed after
every task that changes something.
"""

from __future__ import annotations

import secrets
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import NamedTuple

import pytest
from support import faults
from support.environment import Environment
from support.interrupts import kill_until_it_finishes
from support.report import Report
from support.runbooks import runbook
from support.snapshots import read, store, wait_until_saved
from support.waiting import wait_for

pytestmark = [pytest.mark.incremental, pytest.mark.order(1)]
START_JOB = "systemd-run --quiet --wait --pipe --collect --unit=job --property=LoadCredential=password:/run/ssod/credentials.sock systemd-creds cat password"
# The audit log and the journal record the questions of the playbook, and ssod writes its clock file and its local copy every minute.
LIST_FILES = (
    "find /etc /opt /var/lib/ssod /var/backups /var/cache/holdfast* -type f ! -name 'audit*' ! -name clock.json ! -name 'local-copy-*'"
    " -printf '%p %T@ %s\\n' 2>&- | sort"
)


class Loss(NamedTuple):
    saved: dict[str, str]
    configurations: int
    snapshot: str
    taken_at: str
    inventories: list[Path]


def list_files(env: Environment) -> list[str]:
    """admin.json is left out, because a run updates this copy as soon as it has read the servers."""
    on_hosts = [line for host in ("standby", "plain", "second") for line in env.ssh(host, LIST_FILES).splitlines()]
    return on_hosts + sorted(f"{path} {path.stat().st_mtime}" for path in (env.state / "control").rglob("*") if path.is_file() and path.name != "admin.json")


@pytest.fixture(scope="module")
def loss(env: Environment, write_inventory: Callable[..., Path]) -> Iterator[Loss]:
    env.wait_until_healthy()
    saved = {f"service-{number}": secrets.token_hex(8) for number in range(20)}
    for name, password in saved.items():
        store(env, "plain", name, password)
    place = wait_until_saved(env, "first")["server standby"]
    count = int(env.sql("first", "SELECT count(*) FROM config"))
    env.status("plain")  # a plain server learns of snapshots when somebody asks it
    faults.record_former_client_certificate(env, "first")
    env.power("off", "first")
    inventory = write_inventory("second", {}, sso_database=["second"], sso_master=["second"], sso_standbys=["standby"], sso_servers=["plain"])
    yield Loss(saved, count, place["snapshot"], place["taken_at"], [*env.inventories[:-1], inventory])
    for host in ("first", "second", "standby"):  # for the search for leaks
        env.power("on", host)


@pytest.mark.parametrize("host", ["standby", "plain"])
def test_status_names_the_runbook_and_the_newest_snapshot(env: Environment, loss: Loss, host: str) -> None:
    wait_for(lambda: not env.status(host)["database"]["reachable"], f"{host} misses the database")
    shown = env.ssh(host, "COLUMNS=400 ssoctl status", check=False)
    assert ("docs/runbooks/database-lost.md" in shown, loss.snapshot in shown) == (True, True), shown


def test_site_is_refused_and_changes_no_file(env: Environment, loss: Loss) -> None:
    before = list_files(env)
    assert "If it is gone for good, replace it in the inventory by a new host, and run restore_database.yml" in env.run_failing_playbook("site").text
    with env.using(inventories=loss.inventories):
        for options in ((), ("--check",), ("--limit", "second")):
            assert "To get the data back, run restore_database.yml" in env.run_failing_playbook("site", *options).text
    assert list_files(env) == before


def test_check_mode_shows_the_snapshot_and_changes_no_file(env: Environment, loss: Loss) -> None:
    before = list_files(env)
    with env.using(inventories=loss.inventories):
        run = env.run_playbook("restore_database", "--check")
    assert f"would restore the snapshot server standby/{loss.snapshot}" in run.text
    assert f"applications: 1, configurations: {loss.configurations}, mappings: 0" in run.text
    assert f"changes after {loss.taken_at} would be lost" in run.text
    assert "because the inventory lacks it: first" in run.text
    assert (run.changed, list_files(env)) == (1, before)


def test_database_lost(env: Environment, loss: Loss, report: Report) -> None:
    with env.using(inventories=loss.inventories), runbook("database-lost", env, report) as book:
        book.run("standby")
    assert f"changes after {loss.taken_at} are lost" in book.output
    for host in ("second", "standby", "plain"):
        assert {name: read(env, host, name) for name in loss.saved} == loss.saved
        assert env.ssh(host, START_JOB).strip() == "of the job"
    env.wait_until_healthy(["second", "standby", "plain"])
    environment = env.status("standby")["environment"]
    assert (environment["backup_place"].partition(":")[0], environment["backup_file"]) == ("standby", "intact")


def test_dead_server_is_removed_and_revoked(env: Environment, loss: Loss) -> None:
    assert [each["name"] for each in env.status("plain")["servers"]] == ["plain", "second", "standby"]
    names_by_key = {each["key"]: each["name"] for each in env.api("plain", "GET", "/v1/revocations")["revocations"]}
    assert list(names_by_key.values()) == ["first", "first"]  # as a server, and as a client
    assert env.host("second").file("/etc/postgresql/tls/revoked.crl").exists


def test_lost_host_that_returns_refuses_its_old_database(env: Environment, loss: Loss) -> None:
    env.power("on", "first")
    wait_for(lambda: "database is outdated" in env.ssh("first", "COLUMNS=400 ssoctl status", check=False), "first learns of its removal")
    env.wait_until_healthy(["second", "standby", "plain"])
    env.power("off", "first")


def test_site_has_nothing_left_to_do(env: Environment, loss: Loss) -> None:
    with env.using(inventories=loss.inventories):
        assert env.run_playbook("site").changes == []


def test_killed_restore_is_completed_by_the_next_run(env: Environment, loss: Loss, write_inventory: Callable[..., Path], report: Report) -> None:
    """Only the plain server survives. The snapshot is older than the last rotation, so the new master needs two backups.

    The control node has no backup, so the newer one comes from the plain server.
    """
    name = wait_until_saved(env, "standby")["server standby"]["snapshot"]
    (env.state / name).write_bytes(env.ssh_bytes("standby", f"cat /var/lib/ssod/snapshots/{name}"))
    with env.using(inventories=loss.inventories):
        env.run_playbook("rotate_secret")
    key_id = env.server("plain")["key_id"]
    for host in ("standby", "second"):
        env.power("off", host)
    inventory = write_inventory("third", {}, sso_database=["third"], sso_master=["third"], sso_servers=["plain"])
    report.figures["killed_at"] = points = []
    with env.using(inventories=[*loss.inventories[:-1], inventory]):
        for point in kill_until_it_finishes(env, "restore_database", "-e", f"sso_snapshot={env.state / name} sso_backup_dir={env.state}/other-backups"):
            points.append(point)
            env.wait_for_modules(["third", "plain"])
        assert env.run_playbook("site").changes == []
    assert any(point.startswith("holdfast.sso.recovery : Fill the SSO database") for point in points)
    for host in ("third", "plain"):
        assert {name: read(env, host, name) for name in loss.saved} == loss.saved
        assert env.server(host)["key_id"] == key_id
    assert [each["name"] for each in env.status("plain")["servers"]] == ["plain", "third"]
    revoked = env.ssh("third", "openssl crl -noout -text -in /etc/postgresql/tls/revoked.crl")
    assert revoked.count("Serial Number") >= len(("first", "second", "standby"))
    env.wait_until_healthy(["third", "plain"])
