"""`ssoctl import --replace` makes entries equal to those of an export. It loses no data, and does not lock the caller out."""

from __future__ import annotations

import json
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import forked
import pytest
from servers import OWN_GROUP, OWN_USER, Fleet, Server

CANARY = "canary-value-71c4"
STORE, ERP = "/v1/applications/store", "/v1/applications/erp"
GRANT = "/unit-credentials/web.service/pw"
FIELDS = [{"name": "host"}, {"name": "password", "masked": True}]
DEFINITION = {"enabled": True, "users": ["group:root"], "fields": FIELDS}
REPLACE = "/v1/import?replace=true"


@pytest.fixture
def servers(fleet: Callable[..., Fleet]) -> Fleet:
    return fleet("m1")


@pytest.fixture
def m1(servers: Fleet) -> Server:
    server = servers["m1"]
    server.ok("DELETE", "/v1/applications/app")  # every fleet begins with this one
    server.ok("PUT", STORE, DEFINITION)
    server.ok("PUT", ERP, DEFINITION | {"type": "individual"})
    server.ok("PUT", STORE + "/config/db", {"properties": {"host": "h", "password": CANARY}})
    server.ok("PUT", STORE + GRANT, {"config": "db", "field": "password"})
    for name in ("ann", "bob"):
        server.ok("PUT", f"{ERP}/mappings/user:{name}", {"external_id": name.upper(), "credentials": {"password": CANARY}})
    server.ok("PUT", "/v1/roles/sso_auditor", {"members": ["user:ann"]})
    return server


def ssoctl(server: Server, *arguments: str | Path) -> subprocess.CompletedProcess[str]:
    return forked.run([sys.executable, "-m", "ssod.cli", "--socket", server.socket, *map(str, arguments)])


def export(server: Server) -> dict[str, Any]:
    document: dict[str, Any] = server.ok("GET", "/v1/export")
    assert document.pop("next") is None
    return document


@pytest.fixture
def file(m1: Server, tmp_path: Path) -> Path:
    assert ssoctl(m1, "export", "--output", tmp_path / "store.yml").returncode == 0
    return tmp_path / "store.yml"


def test_replace_brings_back_entries_of_every_kind(m1: Server, file: Path) -> None:
    """The dry run says the same and changes nothing. Entries that the file lacks stay, and a second run changes nothing."""
    exported = export(m1)
    m1.ok("PUT", STORE, DEFINITION | {"users": ["group:root", "user:eve"], "fields": FIELDS[1:], "data_loss": "accept"})
    m1.ok("PUT", STORE + "/config/db", {"properties": {"password": "typo"}})
    m1.ok("PUT", STORE + "/config/later", {"properties": {}})
    m1.ok("PUT", STORE + GRANT, {"config": "later", "field": "password"})
    m1.ok("DELETE", ERP + "/mappings/user:bob")
    m1.ok("PUT", ERP + "/mappings/user:ann", {"external_id": "BOB", "credentials": {"password": "typo"}})
    m1.ok("PUT", "/v1/roles/sso_auditor", {"members": ["user:eve"]})
    damaged, refused = export(m1), ssoctl(m1, "import", file)
    assert "already exists and is different" in refused.stderr and "--only" in refused.stderr and "--replace" in refused.stderr
    foretold = ssoctl(m1, "import", file, "--replace", "--with-rights", "--dry-run").stdout
    assert foretold.splitlines() == [
        "application store would be replaced:",
        "  - user:eve is removed from the users",
        "  - field host is added",
        "role sso_auditor would be replaced:",
        "  - user:ann is added",
        "  - user:eve is removed",
        "configuration store/db would be replaced:",
        "  - field host is added",
        "  - field password changes",
        "mapping erp/user:ann would be replaced:",
        "  - field password changes",
        "  - external_id changes from BOB to ANN",
        "credential pw of unit web.service would be replaced:",
        "  - config changes from later to db",
        "applications: 0 would be added, 1 would be replaced, 1 there already",
        "roles: 0 would be added, 1 would be replaced, 0 there already",
        "configs: 0 would be added, 1 would be replaced, 0 there already",
        "mappings: 1 would be added, 1 would be replaced, 0 there already",
        "unit credentials: 0 would be added, 1 would be replaced, 0 there already",
    ]
    assert export(m1) == damaged
    log = m1.audit.read_text()
    assert ssoctl(m1, "import", file, "--replace", "--with-rights").stdout == foretold.replace(
        "would be replaced:", "was replaced:"
    ).replace("would be ", "")
    assert export(m1) == exported | {"configs": [*exported["configs"], damaged["configs"][1]]}
    assert m1.ok("GET", STORE + "/config/db?reveal=true")["properties"] == {"host": "h", "password": CANARY}
    again = json.loads(ssoctl(m1, "import", file, "--replace", "--json").stdout)
    assert (again["replacements"], sum(again["created"].values()), sum(again["unchanged"].values())) == ([], 0, 7)
    lines = [json.loads(line) for line in m1.audit.read_text().removeprefix(log).splitlines()]
    assert sum(line["act"] == "import store" for line in lines) == 6
    assert [line["subject"] for line in lines if line["act"] == "new version"] == [
        "store version 3: users, fields",
        "store/db version 4: host, password",
        "erp/user:ann version 3: password, external_id",
    ]


