"""How ssod identifies callers by certificate or Unix user, and which callers it refuses: by TLS, by name, and by role."""

from __future__ import annotations

import http.client
import json
import pwd
import socket
import ssl
from collections.abc import Callable
from contextlib import suppress
from ipaddress import ip_address
from pathlib import Path
from typing import Any

import pytest
from api_requests import Files, acting_as
from cryptography import x509
from external_ca import CLIENT, IssuedCertificate, issue, issue_for_name, write
from pki import Authority
from servers import Server, client_context
from waiting import LIMIT

pytestmark = pytest.mark.usefixtures("no_side_effects")

ENCRYPT = {"application": "app", "context": "context", "plaintext": ""}

# Paths that require a role, with a valid body. test_rights.py tests all such paths.
PROTECTED_REQUESTS = [
    ("POST", "/v1/encrypt", ENCRYPT),
    ("POST", "/v1/encrypt-batch", {"application": "app", "context": "c", "plaintexts": [""]}),
    ("POST", "/v1/decrypt", {"application": "app", "context": "c", "ciphertext": "hf1."}),
    ("POST", "/v1/decrypt-batch", {"application": "app", "context": "c", "ciphertexts": ["hf1."]}),
    ("GET", "/v1/applications/app/config", None),
    ("GET", "/v1/applications/app/config/in", None),
    ("GET", "/v1/applications/app/config/in?reveal=true", None),
    ("PUT", "/v1/applications/app/config/in", {"properties": {}}),
    ("DELETE", "/v1/applications/app/config/in", None),
    ("GET", "/v1/applications/app/unit-credentials", None),
    ("GET", "/v1/applications/app/unit-credentials/job.service/key", None),
    ("PUT", "/v1/applications/app/unit-credentials/job.service/key", {"config": "in", "field": "host"}),
    ("DELETE", "/v1/applications/app/unit-credentials/job.service/key", None),
    ("GET", "/v1/applications/app/mappings", None),
    ("POST", "/v1/applications/app/mappings/load", {"mappings": [{"principal": "user:a", "external_id": "A"}]}),
    ("GET", "/v1/applications/app/mappings/user:a", None),
    ("PUT", "/v1/applications/app/mappings/user:a", {"external_id": "A"}),
    ("DELETE", "/v1/applications/app/mappings/user:a", None),
    ("GET", "/v1/applications/app/mapping", None),
    ("PUT", "/v1/applications/app/mapping", {}),
    ("DELETE", "/v1/applications/app/mapping", None),
    ("GET", "/v1/applications/app/credentials", None),
    ("POST", "/v1/applications/app/tickets", {}),
    ("POST", "/v1/applications/app/tickets/redeem", {"ticket": "hft1."}),
    ("GET", "/v1/applications/app", None),
    ("PUT", "/v1/applications/app", {}),
    ("DELETE", "/v1/applications/app?with_data=true", None),
    ("GET", "/v1/roles", None),
    ("PUT", "/v1/roles/sso_administrator", {"members": []}),
    ("PUT", "/v1/sso", {"enabled": False}),
    ("GET", "/v1/secret", None),
    ("POST", "/v1/secret/generate", {}),
    ("POST", "/v1/secret/backup", {"passphrase": "long enough to be one"}),
    ("POST", "/v1/secret/backup/compare", {"backup": "", "passphrase": "long enough to be one"}),
    ("POST", "/v1/secret/backup/verify", {"backup": "", "place": "", "passphrase": "long enough to be one"}),
    ("POST", "/v1/secret/restore", {"backup": "", "passphrase": "long enough to be one"}),
    ("POST", "/v1/secret/distribute", {}),
    ("POST", "/v1/master/activate", {}),
    ("POST", "/v1/master/deactivate", {}),
    ("GET", "/v1/servers", None),
    ("PUT", "/v1/servers/s9", {"address": "h:1"}),
    ("DELETE", "/v1/servers/m1", None),
    ("GET", "/v1/revocations", None),
    ("PUT", f"/v1/revocations/{'0' * 64}", {"name": "job", "serial": "1", "expires_at": "2100-01-01T00:00:00Z"}),
    ("DELETE", f"/v1/revocations/{'0' * 64}", None),
]
IDS = [f"{method} {path}" for method, path, _ in PROTECTED_REQUESTS]
OUTSIDE_APPLICATIONS = IDS.index("GET /v1/secret")


