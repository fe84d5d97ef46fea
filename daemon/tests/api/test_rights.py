"""Every operation with every role, on both interfaces: the result must match the table of rights.

The callers are real: Unix users of this host, and certificates of the environment's CA.
"""

from __future__ import annotations

import json
import os
import pwd
import re
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from functools import cache, partial
from typing import Any

import pytest
from api_requests import Files, acting_as
from api_tables import documented_operations
from databases import create_schema
from openapi_spec import operation
from pki import Authority
from postgres import Postgres
from servers import OWN_GROUP, OWN_USER, Fleet, Server
from waiting import wait_for

from ssod.core.access import ROLES_BY_RIGHT, Role

# For each role: a user that every Debian system has. The certificate has the same name.
USERS = {
    Role.SSO_ADMINISTRATOR: "daemon",
    Role.SSO_AFFILIATE_ADMINISTRATOR: "bin",
    Role.APPLICATION_ADMINISTRATOR: "sys",
    Role.APPLICATION_USER: "games",
    Role.SSO_AUDITOR: "mail",
}
APPLICATION_MEMBERS = {
    "administrators": ["group:sys", "certificate:sys"],
    "users": ["user:games", "certificate:games"],
    "enabled": True,
    "fields": [{"name": "host"}],
}
MORE_USERS = APPLICATION_MEMBERS | {"users": ["user:man"]}
ACCOUNT = {"principal": "user:x", "external_id": "x"}
VALUE = {"application": "app", "context": "c"}

