"""Sends random input to every route of the API. ssod serves or refuses each request, but never fails internally."""

from __future__ import annotations

import contextlib
import copy
import json
import re
import signal
import socket
from collections.abc import Iterator
from http.client import HTTPConnection, RemoteDisconnected
from pathlib import Path
from typing import Any

import pytest
from databases import create_schema
from hypothesis import given, settings
from hypothesis import strategies as st
from mutations import mutated
from pki import Authority
from postgres import Postgres
from servers import Fleet, Server
from waiting import LIMIT

API_DOCS = Path(__file__).parents[3] / "docs" / "reference" / "api.md"
PROBLEMS = set(re.findall(r"[a-z]+(?:-[a-z]+)+|forbidden", API_DOCS.read_text().split("## Errors")[1].split("## HTTP")[0]))

# Each path of docs/reference/api.md with a valid body. Some bodies are wrong on purpose, because otherwise they would take the role
# of master or derive a key from a passphrase.
ROUTES: list[tuple[str, str, Any]] = [
    ("GET", "/", None),
    ("GET", "/v1/health", None),
    ("GET", "/v1/page", None),
    ("GET", "/v1/status", None),
    ("GET", "/metrics", None),
    ("GET", "/v1/openapi.json", None),
    ("GET", "/v1/master", None),
    ("GET", "/v1/master/fitness", None),
    ("POST", "/v1/encrypt", {"application": "app", "context": "c", "plaintext": "aGVsbG8="}),
    ("POST", "/v1/decrypt", {"application": "app", "context": "c", "ciphertext": "hf1.AUPT743p4gdpJf2N"}),
    ("POST", "/v1/encrypt-batch", {"application": "app", "context": "c", "plaintexts": ["aGVsbG8=", ""]}),
    ("POST", "/v1/decrypt-batch", {"application": "app", "context": "c", "ciphertexts": ["hf1.AUPT743p4gdpJf2N"]}),
    ("GET", "/v1/applications", None),
    ("GET", "/v1/applications/app", None),
    (
        "PUT",
        "/v1/applications/other",
        {"description": "", "contact": "", "users": ["user:u"], "fields": [{"name": "a"}], "flags": {"ticket_timeout": 1}},
    ),
    ("DELETE", "/v1/applications/other", None),
    ("GET", "/v1/applications/app/config", None),
    ("POST", "/v1/applications/app/config-batch", {"names": ["c", "absent"]}),
    ("GET", "/v1/applications/app/config/in?reveal=true", None),
    (
        "PUT",
        "/v1/applications/app/config/in?dry_run=false",
        {"properties": {"host": "h"}, "expires": {"host": "9d"}, "if_version": 1},
    ),
    ("GET", "/v1/expiring?within=9d&application=app", None),
    ("POST", "/v1/applications/app/config/in/stage", {"generate": {"host": {"length": 9}}, "expires": {"host": "9d"}, "run": "r"}),
    ("GET", "/v1/applications/app/config/in/pending", None),
    ("GET", "/v1/applications/app/config/in/pending/copies", None),
    ("POST", "/v1/applications/app/config/in/claim", {"run": "r", "force": True}),
    ("POST", "/v1/applications/app/config/in/activate", {"run": "r", "force": True, "if_version": 1}),
    ("POST", "/v1/applications/app/config/in/discard", {"run": "r", "force": True}),
    ("DELETE", "/v1/applications/app/config/in?dry_run=true", None),
    ("GET", "/v1/applications/app/unit-credentials", None),
    ("GET", "/v1/applications/app/unit-credentials/a.service/b", None),
    ("PUT", "/v1/applications/app/unit-credentials/a.service/b", {"config": "in", "field": "host"}),
    ("DELETE", "/v1/applications/app/unit-credentials/a.service/b", None),
    ("GET", "/v1/applications/app/mappings?limit=2", None),
    ("POST", "/v1/applications/app/mappings/load", {"mappings": [{"principal": "user:u", "external_id": "e", "position": 0}]}),
    ("GET", "/v1/applications/app/mappings/user:u", None),
    ("PUT", "/v1/applications/app/mappings/user:u", {"external_id": "e", "credentials": {"host": "h"}, "if_version": 0}),
    ("DELETE", "/v1/applications/app/mappings/user:u", None),
    ("GET", "/v1/applications/app/mapping", None),
    ("PUT", "/v1/applications/app/mapping", {"external_id": "e", "credentials": {"host": "h"}}),
    ("DELETE", "/v1/applications/app/mapping", None),
    ("GET", "/v1/applications/app/credentials", None),
    ("POST", "/v1/applications/app/tickets", {}),
    ("POST", "/v1/applications/app/tickets/redeem", {"ticket": "hft1.AUPT743p4gdpJf2N", "sender": "user:u"}),
    ("GET", "/v1/changes?application=app&since=2000-01-01T00:00:00Z&after=9&limit=1", None),
    ("GET", "/v1/applications/app/config/in/history", None),
    ("GET", "/v1/applications/app/config/in/versions/1?reveal=true", None),
    ("POST", "/v1/applications/app/config/in/rollback", {"to": 1, "if_version": 2}),
    ("POST", "/v1/applications/app/config/in/undelete", {}),
    ("POST", "/v1/applications/app/config/in/destroy", {"versions": [1]}),
    ("GET", "/v1/applications/app/mappings/user:u/history", None),
    ("POST", "/v1/applications/app/mappings/user:u/rollback", {"to": 1, "if_version": 2}),
    ("POST", "/v1/applications/app/mappings/user:u/undelete", {}),
    ("POST", "/v1/applications/app/mappings/user:u/destroy", {"versions": [1]}),
    ("POST", "/v1/applications/app/rollback", {"to": "2100-01-01T00:00:00Z", "after": "after a"}),
    ("POST", "/v1/applications/other/undelete", {"after": None}),
    ("GET", "/v1/audit/head", None),
    ("GET", "/v1/watch?application=app&wait=0", None),
    ("GET", "/v1/roles", None),
    ("PUT", "/v1/roles/sso_auditor", {"members": ["user:eve"]}),
    ("GET", "/v1/export", None),
    ("GET", "/v1/export?after=%5B0%2C%5B%22a%22%5D%5D", None),
    (
        "POST",
        "/v1/import?dry_run=true",
        {
            "format": "holdfast store 1",
            "applications": [{"name": "app", "type": "config_store", "enabled": False}],
            "roles": [{"role": "sso_auditor", "members": ["user:eve"]}],
            "configs": [{"application": "app", "name": "in", "ciphertexts": {"host": "hf1.AUPT743p4gdpJf2N"}}],
            "mappings": [{"application": "app", "principal": "user:eve", "external_id": "E", "ciphertexts": {}}],
            "disabled_by_user": [{"application": "app", "principal": "user:eve"}],
            "unit_credentials": [{"application": "app", "unit": "a.service", "credential": "c", "config": "in", "field": "host"}],
        },
    ),
    ("GET", "/v1/sso", None),
    ("PUT", "/v1/sso", {"enabled": True}),
    ("GET", "/v1/secret", None),
    ("POST", "/v1/secret/generate", {}),
    ("POST", "/v1/secret/backup", {"recipients": [], "reminder": "r", "passphrase": "short"}),
    ("POST", "/v1/secret/backup/compare", {"backup": "", "shares": ["x", "y"]}),
    ("POST", "/v1/secret/backup/verify", {"backup": "", "place": "p", "identity": "x", "record": False}),
    ("POST", "/v1/secret/restore", {"backup": "", "identity": "x", "dry_run": True}),
    ("POST", "/v1/secret/distribute", {"servers": ["s"], "timeout": 1}),
    ("GET", "/v1/secret/rotation", None),
    ("POST", "/v1/secret/rotation/prepare", {}),
    ("POST", "/v1/secret/rotation/switch", {"without": ["s"], "timeout": 1, "dry_run": True}),
    ("POST", "/v1/secret/rotation/renew", {"after": None, "limit": 1}),
    ("POST", "/v1/secret/prune", {"days": 400, "count": 2, "dry_run": True}),
    ("POST", "/v1/master/activate", {"expected_epoch": 1, "dry_run": True}),
    ("POST", "/v1/master/deactivate", {"dry_run": True}),
    ("GET", "/v1/master/candidates", None),
    ("POST", "/v1/master/pause", {"reason": "x", "seconds": 1}),
    ("POST", "/v1/master/resume", {"reason": "x"}),
    ("POST", "/v1/master/repair", {"dry_run": True}),
    ("POST", "/v1/rights/adopt", {"dry_run": True, "after": '[4,["app"]]'}),
    ("GET", "/v1/servers", None),
    ("PUT", "/v1/servers/s9", {"address": "127.0.0.1:1", "may_become_master": False}),
    ("DELETE", "/v1/servers/s9", None),
    ("GET", "/v1/clients/web9", None),
    ("PUT", "/v1/clients/web9", {"key": "b2" * 32, "serial": "1f", "expires_at": "2100-01-01T00:00:00Z"}),
    ("GET", "/v1/revocations", None),
    ("GET", f"/v1/revocations/{'a1' * 32}", None),
    ("PUT", f"/v1/revocations/{'a1' * 32}", {"name": "job", "serial": "1f", "expires_at": "2100-01-01T00:00:00Z"}),
    ("DELETE", f"/v1/revocations/{'a1' * 32}", None),
    ("POST", "/v1/selftest", {}),
    ("POST", "/v1/refresh", {}),
    ("GET", "/v1/sys/internal/ui/mounts/kv%2Fapp%2Fin", None),
    ("GET", "/v1/sys/health?sealedcode=299", None),
    ("GET", "/v1/sys/init", None),
    ("GET", "/v1/sys/seal-status", None),
    ("GET", "/v1/sys/leader", None),
    ("GET", "/v1/auth/token/lookup-self", None),
    ("POST", "/v1/auth/token/lookup-self", {}),
    ("POST", "/v1/auth/token/renew-self", {"increment": 0}),
    ("POST", "/v1/auth/token/revoke-self", {}),
    ("POST", "/v1/auth/approle/login", {"role_id": "r", "secret_id": "s"}),
    ("POST", "/v1/auth/cert/login", {"name": ""}),
    ("POST", "/v1/auth/app/login", {"role_id": "r", "secret_id": "s"}),
    ("GET", "/v1/secret/config", None),
    ("POST", "/v1/secret/config", {"max_versions": 0}),
    ("GET", "/v1/kv/app/config", None),
    ("POST", "/v1/kv/app/config", {"cas_required": False}),
    ("GET", "/v1/secret/subkeys/app/in?version=1&depth=1", None),
    ("GET", "/v1/kv/app/subkeys/in", None),
    ("GET", "/v1/secret/metadata?scan=true&after=a&limit=1", None),
    ("GET", "/v1/secret/metadata/app?list=true", None),
    ("GET", "/v1/secret/metadata/app/in", None),
    ("GET", "/v1/secret/data/app", None),
    ("GET", "/v1/secret/data/app/in?version=1", None),
    ("POST", "/v1/secret/data/app/in", {"data": {"host": "h"}, "options": {"cas": 1}}),
    ("POST", "/v1/kv/app/data/in", {"data": {"host": "h"}, "options": {}}),
    ("PATCH", "/v1/secret/data/app/in", {"data": {"host": "h"}, "options": {"cas": 1}}),
    ("PATCH", "/v1/kv/app/data/in", {"data": {"host": None}}),
    ("POST", "/v1/secret/metadata/app/in", {"cas_required": False, "max_versions": 0}),
    ("POST", "/v1/kv/app/metadata/in", {"custom_metadata": {}}),
    ("DELETE", "/v1/secret/data/app/other", None),
    ("DELETE", "/v1/secret/metadata/app/other", None),
    ("DELETE", "/v1/kv/app/data/other", None),
    ("DELETE", "/v1/kv/app/metadata/other", None),
    *(
        ("POST", path, {"versions": [1, "2"]})
        for action in ("delete", "undelete", "destroy")
        for path in (f"/v1/secret/{action}/app/other", f"/v1/kv/app/{action}/other")
    ),
    ("GET", "/v1/kv/app/metadata?list=true", None),
    ("GET", "/v1/kv/app/metadata/in", None),
    ("GET", "/v1/kv/app/data/in?version=1", None),
    ("POST", "/v1/transit/app/encrypt/c", {"plaintext": "aGVsbG8=", "context": "", "key_version": 0}),
    ("POST", "/v1/transit/app/decrypt/c", {"ciphertext": "vault:v1:hf1.AUPT743p4gdpJf2N"}),
    ("POST", "/v1/transit/encrypt/app", {"batch_input": [{"plaintext": "aGVsbG8=", "reference": "r"}, {"plaintext": "?"}]}),
    ("POST", "/v1/transit/decrypt/app:c", {"batch_input": [{"ciphertext": "vault:v1:hf1.AUPT743p4gdpJf2N"}]}),
    ("POST", "/v1/transit/app/rewrap/c", {"ciphertext": "vault:v1:hf1.AUPT743p4gdpJf2N"}),
    ("POST", "/v1/transit/rewrap/app:c", {"batch_input": [{"ciphertext": "vault:v1:hf1.AUPT743p4gdpJf2N"}]}),
    ("GET", "/v1/peer/keyring?wait=0", None),
    ("POST", "/v1/snapshots", {}),
    ("POST", "/v1/snapshots/release", {}),
    ("GET", "/v1/snapshots", None),
    ("GET", "/v1/snapshots/status", None),
    ("GET", "/v1/peer/snapshots", None),
    ("GET", "/v1/peer/snapshots/removal", None),
    ("POST", "/v1/peer/snapshots", {"name": "n", "sha256": "s", "offset": 0, "content": ""}),
    ("POST", "/v1/peer/notice", {"master": "m1", "epoch": 1}),
    ("POST", "/v1/look", {"selftest": True}),
    ("POST", "/v1/peer/look", {"selftest": True}),
    ("POST", "/v1/peer/ledger", {"digest": "d", "held_key_ids": ["k"], "wants_secrets": False, "call_back": False}),
    ("POST", "/v1/peer/keyring/borrow", {}),
    ("POST", "/v1/peer/epoch", {}),
    ("POST", "/v1/peer/copy/keep", {"application": "app", "name": "in", "version": 1, "updated_at": 1}),
    ("POST", "/v1/peer/copy/compare", {}),
    ("POST", "/v1/peer/copy/changes", {"counts": {"writer": 1}, "after": "laFhAaChYaA="}),
]

