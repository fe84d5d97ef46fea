"""The whole store is exported as ciphertexts, and imported into the same environment after it was emptied. The import is complete,
or it changes nothing.
"""

from __future__ import annotations

import copy
import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

import pytest
from databases import create_schema
from pki import Authority
from postgres import Postgres
from servers import Fleet, Server

CANARY = "canary-value-3d70"
MASKED = {"name": "password", "masked": True, "label": "Password"}
APPLICATIONS: dict[str, Any] = {
    "store": {"enabled": True, "users": ["group:root"], "fields": [{"name": "host"}, MASKED]},
    "gateway": {
        "type": "individual",
        "enabled": True,
        "users": ["certificate:job"],
        "flags": {"tickets_allowed": True, "ticket_timeout": 30},
        "fields": [MASKED],
    },
    "empty": {"type": "group", "description": "disabled, and with nothing in it"},
}
MAPPINGS: dict[str, Any] = {
    "user:alice": {"external_id": "A1", "credentials": {"password": CANARY}},
    "certificate:job": {"external_id": "J", "credentials": {"password": CANARY}, "position": 3},
    "user:bob": {"external_id": "B ü/\u2028", "position": 7},
}
SECTIONS = ("applications", "roles", "configs", "mappings", "disabled_by_user", "unit_credentials")
IMPORT, EXPORT = "/v1/import?with_rights=true", "/v1/export"


def export_all(server: Server) -> dict[str, Any]:
    """All pages of the export as one document."""
    pages: list[dict[str, Any]] = []
    after: str | None = ""
    while after is not None:
        pages.append(server.ok("GET", EXPORT + after))
        following = pages[-1].pop("next")
        after = None if following is None else "?" + urlencode({"after": following})
    return pages[0] | {section: [entry for page in pages for entry in page[section]] for section in SECTIONS}


def delete_all(server: Server) -> None:
    for application in server.ok("GET", "/v1/applications")["applications"]:
        server.ok("DELETE", f"/v1/applications/{application['name']}?with_data=true")
    server.ok("PUT", "/v1/roles/sso_auditor", {"members": []})


def sizes(document: dict[str, Any]) -> dict[str, int]:
    return {section: len(document[section]) for section in SECTIONS if section != "disabled_by_user"}


@pytest.fixture(scope="module", params=["sqlite", "postgresql"])
def fleet(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory, authority: Authority) -> Iterator[Fleet]:
    root = tmp_path_factory.mktemp("store")
    url = f"sqlite:///{root}/sso.db"
    if request.param == "postgresql":
        postgres: Postgres = request.getfixturevalue("postgres")
        url = postgres.url()
    create_schema(url)
    made = Fleet(root, authority, url)
    made.add("m1")
    try:
        made.make_ready()
        yield made
    finally:
        made.stop()


@pytest.fixture(scope="module")
def job(fleet: Fleet) -> tuple[Path, Path]:
    return fleet.authority.issue(fleet.root, "job")


@pytest.fixture
def m1(fleet: Fleet, job: tuple[Path, Path]) -> Server:
    """A server with data of every kind."""
    server = fleet["m1"]
    delete_all(server)
    for name, application in APPLICATIONS.items():
        server.ok("PUT", f"/v1/applications/{name}", application | {"data_loss": "accept"})
    server.ok("PUT", "/v1/applications/store/config/in.a", {"properties": {"host": "h", "password": CANARY}})
    server.ok("PUT", "/v1/applications/store/config/none", {"properties": {}})
    for principal, mapping in MAPPINGS.items():
        server.ok("PUT", f"/v1/applications/gateway/mappings/{principal}", mapping)
    assert server.call("PUT", "/v1/applications/gateway/mapping", {"enabled": False}, files=job)[0] == 200
    server.ok("PUT", "/v1/roles/sso_auditor", {"members": ["group:auditors", "certificate:siem"]})
    server.ok("PUT", "/v1/applications/store/unit-credentials/web%40.service/pw", {"config": "in.a", "field": "password"})
    return server