# Action, method, path and body. No operation affects the others, and allowed callers never get the answer "forbidden".
OPERATIONS: list[tuple[str, str, str, Any]] = [
    ("encrypt", "POST", "/v1/encrypt", VALUE | {"plaintext": ""}),
    ("encrypt", "POST", "/v1/encrypt-batch", VALUE | {"plaintexts": [""]}),
    ("decrypt", "POST", "/v1/decrypt", VALUE | {"ciphertext": "hf1."}),
    ("decrypt", "POST", "/v1/decrypt-batch", VALUE | {"ciphertexts": ["hf1."]}),
    ("encrypt", "POST", "/v1/transit/app/encrypt/c", {"plaintext": ""}),
    ("encrypt", "POST", "/v1/transit/encrypt/app", {"plaintext": ""}),
    ("encrypt", "POST", "/v1/transit/app/rewrap/c", {"ciphertext": "vault:v1:hf1."}),
    ("encrypt", "POST", "/v1/transit/rewrap/app", {"ciphertext": "vault:v1:hf1."}),
    ("encrypt", "GET", "/v1/sys/internal/ui/mounts/transit%2Fapp", None),
    ("decrypt", "POST", "/v1/transit/app/decrypt/c", {"ciphertext": "vault:v1:hf1."}),
    ("decrypt", "POST", "/v1/transit/decrypt/app", {"ciphertext": "vault:v1:hf1."}),
    ("list configuration", "GET", "/v1/applications/app/config", None),
    ("list configuration", "GET", "/v1/applications/app/unit-credentials", None),
    ("list configuration", "GET", "/v1/applications/app/unit-credentials/u.service/id", None),
    ("list configuration", "GET", "/v1/watch?application=app", None),
    ("list configuration", "GET", "/v1/sys/internal/ui/mounts/kv%2Fapp%2Fin", None),
    ("list configuration", "GET", "/v1/secret/metadata/app", None),
    ("list configuration", "GET", "/v1/secret/metadata/app/in", None),
    ("list configuration", "POST", "/v1/secret/metadata/app/in", {}),
    ("list configuration", "GET", "/v1/kv/app/metadata", None),
    ("list configuration", "GET", "/v1/kv/app/metadata/in", None),
    ("list configuration", "POST", "/v1/kv/app/metadata/in", {}),
    ("list configuration", "GET", "/v1/kv/app/config", None),
    ("list configuration", "POST", "/v1/kv/app/config", {}),
    ("read configuration", "GET", "/v1/applications/app/config/in", None),
    ("read configuration", "POST", "/v1/applications/app/config-batch", {"names": ["in"]}),
    ("read configuration", "GET", "/v1/secret/subkeys/app/in", None),
    ("read configuration", "GET", "/v1/kv/app/subkeys/in", None),
    ("reveal configuration", "GET", "/v1/applications/app/config/in?reveal=true", None),
    ("reveal configuration", "GET", "/v1/secret/data/app/in", None),
    ("reveal configuration", "GET", "/v1/kv/app/data/in", None),
    ("change configuration", "POST", "/v1/secret/data/app/in", {"data": {"host": "h"}}),
    ("change configuration", "POST", "/v1/kv/app/data/in", {"data": {"host": "h"}}),
    ("change configuration", "PATCH", "/v1/secret/data/app/in", {"data": {"host": "h"}}),
    ("change configuration", "PATCH", "/v1/kv/app/data/in", {"data": {"host": "h"}}),
    ("change configuration", "DELETE", "/v1/secret/data/app/absent", None),
    ("change configuration", "DELETE", "/v1/secret/metadata/app/absent", None),
    ("change configuration", "DELETE", "/v1/kv/app/data/absent", None),
    *(
        ("change configuration", "POST", path, {"versions": [1]})
        for action in ("delete", "undelete", "destroy")
        for path in (f"/v1/secret/{action}/app/absent", f"/v1/kv/app/{action}/absent")
    ),
    ("change configuration", "DELETE", "/v1/kv/app/metadata/absent", None),
    ("change configuration", "PUT", "/v1/applications/app/config/in?dry_run=true", {"properties": {"host": "x"}}),
    ("change configuration", "DELETE", "/v1/applications/app/config/in?dry_run=true", None),
    ("change configuration", "POST", "/v1/applications/app/config/in/rollback?dry_run=true", {"to": 1}),
    ("change configuration", "POST", "/v1/applications/app/config/in/undelete?dry_run=true", {}),
    ("change configuration", "POST", "/v1/applications/app/config/in/destroy?dry_run=true", {"versions": [1]}),
    ("change configuration", "POST", "/v1/applications/app/rollback?dry_run=true", {"to": "2100-01-01T00:00:00Z"}),
    ("list configuration", "GET", "/v1/expiring?application=app", None),
    ("change configuration", "POST", "/v1/applications/app/config/in/stage?dry_run=true", {"properties": {"host": "y"}}),
    ("change configuration", "GET", "/v1/applications/app/config/in/pending", None),
    ("change configuration", "GET", "/v1/applications/app/config/in/pending/copies", None),
    ("change configuration", "POST", "/v1/applications/app/config/in/claim", {"run": "r"}),
    ("change configuration", "POST", "/v1/applications/app/config/in/activate", {}),
    ("change configuration", "POST", "/v1/applications/app/config/in/discard", {}),
    ("read history", "GET", "/v1/changes?application=app", None),
    ("read history", "GET", "/v1/applications/app/config/in/history", None),
    ("read history", "GET", "/v1/applications/accounts/mappings/user:x/history", None),
    ("read old versions", "GET", "/v1/applications/app/config/in/versions/1", None),
    ("read old versions", "GET", "/v1/applications/app/config/in/versions/1?reveal=true", None),
    ("read application", "GET", "/v1/applications/app", None),
    ("change application", "PUT", "/v1/applications/new?dry_run=true", APPLICATION_MEMBERS),
    ("change application", "PUT", "/v1/applications/app?dry_run=true", APPLICATION_MEMBERS | {"contact": "x"}),
    ("change application", "PUT", "/v1/applications/app?dry_run=true", MORE_USERS | {"enabled": False}),
    ("change application", "PUT", "/v1/applications/app?dry_run=true", MORE_USERS | {"administrators": ["group:sys"]}),
    ("change application", "DELETE", "/v1/applications/app?dry_run=true", None),
    ("change application", "POST", "/v1/applications/app/undelete?dry_run=true", {}),
    ("change application", "POST", "/v1/applications/app/rollback?dry_run=true", {"to": "2000-01-01T00:00:00Z"}),
    ("change application users", "PUT", "/v1/applications/app?dry_run=true", MORE_USERS),
    ("list mappings", "GET", "/v1/applications/accounts/mappings", None),
    ("read mapping", "GET", "/v1/applications/accounts/mappings/user:x", None),
    ("manage mappings", "POST", "/v1/applications/accounts/mappings/load?dry_run=true", {"mappings": [ACCOUNT]}),
    ("manage mappings", "PUT", "/v1/applications/accounts/mappings/user:x?dry_run=true", {"external_id": "x"}),
    ("manage mappings", "DELETE", "/v1/applications/accounts/mappings/user:x", None),
    ("manage mappings", "POST", "/v1/applications/accounts/mappings/user:x/rollback?dry_run=true", {"to": 1}),
    ("manage mappings", "POST", "/v1/applications/accounts/mappings/user:x/undelete?dry_run=true", {}),
    ("manage mappings", "POST", "/v1/applications/accounts/mappings/user:x/destroy?dry_run=true", {"versions": [1]}),
    ("manage own mapping", "GET", "/v1/applications/accounts/mapping", None),
    ("manage own mapping", "PUT", "/v1/applications/accounts/mapping", {"enabled": True}),
    ("manage own mapping", "DELETE", "/v1/applications/accounts/mapping", None),
    ("look up own credentials", "GET", "/v1/applications/accounts/credentials", None),
    ("issue ticket", "POST", "/v1/applications/accounts/tickets", {}),
    ("redeem ticket", "POST", "/v1/applications/accounts/tickets/redeem", {"ticket": "hft1.AAAA", "sender": None}),
    (
        "manage unit credentials",
        "PUT",
        "/v1/applications/app/unit-credentials/x/id?dry_run=true",
        {"config": "in", "field": "host"},
    ),
    ("manage unit credentials", "DELETE", "/v1/applications/app/unit-credentials/u.service/id?dry_run=true", None),
    ("read roles", "GET", "/v1/roles", None),
    ("manage roles", "PUT", "/v1/roles/sso_auditor?dry_run=true", {"members": []}),
    ("enable SSO", "PUT", "/v1/sso", {"enabled": True}),
    ("read audit", "GET", "/v1/audit/head", None),
    ("export store", "GET", "/v1/export", None),
    ("import store", "POST", "/v1/import?dry_run=true", {"format": "holdfast store 1"}),
    ("manage secret", "GET", "/v1/secret", None),
    ("manage secret", "POST", "/v1/secret/generate", {}),
    ("manage secret", "POST", "/v1/secret/backup", {"recipients": ["nobody"]}),
    ("manage secret", "POST", "/v1/secret/backup/verify", {"backup": "", "place": "p", "identity": "x", "record": False}),
    ("manage secret", "POST", "/v1/secret/backup/compare", {"backup": "", "shares": ["x"]}),
    ("manage secret", "POST", "/v1/secret/restore", {"backup": "", "identity": "x", "dry_run": True}),
    ("manage secret", "POST", "/v1/secret/distribute", {"servers": []}),
    ("manage secret", "GET", "/v1/secret/rotation", None),
    ("manage secret", "POST", "/v1/secret/rotation/prepare", {}),
    ("manage secret", "POST", "/v1/secret/rotation/switch", {"without": ["s"], "timeout": 1, "dry_run": True}),
    ("manage secret", "POST", "/v1/secret/rotation/renew", {"after": None, "limit": 1}),
    ("manage secret", "POST", "/v1/secret/prune", {"days": 400, "count": 2, "dry_run": True}),
    ("manage secret", "POST", "/v1/snapshots", {}),
    ("manage secret", "GET", "/v1/snapshots", None),
    ("manage secret", "POST", "/v1/snapshots/release", {}),
    ("manage master", "POST", "/v1/master/activate", {"dry_run": True}),
    ("manage master", "POST", "/v1/master/deactivate", {"dry_run": True}),
    ("manage master", "GET", "/v1/master/candidates", None),
    ("manage master", "POST", "/v1/master/pause", {"reason": "x", "seconds": 1}),
    ("manage master", "POST", "/v1/master/resume", {}),
    ("manage master", "POST", "/v1/master/repair", {}),
    ("manage roles", "POST", "/v1/rights/adopt", {}),
    ("manage servers", "GET", "/v1/servers", None),
    ("manage servers", "PUT", "/v1/servers/s9", {"address": "nowhere.example:1"}),
    ("manage servers", "DELETE", "/v1/servers/s9", None),
    ("manage servers", "GET", "/v1/revocations", None),
    (
        "manage servers",
        "PUT",
        f"/v1/revocations/{'a1' * 32}",
        {"name": "job", "serial": "1f", "expires_at": "2100-01-01T00:00:00Z"},
    ),
    ("manage servers", "DELETE", f"/v1/revocations/{'a1' * 32}", None),
    ("manage servers", "GET", "/v1/clients/web9", None),
    ("manage servers", "PUT", "/v1/clients/web9", {"key": "b2" * 32, "serial": "1f", "expires_at": "2100-01-01T00:00:00Z"}),
    ("manage servers", "POST", "/v1/selftest", {}),
    ("manage servers", "POST", "/v1/refresh", {}),
    ("manage servers", "POST", "/v1/look", {}),
]
# These require no role. Some are open to every known caller, lists show only what the caller may see, and some are only for
# enrolled servers.
PATHS_WITHOUT_ROLE = {
    ("GET", "/"),
    ("GET", "/v1/health"),
    ("GET", "/v1/page"),
    ("GET", "/v1/status"),
    ("GET", "/v1/snapshots/status"),
    ("GET", "/v1/peer/snapshots"),
    ("GET", "/v1/peer/snapshots/removal"),
    ("POST", "/v1/peer/snapshots"),
    ("GET", "/v1/master"),
    ("GET", "/v1/master/fitness"),
    ("GET", "/v1/sso"),
    ("GET", "/v1/revocations/*"),
    ("GET", "/v1/openapi.json"),
    ("GET", "/metrics"),
    ("GET", "/v1/applications"),
    ("GET", "/v1/sys/health"),
    ("GET", "/v1/sys/init"),
    ("GET", "/v1/sys/seal-status"),
    ("GET", "/v1/sys/leader"),
    ("GET", "/v1/auth/token/lookup-self"),
    ("POST", "/v1/auth/token/lookup-self"),
    ("POST", "/v1/auth/token/renew-self"),
    ("POST", "/v1/auth/token/revoke-self"),
    ("POST", "/v1/auth/approle/login"),
    ("POST", "/v1/auth/cert/login"),
    ("POST", "/v1/auth/*/login"),
    ("GET", "/v1/secret/config"),
    ("POST", "/v1/secret/config"),
    ("GET", "/v1/secret/metadata"),
    ("GET", "/v1/secret/data/*"),
    ("GET", "/v1/peer/keyring"),
    ("POST", "/v1/peer/notice"),
    ("POST", "/v1/peer/look"),
    ("POST", "/v1/peer/ledger"),
    ("POST", "/v1/peer/keyring/borrow"),
    ("POST", "/v1/peer/copy/compare"),
    ("POST", "/v1/peer/copy/changes"),
    ("POST", "/v1/peer/epoch"),
    ("POST", "/v1/peer/copy/keep"),
}


