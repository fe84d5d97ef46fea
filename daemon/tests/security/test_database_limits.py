"""What somebody with write access to the database can still do, although the servers check rights. SECURITY.md lists it."""

from __future__ import annotations

import os
import signal
import time
from collections.abc import Iterator
from pathlib import Path

import data_edits
import pyrage
import pytest
from edited_database import PASSWORD, Scene, rotate, running_scene, sql, wait_for_report
from environment_edits import Revoked
from pki import Authority
from row_edits import ANN, CASES, MALLORY, App, as_administrator, set_role
from servers import IDENTITY, OWN_USER, adopt_rights
from waiting import NOTIFIED, wait_for

from ssod.core.crypto.keyring import Keyring
from ssod.core.crypto.signature import Signature, seal_signature
from ssod.db.schema import metadata
from ssod.db.signing.tables import ROLE_MEMBERS

pytestmark = pytest.mark.medium


@pytest.fixture(scope="module")
def shared_scene(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory, authority: Authority) -> Iterator[Scene]:
    with running_scene(request, tmp_path_factory.mktemp("limits"), authority, "sqlite") as scene:
        yield scene


@pytest.fixture
def scene(shared_scene: Scene) -> Iterator[Scene]:
    yield shared_scene
    shared_scene.decide("discard")


@pytest.fixture
def own_scene(request: pytest.FixtureRequest, tmp_path: Path, authority: Authority) -> Iterator[Scene]:
    with running_scene(request, tmp_path, authority, "sqlite") as scene:
        yield scene


def test_database_shows_names_and_accounts_but_no_value_and_no_secret(scene: Scene) -> None:
    app = App(scene, "individual")
    app.put_mapping(ANN, external_id="account-of-ann")
    content = repr([scene.rows(table) for table in metadata.tables])
    assert all(name in content for name in (app.name, ANN, "account-of-ann"))
    keyring = Keyring.from_document(pyrage.decrypt(scene.fleet.backup, [IDENTITY]))
    assert PASSWORD not in content
    assert repr(keyring.current.secret.reveal())[2:-1] not in content


def test_deleted_value_and_deleted_right_are_refused_and_hold_their_applications(scene: Scene) -> None:
    app = App(scene, users=[MALLORY])
    app.put_config("in", host="h", password=PASSWORD)
    set_role(scene, "sso_administrator", "deleted", is_member=True)
    role = as_administrator(scene, "deleted", lambda sql: sql.delete("role_member", principal="certificate:deleted"))
    with scene.editing() as database:
        database.delete("config_value", application=app.name, field="password")
        role.apply(database)
    assert scene.m1.refused("GET", f"{app.path}/config/in?reveal=true")["type"] == "row-not-trusted"
    assert not role.works(scene.m1)
    wait_for(lambda: scene.m1.ok("GET", "/v1/status")["held"] == ["", app.name], "the roles and the application are held")


@pytest.mark.parametrize("is_deleted", [True, False], ids=["deleted", "moved"])
def test_next_mapping_applies_if_the_first_one_is_moved_but_not_if_it_is_deleted(scene: Scene, is_deleted: bool) -> None:
    app = data_edits.two_mappings(scene)
    gets_second = app.shows("credentials", caller=None)
    assert not gets_second(scene.m1)
    with scene.editing() as database:
        database.update("mapping", {"application": app.name, "principal": OWN_USER}, position=3)
        for table in ("mapping_value", "mapping") if is_deleted else ():
            database.delete(table, application=app.name, principal=OWN_USER)
    assert gets_second(scene.m1) != is_deleted


def test_single_use_ticket_works_again_if_its_row_is_deleted(scene: Scene) -> None:
    app = App(scene, "individual", flags={"tickets_allowed": True, "tickets_single_use": True})
    app.put_mapping(ANN)
    body = {"ticket": scene.call(scene.m1, "ann", "POST", f"{app.path}/tickets", {})[1]["ticket"], "sender": ANN}
    scene.m1.ok("POST", f"{app.path}/tickets/redeem", body)
    assert scene.m1.refused("POST", f"{app.path}/tickets/redeem", body)["type"] == "ticket-rejected"
    with scene.editing() as database:
        database.delete("redeemed_ticket")
    assert scene.m1.ok("POST", f"{app.path}/tickets/redeem", body)["credentials"] == {"password": PASSWORD}


