"""The database and the master go back to before a rotation. Then the whole site loses its power, and boots at once."""

from __future__ import annotations

import base64
from collections.abc import Callable, Iterator
from typing import NamedTuple

import pytest
from support.environment import Environment
from support.probes import APPLICATION, Probes
from support.report import Report
from support.runbooks import runbook
from support.waiting import wait_for

pytestmark = pytest.mark.incremental
DUMP, IMAGE = "/var/tmp/night.dump", "/var/tmp/night.tar"
VALUE = {"application": APPLICATION, "context": "today"}
PLAINTEXT = base64.b64encode(b"acknowledged today").decode()
# The unit of docs/guide/systemd-credentials.md.
UNIT = """[Unit]
Wants=ssod.service
After=ssod.service
[Service]
Restart=on-failure
RestartSec=5
LoadCredential=password:/run/ssod/credentials.sock
ExecStart=sh -c 'grep -qx "from last night" %d/password && touch /run/job-has-started && exec sleep infinity'
[Install]
WantedBy=multi-user.target
"""


class CurrentState(NamedTuple):
    master: str
    key_id: str
    ciphertext: str


@pytest.fixture(scope="module")
def current_state(env: Environment, require_promotion: Callable[[str], None]) -> Iterator[CurrentState]:
    """Copy the database and the master's state. Then rotate the secret, and encrypt a value."""
    require_promotion("manual")
    master = env.master_and_standby()[0]
    env.api("s1", "PUT", f"/v1/applications/{APPLICATION}/config/job", {"properties": {"password": "from last night"}})
    env.ssh("s1", f"ssoctl unit-credential set {APPLICATION} job.service password job password")
    env.ssh("s1", "cat >/etc/systemd/system/job.service && systemctl enable --quiet job && sync", stdin=UNIT.encode())
    env.ssh("db1", f"runuser -u postgres -- pg_dump --format=custom --file={DUMP} sso")
    env.ssh(master, f"umask 077 && tar --create --file {IMAGE} --directory /var/lib/ssod keyring.sealed ledger.json")
    env.run_playbook("rotate_secret")
    env.wait_until_healthy()
    ciphertext = env.api("s1", "POST", "/v1/encrypt", VALUE | {"plaintext": PLAINTEXT}, user="probe")["ciphertext"]
    yield CurrentState(master, env.server("s1")["key_id"], ciphertext)
    env.ssh("s1", "systemctl disable --quiet --now job", check=False)


def wait_until_noticed(env: Environment, current_state: CurrentState) -> None:
    def has_noticed(host: str) -> bool:
        status = env.status(host)
        return status["server"]["state"] == "attached" and status["server"]["key_id"] == current_state.key_id and status["rollback"] is not None

    for host in env.servers:
        wait_for(lambda host=host: has_noticed(host), f"{host} has the new secret, and reports the rollback")
        assert env.status(host)["rollback"]["lost"] == [f"the rotation to secret {current_state.key_id}"]
        assert env.api(host, "POST", "/v1/decrypt", VALUE | {"ciphertext": current_state.ciphertext}, user="probe")["plaintext"] == PLAINTEXT
        assert env.encryption_refusal(host)["type"].endswith(":database-rolled-back")
    assert env.host("s1").run("ssoctl check-health").rc == 2


def test_servers_keep_the_new_secret_when_master_and_database_go_back(env: Environment, current_state: CurrentState) -> None:
    env.ssh(current_state.master, f"systemctl stop ssod && tar --extract --file {IMAGE} --directory /var/lib/ssod && rm {IMAGE}")
    env.sql("db1", "ALTER ROLE ssod NOLOGIN; SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'ssod'")
    env.ssh("db1", f"runuser -u postgres -- pg_restore --clean --if-exists --single-transaction --dbname=sso {DUMP}")
    env.sql("db1", "ALTER ROLE ssod LOGIN")
    env.ssh(current_state.master, "systemctl start ssod")
    wait_until_noticed(env, current_state)


def test_whole_site_boots_at_once_and_still_knows(env: Environment, probes: Probes, current_state: CurrentState) -> None:
    """The database comes last, so the unit on the plain server must wait for its credential."""
    for host in (*env.servers, "db1"):
        env.power("off", host)
    for host in (*env.servers, "db1"):
        env.power("on", host, "--no-wait")
    for host in env.servers:
        env.wait_for_ssod(host)
        env.ssh(host, "systemctl start probe")
    wait_until_noticed(env, current_state)
    wait_for(lambda: env.host("s1").file("/run/job-has-started").exists, "the unit has started with its credential")


def test_runbook_repairs_the_database(env: Environment, probes: Probes, current_state: CurrentState, report: Report) -> None:
    assert "the database would be repaired" in env.run_playbook("promote_master", "--check", "-e", f"sso_new_master={current_state.master}").output
    with runbook("rolled-back", env, report) as book:
        book.run(current_state.master)
        book.run(current_state.master)
    probes.wait_for_encryption()
    assert env.api(current_state.master, "GET", "/v1/secret/rotation")["left"] == 0
    assert env.api(current_state.master, "GET", "/v1/secret")["backup"]["key_id"] == current_state.key_id
    assert [(env.server(host)["key_id"], env.status(host)["rollback"]) for host in env.servers] == [(current_state.key_id, None)] * len(env.servers)
    assert env.master_and_standby()[0] == current_state.master
