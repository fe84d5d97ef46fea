"""The servers run, but their database has lost its data. It gets the data of a snapshot, with the commands of the manual."""

from __future__ import annotations

import re

from support.environment import Environment
from support.hosts import PROJECT
from support.snapshots import VALUES, store, wait_until_saved
from support.waiting import wait_for

PASSPHRASE = "/dev/shm/passphrase"


def test_lost_database_gets_the_data_of_the_newest_snapshot(env: Environment) -> None:
    section = (PROJECT / "docs/operations/recovery.md").read_text(encoding="utf-8").partition("## Restore only the database")[2].partition("\n## ")[0]
    on_server, on_database, copy = re.findall(r"```\n(.*?) *```", section, re.DOTALL)
    master, _standby = env.master_and_standby()
    store(env, master, "kept", "by the snapshot")
    wait_until_saved(env, master)
    tables = env.sql("db1", "SELECT string_agg(tablename, ', ') FROM pg_tables WHERE schemaname = 'public'")
    env.sql("db1", f"ALTER ROLE ssod NOLOGIN; SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'ssod'; DROP TABLE {tables} CASCADE")
    env.sql("db1", "ALTER ROLE ssod LOGIN")
    wait_for(lambda: env.encryption_refusal(master), "the master misses the database")
    env.ssh(master, f"umask 077; cat >{PASSPHRASE}", stdin=(env.state / "control/backup/passphrase").read_bytes())
    env.ssh(master, f"set -e\n{on_server.replace('FILE', PASSPHRASE)}rm {PASSPHRASE}")
    env.ssh("db1", f"set -e\n{on_database}")
    env.ssh(master, f"set -e\n{copy.replace('URL', env.settings(master)['database']['url'])}")
    env.run_playbook("promote_master", "-e", f"sso_new_master={master}")
    env.wait_until_healthy()
    assert [env.api(host, "GET", f"{VALUES}/kept?reveal=true")["properties"]["password"] for host in env.servers] == ["by the snapshot"] * 2
    store(env, master, "kept", "and changed")
    wait_until_saved(env, master)