def problem(answer: Any) -> str:
    return str(answer["type"]).removeprefix("urn:holdfast:problem:")


def request_over_tls(server: Server, context: ssl.SSLContext) -> bytes:
    """Returns the answer to a request. It is empty if TLS refuses the client, which TLS 1.3 reports only after the request."""
    try:
        with (
            socket.create_connection(("127.0.0.1", server.port), LIMIT) as plain,
            context.wrap_socket(plain, server_hostname=server.name) as tls,
        ):
            tls.sendall(b"GET /v1/health HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n")
            return tls.recv(1000)
    except (ssl.SSLError, ConnectionError):
        return b""


@pytest.mark.parametrize("who", ["of another CA", "of another CA with the same name", "expired", "without a certificate"])
def test_tls_refuses_clients_without_a_valid_certificate(m1: Server, who: str, authority: Authority, tmp_path: Path) -> None:
    """The client gets no HTTP answer at all."""
    files: dict[str, Callable[[], Files | None]] = {
        "of another CA": lambda: Authority("another").issue(tmp_path, "admin"),
        "of another CA with the same name": lambda: Authority().issue(tmp_path, "admin"),
        "expired": lambda: authority.issue(tmp_path, "admin", days=-1),
        "without a certificate": lambda: None,
    }
    assert request_over_tls(m1, client_context(m1.ca, m1.files)).startswith(b"HTTP/1.1 200")
    assert request_over_tls(m1, client_context(m1.ca, files[who]())) == b""


def test_tls_1_2_client_is_refused(m1: Server) -> None:
    """This holds even if its certificate is valid."""
    context = client_context(m1.ca, m1.files)
    context.maximum_version = ssl.TLSVersion.TLSv1_2
    assert request_over_tls(m1, context) == b""


def test_plain_http_on_the_tls_port_gets_no_http_answer(m1: Server) -> None:
    """The TLS port closes a plain HTTP connection without an HTTP answer."""
    with socket.create_connection(("127.0.0.1", m1.port), LIMIT) as plain:
        plain.sendall(b"GET /v1/health HTTP/1.1\r\nHost: x\r\n\r\n")
        assert not plain.recv(1000).startswith(b"HTTP")


def test_client_refuses_a_server_with_an_unexpected_name(m1: Server) -> None:
    """The server's certificate contains the name under which the server is enrolled."""
    with (
        socket.create_connection(("127.0.0.1", m1.port)) as plain,
        pytest.raises(ssl.SSLCertVerificationError, match=r"[Hh]ostname mismatch"),
    ):
        client_context(m1.ca, m1.files).wrap_socket(plain, server_hostname="m2")


def test_certificate_without_a_name_is_refused(m1: Server, authority: Authority, tmp_path: Path) -> None:
    """The certificate is valid, but nothing can be granted to a caller without a name."""
    status, answer = m1.call("GET", "/v1/health", files=authority.issue(tmp_path, "nameless", named=False))
    assert (status, problem(answer)) == (403, "unknown-caller")


def encode_dns_name(name: bytes) -> bytes:
    """A DNS name as it is encoded among the subject alternative names. It may contain any bytes."""
    return b"\x82" + bytes([len(name)]) + name


def alternative_names(*encoded: bytes) -> x509.UnrecognizedExtension:
    content = b"".join(encoded)
    length = bytes([len(content)]) if len(content) < 128 else b"\x82" + len(content).to_bytes(2)
    return x509.UnrecognizedExtension(x509.ExtensionOID.SUBJECT_ALTERNATIVE_NAME, b"\x30" + length + content)


