"""The Patroni cluster of the scenario patroni: its state, and its faults."""

from __future__ import annotations

import json
import time
from collections.abc import Iterator
from contextlib import contextmanager

from .environment import Environment
from .waiting import wait_for

PATRONICTL = "patronictl -c /etc/patroni/config.yml"
# This takes much less CPU time than `patronictl list`.
READ_CLUSTER = b"import urllib.request; print(urllib.request.urlopen('http://localhost:8008/cluster').read().decode())"
PORTS = {"pgbouncer": 6432, "direct": 5432}


class Patroni:
    """`primary` and `replica` are the hosts as `wait_until_healthy` has last found them."""

    def __init__(self, env: Environment) -> None:
        self.env = env
        self._hosts: list[str] = env.groups["patroni"]["hosts"]
        self.primary = self.replica = ""
        self.wait_until_healthy()

    def wait_until_healthy(self) -> None:
        """Wait until one host streams from the other, and Patroni knows that."""

        def members() -> list[str] | None:
            answer = self.env.ssh(self._hosts[0], "python3 -I -S", stdin=READ_CLUSTER, check=False)
            found = {(each["role"], each["state"]): each["name"] for each in json.loads(answer or "{}").get("members", [])}
            hosts = [found.get(("leader", "running"), ""), found.get(("replica", "streaming")) or found.get(("sync_standby", "streaming"), "")]
            is_streaming = all(hosts) and self.env.sql(hosts[0], "SELECT state FROM pg_stat_replication", check=False) == "streaming"
            return hosts if is_streaming else None

        self.primary, self.replica = wait_for(members, "Patroni has a primary and a replica")

    def use_route(self, route: str) -> None:
        """Let the SSO servers connect through PgBouncer, or directly."""
        if f"port={PORTS[route]}," not in self.env.settings(self.env.servers[0])["database"]["url"]:
            self.env.run_playbook("site", "-e", f"patroni_port={PORTS[route]}")
        self.env.wait_until_healthy()
        # PgBouncer uses the unix socket, which has no address.
        is_local = self.env.sql(self.primary, "SELECT bool_and(client_addr IS NULL) FROM pg_stat_activity WHERE usename = 'holdfast'")
        assert is_local == ("t" if route == "pgbouncer" else "f")

    @contextmanager
    def synchronous_mode(self) -> Iterator[None]:
        """Inside this context, a commit waits for the replica."""
        self._set_synchronous_mode("true", "sync")
        yield
        self._set_synchronous_mode("false", "async")

    def _set_synchronous_mode(self, value: str, state: str) -> None:
        self.env.ssh(self.primary, f"{PATRONICTL} edit-config --force --set synchronous_mode={value}")
        wait_for(lambda: self.env.sql(self.primary, "SELECT sync_state FROM pg_stat_replication") == state, f"the replication is {state}")
        role = "Sync Standby" if state == "sync" else "Replica"
        wait_for(lambda: role in self.env.ssh(self.primary, f"{PATRONICTL} list"), f"Patroni has recorded the {role}")

    def has_waiting_commit(self) -> bool:
        return self.env.sql(self.primary, "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep'") != "0"

    def stop_replication(self) -> None:
        """The replica gets all earlier commits, and no later ones, until the primary loses its power."""
        position = self.env.sql(self.primary, "SELECT pg_current_wal_lsn()")
        wait_for(lambda: self.env.sql(self.replica, f"SELECT pg_last_wal_replay_lsn() >= '{position}'") == "t", "the replica has caught up")
        self.env.ssh(self.primary, f"ip route add blackhole $(getent ahostsv4 {self.replica} | head -n 1 | cut -d ' ' -f 1)/32")

    def switch_over(self) -> float:
        """Returns when the new primary began to accept writes, in seconds since 1970."""
        began = time.time()
        self.env.ssh(self.primary, f"{PATRONICTL} switchover --force --leader {self.primary} --candidate {self.replica}")
        return self._wait_for_promotion(began)

    def cut_power(self) -> float:
        """Like `switch_over`. The former primary stays off until `restore`."""
        began = time.time()
        self.env.power("off", self.primary)
        return self._wait_for_promotion(began)

    def restore(self) -> None:
        """Let the former primary become the replica."""
        promoted = self.replica
        self.env.power("on", self.primary)
        self.wait_until_healthy()
        assert self.primary == promoted

    def _wait_for_promotion(self, began: float) -> float:
        search = f"journalctl --quiet -u patroni -o short-unix --since @{began:.3f} --grep 'database system is ready to accept connections'"
        return float(wait_for(lambda: self.env.ssh(self.replica, search, check=False), f"{self.replica} is the primary").split()[0])
