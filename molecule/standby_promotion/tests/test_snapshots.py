"""The copies of the snapshots that site.yml has turned on."""

from __future__ import annotations

import json

from support.environment import Environment


def test_the_standbys_have_the_masters_key_and_snapshot_and_a_plain_server_has_neither(env: Environment) -> None:
    master, _standby = env.master_and_standby()
    snapshot = json.loads(env.ssh(master, "ssoctl snapshot create --json"))["snapshot"]
    command = f"sha256sum /etc/ssod/snapshot-key.json /var/lib/ssod/snapshots/{snapshot} 2>/dev/null"
    files = {host: env.ssh(host, command, check=False).splitlines() for host in env.servers}
    assert len(files[master]) == 2
    assert files == {"m1": files[master], "m2": files[master], "s2": files[master], "s1": []}
