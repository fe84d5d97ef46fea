"""The supported part of the OpenBao API. Data, rights and audit lines are the same as in ssod's own API, but in the form that other
clients expect.
"""

from __future__ import annotations

import base64
import json
import os
import pwd
import signal
import socket
import struct
from collections.abc import Iterator
from http.client import HTTPConnection
from typing import Any

import pytest
from api_requests import Files, acting_as
from databases import create_schema
from pki import Authority
from postgres import Postgres
from servers import Fleet, Server
from waiting import LIMIT

from ssod.core.limits import MAX_ENCRYPTION_CONTEXT_LENGTH

PROPERTIES = {"host": "h", "password": "s3cret"}
SECRET_PATH = "/v1/secret/data/sftp/in"
CLIENT_HEADER = {"X-Vault-Request": "true"}
USER, ADMINISTRATOR, STRANGER = "games", "sys", "man"
VALUE = base64.b64encode(b"value").decode()
# Only root can connect as one of these users.
LISTENERS = ["tls", *(pytest.param(listener, marks=pytest.mark.needs("root")) for listener in ("unix", "local"))]


class Client:
    """Sends requests as programs do: at a unix socket, with a certificate, or over loopback."""

    def __init__(self, server: Server, port: int, listener: str, files: Files, user: str = USER) -> None:
        self.server, self.port, self.listener, self.files, self.user = server, port, listener, files, user

    def request(self, method: str, path: str, body: Any = None, headers: dict[str, str] | None = None) -> tuple[int, Any]:
        """Returns (status, document)."""
        if self.listener == "tls":
            connection = self.server.connection(self.files)
        else:
            connection = (
                HTTPConnection("127.0.0.1", self.port, timeout=LIMIT) if self.listener == "local" else self.server.connection()
            )
            with acting_as(pwd.getpwnam(self.user).pw_uid):
                connection.connect()
        try:
            # No content type, like clients in Go.
            connection.request(
                method, path, None if body is None else json.dumps(body), CLIENT_HEADER if headers is None else headers
            )
            response = connection.getresponse()
            content = response.read()
            return response.status, json.loads(content) if content else None
        finally:
            connection.close()


@pytest.fixture(scope="module")
def server_and_port(
    tmp_path_factory: pytest.TempPathFactory, authority: Authority, postgres: Postgres
) -> Iterator[tuple[Server, int]]:
    root = tmp_path_factory.mktemp("openbao")
    url = postgres.url()
    create_schema(url)
    fleet = Fleet(root, authority, url)
    fleet.add("m1")
    try:
        port = fleet["m1"].listen_locally()
        fleet.make_ready()
        users = [f"user:{USER}", "certificate:job"]
        administrators = [f"user:{ADMINISTRATOR}", "certificate:boss"]
        fields = [{"name": "host"}, {"name": "password", "masked": True}]
        fleet["m1"].ok(
            "PUT", "/v1/applications/sftp", {"enabled": True, "users": users, "administrators": administrators, "fields": fields}
        )
        fleet["m1"].ok("PUT", "/v1/applications/sftp/config/in", {"properties": PROPERTIES | {"host": "old"}})
        fleet["m1"].ok("PUT", "/v1/applications/sftp/config/in", {"properties": PROPERTIES})
        yield fleet["m1"], port
    finally:
        fleet.stop()


@pytest.fixture(scope="module")
def job(server_and_port: tuple[Server, int]) -> Files:
    return server_and_port[0].authority.issue(server_and_port[0].root, "job")


@pytest.fixture(params=LISTENERS)
def client(request: pytest.FixtureRequest, server_and_port: tuple[Server, int], job: Files) -> Client:
    return Client(*server_and_port, request.param, job)


@pytest.fixture
def local(server_and_port: tuple[Server, int], job: Files) -> Client:
    """The user that runs the tests, at the local port."""
    return Client(*server_and_port, "local", job, pwd.getpwuid(os.getuid()).pw_name)


@pytest.fixture(params=LISTENERS)
def writer(request: pytest.FixtureRequest, server_and_port: tuple[Server, int]) -> Client:
    """An administrator of the application."""
    directory = server_and_port[0].root / request.node.name.replace("/", "-")
    directory.mkdir()
    return Client(*server_and_port, request.param, server_and_port[0].authority.issue(directory, "boss"), ADMINISTRATOR)


