"""How the status page can be reached, and who may see the latest actions there. This depends on the Unix user on localhost, and on
the certificate over TLS.
"""

from __future__ import annotations

import json
import os
import pwd
from collections.abc import Callable
from hashlib import sha256
from http.client import HTTPConnection
from pathlib import Path
from typing import Any

import pytest
from api_requests import Files, acting_as
from browser_page import BrowserPage
from cryptography import x509
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat
from page_servers import page_port
from servers import Fleet, Server
from waiting import LIMIT, wait_for

pytestmark = pytest.mark.medium

OpenPage = Callable[..., BrowserPage]
NOBODY = pwd.getpwnam("nobody").pw_uid
OWN_UID = os.getuid()


def get_page(
    server: Server, path: str, *, uid: int = OWN_UID, host: str | None = None, method: str = "GET", port: int | None = None
) -> tuple[int, Any]:
    """The answer on localhost for a user of this host. `port` may be another port that is forwarded to the page."""
    connection = HTTPConnection("127.0.0.1", port or page_port(server), timeout=LIMIT)
    with acting_as(uid):
        connection.connect()
    try:
        connection.request(method, path, headers={"Host": host} if host is not None else {})
        response = connection.getresponse()
        content = response.read()
        return response.status, json.loads(content) if "json" in (response.getheader("Content-Type") or "") else content
    finally:
        connection.close()


@pytest.mark.needs("root")
def test_page_on_localhost_identifies_the_reader_by_unix_user(healthy: Fleet) -> None:
    """The kernel names the user, as for the unix socket. Members of a group with the role see the latest actions. Others see which
    roles are allowed to.
    """
    _, page = get_page(healthy["m1"], "/v1/page")
    assert page["reader"] == {"name": "user:root", "refusal": None}
    assert 0 < len(page["acts"]) <= 20
    assert page["acts"][0].keys() == {"time", "caller", "act", "object", "outcome"}
    _, page = get_page(healthy["m1"], "/v1/page", uid=NOBODY)
    assert page["acts"] is None
    assert page["reader"]["name"] == "user:nobody"
    assert page["reader"]["refusal"] == "user:nobody may not read audit: that requires one of SSO Administrator, SSO Auditor"
    status, answer = get_page(healthy["m1"], "/v1/page", uid=54321)
    assert (status, answer["type"]) == (403, "urn:holdfast:problem:unknown-caller")


@pytest.mark.parametrize(
    "host", ["evil.example", "localhost.evil.example", "10.0.0.1", "", "[::1].evil.example", "127.0.0.1.evil.example"]
)
@pytest.mark.parametrize("path", ["/", "/v1/page", "/nothing"])
def test_page_on_localhost_refuses_other_host_names(healthy: Fleet, path: str, host: str) -> None:
    """Otherwise a web site could let its own name point to this host, and then read this page (DNS rebinding)."""
    status, answer = get_page(healthy["m1"], path, host=host)
    assert (status, answer["type"]) == (421, "urn:holdfast:problem:wrong-host")


@pytest.mark.parametrize("host", ["localhost", "LOCALHOST:9", "127.0.0.1:7480", "[::1]:7480", "[::1]"])
def test_page_can_be_opened_through_a_tunnel_on_any_port(healthy: Fleet, host: str) -> None:
    """`ssh -L 9000:127.0.0.1:7480` is opened as http://localhost:9000/."""
    assert get_page(healthy["m1"], "/v1/page", host=host)[0] == 200


def test_port_on_localhost_serves_only_the_page(healthy: Fleet) -> None:
    """The API is not available there, because any web page could make the browser send requests to it."""
    m1 = healthy["m1"]
    for path in m1.ok("GET", "/v1/openapi.json")["paths"]:
        if path not in {"/", "/v1/page"}:
            assert get_page(m1, path)[0] == 404, path
    assert get_page(m1, "/v1/page", method="POST")[0] == 405


def test_page_data_contains_no_secrets(healthy: Fleet) -> None:
    """The test compares the page's data with the server's keyring."""
    m1 = healthy["m1"]
    m1.ok("PUT", "/v1/applications/app/config/in", {"properties": {"password": "canary-5d1c"}})
    _, keyring = m1.exchange("GET", "/v1/peer/keyring", files=healthy["s1"].files)
    secret = json.loads(keyring)["keys"][0]["secret"]
    shown = json.dumps(get_page(m1, "/v1/page")[1])
    assert secret not in shown
    assert "canary-5d1c" not in shown
    assert "change configuration" in shown


@pytest.mark.slow
def test_page_over_tls_identifies_the_reader_by_certificate(
    healthy: Fleet, open_page: OpenPage, issued: Callable[..., Files]
) -> None:
    """Every certificate of this environment gives access to the page. Without the role, the page says who may see the actions."""
    m1 = healthy["m1"]
    view = open_page(**over_tls(m1, issued("stranger")))
    view.expect_title_prefix("\u2714 attached")
    view.expect_text("#acts-note", "Shown to those who may read the audit log. certificate:stranger may not read audit")
    assert view.audit_entries() == []
    view = open_page(**over_tls(m1, issued("admin")))
    view.expect_title_prefix("\u2714 attached")
    view.expect_text("#acts td", "enrol server")
    view.expect_text("#reader", "You are certificate:admin")


@pytest.mark.slow
def test_page_reports_that_the_certificate_was_revoked(healthy: Fleet, open_page: OpenPage, issued: Callable[..., Files]) -> None:
    """This happens while the page is open."""
    m1, files = healthy["m1"], issued("leaver")
    view = open_page(**over_tls(m1, files))
    view.outage = True
    view.expect_title_prefix("\u2714 attached")
    m1.ok(
        "PUT", f"/v1/revocations/{certificate_key(files)}", {"name": "leaver", "serial": "1", "expires_at": "2100-01-01T00:00:00Z"}
    )
    view.expect_text("#lost", "It refuses: the certificate of leaver has been revoked since ")
    assert "Holdfast" in view.page.title()


def over_tls(server: Server, files: Files) -> dict[str, Any]:
    origin = f"https://127.0.0.1:{server.port}"
    shown = {"origin": origin, "certPath": str(files[0]), "keyPath": str(files[1])}
    # The CA was created for the tests, so Chromium does not trust it.
    return {"url": f"{origin}/", "client_certificates": [shown], "ignore_https_errors": True}


def certificate_key(files: Files) -> str:
    """The SHA-256 of a certificate's public key, in the form that the API uses."""
    key = x509.load_pem_x509_certificate(files[0].read_bytes()).public_key()
    return sha256(key.public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)).hexdigest()


def test_server_starts_without_the_page_if_its_port_is_taken(healthy: Fleet, tmp_path: Path) -> None:
    """Programs get their secrets even if the page is not available."""
    m1 = healthy["m1"]
    other = type(m1)(tmp_path, m1.authority, "s8", healthy.url, may_become_master=False)
    other.config.write_text(other.config.read_text().replace(str(page_port(other)), str(page_port(m1))))
    try:
        other.start()
        warning = f"the status page is not served at 127.0.0.1:{page_port(m1)}: "
        wait_for(lambda: warning in other.log.read_text(), "the taken port is logged")
        assert get_page(m1, "/v1/page")[1]["status"]["server"]["name"] == "m1"
        other.enrol(through=m1)
        wait_for(lambda: other.status()["can_decrypt"], "s8 can decrypt")
        assert other.decrypt(m1.encrypt(b"secret")) == b"secret"
        m1.ok("DELETE", "/v1/servers/s8")
    finally:
        other.stop()
