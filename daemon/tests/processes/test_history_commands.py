"""`ssoctl` undoes mistakes on a real ssod."""

from __future__ import annotations

import json
import sqlite3
import uuid
from collections.abc import Callable
from contextlib import closing
from pathlib import Path

import pytest
from api_requests import CANARY
from servers import Fleet, Server
from ssoctl_app import App, create_app
from waiting import wait_for

RIGHT = {"host": "db1", "password": CANARY}


@pytest.fixture(scope="module")
def m1(shared_fleet: Callable[..., Fleet]) -> Server:
    return shared_fleet("m1")["m1"]


@pytest.fixture
def app(m1: Server) -> App:
    return create_app(m1)


def test_one_command_brings_back_an_overwritten_password(app: App) -> None:
    app.write("mistyped")
    assert CANARY in app.ssoctl("config get APP prod --version 1 --reveal")[0]
    assert "(masked)" in app.ssoctl("config get APP prod --version 1")[0]
    assert "version 1 would be brought back as a new version" in app.ssoctl("config rollback APP prod --dry-run")[0]
    assert app.ssoctl("config rollback APP prod") == ("APP/prod: version 1 is brought back as version 3; changed: password\n", "")
    assert app.values() == RIGHT
    assert json.loads(app.ssoctl("config rollback APP prod --to 2 --json")[0])["restored"] == 2
    assert "rollback to version 1: password" in app.ssoctl("config history APP prod")[0]


def test_get_tells_vanished_values_from_an_empty_configuration(app: App) -> None:
    app.write("other", "emptied")
    app.call("PUT", "/config/emptied", {"properties": {}})
    assert "APP/emptied has no values" in app.ssoctl("config get APP emptied")[1]
    app.server.stop()  # it has the values in its cache
    with closing(sqlite3.connect(app.server.root.parent / "sso.db")) as connection, connection:
        connection.execute("DELETE FROM config_value WHERE application = ?", [app.name])
    app.server.start()
    wait_for(lambda: app.server.status()["mastership"] == "active", "m1 is the master again")
    assert "the database has lost its last change" in app.ssoctl("config get APP prod", 1)[1]
    app.server.ok("POST", "/v1/master/repair", {"newer_rows": "keep"})
    assert "version 1 was written with host, password" in app.ssoctl("config get APP prod", 1)[1]


def test_set_keeps_the_other_fields(app: App) -> None:
    app.ssoctl("config put APP prod --set host=db2")
    assert app.values() == RIGHT | {"host": "db2"}


@pytest.mark.parametrize("delete", ["config delete APP prod", "application delete APP --with-data"])
def test_deletion_names_the_units_and_the_command_that_undoes_it(app: App, delete: str) -> None:
    app.write("other", "test")
    app.call("PUT", "/unit-credentials/job.service/" + app.name, {"config": "prod", "field": "password"})
    app.call("PUT", "/unit-credentials/other.service/" + app.name, {"config": "test", "field": "password"})
    for option, code in (("--dry-run", 0), ("", 2)):
        told = app.ssoctl(f"{delete} {option}", code)[1]
        assert "job.service loads APP/prod/password" in told
        assert ("other.service" in told) == delete.startswith("application")
    out, _ = app.ssoctl(f"{delete} --yes")
    assert "for 30 days" in out
    app.ssoctl(out.split("`")[1].removeprefix("ssoctl "))
    assert app.values() == RIGHT


@pytest.mark.parametrize("limits", [{"versions": 0}, {"days": 0}])
def test_deletion_says_lost_if_the_history_keeps_nothing(app: App, limits: dict[str, int]) -> None:
    app.define(history=limits)
    assert "no deleted entries" in app.ssoctl("application show APP")[0]
    assert "its values are lost" in app.ssoctl("config delete APP prod --yes")[0]
    app.ssoctl("config undelete APP prod", 4)


def test_destroy_needs_confirmation_and_leaves_no_old_copy(app: App) -> None:
    for password in ("second", CANARY, "fourth"):
        app.write(password)
    app.ssoctl("config destroy APP prod --version 2", 2)
    assert app.ssoctl("config destroy APP prod --version 2 --dry-run")[0] == "APP/prod: would destroy version 2\n"
    refusal = app.ssoctl("config destroy APP prod --version 1 --version 2 --yes", 1)[1]
    out, told = app.ssoctl(refusal.split("`")[1].removeprefix("ssoctl ") + " --yes")
    assert out == "APP/prod: destroyed versions 1, 2, 3\n"
    assert "older backups" in told
    assert "was destroyed" in app.ssoctl("config get APP prod --version 1", 4)[1]