def audit_entries(server: Server, after: int = 0) -> list[tuple[str, ...]]:
    """Caller, action, object, key ids and result of each line of the audit log."""
    lines = [json.loads(line) for line in server.audit.read_text().splitlines()[after:]]
    return [tuple(str(line.get(name)) for name in ("caller", "act", "subject", "key_id", "outcome")) for line in lines]


def test_secret_read_is_audited_like_a_read_in_the_native_api(client: Client) -> None:
    """The answer contains all values, and the line in the audit log is the same as for ssod's own API."""
    for path in (SECRET_PATH, "/v1/kv/sftp/data/in"):
        before = len(audit_entries(client.server))
        status, answer = client.request("GET", path)
        assert (status, answer["data"]["data"], answer["data"]["metadata"]["version"]) == (200, PROPERTIES, 2)
        assert client.request("GET", "/v1/secret/data/sftp/in?version=0")[1]["data"] == answer["data"]
        if client.listener != "local":
            assert client.request("GET", "/v1/applications/sftp/config/in?reveal=true")[1]["properties"] == PROPERTIES
        lines = audit_entries(client.server, before)
        assert len(lines) == (2 if client.listener == "local" else 3)
        assert len(set(lines)) == 1
        assert lines[0][1] == "reveal configuration"


def test_path_may_begin_with_two_slashes(client: Client) -> None:
    """Some clients append the path to an address that ends in a slash. Answers from the cache work in the same way."""
    assert [client.request("GET", "/" + SECRET_PATH)[0] for _ in range(3)] == [200] * 3
    assert client.request("LIST", "//v1/secret/metadata/sftp")[1]["data"] == {"keys": ["in"]}


def test_secrets_are_listed_one_level_at_a_time(client: Client) -> None:
    """The list can be requested with the method LIST, which is not a standard method, or with a parameter."""
    for request in (("LIST", ""), ("GET", "?list=true"), ("GET", "?list=True")):
        for path, keys in (
            ("/v1/secret/metadata", ["sftp/"]),
            ("/v1/secret/metadata/", ["sftp/"]),
            ("/v1/secret/metadata/sftp", ["in"]),
            ("/v1/secret/metadata/sftp/", ["in"]),
            ("/v1/kv/sftp/metadata", ["in"]),
        ):
            assert client.request(request[0], path + request[1])[1]["data"] == {"keys": keys}


@pytest.mark.parametrize(
    "path",
    [
        "/v1/secret/data/sftp/none",
        "/v1/secret/data/none",
        "/v1/secret/data/none/in",
        SECRET_PATH + "?version=3",
        "/v1/kv/sftp/data/a/b",
    ],
)
def test_missing_secret_returns_404_without_a_message(client: Client, path: str) -> None:
    """Clients then treat the secret as absent, and continue."""
    status, answer = client.request("GET", path)
    assert (status, answer["errors"]) == (404, [])


@pytest.mark.parametrize(
    ("path", "headers"),
    [
        (SECRET_PATH, {"X-Vault-Namespace": "team1/"}),
        (SECRET_PATH, {"X-Vault-Wrap-TTL": "60"}),
        (SECRET_PATH + "?help=1", {}),
        (SECRET_PATH + "?list=true", {}),
        (SECRET_PATH + "?scan=1", {}),
        ("/v1/secret/sftp/in", {}),
        ("/v1/kv/sftp/in", {}),
        ("/v1/auth/token/lookup", {}),
        ("/v1/database/creds/sftp", {}),
        ("/v1/team1/secret/data/sftp/in", {}),
    ],
)
def test_unsupported_request_is_refused_with_a_message(client: Client, path: str, headers: dict[str, str]) -> None:
    """The answer contains a message for the client's user, but no value."""
    status, answer = client.request("GET", path, headers=CLIENT_HEADER | headers)
    assert (status, answer["type"]) == (400, "urn:holdfast:problem:not-supported")
    assert answer["errors"][0].startswith(answer["detail"])
    assert "s3cret" not in json.dumps(answer)