def set_up(fleet: Fleet, rename: Callable[[Any], Any] = lambda body: body) -> Server:
    """Start a server with one member of each role for both interfaces. The roles come from the configuration file, the database and
    the application. `rename` may replace principals in the body of each request.
    """
    create_schema(fleet.url)
    fleet.add("m1", administrators=rename(["user:daemon", "certificate:daemon"]))
    fleet.make_ready()
    m1 = fleet["m1"]
    # The administrators of `app` must not roll back to the time of the earlier application that `make_ready` has created.
    m1.ok("DELETE", "/v1/applications/app")
    for path, body in (
        ("/v1/roles/sso_affiliate_administrator", {"members": ["group:bin", "certificate:bin"]}),
        ("/v1/roles/sso_auditor", {"members": ["user:mail", "certificate:mail"]}),
        ("/v1/applications/app", APPLICATION_MEMBERS | {"data_loss": "accept"}),
        ("/v1/applications/app/config/in", {"properties": {"host": "h"}}),
        ("/v1/applications/accounts", APPLICATION_MEMBERS | {"type": "individual"}),
    ):
        m1.ok("PUT", path, rename(body))
    return m1


@pytest.fixture(scope="module")
def new_fleet(tmp_path_factory: pytest.TempPathFactory, authority: Authority, postgres: Postgres) -> Iterator[Callable[[], Fleet]]:
    def make() -> Fleet:
        root = tmp_path_factory.mktemp("rights")
        fleet = Fleet(root, authority, postgres.url())
        stack.callback(fleet.stop)
        return fleet

    with ExitStack() as stack:
        yield make


