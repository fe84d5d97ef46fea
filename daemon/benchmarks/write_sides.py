"""Starts the installations that writes.py compares: in memory, or highly available on a synced disk. All have an audit log."""

from __future__ import annotations

import contextlib
import csv
import json
import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

import openbao
import psycopg
from databases import create_schema
from openbao import OpenBao
from pki import Authority
from postgres import SUPERUSER, Postgres
from processes import running
from servers import OWN_GROUP, Fleet, UnixConnection, free_port, wait_for

FIELDS = [f"field{number}" for number in range(10)]
COMMANDS = 8
# A bulk load has this many accounts, each with these secrets.
LOADED_ACCOUNTS, LOADED_FIELDS = 2000, ("password", "pin")
# A side goes on working after its answers, which must not slow the next one (seconds).
SETTLE_SECONDS = 0.5
CACHE = Path(__file__).parents[2] / ".cache" / "benchmarks"


@dataclass(frozen=True)
class Side:
    """One installation under test: its servers, and how to send them requests.

    The first server takes the writes. `path` ends before the name of a secret. `commands` read the secret `0-0`. `load_command`
    loads a file of accounts. It is empty if the side has no bulk load.
    """

    sockets: Sequence[str]
    headers: dict[str, str]
    path: str
    write_method: str
    values_member: str
    read_query: str
    commands: dict[str, list[str]]
    variables: dict[str, str]
    load_command: Sequence[str] = ()

    def write(self, names: Sequence[str], connections: int, fields: Sequence[str] = FIELDS) -> float:
        bodies = (json.dumps({self.values_member: {field: os.urandom(32).hex() for field in fields}}) for _ in names)
        requests = [(self.write_method, self.path + name, body) for name, body in zip(names, bodies, strict=True)]
        return self._rate(self.sockets[0], requests, connections)

    def load(self, prefix: str) -> float:
        """Store new accounts in the quickest way that this side offers: from a file, or else with 8 writers."""
        names = [f"{prefix}-account{number}" for number in range(LOADED_ACCOUNTS)]
        if not self.load_command:
            return self.write(names, 8, LOADED_FIELDS)
        with tempfile.NamedTemporaryFile("w", suffix=".csv") as file:
            rows = ([f"user:u{name}", name, *(os.urandom(32).hex() for _ in LOADED_FIELDS)] for name in names)
            csv.writer(file).writerows([["principal", "external_id", *LOADED_FIELDS], *rows])
            file.flush()
            started = time.perf_counter()
            subprocess.run([*self.load_command, file.name], env=os.environ | self.variables, check=True, capture_output=True)
            seconds = time.perf_counter() - started
        time.sleep(SETTLE_SECONDS)  # the servers still copy the data, which must not slow the next side
        return len(names) / seconds

    def read(self, names: Sequence[str], server: int = 0) -> float:
        return self._rate(self.sockets[server], [("GET", self.path + name + self.read_query, None) for name in names], 1)

    def run(self, command: str) -> float:
        """Return how many times a second this command runs.

        A first run compiles the modules, as the installation does on a host.
        """
        variables = {name: each for name, each in os.environ.items() if name != "PYTHONDONTWRITEBYTECODE"} | self.variables
        subprocess.run(self.commands[command], env=variables, check=True, capture_output=True)
        started = time.perf_counter()
        for _ in range(COMMANDS):
            subprocess.run(self.commands[command], env=variables, check=True, capture_output=True)
        return COMMANDS / (time.perf_counter() - started)

    def _rate(self, socket: str, requests: Sequence[tuple[str, str, str | None]], connections: int) -> float:
        def send(first: int) -> None:
            with contextlib.closing(UnixConnection(socket)) as connection:
                for method, path, body in requests[first::connections]:
                    connection.request(method, path, body, {"Content-Type": "application/json", **self.headers})
                    response = connection.getresponse()
                    content = response.read()
                    assert response.status == 200, (path, response.status, content)

        started = time.perf_counter()
        with ThreadPoolExecutor(connections) as pool:
            list(pool.map(send, range(connections)))
        seconds = time.perf_counter() - started
        time.sleep(SETTLE_SECONDS)  # neither side says when it is idle
        return len(requests) / seconds


def start_replicated_postgres(stack: contextlib.ExitStack, root: Path) -> Postgres:
    """Start a primary with a synchronous replica, both on the disk of `root`, and return the primary."""
    primary = Postgres(durable_in=root)
    stack.callback(primary.remove)
    primary.start()
    replica = Postgres(of=primary, durable_in=root)
    stack.callback(replica.remove)
    replica.start()
    primary.execute("ALTER SYSTEM SET synchronous_standby_names = '*'")
    primary.execute("SELECT pg_reload_conf()")
    with psycopg.connect(host=str(primary.directory), user=SUPERUSER, dbname="postgres", autocommit=True) as connection:
        query = "SELECT sync_state, current_setting('fsync') FROM pg_stat_replication"
        wait_for(lambda: connection.execute(query).fetchall() == [("sync", "on")], "the replica is synchronous")
    return primary