def test_import_restores_an_exported_store(m1: Server) -> None:
    """This includes values, roles, the settings of users, and the ciphertexts themselves. A second import changes nothing."""
    exported = export_all(m1)
    assert CANARY not in json.dumps(exported)
    assert sizes(exported) == {"applications": 3, "roles": 1, "configs": 2, "mappings": 3, "unit_credentials": 1}
    assert exported["disabled_by_user"] == [{"application": "gateway", "principal": "certificate:job"}]
    delete_all(m1)
    foretold = m1.ok("POST", IMPORT + "&dry_run=true", exported)
    assert sizes(export_all(m1))["applications"] == 0
    assert m1.ok("POST", IMPORT, exported) == foretold
    none = dict.fromkeys(sizes(exported), 0)
    assert foretold == {"created": sizes(exported), "unchanged": none, "replaced": none, "replacements": []}
    assert export_all(m1) == exported
    assert m1.ok("POST", IMPORT, exported) == foretold | {"created": none, "unchanged": sizes(exported)}
    config = m1.ok("GET", "/v1/applications/store/config/in.a?reveal=true")
    assert config["properties"] == {"host": "h", "password": CANARY}


def test_audit_log_has_one_line_for_each_imported_entry(m1: Server) -> None:
    """The audit log has one line for each entry, with the id of the secret that encrypts its values. A dry run adds none."""
    exported = export_all(m1)
    delete_all(m1)
    before = m1.audit.read_text()
    m1.ok("POST", IMPORT + "&dry_run=true", exported)
    m1.ok("POST", IMPORT, exported)
    lines = [json.loads(line) for line in m1.audit.read_text().removeprefix(before).splitlines()]
    imported = [line["subject"] for line in lines if line["act"] == "import store"]
    assert {line["key_id"] for line in lines if line["act"] == "import store"} == {m1.status()["key_id"]}
    assert len(imported) == sum(sizes(exported).values())
    assert {"application gateway", "role sso_auditor", "configuration store/in.a"} < set(imported)
    assert "mapping gateway/user:alice" in imported
    assert "credential pw of unit web@.service" in imported


def test_import_takes_only_the_selected_entries(m1: Server) -> None:
    """Another entry that is different does not prevent this."""
    exported = export_all(m1)
    m1.ok("DELETE", "/v1/applications/gateway?with_data=true")
    m1.ok("DELETE", "/v1/applications/store/config/none")
    m1.ok("DELETE", "/v1/applications/store/config/in.a")
    m1.ok("PUT", "/v1/roles/sso_auditor", {"members": ["user:eve"]})
    before = export_all(m1)
    refusal = m1.refused("POST", IMPORT, exported | {"only": ["gateway", "store/out"]})
    assert refusal["conditions"] == ["the export has no configuration or mapping 'store/out'"]
    assert m1.refused("POST", IMPORT, exported | {"only": []})["type"] == "malformed-request"
    assert export_all(m1) == before
    m1.ok("POST", IMPORT, exported | {"only": ["gateway", "store/in.a"]})
    assert export_all(m1) == exported | {"roles": before["roles"], "configs": exported["configs"][:1]}


def altered(exported: dict[str, Any], section: str, number: int, **members: Any) -> dict[str, Any]:
    document = copy.deepcopy(exported)
    document[section][number] |= members
    return document


