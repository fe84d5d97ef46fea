"""Edits that concern a whole environment: the switch that disables SSO, revocations, an export, and a restore of the database."""

from __future__ import annotations

import base64
import re
from collections.abc import Iterator
from pathlib import Path

import data_edits
import pyrage
import pytest
from edited_database import (
    ENGINES,
    PASSWORD,
    PRIMARY_KEYS,
    UNKNOWN_SIGNATURE,
    Scene,
    copy_database,
    put_database_back,
    reported_rows,
    running_scene,
    sql,
    wait_for_report,
)
from environment_edits import LEDGER_EDITS, SWITCH_EDITS
from pki import Authority
from row_edits import ANN, CASES, MALLORY, NOWHERE, App, as_administrator, enrol, gets_keyring, set_role
from servers import OWN_GROUP, OWN_USER, Server, adopt_rights
from waiting import wait_for

pytestmark = pytest.mark.medium


@pytest.fixture(scope="module", params=ENGINES)
def scene(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory, authority: Authority) -> Iterator[Scene]:
    """A test must leave no rejected application, configuration or mapping."""
    with running_scene(request, tmp_path_factory.mktemp("environment"), authority, request.param) as scene:
        yield scene


@pytest.fixture
def own_scene(request: pytest.FixtureRequest, tmp_path: Path, authority: Authority) -> Iterator[Scene]:
    with running_scene(request, tmp_path, authority, request.param) as scene:
        yield scene


def rejected_tables(server: Server) -> set[str]:
    return set(re.findall(r"\d+ in (\w+)", server.ok("GET", "/v1/status")["rights"]["sentence"] or ""))


def test_sso_stays_disabled(scene: Scene) -> None:
    for name, case in SWITCH_EDITS.items():
        edit = case.prepare(scene)
        with scene.editing() as database:
            edit.apply(database)
        assert [edit.works(server) for server in scene.fleet.servers] == [False, False], name
        wait_for(lambda: "environment" in rejected_tables(scene.m1), f"m1 reports {name}")
        assert edit.row in reported_rows(scene.m1)
        scene.decide("keep")
        assert [edit.works(server) for server in scene.fleet.servers] == [False, False], name
        scene.m1.ok("PUT", "/v1/sso", {"enabled": True})
        scene.show_everywhere(edit.works)


def test_revocations_and_removals_stay_in_force(scene: Scene) -> None:
    edits = {name: case.prepare(scene) for name, case in LEDGER_EDITS.items()}
    scene.settle()
    with scene.editing() as database:
        for edit in edits.values():
            edit.apply(database)
    scene.restart()
    for server in scene.fleet.servers:
        assert [name for name, edit in edits.items() if edit.works(server)] == []
        lost = server.ok("GET", "/v1/status")["rollback"]["lost"]
        assert [name for name, edit in edits.items() if edit.row not in lost] == []
    scene.fleet.add("s3")
    without_ledger = scene.fleet.servers.pop()
    without_ledger.authority.issue(without_ledger.root, "s3", ssod=False)  # so the others give it no ledger
    try:
        without_ledger.start().ok("POST", "/v1/refresh", {})
        assert [name for name, edit in edits.items() if not edit.works(without_ledger)] == []
    finally:
        without_ledger.stop()
    assert scene.m1.ok("POST", "/v1/master/repair", {})["lost"] == []
    assert [name for name, edit in edits.items() if edit.works(scene.m1)] == []


