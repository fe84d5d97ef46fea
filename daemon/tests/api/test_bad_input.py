"""Every invalid request gets one 4xx problem with a stable type. It changes no data, and no log contains its values."""

from __future__ import annotations

import base64
import json
from dataclasses import dataclass
from typing import Any

import pytest
from api_requests import CANARY, Files
from servers import OWN_USER, Server
from waiting import LIMIT

from ssod.core.crypto import envelope
from ssod.core.limits import MAX_BACKUP_RECIPIENTS, MAX_BATCH_ENTRIES, MAX_FIELD_VALUE_LENGTH, MAX_REQUEST_BODY_BYTES

pytestmark = pytest.mark.usefixtures("no_side_effects")

JSON = {"Content-Type": "application/json"}
SECRET = base64.b64encode(CANARY.encode()).decode()
ENCRYPT: dict[str, Any] = {"application": "app", "context": CANARY, "plaintext": SECRET}
DECRYPT: dict[str, Any] = {"application": "app", "context": CANARY, "ciphertext": "hf1." + CANARY}


@dataclass(frozen=True)
class BadRequest:
    label: str
    method: str
    path: str
    body: Any
    status: int
    problem: str
    headers: dict[str, str] | None = None

    @property
    def content(self) -> bytes | None:
        if self.body is None or isinstance(self.body, bytes):
            return self.body
        return json.dumps(self.body).encode()


def malformed(label: str, body: Any, path: str = "/v1/encrypt", method: str = "POST") -> BadRequest:
    return BadRequest(label, method, path, body, 400, "malformed-request")


def put(label: str, path: str, body: Any, status: int, problem: str, headers: dict[str, str] | None = None) -> BadRequest:
    return BadRequest(label, "PUT", path, body, status, problem, None if headers is None else JSON | headers)


def post(label: str, path: str, body: Any, status: int, problem: str) -> BadRequest:
    return BadRequest(label, "POST", path, body, status, problem)


BACKUP = base64.b64encode(b"age-encryption.org/v1\n" + CANARY.encode()).decode()

