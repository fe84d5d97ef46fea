"""The servers run, but they have lost the data of their database and their own snapshots. Only the remotes of rclone have the data."""

from __future__ import annotations

import re

from support.environment import Environment
from support.snapshots import drop_tables, read, store, wait_until_saved


def test_lost_database_is_restored_from_a_remote(env: Environment) -> None:
    master, _standby = env.master_and_standby()
    store(env, master, "kept", "by the remote")
    wait_until_saved(env, master)
    drop_tables(env, "db1")
    for host in env.servers:
        env.ssh(host, "rm /var/lib/ssod/snapshots/*.snapshot")
    assert re.search(r"restored the snapshot \w+:\S+\.snapshot", env.run_playbook("restore_database").text)
    assert [read(env, host, "kept") for host in env.servers] == ["by the remote"] * 2
    store(env, master, "kept", "and changed")
    wait_until_saved(env, master)