def test_each_api_decrypts_the_ciphertexts_of_the_other(client: Client) -> None:
    """In both APIs, a ciphertext is bound to its application and context."""
    status, answer = client.request("PUT", "/v1/transit/sftp/encrypt/c", {"plaintext": VALUE})
    ciphertext = answer["data"]["ciphertext"]
    assert (status, ciphertext.count(":")) == (200, 2)
    for path in ("/v1/transit/sftp/decrypt/c", "/v1/transit/decrypt/sftp:c"):
        assert client.request("POST", path, {"ciphertext": ciphertext})[1]["data"] == {"plaintext": VALUE}
    assert client.request("POST", "/v1/transit/sftp/decrypt/other", {"ciphertext": ciphertext})[0] == 400
    body = {"application": "sftp", "context": "c", "ciphertext": ciphertext.removeprefix("vault:v1:")}
    assert client.server.ok("POST", "/v1/decrypt", body) == {"plaintext": VALUE}
    # The tests' own user may use the application `app` too.
    assert client.server.refused("POST", "/v1/decrypt", body | {"application": "app"})["type"] == "ciphertext-rejected"
    assert client.server.refused("POST", "/v1/transit/app/decrypt/c", {"ciphertext": ciphertext})["type"] == "ciphertext-rejected"
    native = client.server.ok("POST", "/v1/encrypt", {"application": "sftp", "context": "c", "plaintext": VALUE})["ciphertext"]
    assert client.request("POST", "/v1/transit/sftp/decrypt/c", {"ciphertext": f"vault:v1:{native}"})[1]["data"] == {
        "plaintext": VALUE
    }


def test_batch_reports_which_values_failed(client: Client) -> None:
    """The status is an error, but the answer contains the results of the other values, in order."""
    items = [{"plaintext": VALUE, "reference": "a"}, {"plaintext": "?"}, {"plaintext": VALUE, "context": VALUE}, {"plaintext": ""}]
    status, answer = client.request("POST", "/v1/transit/sftp/encrypt/c", {"batch_input": items})
    sealed = answer["data"]["batch_results"]
    assert (status, ["error" in each for each in sealed]) == (400, [False, True, True, False])
    assert sealed[0]["reference"] == "a"
    ciphertexts = [{"ciphertext": sealed[number]["ciphertext"]} for number in (0, 3)]
    status, answer = client.request("POST", "/v1/transit/sftp/decrypt/c", {"batch_input": ciphertexts})
    assert (status, [each["plaintext"] for each in answer["data"]["batch_results"]]) == (200, [VALUE, ""])
    status, answer = client.request("POST", "/v1/transit/sftp/decrypt/c", {"batch_input": [{"ciphertext": "x"}, *ciphertexts]})
    assert (status, ["error" in each for each in answer["data"]["batch_results"]]) == (400, [True, False, False])


@pytest.mark.parametrize(
    "body",
    [
        {},
        {"plaintext": "?"},
        {"plaintext": VALUE, "context": VALUE},
        {"plaintext": VALUE, "associated_data": VALUE},
        {"plaintext": VALUE, "key_version": 2},
        {"plaintext": VALUE, "convergent_encryption": True},
        {"batch_input": []},
        {"batch_input": [{"plaintext": VALUE}], "partial_failure_response_code": 204},
    ],
)
def test_encryption_with_invalid_or_unsupported_options_is_refused(client: Client, body: Any) -> None:
    """A caller that requests a derived key or bound data relies on getting it."""
    status, answer = client.request("POST", "/v1/transit/sftp/encrypt/c", body)
    assert (status, len(answer["errors"])) == (400, 1)


@pytest.mark.parametrize(
    "options", [{}, {"key_version": "1"}, {"reference": None, "key_version": None, "context": None, "nonce": None}]
)
def test_a_value_may_be_sent_as_the_command_line_sends_it(local: Client, options: dict[str, Any]) -> None:
    """The command `base64` ends a line after 76 characters, and `bao write` sends numbers as text. Other clients send null for what
    they leave out.
    """
    value = base64.encodebytes(bytes(100)).decode()
    for body in ({"plaintext": value} | options, {"batch_input": [{"plaintext": value} | options]}):
        status, answer = local.request("PUT", "/v1/transit/sftp/encrypt/c", body)
        assert status == 200, answer
        sealed = answer["data"].get("batch_results", [answer["data"]])[0]["ciphertext"]
        opened = local.request("PUT", "/v1/transit/sftp/decrypt/c", {"ciphertext": sealed})[1]["data"]["plaintext"]
        assert base64.b64decode(opened) == bytes(100)


