"""The fixtures of the scenario store. The values are created for each run, and must not appear in any output."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from support.environment import Environment, Run
from support.leaks import LeakSearch
from support.people import EVERYBODY, Person, random_value
from support.waiting import wait_for


@pytest.fixture(scope="session")
def values(leak_search: LeakSearch) -> dict[str, str]:
    generated = {name: random_value() for name in ("password", "alice", "program")}
    leak_search.secrets |= {f"the value of {name}": value.encode() for name, value in generated.items()}
    return generated


@pytest.fixture(scope="session")
def apply_store(env: Environment) -> Callable[..., Run]:
    """Creates the Unix users. Returns a function that runs store.yml with some values and options."""
    users = " ".join(f"hf-{name}" for name in EVERYBODY)
    for host in env.servers:
        env.ssh(host, f"for u in {users}; do id -u $u >/dev/null 2>&1 || useradd --system --user-group --create-home --shell /bin/sh $u; done")

    def run(values: dict[str, str], *options: str) -> Run:
        file = env.state / "values.json"
        file.write_text(json.dumps({"store_values": values, "store_host": "sftp.example.com"}))
        return env.run_playbook(Path(__file__).parents[1] / "store.yml", "-vvv", "--diff", "-e", f"@{file}", *options)

    return run


@pytest.fixture(scope="session")
def store(apply_store: Callable[..., Run], values: dict[str, str]) -> dict[str, str]:
    """The content of store.yml is stored. Returns its values."""
    apply_store(values)
    return values


@pytest.fixture
def empty_store(env: Environment) -> Callable[[], None]:
    """A function that deletes all applications and all members of roles."""

    def empty() -> None:
        for application in env.api("m1", "GET", "/v1/applications")["applications"]:
            env.api("m1", "DELETE", f"/v1/applications/{application['name']}?with_data=true")
        for role in env.api("m1", "GET", "/v1/roles")["roles"]:
            env.api("m1", "PUT", f"/v1/roles/{role['role']}", {"members": []})

    return empty


@pytest.fixture
def alice(env: Environment, store: dict[str, str]) -> Person:
    """A user of the applications."""
    return Person(env, "alice")


@pytest.fixture
def decrypts(alice: Person, store: dict[str, str]) -> Callable[[str], bool]:
    """A function that returns whether a server gives a user the right password."""

    def check(host: str) -> bool:
        response = alice.send(host, "GET", "/v1/applications/files/config/transfer?reveal=true")
        return response.status == 200 and response.body["properties"]["password"] == store["password"]

    return check


@pytest.fixture(scope="class")
def master_off(env: Environment, store: dict[str, str]) -> Iterator[None]:
    """The master has no power, and the other servers have noticed it."""
    assert env.master_and_standby()[0] == "m1"
    env.power("off", "m1")
    for host in ("m2", "s1"):
        assert env.api(host, "POST", "/v1/refresh", {})["server"]["state"] == "detached"
    yield
    env.boot("m1")
    wait_for(lambda: all(env.api(host, "POST", "/v1/refresh", {})["server"]["can_encrypt"] for host in ("m2", "s1")), "the master is back")
