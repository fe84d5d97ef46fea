"""All hosts run, but the database has lost all its data, or a part of it."""

from __future__ import annotations

import re

from support.environment import Environment
from support.snapshots import VALUES, drop_tables, read, spoil, store, wait_until_saved
from support.waiting import wait_for

MASTER, REPLACE = "first", ("-e", "sso_replace_database=true")
SNAPSHOTS = "/var/lib/ssod/snapshots"


def save(env: Environment, password: str) -> str:
    """Returns the name of the snapshot that has this password."""
    env.wait_until_healthy()
    store(env, MASTER, "kept", password)
    env.ssh(MASTER, "ssoctl snapshot create")
    return str(wait_until_saved(env, MASTER)[f"server {MASTER}"]["snapshot"])


def newest(env: Environment, host: str) -> str:
    return max(env.ssh(host, f"ls {SNAPSHOTS}").split())


def spoil_copy(env: Environment, host: str, name: str, fault: str) -> None:
    env.ssh(host, f"cat >{SNAPSHOTS}/{name}", stdin=spoil(env.ssh_bytes(host, f"cat {SNAPSHOTS}/{name}"), fault))


def passwords(env: Environment) -> set[str | None]:
    return {read(env, host, "kept") for host in env.servers}


def test_database_with_data_is_refused(env: Environment) -> None:
    refusal = env.run_failing_playbook("restore_database")
    assert ("the SSO database has data" in refusal.text, "sso_replace_database=true" in refusal.text, refusal.changed) == (True, True, 0)


def test_emptied_database_gets_another_copy_if_one_is_bad_and_no_server_restarts(env: Environment) -> None:
    save(env, "by the standby")
    drop_tables(env, MASTER)
    name, processes = newest(env, MASTER), [env.ssh(host, "systemctl show ssod -p MainPID") for host in env.servers]
    spoil_copy(env, MASTER, name, "altered")
    for options in ((), ("--check",), ("--limit", "plain")):
        refusal = env.run_failing_playbook("site", *options)
        assert ("run restore_database.yml" in refusal.text, refusal.changed) == (True, 0)
    (wrong := env.state / "wrong-passphrase").touch(mode=0o600)
    wrong.write_text("of another environment")
    with_wrong_file = ("restore_database", "-e", f"sso_backup_passphrase_file={wrong}")
    refusal = env.run_failing_playbook(*with_wrong_file, "-e", f"sso_admin_key_file={env.state}/missing.key")
    assert (f"this control node lacks its admin key: {env.state}/missing.key" in refusal.text, refusal.changed) == (True, 0)
    run = env.run_playbook(*with_wrong_file)  # the admin key has the right passphrase
    assert f"restored the snapshot server standby/{name}" in run.text
    assert f"WARNING: server first/{name} is refused: it was altered" in run.text
    assert passwords(env) == {"by the standby"}
    assert [env.ssh(host, "systemctl show ssod -p MainPID") for host in env.servers] == processes


def test_older_snapshot_needs_a_variable_and_gets_a_later_rotation(env: Environment) -> None:
    older = save(env, "before the rotation")
    env.run_playbook("rotate_secret")
    key_id = env.server(MASTER)["key_id"]
    save(env, "after the rotation")
    # The disk with the data is replaced by an empty one.
    env.ssh(MASTER, "systemctl stop 'postgresql@*' && rm -r /var/lib/postgresql/*/main")
    name = newest(env, MASTER)
    spoil_copy(env, MASTER, name, "cut off")
    spoil_copy(env, "standby", name, "damaged")
    refusal = env.run_failing_playbook("restore_database")
    assert f"server first/{name} is refused: it is cut off" in refusal.text
    assert f"server standby/{name} is refused: it is damaged" in refusal.text
    assert ("to use the one before it, add -e sso_snapshot=" in refusal.text, refusal.changed) == (True, 0)
    run = env.run_playbook("restore_database", "-e", f"sso_snapshot={older}")
    assert passwords(env) == {"before the rotation"}
    assert {env.server(host)["key_id"] for host in env.servers} == {key_id}
    assert "to decide, run `ssoctl database repair --newer-rows restore` on the master, or `discard`" in run.text
    wait_for(lambda: env.host(MASTER).run("ssoctl check-health").rc == 0, "nothing is held")
    env.ssh(MASTER, "ssoctl database repair --newer-rows restore")
    wait_for(lambda: passwords(env) == {"after the rotation"}, "the kept value is back")


def test_snapshot_without_the_vanished_values_is_not_taken_silently(env: Environment) -> None:
    save(env, "before the wrong script")
    env.sql(MASTER, "TRUNCATE config, config_value")
    env.ssh(MASTER, "ssoctl snapshot create", check=False)
    assert "VALUES VANISHED" in env.run_playbook("status").text
    refusal = env.run_failing_playbook("restore_database", *REPLACE)
    (kept,) = set(re.findall(r"to use the last one that has them, add -e sso_snapshot=(\S+\.snapshot)", refusal.text))
    env.run_playbook("restore_database", *REPLACE, "-e", f"sso_snapshot={kept}")
    assert passwords(env) == {"before the wrong script"}
    wait_for(lambda: env.host(MASTER).run("ssoctl check-health").rc == 0, "the loss is no longer reported")


def test_dump_replaces_the_data_which_can_be_brought_back(env: Environment) -> None:
    save(env, "of the dump")
    dump = env.state / "sso.dump"
    dump.write_bytes(env.ssh_bytes(MASTER, "cd / && runuser -u postgres -- pg_dump --format=custom sso"))
    store(env, MASTER, "kept", "of the replaced data")
    store(env, MASTER, "later", "of the replaced data")
    run = env.run_playbook("restore_database", *REPLACE, "-e", f"sso_recover_dump={dump}")
    assert (passwords(env), env.request("plain", "GET", f"{VALUES}/later")[0]) == ({"of the dump"}, 404)
    (replaced,) = re.findall(r"the replaced data is in (\S+\.sqlite)", run.text)
    env.run_playbook("restore_database", *REPLACE, "-e", f"sso_recover_dump={replaced}")
    assert passwords(env) == {"of the replaced data"}
