"""The previous release delivers values that a program misreads. The upgrade names them before it changes anything, and no file is lost."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path

import pytest
from support.environment import Environment
from support.releases import Release
from support.waiting import wait_for

pytestmark = [pytest.mark.incremental, pytest.mark.usefixtures("_start_from_the_previous_release")]
APPLICATION, PIN, PASSWORD = "/v1/applications/misread", "07766554433221", "canary$word1"
# s1 has its delivery from the inventory, and m1 from a task.
YAML_FILE, ENV_FILE = "/etc/misread/app.yml", "/etc/misread/app.env"


def store(env: Environment, pin: str) -> None:
    env.api("m1", "PUT", f"{APPLICATION}/config/db", {"properties": {"pin": pin, "password": PASSWORD}})


def write_task(path: Path, **options: str) -> Path:
    task = {"holdfast.sso.delivery": {"dest": ENV_FILE, **options}}
    path.write_text(json.dumps([{"hosts": "m1", "become": True, "gather_facts": False, "tasks": [task]}]))
    return path


def read_files(env: Environment) -> list[str]:
    return [env.ssh("s1", f"cat {YAML_FILE}"), env.ssh("m1", f"cat {ENV_FILE}")]


@pytest.fixture(scope="module")
def project(env: Environment, previous: Release, _start_from_the_previous_release: None, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    root = tmp_path_factory.mktemp("misread")
    fields = [{"name": name, "masked": True} for name in ("pin", "password")]
    env.api("m1", "PUT", APPLICATION, {"enabled": True, "users": ["certificate:m1", "certificate:s1"], "fields": fields})
    store(env, PIN)
    (root / "yaml.j2").write_text("pin:\n  @sso(misread/db/pin)\n")  # the previous release does not even warn of this
    (root / "env.j2").write_text('PASSWORD="@sso(misread/db/password|json)"\n')
    listed = [{"template": str(root / "yaml.j2"), "dest": YAML_FILE}]
    (root / "listed.json").write_text(json.dumps({"all": {"hosts": {"s1": {"sso_deliveries": listed}}}}))
    with env.using(inventories=[*env.inventories, root / "listed.json"]):
        with env.using(collections=previous.collections):
            env.run_playbook("site", "--limit", "s1")
            env.run_playbook(write_task(root / "task.yml", template=str(root / "env.j2")))
        yield root
        env.run_playbook(write_task(root / "absent.yml", state="absent"))
        env.run_playbook("site", "--limit", "s1", "-e", '{"sso_deliveries": []}')


@pytest.mark.usefixtures("project")
@pytest.mark.parametrize("option", ["--check", "-vvv"])
def test_upgrade_names_each_misread_value_with_its_escape_and_changes_nothing(env: Environment, option: str) -> None:
    run = env.run_failing_playbook("site", option)
    named = (
        f"s1: {YAML_FILE}: the value of misread/db/pin does not fit into line 2",
        "...|json",
        f"m1: {ENV_FILE}: the value of misread/db/password does not fit into line 1",
        "Use |env or |shell",
    )
    assert [text for text in named if text not in run.text] == []
    assert (run.changed, PIN in run.output, PASSWORD in run.output) == (0, False, False)
    assert read_files(env) == [f"pin:\n  {PIN}\n", f'PASSWORD="{PASSWORD}"\n']


def test_upgrade_passes_with_the_escapes(env: Environment, previous: Release, project: Path) -> None:
    (project / "yaml.j2").write_text('pin:\n  "@sso(misread/db/pin|json)"\n')
    (project / "env.j2").write_text("PIN=@sso(misread/db/pin)\nPASSWORD=@sso(misread/db/password|env)\n")
    env.run_playbook(project / "task.yml")
    env.run_playbook("site")
    assert env.server("m1")["version"] != previous.version
    assert read_files(env) == [f'pin:\n  "{PIN}"\n', f"PIN={PIN}\nPASSWORD='{PASSWORD}'\n"]


@pytest.mark.usefixtures("project")
def test_delivered_file_stays_if_a_later_value_is_refused(env: Environment) -> None:
    before = read_files(env)[1]
    store(env, "~root")
    wait_for(lambda: "may read its tilde" in env.ssh("m1", "ssoctl deliver status --json", check=False), "the value is refused")
    assert read_files(env)[1] == before
