"""What each role can reach in several steps. api/test_rights.py tests the single requests."""

from __future__ import annotations

import base64
import itertools
import json
from collections.abc import Callable
from typing import Any

import pyrage
import pytest
from actors import Program, audit_lines
from servers import FIELDS, OWN_GROUP, OWN_USER, Fleet, Server

from ssod.core.crypto.envelope import envelope_from_text
from ssod.core.crypto.keyring import Keyring
from ssod.mappings.service import credential_place

pytestmark = pytest.mark.medium

Programs = Callable[[str], Program]
PASSWORD = "password-4c1e"
ANN, ADMINISTRATOR = "certificate:ann", "certificate:admin"
_numbers = itertools.count()


class Application:
    """A new application with the user ann, who has stored a password there."""

    def __init__(self, server: Server, kind: str, administrator: str = ADMINISTRATOR, **flags: bool) -> None:
        self.name = f"app{next(_numbers)}"
        self.path = f"/v1/applications/{self.name}"
        self.body: dict[str, Any] = {"type": kind, "enabled": True, "fields": FIELDS, "flags": flags}
        self.body |= {"administrators": [administrator], "users": [ANN]}
        server.ok("PUT", self.path, self.body)
        if kind == "config_store":
            server.ok("PUT", f"{self.path}/config/in", {"properties": {"password": PASSWORD}})
        else:
            server.ok("PUT", f"{self.path}/mappings/{ANN}", {"external_id": "ann", "credentials": {"password": PASSWORD}})

    def with_user(self, principal: str) -> dict[str, Any]:
        return self.body | {"users": [ANN, principal]}


@pytest.fixture
def m1(environment: Fleet) -> Server:
    return environment["m1"]


@pytest.fixture
def affiliate(m1: Server, program: Programs) -> Program:
    m1.ok("PUT", "/v1/roles/sso_affiliate_administrator", {"members": ["certificate:affiliate"]})
    return program("affiliate")


def test_local_user_without_a_role_sees_the_status_and_no_value(environment: Fleet, m1: Server) -> None:
    s1, store = environment["s1"], Application(m1, "config_store")
    status = json.dumps(s1.ok("GET", "/v1/status"))
    assert m1.address in status
    assert m1.status()["key_id"] in status
    assert store.name not in [each["name"] for each in s1.ok("GET", "/v1/applications")["applications"]]
    value = {"application": store.name, "context": "c"}
    assert s1.refused("GET", f"{store.path}/config/in")["type"] == "forbidden"
    assert s1.refused("POST", "/v1/encrypt", value | {"plaintext": ""})["type"] == "forbidden"
    assert s1.refused("POST", "/v1/decrypt", value | {"ciphertext": "hf1."})["type"] == "forbidden"


def test_user_reads_masked_values_and_ciphertexts_of_other_users(m1: Server, program: Programs) -> None:
    store, ann, bob = Application(m1, "config_store"), program("ann"), program("bob")
    m1.ok("PUT", store.path, store.with_user(bob.principal))
    assert bob.ok("GET", f"{store.path}/config/in?reveal=true")["properties"] == {"password": PASSWORD}
    place = {"application": store.name, "context": "c"}
    ciphertext = ann.ok("POST", "/v1/encrypt", place | {"plaintext": "YW5u"})
    assert bob.ok("POST", "/v1/decrypt", place | ciphertext) == {"plaintext": "YW5u"}


def test_user_cannot_decrypt_a_value_of_another_place(m1: Server, program: Programs) -> None:
    """The user has the ciphertexts, for example from a dump of the database."""
    own, other, bob = Application(m1, "individual"), Application(m1, "config_store"), program("bob")
    m1.ok("PUT", own.path, own.with_user(bob.principal))
    assert bob.refused("GET", f"{other.path}/config/in") == "forbidden"
    foreign = m1.ok("POST", "/v1/encrypt", {"application": other.name, "context": ANN, "plaintext": ""})["ciphertext"]
    other_context = m1.ok("POST", "/v1/encrypt", {"application": own.name, "context": "c", "plaintext": ""})["ciphertext"]
    for ciphertext in (foreign, other_context, exported_mapping(m1, own)["ciphertexts"]["password"]):
        body = {"application": own.name, "context": ANN, "ciphertext": ciphertext}
        assert bob.refused("POST", "/v1/decrypt", body) == "ciphertext-rejected"


def exported_mapping(administrator: Server | Program, application: Application) -> Any:
    (mapping,) = [each for each in administrator.ok("GET", "/v1/export")["mappings"] if each["application"] == application.name]
    return mapping