def test_mappings_have_the_same_commands(m1: Server) -> None:
    app = App(m1, f"a{uuid.uuid4().hex}")
    app.define(type="group")
    for password in (CANARY, "mistyped"):
        app.call("PUT", "/mappings/group:a%20b", {"external_id": "A", "credentials": {"password": password}})
    assert "as version 3" in app.ssoctl("mapping rollback APP 'group:a b'")[0]
    out, _ = app.ssoctl("mapping delete APP 'group:a b' --yes")
    assert "version 3 is brought back" in app.ssoctl(out.split("`")[1].removeprefix("ssoctl "))[0]
    app.ssoctl("mapping destroy APP 'group:a b' --version 2 --yes")
    versions = json.loads(app.ssoctl("mapping history APP 'group:a b' --json")[0])["versions"]
    assert [each["state"] for each in versions] == ["current", "destroyed", "kept"]
    assert "also in version 3" in app.ssoctl("mapping destroy APP 'group:a b' --version 1 --yes")[1]


def test_script_removes_a_masked_field_only_with_yes(app: App, tmp_path: Path) -> None:
    (tmp_path / "host.json").write_text('{"host": "db2"}')
    (tmp_path / "password.json").write_text('{"password": "new"}')
    assert "required to remove password from APP/prod" in app.ssoctl(f"config put APP prod {tmp_path}/host.json", 2)[1]
    assert app.values() == RIGHT
    app.ssoctl(f"config put APP prod {tmp_path}/password.json")
    app.ssoctl(f"config put APP prod {tmp_path}/host.json --yes")
    assert app.values() == {"host": "db2"}


@pytest.mark.parametrize("command", ["mapping put APP group:a --credentials {}/host.json", "mapping load APP {}/hosts.csv"])
def test_script_removes_a_masked_credential_only_with_yes(m1: Server, tmp_path: Path, command: str) -> None:
    app = App(m1, f"a{uuid.uuid4().hex}")
    app.define(type="group")
    app.call("PUT", "/mappings/group:a", {"external_id": "A", "credentials": RIGHT})
    (tmp_path / "host.json").write_text('{"host": "db2"}')
    (tmp_path / "hosts.csv").write_text("principal,external_id,host\ngroup:a,A,db2\n")
    assert "required to remove password from" in app.ssoctl(command.format(tmp_path), 2)[1]
    assert m1.ok("GET", f"/v1/applications/{app.name}/mappings/group:a")["fields"] == ["host", "password"]
    app.ssoctl(f"{command.format(tmp_path)} --yes")
    assert m1.ok("GET", f"/v1/applications/{app.name}/mappings/group:a")["fields"] == ["host"]


@pytest.mark.parametrize(
    ("kind", "path", "member"), [("config_store", "config/prod", "properties"), ("group", "mappings/group:a", "credentials")]
)
def test_dry_run_names_a_replaced_password_that_would_come_back(m1: Server, kind: str, path: str, member: str) -> None:
    app = App(m1, f"a{uuid.uuid4().hex}")
    app.define(type=kind)

    def put(host: str, password: str, query: str = "") -> object:
        body = {member: {"host": host, "password": password}} | ({"external_id": "A"} if kind == "group" else {})
        return m1.ok("PUT", f"/v1/applications/{app.name}/{path}{query}", body)["former_values"]

    put("db1", "first")
    put("db2", "second")
    put("db3", "second")
    assert [put("db1", each, "?dry_run=true") for each in ("first", "second", "third")] == [["password"], [], []]
    app.call("DELETE", f"/{path}")
    assert [put("db1", each, "?dry_run=true") for each in ("first", "second", "third")] == [["password"], [], []]


def test_application_rollback_takes_a_time_from_changes_and_fails_if_it_skips(app: App) -> None:
    app.write("leaked", "test")
    time = app.ssoctl("changes APP --since 1h")[0].splitlines()[1].split()[0]
    for config in ("prod", "test", "new"):
        app.write("mistyped", config)
    app.call("POST", "/config/test/destroy", {"versions": [1]})
    plan = json.loads(app.ssoctl(f"application rollback APP --to {time} --dry-run --json", 1)[0])
    assert {each["name"]: each["action"] for each in plan["entries"]} == {"new": "delete", "prod": "rollback", "test": "skip"}
    assert "has no time zone" in app.ssoctl(f"application rollback APP --to {time.removesuffix('Z')}", 2)[1]
    assert app.values() != RIGHT
    lines = app.ssoctl(f"application rollback APP --to {time}", 1)[0].splitlines()
    assert (lines[0], lines[-1]) == (f"roll back application APP to {time}", "2 changes, 1 skipped")
    assert app.values() == RIGHT


def test_field_that_was_removed_is_generated_only_after_a_confirmation(app: App) -> None:
    app.call("PUT", "/config/prod", {"properties": {"host": "db1"}})
    assert "config rollback APP prod --to 1" in app.ssoctl("config put APP prod --generate password", 2)[1]
    assert app.values() == {"host": "db1"}
    app.ssoctl("config put APP prod --generate password --yes")
    assert "because they have a value" in app.ssoctl("config put APP prod --generate password")[0]
    app.ssoctl("config put APP new --generate password")