@pytest.mark.parametrize("own_scene", ENGINES, indirect=True)
def test_new_server_row_and_new_role_row_give_no_keyring(own_scene: Scene) -> None:
    """The certificate is like that of the database's host. The local user has no role, and makes a backup for their own key."""
    m1, own_key = own_scene.m1, pyrage.x25519.Identity.generate()
    certificate = own_scene.fleet.authority.issue(own_scene.fleet.root, "db", ssod=False)
    with own_scene.editing() as database:
        database.insert("server", name="db", address=NOWHERE, may_become_master=False, enrolled_at="2026-01-01 00:00:00.000000")
        database.insert("role_member", role="sso_administrator", principal=OWN_USER)
    m1.config.write_text(m1.config.read_text().replace(OWN_GROUP, "group:others"))
    backup = {"recipients": [str(own_key.to_public())]}
    own_scene.restart([m1])
    assert m1.call("GET", "/v1/peer/keyring", files=certificate)[0] == 403
    assert m1.refused("POST", "/v1/secret/backup", backup)["type"] == "forbidden"
    assert reported_rows(m1) == {"server db": "unsigned", f"role_member sso_administrator/{OWN_USER}": "unsigned"}

    adopt_rights(own_scene.s1)  # with the role's signature, the same request works
    wait_for(lambda: m1.call("GET", "/v1/secret")[0] == 200, "m1 has read the adopted role")
    assert b"holdfast keyring" in pyrage.decrypt(base64.b64decode(m1.ok("POST", "/v1/secret/backup", backup)["backup"]), [own_key])


def test_row_that_names_an_unknown_secret_gives_nothing(scene: Scene) -> None:
    names = ["new_server", "new_administrator", "added_user", "new_grant", "old_ciphertext_of_a_configuration", "new_mapping"]
    first = len(scene.applications)
    edits = {name: CASES[name].prepare(scene) for name in names}
    with scene.editing() as database:
        for edit in edits.values():
            edit.apply(database)
            table, key = edit.row.split()
            database.update(table, dict(zip(PRIMARY_KEYS[table], key.split("/"), strict=True)), signature=UNKNOWN_SIGNATURE)
    assert [[name for name in names if edits[name].works(server)] for server in scene.fleet.servers] == [[], []]
    assert {edit.row for edit in edits.values()} <= reported_rows(scene.m1).keys()
    scene.decide("keep")
    for app in scene.applications[first:]:
        app.delete()


@pytest.mark.parametrize("own_scene", ENGINES[1:], indirect=True)
def test_signed_row_does_not_count_as_the_answer_to_another_question(own_scene: Scene) -> None:
    """Whoever runs the database decides which rows a query finds. Here, `=` takes two different names for equal."""
    accounts, _ = data_edits.accounts(own_scene)
    accounts.put_mapping(ANN)
    (fieldless, _), (own, _) = data_edits.accounts(own_scene, fields=[]), data_edits.accounts(own_scene, fields=[])
    own.put_mapping(MALLORY, external_id="root")
    reads = [accounts.shows("credentials"), fieldless.shows("credentials", "root")]
    with own_scene.editing() as database:
        pairs = f"('{ANN}', '{MALLORY}'), ('{own.name}', '{fieldless.name}'), ('{own.name}', 'absent')"
        database.run(
            f"CREATE FUNCTION alike(a varchar, b varchar) RETURNS bool RETURN a::text = b::text OR (a::text, b::text) IN ({pairs})"
        )
        database.run("CREATE OPERATOR = (LEFTARG = varchar, RIGHTARG = varchar, FUNCTION = alike)")
        for application in (accounts.name, fieldless.name):
            assert database.value(f"SELECT count(*) FROM mapping WHERE application = '{application}' AND principal = '{MALLORY}'")  # noqa: S608
    own_scene.restart([own_scene.m1])  # its connections have prepared their statements with the real operator
    assert [read(own_scene.m1) for read in reads] == [False, False]
    assert own_scene.m1.refused("GET", "/v1/applications/absent")["type"] == "application-not-found"