@pytest.mark.slow
@pytest.mark.parametrize(
    ("section", "number", "members", "words"),
    [
        ("applications", 2, {"contact": "x"}, "application store already exists and is different"),
        ("roles", 0, {"members": []}, "role sso_auditor already exists and is different"),
        ("roles", 0, {"role": "king"}, "there is no role king"),
        ("roles", 0, {"members": ["alice"]}, "role sso_auditor: 'alice' is not a valid principal"),
        ("configs", 0, {"ciphertexts": {}}, "configuration store/in.a already exists and is different"),
        ("configs", 0, {"application": "gone"}, "configuration gone/in.a: there is no such application"),
        ("configs", 0, {"ciphertexts": {"port": "hf1.AAAA"}}, "configuration store/in.a: the application has no field port"),
        ("configs", 0, {"ciphertexts": {"host": "hf1.AAAA"}}, "configuration store/in.a, field host: the ciphertext is cut off"),
        ("configs", 0, {"ciphertexts": {"host": "h"}}, "configuration store/in.a, field host: the ciphertext does not begin with"),
        ("configs", 0, {"name": "out"}, "configuration store/out, field host: the ciphertext was altered, or belongs to another"),
        ("configs", 0, {"name": "../x"}, "configuration store/../x: configuration '../x' is not allowed"),
        ("mappings", 1, {"external_id": "A2"}, "mapping gateway/user:alice already exists and is different"),
        ("mappings", 1, {"position": 1}, "mapping gateway/user:alice already exists and is different"),
        ("mappings", 1, {"principal": "group:g"}, "mapping gateway/group:g: an application of type individual maps"),
        ("mappings", 1, {"principal": "user:eve", "ciphertexts": {}}, "mapping gateway/user:eve: A1 is the account of user:alice"),
        ("mappings", 1, {"external_id": "J"}, "mapping gateway/user:alice: J is the account of certificate:job"),
        ("mappings", 1, {"principal": "user:bob"}, "mapping gateway/user:bob is there 2 times"),
        ("disabled_by_user", 0, {"principal": "user:eve"}, "mapping gateway/user:eve is disabled by its user, and is not among"),
        ("unit_credentials", 0, {"field": "host"}, "credential pw of unit web@.service already exists and is different"),
        ("unit_credentials", 0, {"unit": "web"}, "credential pw of unit web: 'web' is not a unit"),
    ],
)
def test_invalid_entry_is_reported_and_nothing_is_imported(
    m1: Server, section: str, number: int, members: dict[str, Any], words: str
) -> None:
    """A single impossible entry prevents the whole import."""
    exported = export_all(m1)
    document = altered(exported, section, number, **members)
    document["applications"].append(document["applications"][0] | {"name": "another"})
    refusal = m1.refused("POST", IMPORT, document)
    assert (refusal["status"], refusal["type"]) == (409, "import-refused")
    assert any(condition.startswith(words) for condition in refusal["conditions"]), refusal["conditions"]
    assert export_all(m1) == exported


@pytest.mark.parametrize("timeout", [0, -1, 10**12])
def test_import_refuses_an_invalid_ticket_timeout(m1: Server, timeout: int) -> None:
    """The limits are the same as for a single application."""
    application = {"name": "long", "type": "group", "enabled": False, "flags": {"ticket_timeout": timeout}}
    body = {"format": "holdfast store 1", "applications": [application]}
    assert m1.refused("POST", IMPORT, body)["type"] == "malformed-request"


def test_import_lists_100_problems_and_counts_the_rest(m1: Server) -> None:
    """The answer contains a hundred conditions, and the number of the others."""
    exported = export_all(m1)
    configs = [{"application": "gone", "name": f"c{number}", "ciphertexts": {}} for number in range(150)]
    refusal = m1.refused("POST", IMPORT, exported | {"configs": configs})
    assert len(refusal["conditions"]) == 101
    assert refusal["conditions"][-1] == "and 50 more"


