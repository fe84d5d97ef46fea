"""A master with its own PostgreSQL and a store of a given size, and what a piece of work costs there."""

from __future__ import annotations

import itertools
import json
import os
import shlex
import subprocess
import sys
import time
from collections.abc import Callable, Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from typing import NamedTuple

from holdfast import pid_of
from pki import Authority
from postgres import Postgres, running_postgres
from processes import family_cpu_seconds, peak_mb, reset_peak, running
from servers import IDENTITY, OWN_GROUP, OWN_USER, Server, make_ready
from snapshot_fixtures import with_snapshots
from store import FIELDS, write_file
from waiting import wait_for

# The usual size. Each application has a configuration and a delivery. `billing` has the configurations, and `people` the mappings.
APPLICATIONS, CONFIGS, MAPPINGS = 50, 500, 5000
CONFIG_STORE = {
    "enabled": True,
    "users": [OWN_GROUP, "certificate:client"],
    "fields": [{"name": "host"}, {"name": "password", "masked": True}],
}
INDIVIDUAL = {
    "type": "individual",
    "enabled": True,
    "users": [OWN_GROUP],
    "fields": [{"name": name, "masked": True} for name in FIELDS],
    "flags": {"tickets_allowed": True},
}
# The server has ended its background work when it uses less than this share of a core for this long.
QUIET_SHARE, QUIET_SECONDS = 0.03, 0.4
LIMIT_SECONDS = 900


class Cost(NamedTuple):
    """CPU seconds, and the highest resident memory."""

    program_seconds: float = 0.0
    program_mb: float = 0.0
    server_seconds: float = 0.0
    server_mb: float = 0.0
    database_seconds: float = 0.0

    @property
    def seconds(self) -> float:
        return self.program_seconds + self.server_seconds + self.database_seconds

    @property
    def mb(self) -> float:
        return self.program_mb + self.server_mb

    def __str__(self) -> str:
        return "program {:.2f} s, {:.0f} MB, ssod {:.2f} s, {:.0f} MB, PostgreSQL {:.2f} s".format(*self)