@pytest.mark.parametrize("own_scene", ["sqlite"], indirect=True)
def test_server_remembers_newer_values_although_the_id_of_the_environment_changes_and_returns(own_scene: Scene) -> None:
    """The ledger of the real environment has a repair, which must not count as a new one."""
    m1 = own_scene.m1
    m1.ok("POST", "/v1/master/repair", {})
    edit = CASES["older_configuration"].prepare(own_scene)
    for name in ("other", own_scene.rows("environment")[0][1]["id"]):
        with sql(own_scene.fleet.url) as database:
            database.update("environment", {}, id=name)
        m1.ok("POST", "/v1/refresh", {})
    wait_for(lambda: m1.status()["can_encrypt"], "m1 works again")
    with own_scene.editing() as database:
        edit.apply(database)
    assert not edit.works(m1)


def test_export_and_import_make_no_edit_valid(scene: Scene) -> None:
    """An export leaves out roles and grants that are rejected, and refuses other rejected rows."""
    edits = {name: case.prepare(scene) for name, case in CASES.items() if case.table in {"role_member", "unit_credential"}}
    with scene.editing() as database:
        for edit in edits.values():
            edit.apply(database)
    scene.decide("keep")
    export = scene.m1.ok("GET", "/v1/export")
    assert export.pop("next") is None
    scene.m1.ok("POST", "/v1/import?with_rights=true", export)
    scene.settle()
    assert [name for name, edit in edits.items() if edit.works(scene.m1)] == []
    for name in ("added_user", "former_user", "old_ciphertext_of_a_configuration", "mapping_with_another_account"):
        edit = CASES[name].prepare(scene)
        with scene.editing() as database:
            edit.apply(database)
        assert scene.m1.refused("GET", "/v1/export")["type"] in {"row-not-trusted", "database-rolled-back"}, name
        scene.decide("keep")
        scene.applications[-1].delete()
        scene.m1.ok("GET", "/v1/export")


def test_restored_database_brings_back_no_right_and_the_repair_accepts_only_its_values(
    scene: Scene, request: pytest.FixtureRequest, tmp_path: Path
) -> None:
    m1, app, standby = scene.m1, App(scene, users=[ANN, MALLORY]), enrol(scene)
    set_role(scene, "sso_administrator", "former", is_member=True)
    data_edits.grant(app, "job.service")
    rights = {
        "user": app.decrypts(),
        "role": as_administrator(scene, "former", lambda _: None).works,
        "grant": data_edits.as_granted(app, "job.service", lambda _: None).works,
        "server": gets_keyring(scene, standby),
    }
    old_password = app.shows("config/in?reveal=true", PASSWORD, "ann")

    def working(server: Server) -> list[str]:
        return [name for name, works in rights.items() if works(server)]

    scene.settle()
    assert working(scene.s1) == list(rights)
    copy_database(request, scene.fleet.url, tmp_path)
    app.put(users=[ANN])
    app.put_config("in", password="new")
    app.delete("/unit-credentials/job.service/id")
    set_role(scene, "sso_administrator", "former", is_member=False)
    m1.ok("DELETE", f"/v1/servers/{standby}")
    scene.settle()
    scene.show_everywhere(app.shows("config/in?reveal=true", "new", "ann"))

    put_database_back(request, scene.fleet.url, tmp_path)
    wait_for(lambda: all(each.ok("POST", "/v1/refresh", {})["database"]["reachable"] for each in scene.fleet.servers), "it is back")
    forged = CASES["new_administrator"].prepare(scene)
    rights["forged"] = forged.works
    with sql(scene.fleet.url) as database:
        forged.apply(database)
    for server in scene.fleet.servers:
        wait_for(
            lambda server=server: app.name in server.ok("POST", "/v1/refresh", {})["held"], f"{server.name} holds the application"
        )
        assert (working(server), old_password(server)) == ([], False)
        wait_for_report(server, forged.row)

    m1.ok("POST", "/v1/master/repair", {"newer_rows": "keep"})
    scene.show_everywhere(old_password)
    scene.settle()
    assert [working(server) for server in scene.fleet.servers] == [[], []]
    for server in scene.fleet.servers:
        wait_for(lambda server=server: rejected_tables(server).isdisjoint({"application", "config"}), "the reports have ended")
        assert "role_member" in rejected_tables(server)