texts = st.text(max_size=10)
leaves = st.none() | st.booleans() | st.integers() | st.floats() | texts
anything = st.recursive(leaves, lambda inner: st.lists(inner, max_size=3) | st.dictionaries(texts, inner, max_size=3), max_leaves=6)
segments = st.sampled_from(["app", "in", "%00", "%ff", "..", "", "%2f", "a%20b", "x" * 300, "%F0%9F%97%9D"])
# The test never alters these fields. A long passphrase takes seconds, and without a master or with SSO disabled, the other examples
# would be useless.
UNALTERED_MEMBERS = {"passphrase", "dry_run", "enabled"}


@pytest.fixture(scope="module")
def fuzzed(tmp_path_factory: pytest.TempPathFactory, authority: Authority, postgres: Postgres) -> Iterator[Server]:
    root = tmp_path_factory.mktemp("fuzz")
    url = postgres.url()
    create_schema(url)
    fleet = Fleet(root, authority, url)
    fleet.add("m1")
    try:
        fleet.make_ready()
        yield fleet["m1"]
        assert fleet["m1"].stop(signal.SIGTERM) == 0
        assert "a request ended in a defect" not in fleet["m1"].log.read_text()
        assert "Traceback" not in fleet["m1"].log.read_text()
        assert "a loop failed" not in fleet["m1"].log.read_text()
    finally:
        fleet.stop()