def test_token_lookup_names_the_caller_whatever_the_token(client: Client) -> None:
    """ssod identifies the caller by the connection, and ignores the token."""
    name = "certificate:job" if client.listener == "tls" else f"user:{USER}"
    assert client.request("GET", "/v1/auth/token/lookup-self", headers={"X-Vault-Token": "any"})[1]["data"]["display_name"] == name
    login = client.request("PUT", "/v1/auth/cert/login", {"name": ""})[1]["auth"]
    assert login["client_token"]
    assert client.request("POST", "/v1/auth/token/renew-self", {"increment": 0})[1]["auth"] == login
    assert client.request("POST", "/v1/auth/token/revoke-self") == (204, None)


def test_clients_can_start_without_a_token(client: Client) -> None:
    """Before it has a token, a client may ask whether the server is ready, and then log in. Quarkus and VaultSharp do both."""
    for path in ("/v1/sys/health", "/v1/sys/init", "/v1/sys/seal-status", "/v1/sys/leader", "//v1/sys/init"):
        assert client.request("GET", path, headers={})[0] == 200
    assert client.request("GET", "/v1/sys/init", headers={})[1] == {"initialized": True}
    # The Rust library vaultrs requires `performance_standby`. VaultSharp cannot read an empty `build_date`.
    assert client.request("GET", "/v1/sys/health", headers={})[1]["performance_standby"] is False
    assert "build_date" not in client.request("GET", "/v1/sys/seal-status", headers={})[1]
    for method, body in (("approle", {"role_id": "r", "secret_id": "s"}), ("cert", None)):
        token = client.request("POST", f"/v1/auth/{method}/login", body, headers={})[1]["auth"]["client_token"]
        assert client.request("GET", SECRET_PATH, headers={"X-Vault-Token": token})[0] == 200


def test_login_with_a_jwt_is_refused(client: Client) -> None:
    """A program could take a success for proof that the JWT is valid."""
    status, answer = client.request("POST", "/v1/auth/jwt/login", {"role": "r", "jwt": "forged"})
    assert (status, "auth" in answer) == (400, False)


def test_client_with_a_bearer_token_learns_that_an_engine_is_not_supported(client: Client) -> None:
    """After a 404, it would go on without the secret."""
    assert client.request("GET", "/v1/database/creds/a", headers={"Authorization": "Bearer none"})[0] == 400


def test_subkeys_disclose_no_masked_value(client: Client) -> None:
    assert client.request("GET", "/v1/secret/subkeys/sftp/in")[1]["data"]["subkeys"] == {"host": None, "password": None}
    assert "read configuration" in audit_entries(client.server)[-1]


def test_unknown_secrets_engine_returns_403_instead_of_404(client: Client) -> None:
    """After a 404, a client would continue with version 1 of the KV engine."""
    mounts = "/v1/sys/internal/ui/mounts/"
    assert client.request("GET", mounts + "kv/sftp/a/b")[1]["data"]["path"] == "kv/sftp/"
    assert client.request("GET", mounts + "secret/x")[1]["data"]["options"] == {"version": "2"}
    for path in ("kv/none/a", "kv", "cubbyhole"):
        assert client.request("GET", mounts + path)[0] == 403


def test_requests_from_web_sites_are_refused(client: Client) -> None:
    """A web site could not read the answer, but could make a browser send a change with a person's certificate."""
    assert client.request("GET", SECRET_PATH, headers=CLIENT_HEADER | {"Origin": "http://localhost"})[0] == 403