@pytest.fixture(scope="module")
def m1(new_fleet: Callable[[], Fleet]) -> Server:
    return set_up(new_fleet())


@pytest.fixture(scope="module")
def m1_on_sqlite(tmp_path_factory: pytest.TempPathFactory, authority: Authority) -> Iterator[Server]:
    root = tmp_path_factory.mktemp("rights")
    fleet = Fleet(root, authority, f"sqlite:///{root}/sso.db")
    try:
        yield set_up(fleet)
    finally:
        fleet.stop()


def with_own_user(role: Role, body: Any) -> Any:
    """The body with the user that runs the tests instead of the Unix user or group that has this role."""
    text = json.dumps(body).replace(f'"user:{USERS[role]}"', json.dumps(OWN_USER))
    return json.loads(text.replace(f'"group:{USERS[role]}"', json.dumps(OWN_GROUP)))


@pytest.fixture(scope="module")
def server_with_own_role(new_fleet: Callable[[], Fleet]) -> Callable[[Role], Server]:
    """For each role, a server on which the user that runs the tests has only this role."""

    @cache
    def server(role: Role) -> Server:
        m1 = set_up(new_fleet(), partial(with_own_user, role))
        m1.stop()
        m1.config.write_text(m1.config.read_text().replace(f"{json.dumps(OWN_GROUP)}, ", ""))
        m1.start_until_ready()
        wait_for(lambda: m1.status()["can_encrypt"], "m1 is the master again")
        return m1

    return server