@pytest.fixture(scope="module")
def connections(fuzzed: Server) -> Iterator[list[HTTPConnection]]:
    """One persistent connection to each interface: as an administrator, and as an enrolled server."""
    opened = [fuzzed.connection(), fuzzed.connection(fuzzed.files)]
    yield opened
    for connection in opened:
        connection.close()


def send_and_check(connection: HTTPConnection, method: str, path: str, body: bytes | None, headers: dict[str, str]) -> None:
    """Fail unless the request is served, or refused with a problem that docs/reference/api.md lists."""
    try:
        connection.request(method, path, body, headers)
        response = connection.getresponse()
    except (RemoteDisconnected, ConnectionError):
        connection.close()
        connection.request(method, path, body, headers)
        response = connection.getresponse()
    content = response.read()
    if response.getheader("Connection") == "close":
        connection.close()
    assert response.status != 500, content
    assert response.status in {200, 204, 304} or 400 <= response.status <= 503, content
    if response.status >= 400 and method != "HEAD" and not path.startswith(("/v1/health", "/v1/sys/health")):
        document = json.loads(content)
        if response.status == 404 and (document.keys() == {"errors"} or "data" in document):
            return  # a client of the OpenBao API expects no more
        name = document["type"].removeprefix("urn:holdfast:problem:")
        assert name in PROBLEMS, document
        assert document["status"] == response.status


