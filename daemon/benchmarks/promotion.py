"""Measures promote_master.yml with few and with many servers: from its start until the last server is attached to the new master.

The masters and the database run on test hosts (tests/hosts/README.md), so this needs root. The other servers are simulated, but
they are all in the inventory.
"""

from __future__ import annotations

import json
import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives.serialization import load_pem_private_key
from figures import Figure, Limit, log, single_figure
from pki import Authority
from processes import running
from waiting import wait_for

sys.path.append(str(Path(__file__).resolve().parents[2] / "molecule" / "shared"))

from support.environment import Environment
from support.hosts import PROJECT, TESTHOSTS, HostError

NAME = "benchmark"
DATABASE, MASTERS = "db1", ("m1", "m2")
HOSTS = {
    "hosts": [
        {"name": DATABASE, "release": "trixie", "layers": ["postgresql"], "groups": ["sso_database"]},
        {"name": "m1", "release": "trixie", "groups": ["sso_servers", "sso_master"]},
        {"name": "m2", "release": "trixie", "groups": ["sso_servers", "sso_standbys"]},
    ]
}
MASTERS_PORT = 7443
# The port of the first simulated server. Each further one has the next port.
FIRST_PORT = 20000
LIMIT_SECONDS = 120.0
# The target: how much longer a promotion may take with many servers than with the fewest.
TARGET_SECONDS = 3.0


class EnvironmentCa(Authority):
    """The CA of an environment, read from its control node."""

    def __init__(self, directory: Path) -> None:
        self.key = load_pem_private_key((directory / "ca.key").read_bytes(), None)  # type: ignore[assignment]
        self.certificate = x509.load_pem_x509_certificate((directory / "ca.pem").read_bytes())


@contextmanager
def environment(inventory: Path) -> Iterator[Environment]:
    """Create two servers that can be the master, and their database. Remove them at the end."""
    try:
        with tempfile.NamedTemporaryFile("w", suffix=".json") as file:
            json.dump(HOSTS, file)
            file.flush()
            subprocess.run([str(TESTHOSTS), "up", NAME, "--spec", file.name], check=True, stdout=subprocess.DEVNULL)
        groups, variables = PROJECT / "inventories/standby/groups.yml", PROJECT / "tests/hosts/inventory/hosts.yml"
        found = Environment(NAME, groups, variables, inventory)
        found.run_playbook("site")
        yield found
    finally:
        subprocess.run([str(TESTHOSTS), "down", NAME], check=True, stdout=subprocess.DEVNULL)


