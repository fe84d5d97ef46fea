"""Rows that somebody adds, changes or puts back give nothing, are reported, and never become valid by an ordinary write.

All edits are made at once, in one environment for each database engine.
"""

from __future__ import annotations

import base64
import json
import os
import re
import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import NamedTuple

import data_edits
import forked
import pytest
from edited_database import ENGINES, PASSWORD, Scene, copy_database, reported_rows, rotate, running_scene
from pki import Authority
from row_edits import CASES, MALLORY, App, Edit
from servers import IDENTITY, Fleet, Server, back_up
from units import ask
from waiting import wait_for

pytestmark = pytest.mark.medium

LASTING = [name for name, case in CASES.items() if not case.needs_memory]
# Only the server that has deleted a row is certain to know that. The others learn it from an announcement.
UNKNOWN_TO_S1 = {"deleted_configuration", "deleted_mapping"}
FORGED = [name for name, case in CASES.items() if case.action != "restore"]


class Edited(NamedTuple):
    """`worked` and `reported` are by server, from just after the edits."""

    scene: Scene
    edits: dict[str, Edit]
    worked: dict[str, list[str]]
    reported: dict[str, dict[str, str]]

    def working(self, server: Server, names: list[str]) -> list[str]:
        return [name for name in names if self.edits[name].works(server)]


@pytest.fixture(scope="module", params=ENGINES)
def edited(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory, authority: Authority) -> Iterator[Edited]:
    with running_scene(request, tmp_path_factory.mktemp("edited"), authority, request.param) as scene:
        edited = Edited(scene, {name: case.prepare(scene) for name, case in CASES.items()}, {}, {})
        scene.settle()
        for server in scene.fleet.servers:
            assert (edited.working(server, list(CASES)), reported_rows(server)) == ([], {})
        with scene.editing() as sql:
            for edit in edited.edits.values():
                edit.apply(sql)
        for server in scene.fleet.servers:
            edited.worked[server.name] = edited.working(server, list(CASES))
            edited.reported[server.name] = reported_rows(server)
        yield edited


def servers_that_notice(name: str) -> list[str]:
    return ["m1"] if name in UNKNOWN_TO_S1 else ["m1", "s1"]


@pytest.mark.parametrize("name", CASES)
def test_edit_gives_nothing(edited: Edited, name: str) -> None:
    """test_database_limits.py shows that the same edit works after an adoption."""
    assert [server for server in servers_that_notice(name) if name in edited.worked[server]] == []


@pytest.mark.parametrize("name", CASES)
def test_edit_is_reported_by_each_server(edited: Edited, name: str) -> None:
    causes = {"withdrawn", "outdated"} if CASES[name].action == "restore" else {"unsigned", "altered"}
    row = edited.edits[name].row
    assert {edited.reported[server].get(row) for server in servers_that_notice(name)} <= causes


def test_status_and_metrics_report_the_edits_without_names(edited: Edited) -> None:
    for server in edited.scene.fleet.servers:
        status = server.ok("GET", "/v1/status")
        assert status["rights"]["rejected"] > 0
        assert status["rights"]["sentence"] in status["server"]["sentence"]
        metrics = server.exchange("GET", "/metrics")[1].decode()
        assert re.search(r"^ssod_rows_rejected [1-9]", metrics, re.MULTILINE)
        assert "mallory" not in json.dumps(status) + metrics


@pytest.mark.needs("root", "control groups")
def test_unit_loads_no_edited_grant(edited: Edited) -> None:
    for name in [name for name in FORGED if CASES[name].table == "unit_credential"]:
        unit = edited.edits[name].row.split()[1].removesuffix("/id")
        loaded = [ask(server.credentials_socket, unit, "id") for server in edited.scene.fleet.servers]
        assert loaded == [None, None], name
    data_edits.grant(App(edited.scene), "genuine.service")
    assert ask(edited.scene.m1.credentials_socket, "genuine.service", "id") == PASSWORD.encode()


def test_edits_stay_void_after_a_restart(edited: Edited) -> None:
    edited.scene.restart()
    assert [edited.working(server, LASTING) for server in edited.scene.fleet.servers] == [[], []]


def test_edits_are_void_on_a_server_that_joins_later(edited: Edited) -> None:
    fleet = edited.scene.fleet
    fleet.add("s3")
    s3 = fleet.servers.pop()
    s3.enrol(through=edited.scene.m1)
    try:
        s3.start_until_ready()
        wait_for(lambda: s3.status()["can_encrypt"], "s3 can encrypt")
        assert edited.working(s3, LASTING) == []
    finally:
        s3.stop()
        edited.scene.m1.ok("DELETE", "/v1/servers/s3")


