"""The fixtures of the scenario servers."""

from __future__ import annotations

import shlex
from collections.abc import Callable, Iterator

import pytest
from support.environment import Environment
from support.probes import SLOW_PERIOD, Recording, running_probes

PERMANENT_SERVERS = ["m1", "s1"]  # the servers that no test removes


@pytest.fixture(scope="session")
def steady_recording(env: Environment) -> Iterator[Recording]:
    """The requests of probes on the servers that stay. They begin after the upgrades, which restart every server."""
    env.wait_until_healthy(PERMANENT_SERVERS)
    with running_probes(env, PERMANENT_SERVERS, SLOW_PERIOD) as probes:
        yield probes.record()


@pytest.fixture
def unrestarted_servers(env: Environment, steady_recording: Recording) -> Iterator[list[str]]:
    """Checks that the test restarts none of the listed servers. A test that stops one removes it from the list."""

    def process(host: str) -> str:
        return env.ssh(host, "systemctl show ssod -p MainPID -p ActiveEnterTimestampMonotonic", check=False)

    hosts = list(env.servers)
    before = {host: process(host) for host in hosts}
    yield hosts
    assert [host for host in hosts if process(host) != before[host]] == [], "these servers were restarted"


@pytest.fixture
def request_keyring(env: Environment) -> Callable[..., str]:
    """A function that asks the server `at` for the keyring, with the certificate in a directory of the host `by`. It returns the status
    and the problem.
    """

    def ask(at: str, by: str, directory: str, path: str = "/v1/peer/keyring") -> str:
        program = (
            f"import http.client, json, ssl; c = ssl.create_default_context(cafile='{directory}/ca.pem');"
            f"c.load_cert_chain('{directory}/server.pem', '{directory}/server.key'); c.check_hostname = False;"
            f"k = http.client.HTTPSConnection('{env.address(at)}', 7443, context=c, timeout=30);"
            f"k.request('GET', '{path}'); r = k.getresponse(); print(r.status, json.loads(r.read() or b'{{}}').get('type'))"
        )
        return env.ssh(by, f"python3 -c {shlex.quote(program)} 2>&1", check=False).strip()

    return ask