class Followers:
    """Simulated servers: enrolled, in the inventory, and attached to the first master."""

    def __init__(self, env: Environment, root: Path, count: int) -> None:
        self._env = env
        self._directory = root / f"followers{count}"
        self._directory.mkdir()
        self.names = [f"more{number:04}" for number in range(count)]
        self._said = self._directory / "said"
        # This machine has the first address of the hosts' network.
        self._address = env.variables["m1"]["ansible_host"].rpartition(".")[0] + ".1"

    def enrol(self, inventory: Path) -> None:
        authority = EnvironmentCa(self._env.state / "control" / "pki")
        authority.write(self._directory / "ca.pem")
        for name in self.names:
            authority.issue(self._directory, name)
        hosts = {name: {"ansible_host": self._address} for name in self.names}
        inventory.write_text(json.dumps({"sso_servers": {"hosts": hosts}}))
        addresses = [f"{self._address}:{FIRST_PORT + number}" for number in range(len(self.names))]
        rows = "".join(f"{name}\t{address}\tf\t2026-01-01\n" for name, address in zip(self.names, addresses, strict=True))
        columns = "name, address, may_become_master, enrolled_at"
        statement = f"DELETE FROM server WHERE name LIKE 'more%'; COPY server ({columns}) FROM STDIN"  # noqa: S608
        psql = "runuser -u postgres -- psql -qAtv ON_ERROR_STOP=1 sso -c"
        self._env.ssh(DATABASE, f'{psql} "{statement}"', stdin=rows.encode())
        self._env.ssh(MASTERS[0], "ssoctl rights adopt --yes")
        # The Ansible role `database` lets each server of the inventory connect with its certificate. Allow the simulated ones too.
        self._env.ssh(DATABASE, f'echo "sso /^more ssod" >> "$({psql} "SHOW ident_file")" && {psql} "SELECT pg_reload_conf()"')
        wanted = len(self.names) + len(MASTERS)
        for master in MASTERS:
            wait_for(lambda: self._roster(master) == wanted, f"{master} knows {wanted} servers", LIMIT_SECONDS)  # noqa: B023  called at once

    def _roster(self, master: str) -> int:
        return len(json.loads(self._env.ssh(master, "ssoctl status --json"))["servers"])

    @contextmanager
    def attached(self, master: str) -> Iterator[None]:
        """Run the simulated servers, and wait until all follow this master."""
        masters = sorted(MASTERS, key=lambda name: name != master)
        addresses = [f"{name}={self._env.variables[name]['ansible_host']}:{MASTERS_PORT}" for name in masters]
        program = Path(__file__).with_name("followers.py")
        # Use OpenSSL's defaults, as the hosts do. This machine's openssl.cnf may set a key exchange that costs three times as much.
        command = ["env", f"OPENSSL_CONF={os.devnull}", sys.executable, str(program)]
        command += [str(self._directory), self._address, str(FIRST_PORT), self._database()]
        with self._said.open("wb") as said, running([*command, *addresses], stdout=said):
            self.last(master, 0.0)
            yield

    def _database(self) -> str:
        """The address of the SSO database, with the certificate of the first simulated server."""
        certificate = self._directory / f"{self.names[0]}.pem"
        files = f"sslrootcert={certificate.with_name('ca.pem')} sslcert={certificate} sslkey={certificate.with_suffix('.key')}"
        return f"host={self._env.variables[DATABASE]['ansible_host']} user=ssod dbname=sso sslmode=verify-full {files}"

    def last(self, master: str, since: float) -> float:
        """When the last simulated server attached to this master."""

        def moments() -> list[float]:
            # Leave out the last line, which may be incomplete.
            lines = map(str.split, self._said.read_text().rpartition("\n")[0].splitlines())
            return [float(moment) for _, name, moment in lines if name == master and float(moment) > since]

        wait_for(lambda: len(moments()) >= len(self.names), f"{len(self.names)} servers are attached to {master}", LIMIT_SECONDS)
        return max(moments())


def _promote(env: Environment, master: str, followers: Followers) -> tuple[float, float]:
    """The seconds until the last server is attached, and until the playbook has ended."""
    began = time.monotonic()
    run = env.run_playbook("promote_master", "-e", f"sso_new_master={master}")
    return followers.last(master, began) - began, run.seconds


def _logins(env: Environment) -> int:
    """The number of hosts to which a promotion logs in. These runs are not timed, because they use -vvv."""
    found = set()
    for master in reversed(MASTERS):
        run = env.run_playbook("promote_master", "-vvv", "-e", f"sso_new_master={master}")
        found |= {line.split(">")[0] for line in run.output.splitlines() if "ESTABLISH SSH CONNECTION" in line}
    return len(found)


def measure(root: Path, sizes: list[int], rounds: int) -> list[Figure]:
    """For each number of servers, promote one master and then the other, `rounds` times."""
    inventory = root / "more.json"
    inventory.write_text('{"sso_servers": {}}')
    figures: list[Figure] = []
    fewest = None
    log("two masters and a database are made")
    try:
        with environment(inventory) as env:
            for size in sorted(sizes):
                followers = Followers(env, root, size)
                followers.enrol(inventory)
                with followers.attached(MASTERS[0]):
                    found = [_promote(env, master, followers) for _ in range(rounds) for master in reversed(MASTERS)]
                    logins = _logins(env)
                attached, whole = zip(*found, strict=True)
                target = Limit(below=fewest + TARGET_SECONDS) if fewest is not None else None
                figures += [
                    single_figure(f"promotion with {size:,} simulated servers, until the last is attached", "s", attached, target),
                    single_figure("", "s, whole playbook", whole),
                    single_figure("", "hosts that Ansible logs in to", [logins]),
                ]
                fewest = fewest if fewest is not None else figures[-3].ours.median
    except (HostError, subprocess.CalledProcessError) as error:
        raise AssertionError(f"promotion could not be measured: {error}") from error
    return figures
