"""The plain server s1 is promoted after a prune, behind a closed port, and around rollbacks of the database. The inventory never changes."""

from __future__ import annotations

import base64

import pytest
from support.environment import Environment
from support.faults import blackhole, heal
from support.leaks import passphrase_backups
from support.snapshots import create_application, drop_tables, read, store, wait_until_saved
from support.waiting import wait_for

pytestmark = [pytest.mark.incremental, pytest.mark.order(-2)]  # they stop servers, so they run before the probes start
DUMP, IMAGE = "/var/tmp/night.dump", "/var/tmp/night.tar"
VALUE = {"application": "payroll", "context": "today"}
PLAINTEXT = base64.b64encode(b"acknowledged today").decode()


def promotion(host: str) -> tuple[str, ...]:
    return ("promote_master", "-e", f"sso_new_master={host}")


def systemctl(env: Environment, verb: str, *hosts: str) -> None:
    for host in hosts:
        env.ssh(host, f"systemctl {verb} ssod")


def dump_database(env: Environment) -> None:
    env.ssh("m1", f"runuser -u postgres -- pg_dump --format=custom --file={DUMP} sso")


def stop_servers_and_roll_back(env: Environment) -> None:
    systemctl(env, "stop", *env.servers)
    env.ssh("m1", f"runuser -u postgres -- pg_restore --clean --if-exists --single-transaction --dbname=sso {DUMP} && rm {DUMP}")


def test_half_done_rotation_needs_attention(env: Environment) -> None:
    create_application(env, "m1")
    store(env, "m1", "kept", "old")
    env.api("m1", "POST", "/v1/secret/rotation/prepare", {})
    assert "a rotation of the master secret is not complete" in env.run_failing_playbook("status", "-e", "sso_strict=true").text
    env.run_playbook("rotate_secret")


def test_promotion_keeps_a_prune_and_fails_while_a_running_server_is_cut_off(env: Environment) -> None:
    env.ssh("m1", "ssoctl secret prune --days 0 --keep 0 --yes")
    assert "because they are pruned" in env.run_playbook("restore_secret", "-e", "sso_restore_host=m1").text
    (key_id,) = env.server("m1")["held_key_ids"]
    systemctl(env, "stop", "m1")
    blackhole(env, "m2", ["s1"])
    try:
        systemctl(env, "restart", "s1")
        assert "m2: it runs, but does not reach s1" in env.run_failing_playbook(*promotion("s1")).text
    finally:
        heal(env, "m2", ["s1"])
        systemctl(env, "start", "m1")
    env.wait_until_healthy()
    assert [env.server(host)["held_key_ids"] for host in env.servers] == [[key_id]] * 3
    assert (env.master(), read(env, "s1", "kept")) == ("s1", "old")


def test_drill_finds_the_master_that_the_inventory_lists_as_a_plain_server(env: Environment) -> None:
    systemctl(env, "stop", "m1", "m2")
    try:
        assert "GREEN" in env.run_playbook("drill").output
    finally:
        systemctl(env, "start", "m1", "m2")
    env.wait_until_healthy()
    env.run_playbook(*promotion("m1"))


def test_unlisted_standby_stays_one_while_it_may_have_newer_rows(env: Environment) -> None:
    wait_until_saved(env, "m1")
    drop_tables(env, "m1")
    env.run_playbook("restore_database")
    assert env.server("s1")["may_become_master"] is True

    dump_database(env)
    store(env, "s1", "newer", "only in the copies")
    wait_for(lambda: env.status("s1")["local_copy"]["configurations"] == 2, "the copy has the value")
    stop_servers_and_roll_back(env)
    systemctl(env, "start", *env.servers)
    env.wait_until_healthy()
    wait_for(lambda: env.status("s1")["local_copy"]["newer_rows"], "s1 has noticed the loss")
    assert "its local copy may have values that the restored database lacks" in env.run_playbook("site", "--limit", "s1").text
    env.ssh(env.master(), "ssoctl database repair --newer-rows restore")
    wait_for(lambda: read(env, "m2", "newer") == "only in the copies" and not env.status("s1")["local_copy"]["newer_rows"], "the value is back")
    env.run_playbook("site", "--limit", "s1")
    assert env.server("s1")["may_become_master"] is False


@pytest.mark.parametrize("host", ["m2", "m1"], ids=["a standby", "the master"])
def test_secret_that_only_a_backup_has_comes_back_after_a_rollback(env: Environment, host: str) -> None:
    outdated = ("-e", f"sso_restore_file={passphrase_backups(env)[-1]}")
    dump_database(env)
    for each in ("m1", "m2"):
        env.ssh(each, f"umask 077 && tar --create --file {IMAGE} --directory /var/lib/ssod keyring.sealed ledger.json")
    env.run_playbook("rotate_secret")
    env.wait_until_healthy()
    key_id, ciphertext = env.server("s1")["key_id"], env.api("s1", "POST", "/v1/encrypt", VALUE | {"plaintext": PLAINTEXT})["ciphertext"]
    stop_servers_and_roll_back(env)
    systemctl(env, "start", "s1")
    assert f"has used key id {key_id}, which is not in the backup" in env.run_failing_playbook(*promotion("s1"), *outdated).text

    for each in ("m1", "m2"):
        env.ssh(each, f"tar --extract --file {IMAGE} --directory /var/lib/ssod && rm {IMAGE} && systemctl start ssod")
    wait_for(lambda: (env.status(host)["rollback"] or {}).get("missing_key_ids") == [key_id], f"{host} has learnt of the rotation from s1")
    if host == "m1":
        assert f"NOT {key_id}: it is not in" in env.run_failing_playbook(*promotion(host), *outdated).text
    assert "would be done, from" in env.run_playbook(*promotion(host), "--check").text
    env.run_playbook(*promotion(host))
    env.wait_until_healthy()
    assert [env.server(each)["key_id"] for each in env.servers] == [key_id] * 3
    assert env.api("s1", "POST", "/v1/decrypt", VALUE | {"ciphertext": ciphertext})["plaintext"] == PLAINTEXT
    env.run_playbook(*promotion("m1"))
    env.run_playbook("rotate_secret")  # this only re-encrypts the restored values