def test_import_brings_values_back_and_names_the_rights_that_it_withholds(m1: Server, file: Path) -> None:
    m1.ok("PUT", STORE, DEFINITION | {"users": [], "enabled": False})
    m1.ok("DELETE", STORE + GRANT)
    m1.ok("PUT", ERP + "/mappings/user:ann", {"external_id": "ANN", "disabled_by_administrator": True})
    m1.ok("PUT", "/v1/roles/sso_auditor", {"members": []})
    m1.ok("DELETE", STORE + "/config/db")
    reduced, configs = export(m1), []
    for options in (["--dry-run"], [], ["--replace"]):
        done = ssoctl(m1, "import", file, *options)
        commands = done.stderr.split("`")[1::2]
        assert (done.returncode, commands) == (
            1,
            [
                "ssoctl application users store --add group:root",
                "ssoctl application enable store",
                "ssoctl role add sso_auditor user:ann",
                "ssoctl mapping enable erp user:ann",
                "ssoctl unit-credential set store web.service pw db password",
            ],
        )
        assert export(m1) | {"configs": []} == reduced
        configs.append(len(export(m1)["configs"]))
    assert configs == [0, 1, 1]
    assert [ssoctl(m1, *each.split()[1:]).returncode for each in commands] == [0] * len(commands)
    assert ssoctl(m1, "import", file).returncode == 0


def test_import_gives_rights_only_in_an_application_with_a_new_name(m1: Server) -> None:
    entry = export(m1)["applications"][1]
    m1.ok("DELETE", STORE + "?with_data=true")
    answer = m1.ok("POST", "/v1/import", {"format": "holdfast store 1", "applications": [entry, entry | {"name": "unused"}]})
    assert [(each["name"], each["users"]) for each in export(m1)["applications"][1:]] == [("store", []), ("unused", ["group:root"])]
    assert [each["entry"] for each in answer["withheld"]] == ["application store"]


@pytest.mark.parametrize("way", ["put", "import"])
def test_field_without_masked_keeps_its_mask_or_gets_it_from_its_name(m1: Server, way: str) -> None:
    m1.ok("PUT", STORE, DEFINITION | {"fields": [*FIELDS, {"name": "url", "masked": True}, {"name": "key", "masked": False}]})
    fields = [{"name": each} for each in ("host", "password", "url", "key", "port", "api_token")]
    body = DEFINITION | {"fields": [*fields, {"name": "token_url", "masked": False}]}
    if way == "put":
        m1.ok("PUT", STORE, body)
    else:
        entry = body | {"name": "store", "type": "config_store"}
        m1.ok("POST", REPLACE + "&with_rights=true", {"format": "holdfast store 1", "applications": [entry]})
    assert [each["name"] for each in m1.ok("GET", STORE)["fields"] if each["masked"]] == ["password", "url", "api_token"]


def test_replaced_configuration_stays_in_the_history(m1: Server, file: Path) -> None:
    m1.ok("PUT", STORE + "/config/db", {"properties": {"password": "newer"}})
    m1.ok("PUT", STORE, DEFINITION | {"contact": "newer"})
    assert ssoctl(m1, "import", file, "--replace", "--only", "store/db").returncode == 0
    assert m1.ok("GET", STORE)["contact"] == "newer"
    assert m1.ok("GET", STORE + "/config/db/versions/2?reveal=true")["properties"] == {"password": "newer"}
    by_import, by_hand = m1.ok("GET", "/v1/changes")["changes"][:2]
    assert (by_import["name"], by_import["version"], by_import["fields"]) == ("db", 3, ["host", "password"])
    assert (by_import["caller"], by_import["server"]) == (by_hand["caller"], "m1")