def test_administrator_reads_configurations_and_gives_them_away(m1: Server, program: Programs) -> None:
    store, admin, friend = Application(m1, "config_store"), program("admin"), program("friend")
    assert admin.ok("GET", f"{store.path}/config/in?reveal=true")["properties"] == {"password": PASSWORD}
    admin.ok("PUT", store.path, store.with_user(friend.principal))
    assert friend.ok("GET", f"{store.path}/config/in?reveal=true")["properties"] == {"password": PASSWORD}
    admin.ok("PUT", f"{store.path}/unit-credentials/any.service/password", {"config": "in", "field": "password"})


@pytest.mark.parametrize(("kind", "mapped"), [("host_group", "certificate:s1"), ("host_group", OWN_GROUP), ("group", OWN_GROUP)])
def test_administrator_who_joins_the_users_gets_the_credentials_of_their_host_or_group(
    environment: Fleet, m1: Server, kind: str, mapped: str
) -> None:
    s1, accounts = environment["s1"], Application(m1, kind, OWN_USER)
    m1.ok("PUT", f"{accounts.path}/mappings/{mapped}", {"external_id": "shared", "credentials": {"password": "shared"}})
    assert s1.refused("GET", f"{accounts.path}/credentials")["type"] == "forbidden"
    s1.ok("PUT", accounts.path, accounts.with_user(OWN_USER))
    assert s1.ok("GET", f"{accounts.path}/credentials")["credentials"] == {"password": "shared"}
    assert audit_lines(s1, "change application users")[-1]["subject"] == accounts.name
    assert audit_lines(s1, "look up credentials")[-1]["subject"] == f"{accounts.name}/{mapped}"


@pytest.mark.parametrize("kind", ["individual", "group", "host_group"])
@pytest.mark.parametrize("name", ["admin", "affiliate"])
@pytest.mark.usefixtures("affiliate")
def test_administrator_cannot_take_the_credentials_of_another_principal(
    m1: Server, program: Programs, name: str, kind: str
) -> None:
    """They join the users, copy the ciphertext to their own mapping, and give the user's account to their own mapping."""
    accounts, admin = Application(m1, kind), program(name)
    ciphertexts = exported_mapping(m1, accounts)["ciphertexts"]
    admin.ok("PUT", accounts.path, accounts.with_user(admin.principal))
    assert admin.refused("GET", f"{accounts.path}/credentials") == "mapping-not-found"
    assert PASSWORD not in json.dumps(admin.ok("GET", f"{accounts.path}/mappings/{ANN}"))
    own = f"{accounts.path}/mappings/{admin.principal}"
    assert admin.refused("PUT", own, {"external_id": "x", "ciphertexts": ciphertexts}) == "ciphertext-rejected"
    admin.ok("PUT", f"{accounts.path}/mappings/{ANN}", {"external_id": "other"})
    admin.ok("PUT", own, {"external_id": "ann", "disabled_by_administrator": False})
    assert admin.refused("GET", f"{accounts.path}/credentials") == "no-credentials"
    grant = {"config": ANN, "field": "password"}
    assert admin.refused("PUT", f"{accounts.path}/unit-credentials/any.service/password", grant) == "invalid-value"


def test_administrator_can_guess_a_password_and_each_guess_is_audited(m1: Server, program: Programs) -> None:
    accounts, admin = Application(m1, "individual"), program("admin")
    before = len(audit_lines(m1, "compare credentials"))
    for guess, changed in (("wrong", 1), (PASSWORD, 0)):
        mapping = {"external_id": "ann", "credentials": {"password": guess}}
        answer = admin.ok("PUT", f"{accounts.path}/mappings/{ANN}?dry_run=true", mapping)
        assert answer["changes"]["changed"] == ["password"] * changed
        load = {"mappings": [mapping | {"principal": ANN}]}
        assert admin.ok("POST", f"{accounts.path}/mappings/load?dry_run=true", load)["changed"] == changed
    assert [line["caller"] for line in audit_lines(m1, "compare credentials")[before:]] == [ADMINISTRATOR] * 4


def test_administrator_has_no_rights_in_another_application(m1: Server, program: Programs) -> None:
    Application(m1, "config_store")
    other, admin = Application(m1, "config_store", "certificate:somebody"), program("admin")
    assert admin.refused("GET", f"{other.path}/config/in") == "forbidden"
    assert admin.refused("PUT", other.path, other.with_user(admin.principal)) == "forbidden"