def test_right_that_is_hidden_during_its_removal_does_not_come_back(scene: Scene) -> None:
    set_role(scene, "sso_administrator", "hidden", is_member=True)
    old = scene.rows("role_member", principal="certificate:hidden")
    edit = as_administrator(scene, "hidden", lambda sql: sql.put_back(old))
    with scene.editing() as database:
        database.delete("role_member", principal="certificate:hidden")
    set_role(scene, "sso_administrator", "hidden", is_member=False)
    with scene.editing() as database:
        edit.apply(database)
    assert not edit.works(scene.m1)


@pytest.mark.slow
def test_certificate_that_is_hidden_during_the_removal_of_its_server_is_not_revoked(own_scene: Scene) -> None:
    s1 = own_scene.s1
    s1.stop()
    with sql(own_scene.fleet.url) as database:
        database.delete("certificate", name="s1")
    assert own_scene.m1.ok("DELETE", "/v1/servers/s1") == {"revoked": []}
    assert own_scene.m1.call("GET", "/v1/peer/keyring", files=s1.files)[0] == 403
    own_scene.m1.ok("PUT", "/v1/servers/s1", {"address": s1.address})
    assert own_scene.m1.call("GET", "/v1/peer/keyring", files=s1.files)[0] == 200


def test_older_settings_do_not_come_back_and_are_reported(scene: Scene) -> None:
    app = App(scene, "individual", flags={"ticket_timeout": 3600})
    old = app.rows()
    app.put(flags={"ticket_timeout": 10})
    with scene.editing() as database:
        database.put_back(old)
    shown = scene.m1.ok("GET", app.path)
    assert (shown["enabled"], shown["flags"]["ticket_timeout"], wait_for_report(scene.m1, app.row)) == (True, 10, "outdated")


def test_older_values_and_mappings_are_refused_after_a_restart_too(scene: Scene) -> None:
    edits = {name: case.prepare(scene) for name, case in CASES.items() if case.needs_memory}
    with scene.editing() as database:
        for edit in edits.values():
            edit.apply(database)
    scene.restart([scene.s1])
    assert [name for name, edit in edits.items() if edit.works(scene.s1)] == []
    assert [name for name, edit in edits.items() if edit.works(scene.m1)] == []


def test_value_of_a_removed_field_is_refused_although_its_signature_is_valid(scene: Scene) -> None:
    app = App(scene, users=[MALLORY])
    old = scene.rows("config_value", application=app.name)
    app.put(fields=[{"name": "host"}], data_loss="accept")
    assert not app.reveals()(scene.m1)
    with scene.editing() as database:
        database.put_back(old)
    assert not app.reveals()(scene.m1)


@pytest.mark.slow
def test_withdrawn_right_comes_back_if_all_ledgers_are_lost(own_scene: Scene) -> None:
    edit = CASES["former_administrator"].prepare(own_scene)
    with own_scene.editing() as database:
        edit.apply(database)
    own_scene.fleet.stop()
    for server in own_scene.fleet.servers:
        (server.root / "ledger.json").unlink()
    own_scene.restart()
    assert edit.works(own_scene.m1)


def test_false_revocation_locks_a_program_out_and_is_reported(scene: Scene) -> None:
    program = Revoked(scene)
    program.cancel()
    with scene.editing() as database:
        database.update("certificate", program.key, revoked_at="2026-01-01 00:00:00.000000")
    assert scene.call(scene.m1, program.name, "GET", "/v1/status")[0] == 403
    assert wait_for_report(scene.m1, f"certificate {program.key['key']}/1") == "unsigned"


