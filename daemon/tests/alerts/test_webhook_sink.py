"""ssod sends one request to the webhook, checks its certificate, and uses only the status of its answer."""

from __future__ import annotations

import asyncio
import socket
import ssl
from collections.abc import Callable
from ipaddress import ip_address
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.serialization import Encoding
from external_ca import IssuedCertificate, issue, issue_for_name, write
from pki import Authority
from postgres import free_port
from waiting import LIMIT
from webhook_server import running_webhook

from ssod.alerts.webhook_sink import WebhookSink
from ssod.common.ports import AlertDeliveryFailed

pytestmark = pytest.mark.medium

Post = Callable[..., None]


@pytest.fixture
def client_certificate(authority: Authority, tmp_path: Path) -> tuple[str, str]:
    certificate, key = authority.issue(tmp_path, "m1")
    return str(certificate), str(key)


@pytest.fixture
def post(client_certificate: tuple[str, str]) -> Post:
    def post(url: str, ca: Path | None = None, seconds: float = 5.0) -> None:
        asyncio.run(WebhookSink(url, str(ca) if ca is not None else None, client_certificate, seconds)(b'{"version":"4"}'))

    return post


def test_webhook_receives_the_message_as_json(post: Post) -> None:
    """The request goes to the path and the query of the configured URL."""
    with running_webhook() as listener:
        post(listener.url)
    assert listener.bodies == [b'{"version":"4"}']
    assert listener.paths == ["/events?of=holdfast"]
    assert listener.headers[0]["content-type"] == "application/json"


@pytest.mark.parametrize("status", [301, 302, 307, 400, 404, 500, 503])
def test_webhook_error_or_redirect_counts_as_not_delivered(post: Post, status: int) -> None:
    """ssod does not follow a redirect."""
    with running_webhook() as listener:
        listener.statuses = [status]
        with pytest.raises(AlertDeliveryFailed, match=f"it answered {status}"):
            post(listener.url)
    assert len(listener.paths) == 1


def test_unreachable_webhook_counts_as_not_delivered(post: Post) -> None:
    with pytest.raises(AlertDeliveryFailed):
        post(f"http://127.0.0.1:{free_port()}/")


def test_request_to_an_unresponsive_webhook_times_out(post: Post, client_certificate: tuple[str, str]) -> None:
    """The webhook may send nothing at all, or one byte now and then. The time limit applies to the whole request."""

    async def slow_response(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        while not writer.is_closing():
            writer.write(b"H")
            await asyncio.sleep(0.1)  # tests an answer that arrives byte by byte
        writer.close()

    async def scenario() -> None:
        server = await asyncio.start_server(slow_response, "127.0.0.1", 0)
        port = server.sockets[0].getsockname()[1]
        with pytest.raises(AlertDeliveryFailed):
            await WebhookSink(f"http://127.0.0.1:{port}/", None, client_certificate, 0.5)(b"{}")
        server.close()

    asyncio.run(asyncio.wait_for(scenario(), LIMIT))
    with socket.create_server(("127.0.0.1", 0)) as silent, pytest.raises(AlertDeliveryFailed, match=r"no answer within 0\.5 s"):
        post(f"http://127.0.0.1:{silent.getsockname()[1]}/", seconds=0.5)


def test_webhook_certificate_must_come_from_the_configured_ca(post: Post, authority: Authority, tmp_path: Path) -> None:
    """Without a configured CA, the system's CAs are used. The name and the expiry date are checked too."""
    ca, stranger = authority.write(tmp_path / "ca.pem"), Authority("another CA").write(tmp_path / "stranger.pem")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*authority.issue(tmp_path, "hook"))
    with running_webhook(context) as listener:
        post(listener.url, ca)
        for wrong in (stranger, None, tmp_path / "absent"):
            with pytest.raises(AlertDeliveryFailed):
                post(listener.url, wrong)
    assert len(listener.bodies) == 1
    misnamed = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    misnamed.load_cert_chain(
        *write(tmp_path / "misnamed", issue_for_name("hook", IssuedCertificate(authority.certificate, authority.key)))
    )
    with running_webhook(misnamed) as listener, pytest.raises(AlertDeliveryFailed, match=r"not valid for '127\.0\.0\.1'"):
        post(listener.url, ca)
    assert listener.bodies == []
    expired = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    expired.load_cert_chain(*authority.issue(tmp_path, "late", days=-1))
    with running_webhook(expired) as listener, pytest.raises(AlertDeliveryFailed, match="expired"):
        post(listener.url, ca)
    assert listener.bodies == []


@pytest.mark.parametrize("trusted", ["the root", "the issuing CA"])
def test_webhook_ca_may_be_an_intermediate_or_lack_key_usage(post: Post, tmp_path: Path, trusted: str) -> None:
    """By default, Python 3.13 refuses a CA without key usage and key identifiers. The root of an intermediate CA is not needed."""
    root = issue("Old-fashioned CA", ca=True, bare=True)
    issuing = issue("Issuing CA", root, ca=True, bare=True)
    names = [x509.IPAddress(ip_address("127.0.0.1"))]
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*write(tmp_path / "hook", issue("hook", issuing, names=names, bare=True), [issuing]))
    ca = tmp_path / "hook-ca.pem"
    ca.write_bytes((root if trusted == "the root" else issuing).pem)
    with running_webhook(context) as listener:
        post(listener.url, ca)
        ca.write_bytes(root.certificate.public_bytes(Encoding.DER))
        with pytest.raises(AlertDeliveryFailed, match=r"hook-ca\.pem is DER or PKCS#12, and not PEM"):
            post(listener.url, ca)
    assert len(listener.bodies) == 1


def test_webhook_can_verify_the_certificate_of_the_server(post: Post, authority: Authority, tmp_path: Path) -> None:
    """The event listener does this, because only servers may report the master as lost."""
    ca = authority.write(tmp_path / "ca.pem")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*authority.issue(tmp_path, "hook"))
    context.verify_mode = ssl.CERT_REQUIRED
    context.load_verify_locations(ca)
    with running_webhook(context) as listener:
        post(listener.url, ca)
    assert listener.bodies == [b'{"version":"4"}']
    stranger = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    stranger.load_cert_chain(*authority.issue(tmp_path, "hook"))
    stranger.verify_mode = ssl.CERT_REQUIRED
    stranger.load_verify_locations(Authority("another CA").write(tmp_path / "stranger.pem"))
    with running_webhook(stranger) as listener, pytest.raises(AlertDeliveryFailed):
        post(listener.url, ca)
    assert listener.bodies == []
