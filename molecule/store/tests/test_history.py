"""Undoes changes with the modules history and history_info. Each change runs in check mode, for real, and once more."""

from __future__ import annotations

import json
import secrets
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from support.environment import Environment

FIELDS = [{"name": "host"}, {"name": "password", "masked": True}]


class Application:
    """An application with a new name, so that its versions begin at 1."""

    def __init__(self, env: Environment, values: dict[str, str]) -> None:
        self._env, self._values = env, values
        self.name = f"undo-{secrets.token_hex(4)}"

    def api(self, method: str, path: str = "", body: object = None) -> Any:
        return self._env.api("m2", method, f"/v1/applications/{self.name}{path}", body)

    def define(self, **definition: Any) -> None:
        self.api("PUT", "", {"enabled": True, "users": ["user:root"], "fields": FIELDS} | definition)

    def write(self, config: str, host: str, password: str = "password") -> None:
        self.api("PUT", f"/config/{config}", {"properties": {"host": host, "password": self._values[password]}})

    def changes(self) -> Any:
        return self._env.api("m2", "GET", f"/v1/changes?application={self.name}")["changes"]

    def play(self, *options: str, **variables: Any) -> Any:
        file = self._env.state / "history.json"
        extra = json.dumps(variables | {"result_file": str(file)})
        run = self._env.run_playbook(Path(__file__).parents[1] / "history.yml", "-vvv", "--diff", "-e", extra, *options)
        assert [name for name, value in self._values.items() if value in run.output] == []
        return json.loads(file.read_text(encoding="utf-8"))

    def change_once(self, **options: Any) -> Any:
        """Check mode predicts the result and changes nothing. Nor does a second run."""
        change, before = options | {"application": self.name}, self.changes()
        predicted = self.play("--check", change=change)
        assert self.changes() == before
        result = self.play(change=change)
        after = self.changes()
        assert result == predicted | ({key: result[key] for key in ("msg", "next")} if result["failed"] else {})
        again = self.play(change=change)
        assert (result["changed"], again["changed"], again["failed"]) == (True, False, result["failed"])
        assert self.changes() == after != before
        return result


@pytest.fixture
def app(env: Environment, values: dict[str, str]) -> Iterator[Application]:
    application = Application(env, values)
    yield application
    application.api("DELETE", "?with_data=true")


def test_configuration_is_read_rolled_back_and_destroyed(app: Application, values: dict[str, str]) -> None:
    """With two versions, the rollback pushes its own source out of the history."""
    app.define(history={"versions": 2})
    app.write("db", "right")
    app.write("db", "wrong", "alice")
    entry = {"application": app.name, "config": "db"}
    changes, versions, old = app.play(queries=[{"application": app.name, "since": app.changes()[1]["time"]}, entry, entry | {"version": 1}])
    assert [(each["version"], each["caller"], each["server"]) for each in changes["changes"]] == [(2, "user:root", "m2"), (1, "user:root", "m2")]
    assert [(each["version"], each["state"]) for each in versions["versions"]] == [(2, "current"), (1, "kept")]
    assert (old["config"]["properties"], old["config"]["masked"]) == ({"host": "right"}, ["password"])

    result = app.change_once(config="db", state="rolled_back", to_version=1)
    assert result["diff"]["after"]["changes"] == ["configuration db is rolled back to version 1: host, password"]
    assert app.api("GET", "/config/db?reveal=true")["properties"] == {"host": "right", "password": values["password"]}
    assert app.change_once(config="db", state="destroyed", versions=[2])["changes"] == ["version 2 of db is destroyed"]


def test_mapping_and_application_are_undeleted(env: Environment, app: Application, values: dict[str, str]) -> None:
    app.define(type="individual", users=["user:daemon"])
    app.api("PUT", "/mappings/user:daemon", {"external_id": "R", "credentials": {"host": "h", "password": values["alice"]}})
    for deleted, options in (("/mappings/user:daemon", {"principal": "user:daemon"}), ("?with_data=true", {})):
        app.api("DELETE", deleted)
        app.change_once(state="undeleted", **options)
        assert env.api("m2", "GET", f"/v1/applications/{app.name}/credentials", user="daemon")["credentials"]["password"] == values["alice"]


def test_application_rollback_brings_back_what_it_can_and_fails_with_the_rest(app: Application, values: dict[str, str]) -> None:
    app.define()
    for config in ("db", "gone"):
        app.write(config, "right")
    time = app.changes()[0]["time"]
    for config in ("db", "gone", "stray"):
        app.write(config, "wrong")
    app.api("POST", "/config/gone/destroy", {"versions": [1]})
    app.define(fields=FIELDS[:1], data_loss="accept")
    result = app.change_once(state="rolled_back", to_time=time)
    assert [each.partition(":")[0] for each in result["conditions"]] == ["configuration gone"]
    assert [each["name"] for each in app.api("GET", "/config")["configs"]] == ["db", "gone"]
    assert app.api("GET", "/config/db?reveal=true")["properties"] == {"host": "right", "password": values["password"]}
