"""Measures 1,000 simulated clients on two servers with PostgreSQL, and the memory of one real `ssoctl deliver`.

Each simulated client has its own certificate and connection, and sends the requests of deliveries/follower.py. It writes no file.
"""

from __future__ import annotations

import argparse
import asyncio
import json
import os
import re
import resource
import signal
import ssl
import sys
import time
from pathlib import Path

import uvloop
from figures import Figure, Limit, log, single_figure
from processes import cpu_seconds, resident_mb, running

REPOSITORY = Path(__file__).resolve().parents[2]
sys.path.append(str(REPOSITORY / "daemon" / "tests" / "support"))

import on_postgres  # noqa: E402
from databases import create_schema  # noqa: E402
from holdfast import pid_of  # noqa: E402
from pki import Authority  # noqa: E402
from postgres import Postgres  # noqa: E402
from servers import FIELDS, OWN_GROUP, Fleet, Server, client_context, wait_for  # noqa: E402

from ssod.deliveries.follower import LONG_POLL_SECONDS, watch_request  # noqa: E402

CONFIG = "/v1/applications/app/config/db"
ROUNDS = 7


class SimulatedClient:
    def __init__(self, context: ssl.SSLContext, servers: list[Server]) -> None:
        self._context = context
        self._servers = servers
        self.server: Server | None = None
        self.version, self.received_at = 0, 0.0

    async def run(self) -> None:
        for server in self._servers:
            reader, writer = await asyncio.open_connection("127.0.0.1", server.port, ssl=self._context, server_hostname=server.name)

            async def get(target: str, reader: asyncio.StreamReader = reader, writer: asyncio.StreamWriter = writer) -> dict:
                writer.write(f"GET {target} HTTP/1.1\r\nHost: ssod\r\n\r\n".encode())
                head = (await reader.readuntil(b"\r\n\r\n")).decode()
                length = re.search(r"(?im)^content-length: *(\d+)", head)
                assert length and head.split()[1] == "200", head
                return json.loads(await reader.readexactly(int(length[1])))

            try:
                answer = await get(watch_request("app", None).target) | {"lost": True}
                while True:
                    if answer["lost"] or answer["changes"]:
                        self.version = (await get(f"{CONFIG}?reveal=true"))["version"]
                        self.server, self.received_at = server, time.monotonic()
                    answer = await get(watch_request("app", answer["cursor"]).target)
            except (EOFError, OSError):
                writer.close()


class Crowd:
    def __init__(self, clients: list[SimulatedClient]) -> None:
        self._clients = clients
        self._tasks = [asyncio.create_task(each.run()) for each in clients]

    async def wait_for(self, version: int, server: Server | None = None) -> float:
        """When the last client has got this version, from this server if one is given."""
        async with asyncio.timeout(120):
            while not all(each.version >= version and server in (None, each.server) for each in self._clients):
                for task in self._tasks:
                    assert not task.done(), f"a client has ended: {task.exception()!r}"
                await asyncio.sleep(0.05)  # between two checks
        return max(each.received_at for each in self._clients)


def put(server: Server) -> int:
    return int(server.ok("PUT", CONFIG, {"properties": {"password": os.urandom(16).hex()}})["version"])


async def measure_crowd(m1: Server, s1: Server, contexts: list[ssl.SSLContext]) -> list[Figure]:
    version = put(m1)
    crowd = Crowd([SimulatedClient(context, [m1] if number % 2 else [s1, m1]) for number, context in enumerate(contexts)])
    await crowd.wait_for(version)
    delays = []
    for _ in range(ROUNDS):
        began = time.monotonic()
        version = await asyncio.to_thread(put, m1)
        delays.append(await crowd.wait_for(version) - began)
    log("idle")
    before = [cpu_seconds(pid_of(each)) for each in (m1, s1)]
    await asyncio.sleep(2 * LONG_POLL_SECONDS)  # the measured time
    idle = max(
        100 * (cpu_seconds(pid_of(each)) - cpu) / (2 * LONG_POLL_SECONDS) for each, cpu in zip((m1, s1), before, strict=True)
    )
    killed = time.monotonic()
    s1.send(signal.SIGKILL)
    moved, local = asyncio.create_task(crowd.wait_for(version, m1)), []
    while not moved.done():
        began = time.monotonic()
        local.append(((await asyncio.to_thread(m1.exchange, "GET", f"{CONFIG}?reveal=true"))[0].status, time.monotonic() - began))
    return [
        single_figure(f"a change reaches {len(contexts):,} clients", "s", delays, Limit(below=2)),
        single_figure("CPU of the busier server, with idle clients", "% of a core", [idle], Limit(below=2)),
        single_figure("the clients of a killed server are on the other", "s", [moved.result() - killed], Limit(below=15)),
        single_figure("local requests that fail meanwhile", "", [sum(status != 200 for status, _ in local)], Limit(below=1)),
        single_figure("the slowest local request meanwhile", "s", [max(seconds for _, seconds in local)]),
    ]


def measure_memory(root: Path, server: Server, files: tuple[Path, Path]) -> Figure:
    config, plan, dest = root / "client.toml", root / "deliveries.json", root / "app.conf"
    config.write_text(
        f'certificate = "{files[0]}"\nkey = "{files[1]}"\nca = "{server.ca}"\n'
        f'[[servers]]\nname = "{server.name}"\naddress = "{server.address}"\n'
    )
    delivery = {"name": "app.conf", "template": ["@sso(app/db/password)"], "dest": str(dest), "owner": str(os.getuid())}
    paths = {"state_directory": str(root), "runtime_directory": str(root), "metrics_file": str(root / "deliver.prom")}
    plan.write_text(json.dumps({"revision": "", **paths, "deliveries": [delivery]}))
    command = [sys.executable, "-m", "ssod.cli", "deliver", "--file", str(plan)]
    with running(command, env=os.environ | {"SSOD_CLIENT_CONFIG": str(config)}) as service:
        for _ in range(ROUNDS):
            before = dest.read_text() if dest.exists() else ""
            put(server)
            wait_for(lambda before=before: dest.exists() and dest.read_text() != before, "the file has changed")
        return single_figure("resident memory of ssoctl deliver", "MB", [resident_mb(service.pid)], Limit(below=60))


def measure(root: Path, postgres: Postgres, count: int) -> list[Figure]:
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    url = postgres.url()
    create_schema(url)
    fleet, names = Fleet(root, Authority(), url), [f"web{number}" for number in range(count)]
    try:
        fleet.add("m1", "s1")
        fleet.make_ready()
        m1, s1 = fleet.servers
        users = [OWN_GROUP, *(f"certificate:{name}" for name in names)]
        m1.ok("PUT", "/v1/applications/app", {"enabled": True, "users": users, "fields": FIELDS})
        files = [fleet.authority.issue(root, name, ssod=False) for name in names]
        memory = measure_memory(root, m1, files[0])
        return [*uvloop.run(measure_crowd(m1, s1, [client_context(m1.ca, each) for each in files])), memory]
    finally:
        fleet.stop()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--quick", action="store_true", help="a tenth of the clients")
    parser.add_argument("--report", type=Path, default=REPOSITORY / "reports" / "benchmark-clients.json")
    options, postgres = parser.parse_args(), Postgres()
    count = 100 if options.quick else 1000
    return on_postgres.run(postgres, lambda root: measure(root, postgres, count), options.report, quick=options.quick)


if __name__ == "__main__":
    sys.exit(main())
