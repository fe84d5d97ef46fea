"""Upgrades all servers but s1, and uses the history beside this server of the previous release."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from support.environment import Environment
from support.releases import Release
from support.waiting import wait_for

pytestmark = [pytest.mark.incremental, pytest.mark.usefixtures("_start_from_the_previous_release")]
APPLICATION = "/v1/applications/mixed"
CONFIG = f"{APPLICATION}/config/db"


def wait_until_the_old_server_serves(env: Environment, password: str | None) -> None:
    def served() -> str | None:
        status, answer = env.request("s1", "GET", f"{CONFIG}?reveal=true")
        return None if status == 404 else answer["properties"]["password"]

    wait_for(lambda: served() == password, f"s1 serves {password}")


def test_old_server_follows_a_deletion_and_an_undelete(env: Environment, previous: Release) -> None:
    env.run_playbook("site", "--limit", "m1,m2")
    assert env.server("s1")["version"] == previous.version != env.server("m1")["version"]
    env.api("m1", "PUT", APPLICATION, {"enabled": True, "users": ["user:root"], "fields": [{"name": "password", "masked": True}]})
    env.api("m1", "PUT", CONFIG, {"properties": {"password": "first"}})
    wait_until_the_old_server_serves(env, "first")
    env.api("m1", "DELETE", CONFIG)
    wait_until_the_old_server_serves(env, None)
    env.api("m1", "POST", f"{CONFIG}/undelete", {})
    wait_until_the_old_server_serves(env, "first")


def test_write_of_an_old_server_is_in_the_history(env: Environment) -> None:
    env.api("s1", "PUT", CONFIG, {"properties": {"password": "second"}})
    newest, first = env.api("m1", "GET", f"{CONFIG}/history")["versions"]
    assert (newest["version"], newest["state"], newest["written"]["server"]) == (2, "current", "s1")
    assert (first["state"], first["written"]["server"]) == ("kept", "m1")


def test_old_server_serves_a_generated_value_and_is_named_as_too_old_to_make_one(env: Environment, tmp_path: Path) -> None:
    task = {"holdfast.sso.application_config": {"application": "mixed", "name": "generated", "generate": ["password"]}}
    (tmp_path / "generate.yml").write_text(json.dumps([{"hosts": host, "gather_facts": False, "tasks": [task]} for host in ("m1", "s1")]))
    run = env.run_playbook(tmp_path / "generate.yml", check=False)
    assert (run.changed, "this server is too old to generate values" in run.text) == (1, True)
    assert len(env.api("s1", "GET", f"{APPLICATION}/config/generated?reveal=true")["properties"]["password"]) == 32