@pytest.mark.parametrize(
    ("headers", "status"),
    [
        ({}, 403),
        ({"X-Vault-Token": "none"}, 200),
        ({"Authorization": "Bearer none"}, 200),
        ({"Authorization": "Basic bm9uZTo="}, 403),
        ({"Authorization": "Bearer none", "Origin": "http://localhost"}, 403),
        (CLIENT_HEADER | {"Host": "evil.example"}, 400),
        (CLIENT_HEADER | {"Host": "127.0.0.1.evil.example"}, 400),
        (CLIENT_HEADER | {"Host": "[::1]:1"}, 200),
        (CLIENT_HEADER | {"X-Forwarded-For": "192.0.2.1"}, 403),
        (CLIENT_HEADER | {"X-Forwarded-Proto": "http"}, 403),
        (CLIENT_HEADER | {"Via": "1.1 proxy"}, 403),
    ],
)
def test_local_port_refuses_requests_from_browsers_and_proxies(local: Client, headers: dict[str, str], status: int) -> None:
    """SECURITY.md explains the reasons."""
    assert local.request("GET", SECRET_PATH, headers=headers)[0] == status


@pytest.mark.needs("root")
def test_local_port_identifies_its_user(local: Client) -> None:
    """The user has the same rights as at the unix socket."""
    local.user = STRANGER
    assert local.request("GET", SECRET_PATH)[0] == 403
    assert audit_entries(local.server)[-1][0] == f"user:{STRANGER}"


def test_local_port_serves_only_the_openbao_api(local: Client) -> None:
    """ssod's own API is not available there."""
    for path in ("/v1/status", "/v1/applications", "/v1/secret", "/", "/metrics"):
        assert local.request("GET", path)[0] == 400
    assert local.request("GET", "/v1/sys/health", headers={})[0] == 200


@pytest.mark.parametrize("path", ["/v1/secret/data/sftp/new", "/v1/kv/sftp/data/other"])
def test_write_with_an_outdated_version_is_refused(writer: Client, path: str) -> None:
    """`cas` is the version that the client wants to replace. 0 means that the secret must not exist yet."""
    path += f"-{writer.listener}"  # version numbers never start again
    first, second = {"host": "one"}, {"password": "two"}
    assert writer.request("PUT", path, {"data": first, "options": {"cas": 0}})[1]["data"]["version"] == 1
    assert writer.request("POST", path, {"data": second, "options": {"cas": 0}})[0] == 400
    assert writer.request("GET", path)[1]["data"]["data"] == first
    written = writer.request("POST", path, {"data": second, "options": {"cas": 1}})[1]["data"]
    read = writer.request("GET", path)[1]["data"]
    assert (read["data"], read["metadata"]) == (second, written)
    assert writer.request("PATCH", path, {"data": first, "options": {"cas": 1}})[0] == 400
    assert writer.request("PATCH", path, {"data": first | {"password": None}, "options": {"cas": 2}})[1]["data"]["version"] == 3
    assert writer.request("PATCH", path, {"data": second})[1]["data"]["version"] == 4
    assert writer.request("GET", path)[1]["data"]["data"] == first | second
    for where in (path, path.replace("data", "metadata")):
        assert writer.request("DELETE", where) == (204, None)
    assert writer.request("PATCH", path, {"data": first})[0] == 404
    assert writer.request("GET", path)[0] == 404


def test_an_expected_version_may_be_text(writer: Client) -> None:
    """Terraform sends the values in its map `options` as text."""
    path = f"/v1/secret/data/sftp/text-{writer.listener}"
    for cas, status in (("0", 200), ("0", 400), ("1", 200), ("x", 400), ("-1", 400)):
        assert writer.request("POST", path, {"data": {"host": f"after {cas}"}, "options": {"cas": cas}})[0] == status
    assert writer.request("GET", path + "?version=")[1]["data"]["metadata"]["version"] == 2
    assert writer.request("DELETE", path.replace("data", "metadata"))[0] == 204