def test_list_of_routes_matches_the_api_description(fuzzed: Server) -> None:
    """ROUTES contains every operation of the description, and no other."""
    described = [
        (method.upper(), re.compile(re.sub(r"\{\w+\}", "[^/]+", path)))
        for path, methods in fuzzed.ok("GET", "/v1/openapi.json")["paths"].items()
        for method in methods
    ]
    for method, path, _ in ROUTES:
        assert any(known == method and pattern.fullmatch(path.partition("?")[0]) for known, pattern in described), path
    for known, pattern in described:
        assert any(known == method and pattern.fullmatch(path.partition("?")[0]) for method, path, _ in ROUTES), pattern


@settings(max_examples=70)
@given(st.data())
def test_altered_body_never_causes_an_internal_error(connections: list[HTTPConnection], data: st.DataObject) -> None:
    """One member of a valid body is replaced by a random value, removed, or added."""
    method, path, right = data.draw(st.sampled_from([route for route in ROUTES if route[2] is not None]))
    body = copy.deepcopy(right)
    names = sorted(body.keys() - UNALTERED_MEMBERS)
    if names:
        name = data.draw(st.sampled_from(names))
        how = data.draw(st.sampled_from(["replace", "remove", "add"]))
        if how == "replace":
            body[name] = data.draw(anything)
        elif how == "remove":
            del body[name]
        else:
            body[data.draw(texts)] = data.draw(anything)
    else:
        body |= data.draw(st.dictionaries(texts, anything, max_size=2))
    for connection in connections:
        send_and_check(connection, method, path, json.dumps(body).encode(), {"Content-Type": "application/json"})