BAD_REQUESTS = [
    malformed("no body", b""),
    malformed("half a document", json.dumps(ENCRYPT).encode()[:-3]),
    malformed("two documents", json.dumps(ENCRYPT).encode() * 2),
    malformed("a list", [ENCRYPT]),
    malformed("null", b"null"),
    malformed("no UTF-8", b'{"application": "\xff' + CANARY.encode() + b'"}'),
    malformed("half a surrogate pair", b'{"application": "\\ud800' + CANARY.encode() + b'"}'),
    malformed("very deep", b"[" * 100_000),
    malformed("very deep inside", b'{"application": ' + b'{"a":' * 100_000),
    malformed("NaN", b'{"application": NaN}'),
    malformed("an unknown member", ENCRYPT | {"also": CANARY}),
    malformed("a missing member", {"application": "app", "plaintext": SECRET}),
    malformed("a number for a text", ENCRYPT | {"context": 7}),
    malformed("null for a text", ENCRYPT | {"context": None}),
    malformed("no base64", ENCRYPT | {"plaintext": CANARY + "!"}),
    malformed("an empty context", ENCRYPT | {"context": ""}),
    malformed("a long context", ENCRYPT | {"context": CANARY + "x" * 512}),
    malformed("an empty application", ENCRYPT | {"application": ""}),
    malformed(
        "a long value", {"properties": {"host": "x" * (MAX_FIELD_VALUE_LENGTH + 1)}}, "/v1/applications/app/config/in", "PUT"
    ),
    malformed("a batch of none", {"application": "app", "context": CANARY, "plaintexts": []}, "/v1/encrypt-batch"),
    malformed(
        "a batch of too many",
        {"application": "app", "context": CANARY, "plaintexts": [SECRET] * (MAX_BATCH_ENTRIES + 1)},
        "/v1/encrypt-batch",
    ),
    malformed("none to decrypt", {"application": "app", "context": CANARY, "ciphertexts": []}, "/v1/decrypt-batch"),
    malformed(
        "too many to decrypt",
        {"application": "app", "context": CANARY, "ciphertexts": ["hf1."] * (MAX_BATCH_ENTRIES + 1)},
        "/v1/decrypt-batch",
    ),
    malformed("a body for nothing", {"x": CANARY}, "/v1/refresh"),
    malformed("a path that is no UTF-8", None, "/v1/applications/%ff", "GET"),
    malformed("a flag that is neither", None, f"/v1/applications/app/config/in?reveal={CANARY}", "GET"),
    malformed("a query without a value", None, "/v1/applications/app/config/in?reveal", "GET"),
    malformed("a configuration of numbers", {"properties": {"host": 1}}, "/v1/applications/app/config/in", "PUT"),
    malformed("an address without a port", {"address": CANARY}, "/v1/servers/s9", "PUT"),
    malformed("an address with an impossible port", {"address": "h:65536"}, "/v1/servers/s9", "PUT"),
    malformed("an address with a newline", {"address": "a\nb:1"}, "/v1/servers/s9", "PUT"),
    malformed("a timeout of nothing", {"timeout": 0}, "/v1/secret/distribute"),
    malformed("an endless timeout", b'{"timeout": 1e400}', "/v1/secret/distribute"),
    BadRequest("a wrong content type", "POST", "/v1/encrypt", ENCRYPT, 415, "wrong-content-type", {"Content-Type": "text/plain"}),
    BadRequest("no content type", "POST", "/v1/encrypt", ENCRYPT, 415, "wrong-content-type", {}),
    BadRequest("a web site", "POST", "/v1/snapshots/release", None, 403, "forbidden", {"Origin": "https://site.example"}),
    BadRequest("an unknown path", "GET", "/v1/" + CANARY, None, 404, "no-such-path"),
    BadRequest("a path above", "GET", "/v1/../../etc/passwd", None, 404, "no-such-path"),
    BadRequest("a slash too many", "GET", "/v1/health/", None, 404, "no-such-path"),
    BadRequest("an unknown version", "GET", "/v2/health", None, 404, "no-such-path"),
    BadRequest("another method", "DELETE", "/v1/encrypt", None, 405, "method-not-allowed"),
    BadRequest("an unknown method", "PROPFIND", "/v1/health", None, 405, "method-not-allowed"),
    BadRequest("HEAD where there is nothing to get", "HEAD", "/v1/encrypt", None, 405, "method-not-allowed"),
    BadRequest(
        "a condition that is not taken", "DELETE", "/v1/applications/app", None, 412, "precondition-failed", {"If-Match": "*"}
    ),
    put("a condition on a change", "/v1/applications/x", {}, 412, "precondition-failed", {"If-None-Match": "*"}),
    BadRequest("a compressed body", "POST", "/v1/encrypt", ENCRYPT, 415, "wrong-content-type", JSON | {"Content-Encoding": "gzip"}),
    malformed("a query that is no UTF-8", None, "/v1/watch?application=%ff", "GET"),
    malformed("many recipients", {"recipients": ["age1"] * (MAX_BACKUP_RECIPIENTS + 1)}, "/v1/secret/backup"),
    BadRequest("no such application", "GET", f"/v1/applications/{CANARY}", None, 404, "application-not-found"),
    post("no such application to encrypt for", "/v1/encrypt", ENCRYPT | {"application": CANARY}, 404, "application-not-found"),
    BadRequest("no such configuration", "GET", f"/v1/applications/app/config/{CANARY}", None, 404, "config-not-found"),
    BadRequest("a configuration like a path", "GET", "/v1/applications/app/config/..%2f..%2fetc", None, 404, "config-not-found"),
    BadRequest("no such configuration to delete", "DELETE", "/v1/applications/app/config/nothing", None, 404, "config-not-found"),
    post("no ciphertext", "/v1/decrypt", DECRYPT | {"ciphertext": CANARY}, 422, "ciphertext-rejected"),
    post("an empty ciphertext", "/v1/decrypt", DECRYPT | {"ciphertext": ""}, 422, "ciphertext-rejected"),
    post("a ciphertext too short", "/v1/decrypt", DECRYPT, 422, "ciphertext-rejected"),
    post("a name that is none", "/v1/encrypt", ENCRYPT | {"application": CANARY + "\0"}, 404, "application-not-found"),
    put("an application with a blank", f"/v1/applications/{CANARY}%20x", {}, 422, "invalid-value"),
    put("an application with a slash", "/v1/applications/a%2Fb", {}, 422, "invalid-value"),
    put("a principal that is nobody", "/v1/applications/x", {"users": [CANARY]}, 422, "invalid-value"),
    put("a field twice", "/v1/applications/x", {"fields": [{"name": "a"}, {"name": "a"}]}, 422, "invalid-value"),
    put("a field with a blank", "/v1/applications/x", {"fields": [{"name": "a b"}]}, 422, "invalid-value"),
    put("a NUL in a text", "/v1/applications/x", {"contact": CANARY + "\0"}, 422, "invalid-value"),
    put("an application of another version", "/v1/applications/app", {"if_version": 9}, 409, "version-conflict"),
    put("a field that is not declared", "/v1/applications/app/config/in", {"properties": {"port": CANARY}}, 422, "invalid-value"),
    put("a configuration with a blank", "/v1/applications/app/config/a%20b", {"properties": {}}, 422, "invalid-value"),
    put(
        "a configuration of another version",
        "/v1/applications/app/config/in",
        {"properties": {"host": CANARY}, "if_version": 9},
        409,
        "version-conflict",
    ),
    put("a configuration of nothing", f"/v1/applications/{CANARY}/config/in", {"properties": {}}, 404, "application-not-found"),
    BadRequest("an application that is used", "DELETE", "/v1/applications/app", None, 409, "application-in-use"),
    put("a server with a blank", "/v1/servers/a%20b", {"address": "h:1"}, 422, "invalid-value"),
    BadRequest("no such server", "DELETE", f"/v1/servers/{CANARY[:6]}", None, 404, "server-not-found"),
    BadRequest("the master's removal", "DELETE", "/v1/servers/m1", None, 409, "server-is-master"),
    post("a second secret", "/v1/secret/generate", {}, 409, "secret-exists"),
    post("a short passphrase", "/v1/secret/backup", {"passphrase": CANARY[:11]}, 422, "invalid-value"),
    post("neither passphrase nor recipient", "/v1/secret/backup", {}, 422, "invalid-value"),
    post("both", "/v1/secret/backup", {"passphrase": CANARY * 2, "recipients": ["age1"]}, 422, "invalid-value"),
    post("a telling reminder", "/v1/secret/backup", {"passphrase": CANARY, "reminder": f"it is {CANARY}"}, 422, "invalid-value"),
    post("a recipient that is none", "/v1/secret/backup", {"recipients": ["age1" + CANARY]}, 422, "invalid-value"),
    post("a backup that is none", "/v1/secret/restore", {"backup": SECRET, "passphrase": CANARY}, 422, "backup-damaged"),
    post("an identity that is none", "/v1/secret/restore", {"backup": BACKUP, "identity": CANARY}, 422, "invalid-value"),
    post("nothing to open it with", "/v1/secret/restore", {"backup": BACKUP}, 422, "invalid-value"),
    post("no such server to distribute to", "/v1/secret/distribute", {"servers": ["s9"]}, 404, "server-not-found"),
]