class Site:
    """`collections` has the release that runs here. `scale` is the size, as a multiple of the usual one."""

    def __init__(self, root: Path, postgres: Postgres, collections: Path, scale: int) -> None:
        self.root, self.scale, self._postgres = root, scale, postgres
        self.url = postgres.url()
        self.server = Server(root, Authority(), "m1", self.url)
        self.server.environment = {
            "PYTHONPATH": str(collections / "ansible_collections/holdfast/sso/daemon/src"),
            "PYTHONDONTWRITEBYTECODE": "",  # a host has compiled modules
            "ANSIBLE_COLLECTIONS_PATH": str(collections),
        }
        self._uses = 0

    def fill_in(self, text: str) -> str:
        """Replace the placeholders of an item. `{n}` is a number that changes with each measurement."""
        values = {"n": self._uses, "socket": self.server.socket, "url": self.url, "user": OWN_USER, "root": self.root}
        for name, value in values.items():
            text = text.replace(f"{{{name}}}", str(value))
        return text

    def _environment(self, more: Mapping[str, str] | None = None) -> dict[str, str]:
        return {**os.environ, **self.server.environment, **(more or {})}

    def run(self, *command: str, variables: Mapping[str, str] | None = None) -> Cost:
        """Its output goes to the file `output`. GNU time measures it, because a child of Python inherits its peak of memory."""
        figures, output = self.root / "time", self.root / "output"
        with (self.root / "new-output").open("wb") as stream:
            done = subprocess.run(
                ["time", "--format=%U %S %M", f"--output={figures}", *command],
                cwd=self.root,
                env=self._environment(variables),
                stdin=subprocess.DEVNULL,
                stdout=stream,
                stderr=subprocess.PIPE,
                text=True,
                check=False,
            )
        Path(stream.name).replace(output)
        assert done.returncode == 0, f"{shlex.join(command)}: {done.stderr}{output.read_text()[-2000:]}"
        user, system, kibibytes = map(float, figures.read_text().split())
        return Cost(user + system, kibibytes * 1024 / 1e6)

    def ssoctl(self, line: str) -> Cost:
        """`deliver` runs as a client, and all other commands use the socket."""
        words = shlex.split(self.fill_in(line))
        if words[0] == "deliver":
            return self.run(sys.executable, "-m", "ssod.cli", *words, variables=self._client_variables)
        return self.run(sys.executable, "-m", "ssod.cli", "--socket", self.server.socket, *words)

    def play(self, task: Mapping[str, object]) -> Cost:
        """Run a playbook with one task on this machine."""
        variables = {"ansible_python_interpreter": sys.executable, "ansible_pipelining": True, "sso_lookup_socket": "{socket}"}
        play = {"hosts": "localhost", "gather_facts": False, "vars": variables, "tasks": [task]}
        (self.root / "play.yml").write_text(self.fill_in(json.dumps([play])))
        return self.run(str(Path(sys.executable).with_name("ansible-playbook")), "play.yml", variables={"HOLDFAST_MOCK": "1"})

    @property
    def _client_variables(self) -> dict[str, str]:
        return {"SSOD_CLIENT_CONFIG": str(self.root / "client.toml")}

    @contextmanager
    def delivery_service(self) -> Iterator[subprocess.Popen[bytes]]:
        """Start it without files and state, and wait until it has delivered everything."""
        for path in (self.root / "delivered").iterdir():
            path.unlink()
        command = [sys.executable, "-m", "ssod.cli", "deliver", "--file", "plan.json"]
        with running(command, cwd=self.root, env=self._environment(self._client_variables), stderr=subprocess.DEVNULL) as process:

            def has_delivered() -> bool:
                assert process.poll() is None, "the delivery service has ended"
                state = json.loads(path.read_text()) if (path := self.root / "delivered/state.json").exists() else None
                return bool(state and not state["is_busy"] and all(each["versions"] for each in state["deliveries"].values()))

            wait_for(has_delivered, "all files are delivered", LIMIT_SECONDS)
            yield process

    def start_deliveries(self) -> Cost:
        with self.delivery_service() as process:
            return Cost(family_cpu_seconds(process.pid), peak_mb(process.pid))

    def start_server(self) -> Cost:
        self.server.start_until_ready()
        return Cost()

    def enable_snapshots(self) -> None:
        """The server makes one at its start, and others only on request."""
        if "[snapshots]" not in self.server.config.read_text():
            with_snapshots("interval = 86400")(self.server)
            self.server.stop()
            self.server.start_until_ready()
            self.ssoctl("snapshot create")

    def _server_seconds(self) -> float:
        return family_cpu_seconds(pid_of(self.server)) if self.server.process else 0.0

    def _wait_until_quiet(self) -> None:
        def is_quiet() -> bool:
            before = self._server_seconds()
            time.sleep(QUIET_SECONDS)  # the period of the measurement
            return self._server_seconds() - before < QUIET_SHARE * QUIET_SECONDS

        wait_for(is_quiet, "the server is idle", LIMIT_SECONDS)

    def measure(self, prepare: Callable[[Site], object], work: Callable[[Site], Cost]) -> Cost:
        """The cost of `work`, with all that the server does afterwards, such as the update of its local copy."""
        self._uses += 1
        prepare(self)
        self._wait_until_quiet()
        if self.server.process:
            reset_peak(pid_of(self.server))
        database = self._postgres.process_ids()[0]
        server_before, database_before = self._server_seconds(), family_cpu_seconds(database)
        cost = work(self)
        self._wait_until_quiet()
        return cost._replace(
            server_seconds=self._server_seconds() - server_before,
            server_mb=peak_mb(pid_of(self.server)),
            database_seconds=family_cpu_seconds(database) - database_before,
        )

    def fill(self) -> None:
        self.ssoctl("database migrate --database {url}")
        (self.root / "backup.age").write_bytes(make_ready(self.server.start_until_ready()))
        applications = [f"app{number}" for number in range(APPLICATIONS * self.scale)]
        for name in ("billing", *applications):
            self.server.ok("PUT", f"/v1/applications/{name}", CONFIG_STORE)
        self.server.ok("PUT", "/v1/applications/people", INDIVIDUAL)
        configs = [f"billing/config/c{number}" for number in range(CONFIGS * self.scale)]
        with ThreadPoolExecutor(8) as threads:
            paths = [*configs, *(f"{name}/config/db" for name in applications)]
            list(threads.map(self._put_config, paths, itertools.cycle(["20d", *["300d"] * 9])))
        self._write_files(applications)
        self.ssoctl("mapping load people mappings.csv")
        self.ssoctl("mapping put people {user} --external-id own --credentials own.json")
        self._postgres.execute("VACUUM ANALYZE", self.url.partition("@/")[2].partition("?")[0])

    def _put_config(self, path: str, expires: str) -> None:
        """`Server.ok` would refuse the answer of an earlier release."""
        body = {"properties": {"host": "db.example.com", "password": os.urandom(16).hex()}, "expires": {"password": expires}}
        headers = {"Content-Type": "application/json"}
        response, answer = self.server.exchange("PUT", f"/v1/applications/{path}", json.dumps(body).encode(), headers)
        assert response.status == 200, answer

    def _write_files(self, applications: list[str]) -> None:
        server, delivered = self.server, self.root / "delivered"
        delivered.mkdir()
        write_file(self.root / "mappings.csv", MAPPINGS * self.scale)
        certificate, key = server.authority.issue(self.root, "client", ssod=False)
        deliveries = [
            {
                "name": name,
                "dest": f"{delivered}/{name}",
                "template": [f"@sso({name}/db/password)"],
                "owner": OWN_USER.partition(":")[2],
            }
            for name in applications
        ]
        plan = {"revision": "1", "state_directory": str(delivered), "runtime_directory": str(delivered), "deliveries": deliveries}
        plan["metrics_file"] = str(self.root / "metrics.prom")
        stores = "".join(
            f'<application name="old{name}"><flags configStoreApp="yes"/><field ordinal="0" label="Host">h</field></application>'
            for name in applications
        )
        files = {
            "client.toml": f'certificate = "{certificate}"\nkey = "{key}"\nca = "{server.ca}"\n'
            f'servers = [{{name = "m1", address = "{server.address}"}}]\n',
            "plan.json": json.dumps(plan),
            "original.xml": f"<SSO>{stores}</SSO>",
            "identity": str(IDENTITY),
            "own.json": json.dumps(dict.fromkeys(FIELDS, "own")),
            "value": "a value",
            "app.conf.j2": "@sso(billing/c1/password)",
        }
        for name, text in files.items():
            (self.root / name).touch(0o600)
            (self.root / name).write_text(text)


@contextmanager
def empty_site(root: Path, collections: Path, scale: int) -> Iterator[Site]:
    root.mkdir()
    with running_postgres() as postgres:
        site = Site(root, postgres, collections, scale)
        try:
            yield site
        finally:
            site.server.stop()
