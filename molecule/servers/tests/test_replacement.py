"""The standby dies, and the spare host s2 takes its name. When the old standby comes back, every server refuses it."""

from __future__ import annotations

import json
from collections.abc import Callable

import pytest
from support.environment import Environment, Run
from support.hosts import HostError
from support.report import Report
from support.waiting import wait_for

# Afterwards, the scenario's inventory no longer describes the hosts.
pytestmark = [pytest.mark.incremental, pytest.mark.order(1)]


@pytest.fixture(autouse=True)
def _only_m2_restarts(unrestarted_servers: list[str]) -> None:
    unrestarted_servers.remove("m2")


def add_server(env: Environment, name: str, *options: str, check: bool = True) -> Run:
    """Run add_server.yml with an inventory in which the name m2 belongs to the host s2, and any other name to the old m2."""
    hosts = {"m2": {"ansible_host": env.address("s2")}} | ({name: {"ansible_host": env.address("m2")}} if name != "m2" else {})
    inventory = env.state / "replaced.json"
    inventory.write_text(json.dumps({"sso_servers": {"hosts": hosts}}), encoding="utf-8")
    with env.using(inventories=[*env.inventories, inventory]):
        return env.run_playbook("add_server", "-e", f"sso_new_server={name}", *options, check=check)


def reports_removal(env: Environment, host: str) -> bool:
    try:
        return str(env.server(host)["sentence"]).startswith("REMOVED")
    except HostError:
        return False  # it is still starting


def test_site_continues_without_a_dead_host_and_names_it(env: Environment) -> None:
    env.ssh("s1", "mkdir -p /opt/ssod/0.0.1 /opt/ssod/0.0.2")  # old versions, so that the run has something to do on s1
    env.power("off", "m2")
    run = env.run_playbook("site", "--limit", "m2,s1", check=False)
    assert run.code == 4
    assert [change.rpartition(" on ")[2] for change in run.changes] == ["s1"]
    notice = run.output.partition("THIS RUN IS NOT COMPLETE")[2]
    assert "m2 " in notice
    assert "did not answer" in notice
    assert "m1 " not in notice


def test_removal_of_a_host_that_may_come_back_is_refused(env: Environment) -> None:
    refusal = env.run_failing_playbook("remove_server", "-e", "sso_removed_server=m2", "-e", "sso_rotate=no")
    assert "sso_server_is_gone=true" in refusal.text
    assert refusal.changed == 0


def test_new_machine_under_the_name_of_the_dead_one_is_refused(env: Environment) -> None:
    refusal = add_server(env, "m2", check=False)
    assert ("m2 is a new machine under the name of an enrolled server" in refusal.text, refusal.changed) == (True, 0)


def test_dead_host_is_removed_and_the_secret_is_rotated_while_another_server_is_off(env: Environment, unrestarted_servers: list[str]) -> None:
    unrestarted_servers.remove("s1")
    old = env.server("m1")["key_id"]
    env.power("off", "s1")
    removal = env.run_playbook("remove_server", "-e", "sso_removed_server=m2", "-e", "sso_rotate=yes", "-e", "sso_server_is_gone=true", check=False)
    assert ("NOT wiped" in removal.output, "servers hold it, and not s1" in removal.text) == (True, True), removal.output
    env.power("on", "s1")
    env.wait_until_healthy(["m1", "s1"])
    env.ssh("s1", "systemctl start probe")  # test_whole_run.py reads it
    assert env.server("s1")["key_id"] == env.server("m1")["key_id"] != old


def test_new_host_becomes_the_standby_under_the_old_name(env: Environment, report: Report) -> None:
    report.seconds("replace", add_server(env, "m2").seconds)
    standby = env.server("s2")
    assert (standby["name"], standby["may_become_master"], standby["can_encrypt"]) == ("m2", True, True)
    assert standby["sealed_key_id"] == standby["key_id"]


def test_old_host_comes_back_and_is_refused(env: Environment, request_keyring: Callable[..., str]) -> None:
    env.power("on", "m2")
    wait_for(lambda: reports_removal(env, "m2"), "the old m2 reports that it was removed")
    assert not env.server("m2")["can_decrypt"]
    assert {request_keyring(host, "m2", "/etc/ssod/tls") for host in ("m1", "s1")} == {"403 urn:holdfast:problem:certificate-revoked"}
    env.wait_until_healthy(["m1", "s1", "s2"])


def test_old_host_joins_again_under_another_name(env: Environment) -> None:
    add_server(env, "tag_Name_sso", "--check")
    assert reports_removal(env, "m2")
    add_server(env, "tag_Name_sso")
    assert env.server("m2")["name"] == "tag_Name_sso"
    env.wait_until_healthy(["m1", "m2", "s1", "s2"])