def test_ticket_works_only_for_an_administrator_of_its_application(m1: Server, program: Programs) -> None:
    accounts = Application(m1, "individual", tickets_allowed=True)
    Application(m1, "individual", "certificate:other-admin", tickets_allowed=True)
    m1.ok("PUT", accounts.path, accounts.with_user("certificate:bob"))
    body = {"ticket": program("ann").ok("POST", f"{accounts.path}/tickets", {})["ticket"], "sender": ANN}
    for name in ("ann", "bob", "other-admin"):
        assert program(name).refused("POST", f"{accounts.path}/tickets/redeem", body) == "forbidden"
    for _ in range(2):
        assert program("admin").ok("POST", f"{accounts.path}/tickets/redeem", body)["credentials"] == {"password": PASSWORD}


def test_affiliate_administrator_reads_changes_and_deletes_every_application(m1: Server, affiliate: Program) -> None:
    store = Application(m1, "config_store")
    assert affiliate.ok("GET", f"{store.path}/config/in?reveal=true")["properties"] == {"password": PASSWORD}
    affiliate.ok("PUT", store.path, store.body | {"administrators": ["certificate:friend"], "flags": {"tickets_allowed": True}})
    affiliate.ok("DELETE", f"{store.path}?with_data=true")


def test_new_application_with_the_name_of_a_deleted_one_decrypts_its_ciphertexts(
    m1: Server, affiliate: Program, program: Programs
) -> None:
    store, friend = Application(m1, "config_store"), program("friend")
    place = {"application": store.name, "context": "c"}
    ciphertext = program("ann").ok("POST", "/v1/encrypt", place | {"plaintext": "YW5u"})
    m1.ok("DELETE", f"{store.path}?with_data=true")
    affiliate.ok("PUT", store.path, {"enabled": True, "users": [friend.principal], "data_loss": "accept"})
    assert friend.ok("POST", "/v1/decrypt", place | ciphertext) == {"plaintext": "YW5u"}


def test_sso_administrator_decrypts_everything_with_a_backup_and_an_export(m1: Server, program: Programs) -> None:
    """The audit log has the backup and the export, but not the values that the administrator reads."""
    accounts, boss, own_key = Application(m1, "individual"), program("boss"), pyrage.x25519.Identity.generate()
    backup = boss.ok("POST", "/v1/secret/backup", {"recipients": [str(own_key.to_public())]})["backup"]
    keyring = Keyring.from_document(pyrage.decrypt(base64.b64decode(backup), [own_key]))
    envelope = envelope_from_text(exported_mapping(boss, accounts)["ciphertexts"]["password"])
    assert keyring.decrypt(credential_place(accounts.name, ANN, "password"), envelope) == PASSWORD.encode()
    assert [audit_lines(m1, action)[-1]["caller"] for action in ("backup secret", "export store")] == [boss.principal] * 2


def test_auditor_sees_names_and_accounts_but_no_value(m1: Server, program: Programs) -> None:
    store, accounts, auditor = Application(m1, "config_store"), Application(m1, "individual"), program("auditor")
    m1.ok("PUT", "/v1/roles/sso_auditor", {"members": [auditor.principal]})
    paths = ("/v1/applications", "/v1/roles", "/v1/page", f"{store.path}/config", f"{accounts.path}/mappings")
    applications, _, page, configs, mappings = seen = [auditor.ok("GET", path) for path in paths]
    assert [each["users"] for each in applications["applications"] if each["name"] == store.name] == [[ANN]]
    assert (configs["configs"][0]["name"], mappings["mappings"][0]["external_id"]) == ("in", "ann")
    assert page["acts"]
    assert PASSWORD not in json.dumps(seen)
    assert auditor.refused("GET", f"{store.path}/config/in") == "forbidden"


def test_export_shows_names_and_lets_an_administrator_read_a_replaced_value(m1: Server, program: Programs) -> None:
    store, accounts, admin = Application(m1, "config_store"), Application(m1, "individual"), program("admin")
    export = m1.ok("GET", "/v1/export")
    assert PASSWORD not in json.dumps(export)
    assert exported_mapping(m1, accounts)["external_id"] == "ann"
    (old,) = [each["ciphertexts"] for each in export["configs"] if each["application"] == store.name]
    m1.ok("PUT", f"{store.path}/config/in", {"properties": {"password": "new"}})
    admin.ok("PUT", f"{store.path}/config/in", {"ciphertexts": old})
    reveal = f"{store.path}/config/in?reveal=true"
    assert admin.ok("GET", reveal)["properties"] == {"password": PASSWORD}
