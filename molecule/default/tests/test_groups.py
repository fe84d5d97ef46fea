"""Which groups of a process count, with the real systemd and the host's own accounts."""

from __future__ import annotations

from collections.abc import Iterator

import pytest
from support.environment import Environment
from support.hosts import as_user
from support.waiting import wait_for

READ = "ssoctl config get grouped main"
REFUSED = 3
# For each line in the pipe, a new child of this shell reads the configuration. The shell then writes the exit code to the file.
SHELL = f"while read -r _ <&3; do {READ} >/dev/null 2>&1; echo $? >>/run/hf-groups/$0.codes; done 3<>/run/hf-groups/$0"


@pytest.fixture(scope="module", autouse=True)
def application(env: Environment) -> Iterator[None]:
    """The group hf-readers may read a configuration. The user hf-bob is not a member."""
    env.ssh("sso1", "groupadd --system hf-readers && useradd --system --user-group hf-bob && install -d -o hf-bob /run/hf-groups")
    env.api("sso1", "PUT", "/v1/applications/grouped", {"enabled": True, "users": ["group:hf-readers"], "fields": [{"name": "host"}], "data_loss": "accept"})
    env.api("sso1", "PUT", "/v1/applications/grouped/config/main", {"properties": {"host": "example.com"}})
    yield
    env.api("sso1", "DELETE", "/v1/applications/grouped?with_data=true")
    env.ssh("sso1", "systemctl stop 'hf-shell-*' && userdel hf-bob && groupdel hf-readers && rm -r /run/hf-groups")


def read_in_unit(env: Environment, *properties: str) -> int:
    options = " ".join(f"--property={each}" for each in properties)
    return env.host("sso1").run(f"systemd-run --quiet --wait --pipe --collect {options} {READ}").rc


@pytest.mark.parametrize(
    ("properties", "code"),
    [
        ([], REFUSED),
        (["SupplementaryGroups='daemon hf-readers'"], 0),
        (["SupplementaryGroups=$(getent group hf-readers | cut -d: -f3)"], 0),
        (["Group=hf-readers"], 0),
    ],
)
def test_unit_has_the_groups_that_it_names(env: Environment, properties: list[str], code: int) -> None:
    assert read_in_unit(env, "User=hf-bob", *properties) == code


def test_dynamic_user_has_the_groups_of_its_unit(env: Environment) -> None:
    """Only with libnss-systemd does a dynamic user have a name."""
    env.ssh("sso1", "apt-get update -qq && apt-get install -qq libnss-systemd")
    assert read_in_unit(env, "DynamicUser=yes", "SupplementaryGroups=hf-readers") == 0
    assert read_in_unit(env, "DynamicUser=yes") == REFUSED


def test_removed_user_is_refused_unless_the_unit_names_the_group(env: Environment) -> None:
    """All three shells start while the user is a member, so all keep the group. A restart of ssod changes nothing."""
    shells = {
        "login": f"--scope {as_user('hf-bob')}",
        "service": "--uid=hf-bob",
        "named": "--uid=hf-bob --property=SupplementaryGroups=hf-readers",
    }
    env.ssh("sso1", "gpasswd --add hf-bob hf-readers")
    for name, options in shells.items():
        env.ssh("sso1", f"{as_user('hf-bob')} sh -c 'cd /run/hf-groups && mkfifo -m 666 {name} && touch {name}.codes'")
        env.ssh("sso1", f"setsid --fork systemd-run --quiet --unit=hf-shell-{name} {options} sh -c '{SHELL}' {name} >/dev/null 2>&1")

    def read(name: str) -> int:
        env.ssh("sso1", f"cd /run/hf-groups && truncate -s 0 {name}.codes && timeout 60 sh -c 'echo >{name}'")
        return int(wait_for(lambda: env.ssh("sso1", f"cat /run/hf-groups/{name}.codes"), f"the shell {name} has read"))

    def codes() -> dict[str, int]:
        return {name: read(name) for name in shells}

    wait_for(lambda: set(codes().values()) == {0}, "the member may read")
    env.ssh("sso1", "gpasswd --delete hf-bob hf-readers")
    wait_for(lambda: read("login") == REFUSED, "the removal takes effect")
    assert codes() == {"login": REFUSED, "service": REFUSED, "named": 0}
    env.ssh("sso1", "systemctl restart ssod")
    env.wait_until_healthy()
    assert codes() == {"login": REFUSED, "service": REFUSED, "named": 0}