@pytest.mark.parametrize(
    ("members", "loss"),
    [
        ({"fields": FIELDS[1:]}, "field host is deleted from 1 configuration"),
        ({"type": "group"}, "1 configuration is deleted"),
        ({"history": {"versions": 1}}, "the limits of its history are lowered"),
    ],
)
def test_replace_refuses_a_definition_that_would_lose_data(m1: Server, members: dict[str, Any], loss: str) -> None:
    exported = export(m1)
    body = {"format": exported["format"], "applications": [exported["applications"][1] | members]}
    for path in (REPLACE + "&dry_run=true", REPLACE):
        refusal = m1.refused("POST", path, body)
        assert f"replacing application store would lose data: {loss}" in refusal["conditions"]
        assert "--accept-data-loss" in refusal["next"]
    assert export(m1) == exported


def test_replace_removes_a_field_that_has_no_values(m1: Server, file: Path) -> None:
    exported = export(m1)
    m1.ok("PUT", STORE, DEFINITION | {"fields": [*FIELDS, {"name": "port"}]})
    assert ssoctl(m1, "import", file, "--replace").returncode == 0
    assert export(m1) == exported


def test_replace_does_not_take_the_grant_of_another_application(m1: Server, file: Path) -> None:
    """The grant is in the last part of the file, and the earlier parts change nothing either."""
    m1.ok("DELETE", STORE + GRANT)
    m1.ok("PUT", "/v1/applications/other", DEFINITION)
    m1.ok("PUT", "/v1/applications/other" + GRANT, {"config": "db", "field": "password"})
    m1.ok("PUT", "/v1/roles/sso_auditor", {"members": ["user:eve"]})
    before, refused = export(m1), ssoctl(m1, "import", file, "--replace", "--with-rights")
    assert refused.returncode == 1
    assert "credential pw of unit web.service belongs to application other" in refused.stderr
    assert export(m1) == before


def test_replace_does_not_lock_the_caller_out(servers: Fleet, m1: Server) -> None:
    """Another SSO administrator may take the role away. That takes effect at once."""
    job = servers.authority.issue(servers.root, "job")
    m1.ok("PUT", "/v1/roles/sso_administrator", {"members": ["certificate:job"]})
    body = {"format": "holdfast store 1", "roles": [{"role": "sso_administrator", "members": []}]}
    status, refusal = m1.call("POST", REPLACE, body, files=job)
    assert status == 409 and "certificate:job would not be an SSO administrator" in refusal["detail"]
    assert m1.ok("POST", REPLACE, body)["replaced"]["roles"] == 1
    assert m1.call("GET", "/v1/export", files=job)[0] == 403
    assert m1.ok("POST", REPLACE, body)["unchanged"]["roles"] == 1


def test_replace_lets_two_principals_exchange_their_accounts(m1: Server) -> None:
    exported = export(m1)
    ann, bob = exported["mappings"]
    exchanged = exported | {"mappings": [ann | {"external_id": "BOB"}, bob | {"external_id": "ANN"}]}
    assert "BOB is the account of user:bob" in m1.refused("POST", REPLACE, exchanged | {"only": ["erp/user:ann"]})["detail"]
    m1.ok("POST", REPLACE, exchanged)
    assert export(m1) == exchanged


def test_entry_without_values_is_compared_with_the_stored_values(m1: Server) -> None:
    body = {"format": "holdfast store 1", "configs": [{"application": "store", "name": "db", "ciphertexts": {}}]}
    assert m1.refused("POST", "/v1/import", body)["conditions"] == ["configuration store/db already exists and is different"]
    assert m1.ok("POST", REPLACE, body)["replacements"][0]["changes"] == ["field host is removed", "field password is removed"]
    assert m1.ok("GET", STORE + "/config/db/versions/1?reveal=true")["properties"]["password"] == CANARY


def test_export_has_only_limits_that_differ_from_the_defaults(m1: Server, tmp_path: Path) -> None:
    limits, file = {"versions": 3, "days": 30}, tmp_path / "store.yml"
    m1.ok("PUT", STORE, DEFINITION | {"history": limits, "data_loss": "accept"})
    assert [each.get("history", "absent") for each in export(m1)["applications"]] == ["absent", limits]
    ssoctl(m1, "export", "--output", file)
    m1.ok("DELETE", STORE + "?with_data=true")
    assert ssoctl(m1, "import", file, "--with-rights").returncode == 0
    assert m1.ok("GET", STORE)["history"] == limits