@pytest.mark.parametrize(
    ("names", "known_as"),
    [
        pytest.param([x509.IPAddress(ip_address("192.0.2.1"))], None, id="IP address"),
        pytest.param([x509.RFC822Name("job@example.com")], None, id="e-mail"),
        pytest.param([x509.UniformResourceIdentifier("spiffe://example.com/job")], None, id="URI"),
        pytest.param([], None, id="common name alone"),
        pytest.param([x509.DNSName("job"), x509.DNSName("alias")], "job", id="two names"),
        pytest.param([x509.DNSName("JOB")], "JOB", id="upper case"),
        pytest.param([x509.DNSName("*.example.com")], "*.example.com", id="wildcard"),
        pytest.param(
            [x509.DNSName(".".join(["a" * 63] * 3 + ["b" * 61]))], ".".join(["a" * 63] * 3 + ["b" * 61]), id="253 characters"
        ),
    ],
)
def test_caller_is_identified_by_the_first_dns_name_of_its_certificate(
    m1: Server, authority: Authority, tmp_path: Path, names: list[x509.GeneralName], known_as: str | None
) -> None:
    """The name may have any form, such as a wildcard. A grant to `certificate:job` also applies to JOB."""
    ca = IssuedCertificate(authority.certificate, authority.key)
    status, answer = m1.call("POST", "/v1/encrypt", ENCRYPT, files=write(tmp_path / "job", issue("job", ca, names=names)))
    if known_as is None:
        assert (status, problem(answer)) == (403, "unknown-caller")
        assert "no DNS name" in answer["detail"]
    elif known_as.lower() == "job":
        assert status == 200
    else:
        assert (status, problem(answer)) == (403, "forbidden")
        assert f"certificate:{known_as} may not" in answer["detail"]


@pytest.mark.parametrize("name", [b"z\xfcrich", b"z\xc3\xbcrich", b"", b"a\0b"], ids=["Latin-1", "UTF-8", "empty", "NUL"])
def test_certificate_with_a_malformed_dns_name_gets_no_role(m1: Server, authority: Authority, tmp_path: Path, name: bytes) -> None:
    """Other callers are still served."""
    ca = IssuedCertificate(authority.certificate, authority.key)
    strange = write(tmp_path / "strange", issue("job", ca, extension=alternative_names(encode_dns_name(name))))
    context = client_context(m1.ca, strange)
    assert not request_over_tls(m1, context).startswith(b"HTTP/1.1 5")
    with suppress(OSError, http.client.HTTPException):
        assert m1.call("POST", "/v1/encrypt", ENCRYPT, files=strange)[0] == 403
    assert m1.call("GET", "/v1/health", files=m1.files)[0] == 200


@pytest.mark.parametrize("path", ["/v1/peer/keyring", "/v1/peer/notice"])
@pytest.mark.parametrize("who", ["admin", "stranger", None])
def test_peer_paths_refuse_callers_that_are_not_enrolled_servers(
    m1: Server, issued: Callable[..., Files], path: str, who: str | None
) -> None:
    """Even an administrator gets no keyring there, and cannot send notifications. The same holds for callers at the unix socket."""
    method, body = ("GET", None) if path.endswith("keyring") else ("POST", {"master": "m1", "epoch": 1})
    response, answer = m1.exchange(
        method,
        path,
        json.dumps(body).encode() if body else None,
        {"Content-Type": "application/json"},
        files=issued(who) if who else None,
    )
    assert (response.status, problem(json.loads(answer))) == (403, "not-enrolled")
    assert b"holdfast keyring" not in answer


def test_program_with_the_name_of_a_server_gets_no_keyring(m1: Server, authority: Authority, tmp_path: Path) -> None:
    """A program may have got its certificate before a server got the same name."""
    program = write(
        tmp_path / "program", issue_for_name("m1", IssuedCertificate(authority.certificate, authority.key), usages=[CLIENT])
    )
    response, answer = m1.exchange("GET", "/v1/peer/keyring", files=program)
    assert (response.status, problem(json.loads(answer))) == (403, "not-enrolled")