@pytest.fixture(scope="module")
def issued(tmp_path_factory: pytest.TempPathFactory, authority: Authority) -> dict[str, Files]:
    directory = tmp_path_factory.mktemp("callers")
    return {name: authority.issue(directory, name) for name in USERS.values()}


def is_forbidden(server: Server, method: str, path: str, body: Any, uid: int, files: Files | None) -> bool:
    """Returns whether the caller lacks the role. ssod checks the role first, so any other error means that the caller has it."""
    connection = server.connection(files)
    if files is None:
        with acting_as(uid):
            connection.connect()
    try:
        content = None if body is None else json.dumps(body)
        connection.request(method, path, content, {"Content-Type": "application/json"} if content else {})
        response = connection.getresponse()
        document = json.loads(response.read() or "{}")
        assert response.status < 500, document
        assert document.get("type") not in ("urn:holdfast:problem:no-such-path", "urn:holdfast:problem:malformed-request"), document
        return response.status == 403 and document["type"] == "urn:holdfast:problem:forbidden"
    finally:
        connection.close()


each_operation = pytest.mark.parametrize(
    "operation", OPERATIONS, ids=[f"{act}-{method} {path}" for act, method, path, _ in OPERATIONS]
)


@pytest.mark.parametrize("role", Role)
@pytest.mark.parametrize("listener", [pytest.param("unix", marks=pytest.mark.needs("root")), "tls"])
@each_operation
def test_operation_is_allowed_only_for_the_roles_in_the_table_of_rights(
    m1: Server, issued: dict[str, Files], operation: tuple[str, str, str, Any], listener: str, role: Role
) -> None:
    """Callers with any other role get the error `forbidden`."""
    act, method, path, body = operation
    user = USERS[role]
    forbidden = is_forbidden(m1, method, path, body, pwd.getpwnam(user).pw_uid, issued[user] if listener == "tls" else None)
    assert forbidden == (role not in ROLES_BY_RIGHT[act])


@pytest.mark.parametrize("right", ROLES_BY_RIGHT)
def test_first_operation_of_each_right_is_allowed_only_for_its_roles(
    m1_on_sqlite: Server, issued: dict[str, Files], right: str
) -> None:
    """This is the part of the table that the quick tests run."""
    _, method, path, body = next(each for each in OPERATIONS if each[0] == right)
    allowed = {role for role in Role if not is_forbidden(m1_on_sqlite, method, path, body, os.getuid(), issued[USERS[role]])}
    assert allowed == set(ROLES_BY_RIGHT[right])


@each_operation
@pytest.mark.parametrize("role", Role)
def test_own_user_has_only_the_rights_of_its_role_at_the_socket(
    server_with_own_role: Callable[[Role], Server], operation: tuple[str, str, str, Any], role: Role
) -> None:
    """This needs no second Unix user, and so no root."""
    act, method, path, body = operation
    forbidden = is_forbidden(server_with_own_role(role), method, path, with_own_user(role, body), os.getuid(), None)
    assert forbidden == (role not in ROLES_BY_RIGHT[act])


def test_every_action_has_a_tested_operation() -> None:
    """If you add an action to the table of rights, add an operation for it to OPERATIONS."""
    assert {act for act, *_ in OPERATIONS} == ROLES_BY_RIGHT.keys()


def test_every_documented_path_is_tested_or_needs_no_role() -> None:
    """If you add a path to docs/reference/api.md, add it to OPERATIONS or to WITHOUT_A_ROLE."""
    asked = {(method, operation(method, path.partition("?")[0]) or path) for _, method, path, _ in OPERATIONS}
    assert documented_operations() - PATHS_WITHOUT_ROLE == {(method, re.sub(r"\{\w+\}", "*", path)) for method, path in asked}