@pytest.mark.parametrize(
    ("settings", "status"),
    [
        ({}, 204),
        ({"max_versions": 1, "cas_required": False, "delete_version_after": "0s", "custom_metadata": None}, 204),
        ({"max_versions": "1", "cas_required": "false"}, 204),
        ({"max_versions": None, "cas_required": None, "delete_version_after": None}, 204),
        ({"max_versions": 5}, 400),
        ({"max_versions": "5"}, 400),
        ({"cas_required": "true"}, 400),
        ({"cas_required": True}, 400),
        ({"metadata_cas_required": False, "metadata_cas": None}, 204),
        ({"metadata_cas": 0}, 400),
        ({"delete_version_after": "1h"}, 400),
        ({"custom_metadata": {"owner": "me"}}, 400),
    ],
)
def test_unsupported_settings_of_a_secret_are_refused(writer: Client, settings: dict[str, Any], status: int) -> None:
    """The default settings are accepted, because Terraform sends them back with each change."""
    assert writer.request("PUT", SECRET_PATH.replace("data", "metadata"), settings)[0] == status
    assert writer.request("PUT", SECRET_PATH.replace("data/sftp/in", "metadata/sftp/none"), {})[0] == 404


def test_unknown_field_or_non_text_value_is_refused_with_a_next_step(writer: Client) -> None:
    """The message says how to add the field. For a value that is not text, it says how to write it."""
    status, answer = writer.request("POST", SECRET_PATH, {"data": {"port": "22"}})
    assert (status, "ssoctl application put sftp" in answer["errors"][0]) == (400, True)
    status, answer = writer.request("POST", SECRET_PATH, {"data": {"host": 22}})
    assert (status, "put it in quotes" in answer["errors"][0]) == (400, True)


@pytest.mark.parametrize(
    ("path", "body"), [("/v1/secret/data/none/in", {"data": PROPERTIES}), ("/v1/transit/none/encrypt/c", {"plaintext": VALUE})]
)
def test_write_reports_a_missing_application(writer: Client, path: str, body: Any) -> None:
    """Clients show this text. Without it, they show an error without a reason."""
    status, answer = writer.request("PUT", path, body)
    assert (status, "no application 'none'" in answer["errors"][0]) == (404, True)


def test_a_user_of_the_application_cannot_write(client: Client) -> None:
    for method in ("POST", "PATCH", "DELETE"):
        assert client.request(method, SECRET_PATH, {"data": PROPERTIES})[0] == 403


def connect_as(port: int, user: str, source: int = 0) -> socket.socket:
    """A user's connection to the local port, from the given source port."""
    with acting_as(pwd.getpwnam(user).pw_uid):
        made = socket.socket()
    made.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    made.bind(("127.0.0.1", source))
    made.connect(("127.0.0.1", port))
    return made


@pytest.mark.needs("root")
@pytest.mark.parametrize("user", [ADMINISTRATOR, STRANGER])
def test_request_of_a_disconnected_client_is_not_executed(server_and_port: tuple[Server, int], user: str) -> None:
    """This also holds for another user's request if an administrator has connected from the same source port since then."""
    server, port = server_and_port
    server.send(signal.SIGSTOP)
    try:
        gone = connect_as(port, user)
        gone.sendall(b"DELETE /v1/secret/data/sftp/in HTTP/1.1\r\nHost: localhost\r\nX-Vault-Request: true\r\n\r\n")
        source = gone.getsockname()[1]
        gone.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        gone.close()
        following = connect_as(port, ADMINISTRATOR, source)
    finally:
        server.send(signal.SIGCONT)
    with following:
        following.sendall(b"GET /v1/secret/data/sftp/in HTTP/1.1\r\nHost: localhost\r\nX-Vault-Request: true\r\n\r\n")
        assert following.recv(4096).startswith(b"HTTP/1.1 200 ")
    assert not [line for line in audit_entries(server) if line[1:3] == ("delete configuration", "sftp/in")]


def test_name_of_a_key_is_limited_and_decryption_ignores_no_option(m1: Server) -> None:
    key, body = "k" * MAX_ENCRYPTION_CONTEXT_LENGTH, {"plaintext": "AAAA"}
    sealed = {"ciphertext": m1.ok("POST", f"/v1/transit/app/encrypt/{key}", body)["data"]["ciphertext"]}
    assert m1.refused("POST", f"/v1/transit/app/encrypt/{key}k", body)["type"] == "invalid-value"
    assert m1.ok("POST", f"/v1/transit/app/decrypt/{key}", sealed)["data"]["plaintext"] == "AAAA"
    refusal = m1.refused("POST", f"/v1/transit/app/decrypt/{key}", sealed | {"associated_data": "AAAA"})
    assert "associated_data" in refusal["detail"]