def start_holdfast(stack: contextlib.ExitStack, root: Path, postgres: Postgres, *names: str) -> Side:
    create_schema(url := postgres.url())
    fleet = Fleet(root, Authority(), url)
    stack.callback(fleet.stop)
    fleet.add(*names)
    fleet.make_ready()
    fields = [{"name": name, "masked": True} for name in FIELDS]
    fleet.servers[0].ok("PUT", "/v1/applications/store", {"enabled": True, "users": [OWN_GROUP], "fields": fields})
    loaded_fields = [{"name": name, "masked": True} for name in LOADED_FIELDS]
    accounts = {"type": "individual", "enabled": True, "users": [OWN_GROUP], "fields": loaded_fields}
    fleet.servers[0].ok("PUT", "/v1/applications/accounts", accounts)
    ssoctl = str(Path(sys.executable).with_name("ssoctl"))
    return Side(
        sockets=[each.socket for each in fleet.servers],
        headers={},
        path="/v1/applications/store/config/",
        write_method="PUT",
        values_member="properties",
        read_query="?reveal=true",
        commands={
            "get": [ssoctl, "config", "get", "store", "0-0", "--reveal", "--json"],
            "exec": [ssoctl, "exec", "store", "0-0", "--", "true"],
        },
        variables={"SSOD_SOCKET": fleet.servers[0].socket},
        load_command=[ssoctl, "mapping", "load", "accounts"],
    )


def _works(call: Callable[[], object]) -> bool:
    with contextlib.suppress(AssertionError, OSError):
        call()
        return True
    return False


def _start_node(stack: contextlib.ExitStack, directory: Path, storage: str) -> tuple[OpenBao, str]:
    """Start one OpenBao node, and return it, still sealed, with its address. It may use all CPUs, because PostgreSQL may too."""
    directory.mkdir(parents=True)
    address, cluster = f"127.0.0.1:{free_port()}", f"127.0.0.1:{free_port()}"
    settings = {
        "storage": json.loads(storage.replace("DIRECTORY", str(directory)).replace("NODE", directory.name)),
        "listener": [
            {"tcp": {"address": address, "cluster_address": cluster, "tls_disable": True}},
            {"unix": {"address": f"{directory}/socket"}},
        ],
        "audit": [{"type": "file", "path": "log", "options": {"file_path": f"{directory}/audit"}}],
        "api_addr": f"http://{address}",
        "cluster_addr": f"https://{cluster}",
    }
    (directory / "bao.json").write_text(json.dumps(settings))
    log = stack.enter_context((directory / "log").open("wb"))
    command = [str(openbao.fetch(CACHE)), "server", f"-config={directory}/bao.json"]
    node = OpenBao(stack.enter_context(running(command, stdout=log, stderr=log)).pid, f"{directory}/socket", "")
    wait_for(lambda: _works(lambda: node.call("GET", "/v1/sys/seal-status")), "OpenBao listens")
    return node, f"http://{address}"


def start_openbao(stack: contextlib.ExitStack, root: Path, count: int, postgres: Postgres | None = None) -> Side:
    """Start `count` OpenBao nodes that store their data in `postgres`, or else in raft.

    The token has only the rights of a policy.
    """
    storage: dict[str, object] = {"raft": {"path": "DIRECTORY", "node_id": "NODE"}}
    if postgres is not None:
        postgres.execute("CREATE DATABASE bao")
        url = f"postgres://{SUPERUSER}@/bao?host={postgres.directory}&sslmode=disable"
        storage = {"postgresql": {"connection_url": url, "ha_enabled": "true"}}
    first, address = _start_node(stack, root / "0", json.dumps(storage))
    keys = first.call("PUT", "/v1/sys/init", {"secret_shares": 1, "secret_threshold": 1})
    bao, sockets = OpenBao(first.pid, first.socket, keys["root_token"]), [first.socket]
    bao.call("PUT", "/v1/sys/unseal", {"key": keys["keys"][0]})
    wait_for(lambda: _works(lambda: bao.call("GET", "/v1/sys/health")), "OpenBao is active")
    for number in range(1, count):
        node, _ = _start_node(stack, root / str(number), json.dumps(storage))
        if postgres is None:
            node.call("POST", "/v1/sys/storage/raft/join", {"leader_api_addr": address})
        node.call("PUT", "/v1/sys/unseal", {"key": keys["keys"][0]})
        sockets.append(node.socket)

    def count_voters() -> int:
        return sum(each["voter"] for each in bao.call("GET", "/v1/sys/storage/raft/configuration")["data"]["config"]["servers"])

    wait_for(lambda: postgres is not None or count_voters() == count, "all nodes vote", 90)
    bao.call("POST", "/v1/sys/mounts/kv", {"type": "kv", "options": {"version": "2"}})
    wait_for(lambda: _works(lambda: bao.call("POST", "/v1/kv/data/first", {"data": {"a": "b"}})), "the engine is ready")
    bao.call("PUT", "/v1/sys/policies/acl/kv", {"policy": 'path "kv/*" { capabilities = ["create", "read", "update"] }'})
    token = bao.call("POST", "/v1/auth/token/create", {"policies": ["kv"]})["auth"]["client_token"]
    assert b"auth/token/create" in (root / "0/audit").read_bytes(), "OpenBao writes no audit log"
    return Side(
        sockets=sockets,
        headers={"X-Vault-Token": token},
        path="/v1/kv/data/",
        write_method="POST",
        values_member="data",
        read_query="",
        commands={name: [str(openbao.fetch(CACHE)), "kv", "get", "-format=json", "kv/0-0"] for name in ("get", "exec")},
        variables={"BAO_ADDR": f"unix://{bao.socket}", "BAO_TOKEN": token},
    )