def assert_problem(status: int, kind: str | None, answer: bytes, expected_status: int, problem: str) -> Any:
    assert status == expected_status, answer
    assert kind == "application/problem+json"
    document = json.loads(answer)
    assert document["type"] == f"urn:holdfast:problem:{problem}"
    assert document["status"] == expected_status
    assert document["tracking_id"]
    assert document["detail"]
    return document


@pytest.mark.parametrize("bad", BAD_REQUESTS, ids=lambda bad: bad.label)
def test_invalid_request_gets_its_status_and_problem_type(m1: Server, admin_files: Files | None, bad: BadRequest) -> None:
    """Status and type are the same on both interfaces."""
    headers = bad.headers if bad.headers is not None else JSON
    response, answer = m1.exchange(bad.method, bad.path, bad.content, headers, files=admin_files)
    if bad.method == "HEAD":
        assert (response.status, answer) == (bad.status, b"")
        return
    assert_problem(response.status, response.getheader("Content-Type"), answer, bad.status, bad.problem)
    assert SECRET not in answer.decode()


@pytest.mark.parametrize("chunked", [False, True], ids=["announced", "not announced"])
def test_oversized_body_is_refused_before_it_is_complete(m1: Server, admin_files: Files | None, chunked: bool) -> None:
    """A body of more than 16 MiB gets status 413, whether or not its size was announced. The connection is then closed."""
    connection = m1.connection(admin_files)
    connection.putrequest("POST", "/v1/encrypt")
    connection.putheader("Content-Type", "application/json")
    if chunked:
        connection.putheader("Transfer-Encoding", "chunked")
        connection.endheaders()
        piece = b"10000\r\n" + bytes(0x10000) + b"\r\n"
        for _ in range(MAX_REQUEST_BODY_BYTES // 0x10000 + 1):
            connection.send(piece)
    else:
        connection.putheader("Content-Length", str(MAX_REQUEST_BODY_BYTES + 1))
        connection.endheaders()
    response = connection.getresponse()
    assert_problem(response.status, response.getheader("Content-Type"), response.read(), 413, "body-too-large")
    assert response.getheader("Connection") == "close"
    connection.close()


def test_content_type_may_include_a_charset(m1: Server, admin_files: Files | None) -> None:
    """JSON is always UTF-8, so the charset may be given or omitted."""
    headers = {"Content-Type": "Application/JSON; charset=utf-8"}
    body = json.dumps({"application": "app", "context": "c", "plaintext": ""}).encode()
    assert m1.exchange("POST", "/v1/encrypt", body, headers, files=admin_files)[0].status == 200


def altered_ciphertexts(ciphertext: str) -> dict[str, tuple[str, str, str]]:
    """Returns wrong ciphertexts. The key says what is wrong, and the value is (context, ciphertext, expected problem)."""
    content = envelope.envelope_from_text(ciphertext)
    unknown = content[:1] + bytes(16) + content[17:]
    return {
        "cut": ("right", ciphertext[:-1], "ciphertext-rejected"),
        "cut by whole bytes": ("right", envelope.envelope_to_text(content[:-3]), "ciphertext-rejected"),
        "flipped": ("right", envelope.envelope_to_text(content[:-1] + bytes([content[-1] ^ 1])), "ciphertext-rejected"),
        "padded": ("right", ciphertext + "=", "ciphertext-rejected"),
        "of another context": ("wrong", ciphertext, "ciphertext-rejected"),
        "of an unknown key": ("right", envelope.envelope_to_text(unknown), "unknown-key-id"),
    }


@pytest.mark.parametrize("how", altered_ciphertexts("hf1." + "A" * 100))
def test_wrong_ciphertext_is_refused_without_revealing_a_plaintext(m1: Server, admin_files: Files | None, how: str) -> None:
    """The error is the same for a single ciphertext and for a batch that also has valid ones. It contains no plaintext."""
    good = m1.encrypt(CANARY.encode(), "right")
    context, wrong, problem = altered_ciphertexts(good)[how]
    for path, body in (
        ("/v1/decrypt", {"ciphertext": wrong}),
        ("/v1/decrypt-batch", {"ciphertexts": [*([good] * 3 if context == "right" else []), wrong]}),
    ):
        content = json.dumps({"application": "app", "context": context, **body}).encode()
        response, answer = m1.exchange("POST", path, content, JSON, files=admin_files)
        assert_problem(response.status, response.getheader("Content-Type"), answer, 422, problem)
        assert SECRET.encode() not in answer
        assert good.encode() not in answer


@pytest.mark.parametrize(
    ("application", "status", "problem"), [("App", 422, "ciphertext-rejected"), ("APP", 404, "application-not-found")]
)
def test_ciphertext_is_bound_to_its_application(
    m1: Server, admin_files: Files | None, application: str, status: int, problem: str
) -> None:
    """Names are case-sensitive: `app` and `App` are two applications. The caller may use both. There is no application `APP`."""
    body: dict[str, Any] = {"application": application, "context": "context"}
    if status == 422:
        assert m1.call("POST", "/v1/encrypt", body | {"plaintext": SECRET}, files=admin_files)[0] == 200
    content = json.dumps(body | {"ciphertext": m1.encrypt(CANARY.encode())}).encode()
    response, answer = m1.exchange("POST", "/v1/decrypt", content, JSON, files=admin_files)
    assert_problem(response.status, response.getheader("Content-Type"), answer, status, problem)
    assert SECRET not in answer.decode()


def test_largest_batch_returns_its_results_in_order(m1: Server, admin_files: Files | None) -> None:
    """The largest batch has 1,000 values."""
    values = [base64.b64encode(b"%d" % number).decode() for number in range(MAX_BATCH_ENTRIES)]
    common = {"application": "app", "context": "c"}
    status, answer = m1.call("POST", "/v1/encrypt-batch", common | {"plaintexts": values}, files=admin_files)
    assert status == 200
    status, answer = m1.call("POST", "/v1/decrypt-batch", common | {"ciphertexts": answer["ciphertexts"]}, files=admin_files)
    assert (status, answer["plaintexts"]) == (200, values)


@pytest.mark.parametrize("wait", ["x", "", "1;2", "0x1", "nan", "-1", "-inf"])
def test_invalid_wait_is_refused(m1: Server, wait: str) -> None:
    """Requests from enrolled servers are checked like all others."""
    status, document = m1.call("GET", f"/v1/peer/keyring?wait={wait}", files=m1.files, timeout=LIMIT)
    assert (status, document["type"]) == (400, "urn:holdfast:problem:malformed-request")


@pytest.mark.parametrize("wait", ["0", "-0", "1e-9"])
def test_zero_or_tiny_wait_is_answered_at_once(m1: Server, wait: str) -> None:
    """The answer is 304, because the keyring has not changed."""
    etag = m1.exchange("GET", "/v1/peer/keyring", files=m1.files)[0].getheader("ETag") or ""
    headers = {"If-None-Match": etag}
    assert m1.exchange("GET", f"/v1/peer/keyring?wait={wait}", headers=headers, files=m1.files, timeout=LIMIT)[0].status == 304


def test_audit_log_records_actions_and_key_ids_but_no_values(m1: Server) -> None:
    """Each accepted action has one line with caller, action, object and key id. No line contains a plaintext or a context."""
    before = len(m1.audit.read_text().splitlines())
    ciphertext = m1.encrypt(CANARY.encode(), CANARY)
    assert m1.decrypt(ciphertext, CANARY) == CANARY.encode()
    lines = [json.loads(line) for line in m1.audit.read_text().splitlines()[before:]]
    key_id = m1.status()["key_id"]
    assert [(line["act"], line["subject"], line["key_id"], line["outcome"]) for line in lines] == [
        ("encrypt", "app", key_id, "allowed"),
        ("decrypt", "app", key_id, "allowed"),
    ]
    assert all(line["caller"] == OWN_USER and line["tracking_id"] for line in lines)
    assert ciphertext not in m1.audit.read_text()