def test_recovery_makes_no_forged_row_valid(
    edited: Edited, request: pytest.FixtureRequest, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The recovery renames mallory, and so writes the rows again."""
    scene = edited.scene
    genuine = App(scene, users=[MALLORY]).reveals()
    backup, identity = tmp_path / "secret.age", tmp_path / "identity"
    backup.write_bytes(back_up(scene.m1))
    identity.write_text(f"{IDENTITY}\n")
    identity.chmod(0o600)
    recovered = Fleet(tmp_path, scene.fleet.authority, copy_database(request, scene.fleet.url, tmp_path))
    words = ["database", "recover", str(backup), "--database", recovered.url, "--identity-file", str(identity), "--principals", "-"]
    done = forked.run(
        [sys.executable, "-m", "ssod.cli", *words], json.dumps({MALLORY: "certificate:eve"}).encode(), dict(os.environ)
    )
    assert done.returncode == 0, done.stderr
    monkeypatch.setitem(scene.renamed, "mallory", "eve")
    recovered.add("m1")
    m1 = recovered["m1"]
    try:
        m1.start()
        m1.ok("POST", "/v1/secret/restore", {"backup": base64.b64encode(backup.read_bytes()).decode(), "identity": str(IDENTITY)})
        m1.enrol()
        m1.ok("POST", "/v1/master/activate", {})
        assert genuine(m1)
        assert edited.working(m1, FORGED) == []
    finally:
        recovered.stop()


def rotate_and_prune(scene: Scene, _: list[App]) -> None:
    rotate(scene)
    assert scene.m1.ok("POST", "/v1/secret/prune", {"days": 0, "count": 0})["pruned"]


def repair(scene: Scene, _: list[App]) -> None:
    scene.m1.ok("POST", "/v1/master/repair", {})


def keep_the_edited_rows(scene: Scene, _: list[App]) -> None:
    scene.decide("keep")


def add_role_members(scene: Scene, _: list[App]) -> None:
    """Like `ssoctl role add`."""
    for each in scene.m1.ok("GET", "/v1/roles")["roles"]:
        scene.m1.ok("PUT", f"/v1/roles/{each['role']}", {"members": [*each["members"], "group:new"]})


def change_one_field_of_configurations(scene: Scene, applications: list[App]) -> None:
    for app in applications:
        assert scene.m1.call("PATCH", f"/v1/secret/data/{app.name}/in", {"data": {"host": "new"}})[0] >= 400


def change_mappings_without_their_credentials(scene: Scene, applications: list[App]) -> None:
    for app in applications:
        assert scene.call(scene.m1, "mallory", "PUT", f"{app.path}/mapping", {"enabled": True})[0] >= 400
        for principal, mapping in app.mappings.items():
            body = {"external_id": mapping["external_id"], "position": mapping.get("position", 0)}
            status, answer = scene.m1.call("PUT", f"{app.path}/mappings/{principal}", body)
            # A forged mapping may have the account.
            assert status == 200 or answer["type"].endswith((":row-not-trusted", ":external-id-taken"))


def add_a_user_to_applications(scene: Scene, applications: list[App]) -> None:
    """Read each application, and write it back with one more user."""
    for app in applications:
        shown = scene.m1.ok("GET", app.path)
        kept = {name: shown[name] for name in ("description", "contact", "administrators", "fields")}
        status, _ = scene.m1.call("PUT", app.path, kept | {"users": [*shown["users"], "group:new"]})
        assert status == (422 if shown["type"] == "host_group" else 200)


def write_applications_without_optional_settings(scene: Scene, applications: list[App]) -> None:
    """A request may leave them out, and then they keep their value."""
    optional = {"type", "flags", "history"}
    for app in [each for each in applications if not each.is_deleted]:
        scene.m1.call("PUT", app.path, {name: value for name, value in app.settings.items() if name not in optional})


# Each write, and how the names of the tables that it writes begin. Later writes replace more of the edited rows.
WRITES = {
    rotate_and_prune: "",
    repair: "",
    keep_the_edited_rows: "",
    add_role_members: "role_member",
    change_one_field_of_configurations: "config",
    change_mappings_without_their_credentials: "mapping",
    add_a_user_to_applications: "application",
    write_applications_without_optional_settings: "application",
}


@pytest.mark.parametrize("write", WRITES)
def test_ordinary_write_makes_no_edit_valid(edited: Edited, write: Callable[[Scene, list[App]], None]) -> None:
    scene, names = edited.scene, [name for name in LASTING if CASES[name].table.startswith(WRITES[write])]
    keys = {edited.edits[name].row.split()[1].partition("/")[0] for name in names}
    write(scene, [app for app in scene.applications if app.name in keys])
    scene.settle()
    assert edited.working(scene.m1, names) == []