@settings(max_examples=70)
@given(st.sampled_from(ROUTES), st.binary(max_size=60) | anything.map(lambda value: json.dumps(value).encode()), st.booleans())
def test_random_body_never_causes_an_internal_error(
    connections: list[HTTPConnection], route: tuple[str, str, Any], body: bytes, typed: bool
) -> None:
    """Random bytes and random JSON are sent to every route, with and without a content type."""
    method, path, _ = route
    if path in {"/v1/master/deactivate", "/v1/secret/backup"} and body.startswith(b"{"):
        return
    for connection in connections:
        send_and_check(connection, method, path, body, {"Content-Type": "application/json"} if typed else {})


@settings(max_examples=70)
@given(
    st.sampled_from(["GET", "PUT", "POST", "DELETE", "PATCH", "HEAD", "LIST"]),
    st.sampled_from(["applications", "servers", "secret", "peer", "kv", "transit", "sys", "auth", ""]),
    st.lists(segments | st.sampled_from(["config", "data", "metadata", "encrypt"]), max_size=4),
    st.sampled_from(["", "?", "?reveal=true", "?dry_run=1", "?wait=-1", "?a=b&a=c", "?%ff=1", "?=", "?reveal=%00"]),
)
def test_random_path_never_causes_an_internal_error(
    connections: list[HTTPConnection], method: str, first: str, rest: list[str], query: str
) -> None:
    """The test uses escape sequences, empty and very long names, and invalid queries."""
    if (method, first, *rest[:1]) == ("DELETE", "applications", "app"):
        return
    for connection in connections:
        send_and_check(connection, method, "/".join(["/v1", first, *rest]) + query, None, {})


REQUESTS = [
    b'GET /v1/applications/app/config/in?reveal=true HTTP/1.1\r\nHost: ssod\r\nIf-None-Match: "1"\r\n\r\n',
    b"GET http://ssod HTTP/1.1\r\nHost: ssod\r\n\r\n",
    b"OPTIONS * HTTP/1.1\r\nHost: ssod\r\n\r\n",
    b"POST /v1/encrypt HTTP/1.1\r\nHost: ssod\r\nContent-Type: application/json\r\nContent-Length: 62\r\n\r\n"
    b'{"application": "app", "context": "c", "plaintext": "aGVsbG8="}',
    b"LIST /v1/secret/metadata/app HTTP/1.1\r\nHost: ssod\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
    b"POST /v1/refresh HTTP/1.1\r\nHost: ssod\r\nTransfer-Encoding: chunked\r\n\r\n2\r\n{}\r\n0\r\n\r\n",
]


@settings(max_examples=150)
@given(mutated(*REQUESTS))
def test_damaged_http_request_never_causes_an_internal_error(fuzzed: Server, content: bytes) -> None:
    """A damaged request gets an HTTP answer or none. The fixture `fuzzed` checks that the log contains no internal error."""
    with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM) as connection:
        connection.settimeout(LIMIT)
        connection.connect(fuzzed.socket)
        with contextlib.suppress(BrokenPipeError, ConnectionResetError):
            connection.sendall(content)
            connection.shutdown(socket.SHUT_WR)
        with contextlib.suppress(ConnectionResetError):
            answered = connection.recv(4096)
            assert not answered or re.match(rb"HTTP/1\.1 (200|204|304|4\d\d|503) ", answered), answered
            assert b"HTTP/1.1 4" not in answered[:10] or re.search(rb"application/(problem\+)?json", answered), answered


def test_server_still_encrypts_and_decrypts_after_random_input(fuzzed: Server) -> None:
    """The server is still the master, and can encrypt and decrypt."""
    assert fuzzed.status()["mastership"] == "active"
    assert fuzzed.decrypt(fuzzed.encrypt(b"value")) == b"value"
