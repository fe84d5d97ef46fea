"""All hosts lose their power, and the database's host never comes back."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from support.environment import Environment
from support.probes import APPLICATION, Probes
from support.waiting import wait_for

pytestmark = [pytest.mark.incremental, pytest.mark.order(90)]
CONFIGS = f"/v1/applications/{APPLICATION}/config"
HOSTS_WITH_UNIT = ("s1", "s2")
UNIT = """[Unit]
Wants=ssod.service
After=ssod.service
[Service]
Type=oneshot
LoadCredential=password:/run/ssod/credentials.sock
ExecStart=cp %d/password /run/early-password
[Install]
WantedBy=multi-user.target
"""
# The power fails this long after the last change (seconds).
SECONDS_BEFORE_CUT = 2


@pytest.fixture(scope="module")
def _cut(env: Environment, probes: Probes) -> Iterator[None]:
    env.wait_until_healthy()
    env.api("s1", "PUT", f"{CONFIGS}/early", {"properties": {"password": "first"}})
    env.ssh("s1", f"ssoctl unit-credential set {APPLICATION} early.service password early password")
    for host in HOSTS_WITH_UNIT:
        env.ssh(host, "cat >/etc/systemd/system/early.service && systemctl enable --quiet early && sync", stdin=UNIT.encode())
    for name in ("new", "early"):
        env.api("m1", "PUT", f"{CONFIGS}/{name}", {"properties": {"password": "last"}})
    time.sleep(SECONDS_BEFORE_CUT)  # the promise is about time: waiting for the copies would hide a slow sync
    with ThreadPoolExecutor(5) as pool:
        list(pool.map(lambda host: env.power("off", host), (*env.servers, "db1")))
    for host in env.servers:
        env.power("on", host, "--no-wait")
    for host in env.servers:
        env.wait_for_ssod(host)
    yield
    env.power("on", "db1")  # for the search for leaks


@pytest.mark.usefixtures("_cut")
@pytest.mark.parametrize("host", HOSTS_WITH_UNIT)
def test_unit_starts_with_the_last_password(env: Environment, host: str) -> None:
    wait_for(lambda: env.host(host).file("/run/early-password").exists, "the unit has started")
    assert env.ssh(host, "cat /run/early-password") == "last"
    assert "serving the copy of" in env.ssh(host, "COLUMNS=400 ssoctl status", check=False)
    assert (env.server(host)["can_encrypt"], env.server(host)["keyring_borrowed"]) == (False, host == "s1")


@pytest.mark.usefixtures("_cut")
def test_restore_on_a_new_host_loses_no_configuration(env: Environment, write_inventory: Callable[..., Path]) -> None:
    inventory = write_inventory("db2", {}, sso_database=["db2"], sso_master=["m1"], sso_standbys=["m2", "s2"], sso_servers=["s1"])
    with env.using(inventories=[*env.inventories[:-1], inventory]):
        run = env.run_playbook("restore_database")
    assert f"brought back from a local copy: configuration {APPLICATION}/early" in run.text
    env.wait_until_healthy()
    for name in ("new", "early"):
        answer = env.api("s1", "GET", f"{CONFIGS}/{name}?reveal=true", user="probe")
        assert (answer["properties"], answer["cached_at"]) == ({"password": "last"}, None)