def test_enrolled_server_gets_the_keyring_but_no_role(m1: Server) -> None:
    """For example, the server may not read the state of the secret."""
    response, answer = m1.exchange("GET", "/v1/peer/keyring", files=m1.files)
    assert (response.status, json.loads(answer)["format"]) == (200, "holdfast keyring 1")
    assert m1.call("GET", "/v1/secret", files=m1.files)[0] == 403


@pytest.mark.parametrize(("method", "path", "body"), PROTECTED_REQUESTS, ids=IDS)
def test_certificate_without_a_role_is_refused_on_protected_paths(
    m1: Server, issued: Callable[..., Files], method: str, path: str, body: Any
) -> None:
    """ssod checks the role before anything else."""
    status, answer = m1.call(method, path, body, files=issued("stranger"))
    assert (status, problem(answer)) == (403, "forbidden")
    assert "certificate:stranger" in answer["detail"]


@pytest.mark.parametrize(("method", "path", "body"), PROTECTED_REQUESTS[OUTSIDE_APPLICATIONS:], ids=IDS[OUTSIDE_APPLICATIONS:])
def test_application_user_may_not_administer_sso(
    m1: Server, issued: Callable[..., Files], method: str, path: str, body: Any
) -> None:
    """A role in one application gives no rights to the secret, the master and the servers."""
    assert m1.call("POST", "/v1/encrypt", ENCRYPT, files=issued("job"))[0] == 200
    status, answer = m1.call(method, path, body, files=issued("job"))
    assert (status, problem(answer)) == (403, "forbidden")


def test_application_list_contains_only_the_callers_applications(m1: Server, issued: Callable[..., Files]) -> None:
    """A caller without any role sees an empty list of applications. A user sees their own application."""
    assert m1.call("GET", "/v1/applications", files=issued("stranger")) == (200, {"applications": []})
    answer = m1.call("GET", "/v1/applications", files=issued("job"))[1]
    assert [each["name"] for each in answer["applications"]] == ["app"]


@pytest.mark.needs("root")
class TestUnixSocket:
    """Callers at the unix socket. The kernel tells ssod which user has connected."""

    @staticmethod
    def ask(server: Server, uid: int, method: str, path: str, body: Any = None) -> tuple[int, Any]:
        connection = server.connection()
        with acting_as(uid):
            connection.connect()
        try:
            headers = {"Content-Type": "application/json"} if body is not None else {}
            connection.request(method, path, json.dumps(body) if body is not None else None, headers)
            response = connection.getresponse()
            content = response.read()
            return response.status, json.loads(content) if path != "/metrics" or response.status != 200 else content
        finally:
            connection.close()

    @pytest.mark.parametrize("path", ["/v1/health", "/v1/status", "/metrics", "/v1/secret", "/v1/nothing"])
    def test_uid_without_a_user_name_is_refused(self, m1: Server, path: str) -> None:
        """The error is the same on every path. It says that this user does not exist on this host."""
        status, answer = self.ask(m1, 54321, "GET", path)
        assert (status, problem(answer)) == (403, "unknown-caller")
        assert "54321" in answer["detail"]

    @pytest.mark.parametrize(("method", "path", "body"), PROTECTED_REQUESTS, ids=IDS)
    def test_user_without_a_role_is_refused_on_protected_paths(self, m1: Server, method: str, path: str, body: Any) -> None:
        """The user exists on this host, but is in no group that has a role."""
        status, answer = self.ask(m1, pwd.getpwnam("nobody").pw_uid, method, path, body)
        assert (status, problem(answer)) == (403, "forbidden")
        assert "user:nobody" in answer["detail"]

    @pytest.mark.parametrize("path", ["/v1/health", "/v1/status", "/v1/master", "/v1/master/fitness", "/metrics"])
    def test_any_known_user_may_read_health_status_and_metrics(self, m1: Server, path: str) -> None:
        """These paths require no role, and their answers contain no secret."""
        assert self.ask(m1, pwd.getpwnam("nobody").pw_uid, "GET", path)[0] == 200