@pytest.mark.slow
def test_false_record_of_a_backup_allows_a_secret_without_one(own_scene: Scene) -> None:
    m1 = own_scene.m1
    new = m1.ok("POST", "/v1/secret/rotation/prepare", {})["next_key_id"]
    m1.refused("POST", "/v1/secret/rotation/switch", {})
    with own_scene.editing() as database:
        database.update(
            "next_key", {}, sha256="0" * 64, verified_at="2026-01-01 00:00:00.000000", place="x", protection="passphrase"
        )
    m1.ok("POST", "/v1/secret/rotation/switch", {})
    assert (m1.status()["key_id"], m1.status()["can_encrypt"]) == (new, True)


def forged_role_works(scene: Scene, name: str) -> bool:
    """Add a role that is signed with the first master secret."""
    stolen = Keyring.from_document(pyrage.decrypt(scene.fleet.backup, [IDENTITY]))
    row = {"role": "sso_administrator", "principal": f"certificate:{name}"}
    signature = Signature(time.time_ns() // 1000, ROLE_MEMBERS.hash_content(row))
    sealed = seal_signature(stolen, ROLE_MEMBERS.row_id(row), signature, os.urandom)
    edit = as_administrator(scene, name, lambda database: database.insert("role_member", **row, signature=sealed))
    with scene.editing() as database:
        edit.apply(database)
    return edit.works(scene.m1)


@pytest.mark.slow
def test_retired_secret_signs_rows_until_it_is_pruned(own_scene: Scene) -> None:
    rotate(own_scene)
    assert forged_role_works(own_scene, "early")
    assert own_scene.m1.ok("POST", "/v1/secret/prune", {"days": 0, "count": 0})["pruned"]
    assert not forged_role_works(own_scene, "late")
    assert own_scene.call(own_scene.m1, "early", "GET", "/v1/secret")[0] == 200, "the prune has re-encrypted its signature"


@pytest.mark.slow
def test_pruned_secret_signs_no_row_although_the_database_keeps_listing_it(own_scene: Scene) -> None:
    rotate(own_scene)
    with own_scene.editing() as database:
        database.run("CREATE TRIGGER keep BEFORE DELETE ON master_key BEGIN SELECT RAISE(IGNORE); END")
    (pruned,) = own_scene.m1.ok("POST", "/v1/secret/prune", {"days": 0, "count": 0})["pruned"]
    assert pruned in own_scene.m1.status()["held_key_ids"]
    assert not forged_role_works(own_scene, "late")


def test_adoption_signs_a_forged_row(own_scene: Scene) -> None:
    """This also shows that each edit would work if the servers accepted its row."""
    edits = {name: case.prepare(own_scene) for name, case in CASES.items()}
    own_scene.settle()
    with own_scene.editing() as database:
        for edit in edits.values():
            edit.apply(database)
    own_scene.fleet.stop()
    for server in own_scene.fleet.servers:  # otherwise, they would hand in the genuine rows
        for copy in server.root.rglob("local-copy-*"):
            copy.unlink()
    with sql(own_scene.fleet.url) as database:
        for table in ("lost_change", "latest_change"):
            database.run(f"DELETE FROM {table}")  # noqa: S608  our own names
    own_scene.restart()
    adopt_rights(own_scene.m1)
    own_scene.settle()
    assert [name for name, edit in edits.items() if not edit.works(own_scene.m1)] == []


def test_withdrawal_reaches_a_server_that_gets_no_announcement(scene: Scene) -> None:
    """While s1 is frozen, the row is put back, and so is the counter by which SQLite announces changes."""
    app = App(scene, users=[ANN, MALLORY])
    scene.settle()
    scene.show_everywhere(app.reveals())
    old = app.rows()
    with sql(scene.fleet.url) as database:
        counter = database.value("PRAGMA user_version")
        database.run("UPDATE environment SET one = 1")  # with this lock, s1 cannot freeze in the middle of a write
        scene.s1.send(signal.SIGSTOP)
    try:
        app.put(users=[ANN])
        with sql(scene.fleet.url) as database:
            database.put_back(old)
            database.run(f"PRAGMA user_version = {counter}")
    finally:
        scene.s1.send(signal.SIGCONT)
    wait_for(lambda: not app.reveals()(scene.s1), "s1 refuses the former user", NOTIFIED)