@pytest.mark.slow
def test_export_of_many_pages_is_complete(m1: Server) -> None:
    """No entry is missing between two pages, and none appears twice."""
    mappings = [
        {"principal": f"user:u{number:04}", "external_id": f"U{number}", "position": 0, "credentials": {"password": "v"}}
        for number in range(1000)
    ]
    m1.ok("POST", "/v1/applications/gateway/mappings/load", {"mappings": mappings})
    for number in range(40):
        m1.ok("PUT", f"/v1/applications/store/config/large{number}", {"properties": {"host": "x" * 60_000}})
    exported = export_all(m1)
    assert sizes(exported) == {"applications": 3, "roles": 1, "configs": 42, "mappings": 1003, "unit_credentials": 1}
    assert len({entry["principal"] for entry in exported["mappings"]}) == 1003
    assert m1.ok("GET", EXPORT)["next"] is not None
    assert len(m1.ok("GET", EXPORT)["configs"]) < 42


@pytest.mark.slow
@pytest.mark.parametrize("after", ["", "x", "[]", "[0,[]]", '[9,["a"]]', '[3,["a"]]', '[0,["a","b"]]', '[-1,["a"]]', "[0,[1]]"])
def test_export_refuses_an_invalid_position(m1: Server, after: str) -> None:
    """The server does not interpret it as another position."""
    assert m1.refused("GET", EXPORT + "?" + urlencode({"after": after}))["type"] == "invalid-value"


def test_single_entry_can_be_restored_from_an_export(m1: Server) -> None:
    """For a configuration and a mapping: if they still exist unchanged, nothing changes. If they were changed, they get their old
    content.
    """
    exported = export_all(m1)
    config, alice = exported["configs"][0], exported["mappings"][1]
    path, body = "/v1/applications/store/config/in.a", {"ciphertexts": config["ciphertexts"]}
    version = m1.ok("GET", path)["version"]
    assert m1.ok("PUT", path, body) == {
        "former_values": [],
        "version": version,
        "changes": {"added": [], "changed": [], "removed": []},
        "new_dates": [],
    }
    m1.ok("PUT", path, {"properties": {"password": "another"}})
    assert m1.ok("PUT", path, body)["changes"] == {"added": ["host"], "changed": ["password"], "removed": []}
    assert m1.ok("GET", path + "?reveal=true")["properties"] == {"host": "h", "password": CANARY}
    mapping = {"external_id": "A1", "ciphertexts": alice["ciphertexts"]}
    path = "/v1/applications/gateway/mappings/user:alice"
    version, written = m1.ok("GET", path)["version"], m1.ok("PUT", path, mapping)
    assert (written["version"], written["changes"]["changed"]) == (version, [])


@pytest.mark.parametrize(
    ("path", "body", "problem"),
    [
        ("config/in.a", {}, "invalid-value"),
        ("config/in.a", {"properties": {}, "ciphertexts": {}}, "invalid-value"),
        ("config/in.a", {"ciphertexts": {"host": "h"}}, "ciphertext-rejected"),
        ("config/other", {"ciphertexts": None}, "ciphertext-rejected"),
        ("mappings/user:alice", {"credentials": {}, "ciphertexts": {}}, "invalid-value"),
        ("mappings/user:alice", {"ciphertexts": {"password": "hf1.AAAA"}}, "ciphertext-rejected"),
    ],
)
def test_entry_with_invalid_ciphertexts_is_refused(m1: Server, path: str, body: dict[str, Any], problem: str) -> None:
    """A ciphertext opens only in the place where it was encrypted. It can be given instead of a value, but not in addition to
    it.
    """
    if body == {"ciphertexts": None}:
        body = {"ciphertexts": export_all(m1)["configs"][0]["ciphertexts"]}
    application = "store" if path.startswith("config") else "gateway"
    members = {} if application == "store" else {"external_id": "A1"}
    assert m1.refused("PUT", f"/v1/applications/{application}/{path}", members | body)["type"] == problem


def test_only_sso_administrators_can_export_and_import(m1: Server, job: tuple[Path, Path]) -> None:
    """Users of an exported application cannot."""
    assert m1.call("GET", EXPORT, files=job)[0] == 403
    assert m1.call("POST", IMPORT, {"format": "holdfast store 1"}, files=job)[0] == 403