def test_dry_run_checks_the_data_with_the_limits_in_the_file(m1: Server, tmp_path: Path) -> None:
    m1.ok("PUT", STORE, DEFINITION | {"history": {"versions": 50}})
    ssoctl(m1, "export", "--output", tmp_path / "store.yml")
    assert ssoctl(m1, "import", tmp_path / "store.yml", "--replace", "--dry-run").returncode == 0


def test_import_brings_no_deleted_mapping_and_no_destroyed_password_back(m1: Server, tmp_path: Path) -> None:
    m1.ok("PUT", STORE + "/config/leaked", {"properties": {"password": CANARY}})
    m1.ok("PUT", STORE + "/config/mistaken", {"properties": {"password": CANARY}})
    m1.ok("PUT", STORE + "/config/rotated", {"properties": {"password": CANARY}})
    m1.ok("PUT", STORE + "/unit-credentials/job.service/pw", {"config": "rotated", "field": "password"})
    m1.ok("POST", STORE + "/config/rotated/stage", {"generate": {"password": {}}})
    assert ssoctl(m1, "export", "--output", tmp_path / "store.yml").returncode == 0
    m1.ok("POST", STORE + "/config/rotated/activate", {})
    m1.ok("DELETE", STORE + "/unit-credentials/job.service/pw")
    for path in (f"{ERP}/mappings/user:bob", *(f"{STORE}/config/{name}" for name in ("leaked", "mistaken", "rotated"))):
        m1.ok("DELETE", path)
    m1.ok("POST", STORE + "/config/leaked/destroy", {"versions": [1]})

    def names() -> list[str]:
        configs, mappings = m1.ok("GET", STORE + "/config")["configs"], m1.ok("GET", ERP + "/mappings")["mappings"]
        return [each["name"] for each in configs] + [each["principal"] for each in mappings]

    done = ssoctl(m1, "import", tmp_path / "store.yml")
    assert (done.returncode, names()) == (1, ["db", "mistaken", "user:ann"])
    assert (
        "ssoctl mapping undelete erp user:bob" in done.stderr
        and "store/leaked: its password was changed or destroyed" in done.stderr
    )
    assert ssoctl(m1, "import", tmp_path / "store.yml", "--with-rights").returncode == 1
    assert names() == ["db", "mistaken", "user:ann", "user:bob"]
    assert ssoctl(m1, "import", tmp_path / "store.yml", "--with-old-passwords").returncode == 0
    assert names() == ["db", "leaked", "mistaken", "rotated", "rotated.next", "user:ann", "user:bob"]


def test_replace_undoes_no_change_of_password_and_no_destruction(m1: Server, tmp_path: Path) -> None:
    m1.ok("PUT", ERP, DEFINITION | {"type": "individual", "users": [OWN_GROUP]})
    m1.ok("PUT", f"{ERP}/mappings/{OWN_USER}", {"external_id": "OWN", "credentials": {"password": CANARY}})
    assert ssoctl(m1, "export", "--output", tmp_path / "old.yml").returncode == 0
    m1.ok("POST", STORE + "/config/db/stage", {"properties": {"password": "in the target"}})
    m1.ok("POST", STORE + "/config/db/activate", {})
    for name in ("ann", "bob"):
        m1.ok("PUT", f"{ERP}/mappings/user:{name}", {"external_id": name.upper(), "credentials": {"password": "new"}})
    m1.ok("POST", f"{ERP}/mappings/user:bob/destroy", {"versions": [1]})

    m1.ok("PUT", ERP + "/mapping", {"credentials": {"password": "my own"}})

    done = ssoctl(m1, "import", tmp_path / "old.yml", "--replace", "--with-rights")
    assert (done.returncode, done.stderr.count("its password was changed or destroyed")) == (1, 3)
    assert m1.ok("GET", STORE + "/config/db?reveal=true")["properties"]["password"] == "in the target"
    versions = {each["principal"]: each["version"] for each in m1.ok("GET", ERP + "/mappings")["mappings"]}
    assert versions == {"user:ann": 3, "user:bob": 2, OWN_USER: 2}
    assert ssoctl(m1, "export", "--output", tmp_path / "new.yml").returncode == 0
    assert ssoctl(m1, "import", tmp_path / "new.yml", "--replace").returncode == 0
