"""TLS 1.3 with verification on both sides, by the CAs in one file. No option reduces the verification."""

import hashlib
import ssl
from collections.abc import Callable
from contextlib import suppress
from datetime import UTC, datetime
from functools import lru_cache
from pathlib import Path
from typing import Any, NamedTuple

from cryptography import x509
from cryptography.hazmat.primitives.serialization import Encoding

from ssod.config import TlsConfig
from ssod.core.crypto.cert_chain import (
    CertificateExpiry,
    build_certificate_chain,
    certificate_dates_problem,
    certificate_name_problem,
)
from ssod.core.crypto.x509 import certificate_serial_hex, has_ssod_mark, is_client_only_certificate, public_key_hash
from ssod.core.server_keys import ServerKeys
from ssod.errors import ConfigurationRefused
from ssod.system.tls_files import load_tls_files_into_context, read_certificates, read_server_keys

# The time limit for a handshake, on both sides (seconds). After a restart of the master, all servers connect at once. If they gave
# up early, they would reconnect, and the master would repeat the same work for nothing.
TLS_HANDSHAKE_TIMEOUT = 30.0


def _create_mutual_tls_context(protocol: int, files: TlsConfig) -> ssl.SSLContext:
    context = ssl.SSLContext(protocol)
    context.minimum_version = ssl.TLSVersion.TLSv1_3
    context.verify_mode = ssl.CERT_REQUIRED
    # Trust each CA in the file by itself, so that an issuing CA is enough without its root.
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
    load_tls_files_into_context(context, files)
    return context


class HalfClosingTls(ssl.SSLObject):
    """Lets a client close only its sending side, as TLS 1.3 allows (RFC 8446, 6.1).

    The event loop would close the whole connection when it reads the client's close_notify. So a callback gets it instead.
    """

    _on_half_close: Callable[[], object] | None = None

    def call_on_half_close(self, callback: Callable[[], object] | None) -> None:
        self._on_half_close = callback

    def read(self, len: int = 1024, buffer: Any = None) -> Any:
        received = super().read(len, buffer)
        if not received and self._on_half_close is not None:
            self._on_half_close()
            raise ssl.SSLWantReadError
        return received


def create_server_tls_context(files: TlsConfig) -> ssl.SSLContext:
    """The context for the listener. Raises ConfigurationRefused if a file is missing or wrong."""
    context = _create_mutual_tls_context(ssl.PROTOCOL_TLS_SERVER, files)
    context.sslobject_class = HalfClosingTls
    context.num_tickets = 0  # no resumption, so that each new connection is checked against the present CA
    return context


def create_client_tls_context(files: TlsConfig) -> ssl.SSLContext:
    """The context for the client. It also checks the name of the other server."""
    return _create_mutual_tls_context(ssl.PROTOCOL_TLS_CLIENT, files)


class TlsIdentity(NamedTuple):
    """This server's own certificate, and the CAs that it uses to check others. Hashes are SHA-256 in hex.

    `key` is the hash of the public key. `issuer` is the hash of the CA among `authorities` that issued the certificate, directly or
    through other CAs; None if there is none. `expires_at` is when the certificate itself expires. `expiry` is the earliest time at
    which the certificate or one of its CAs expires.
    """

    key: str
    serial: str
    expires_at: datetime
    issuer: str | None
    authorities: tuple[str, ...]
    expiry: CertificateExpiry
    has_ssod_mark: bool


def read_tls_identity(files: TlsConfig) -> TlsIdentity:
    """Read the identity from the files. Raises ConfigurationRefused."""
    own, intermediates, authorities = read_certificates(files)
    chain = build_certificate_chain(own, intermediates, authorities)
    return TlsIdentity(
        public_key_hash(own),
        certificate_serial_hex(own),
        own.not_valid_after_utc,
        _certificate_fingerprint(chain.anchor) if chain is not None else None,
        tuple(map(_certificate_fingerprint, authorities)),
        chain.earliest_expiry if chain is not None else CertificateExpiry(own.not_valid_after_utc),
        has_ssod_mark(own),
    )


class TlsMaterial(NamedTuple):
    """The content of the files, for both ends of a connection."""

    server: ssl.SSLContext
    client: ssl.SSLContext
    identity: TlsIdentity
    server_keys: ServerKeys | None


def read_tls_material(files: TlsConfig) -> TlsMaterial:
    """Blocks. Raises ConfigurationRefused."""
    return TlsMaterial(
        create_server_tls_context(files),
        create_client_tls_context(files),
        read_tls_identity(files),
        read_server_keys(files.server_keys),
    )


class TlsPeer(NamedTuple):
    """A verified certificate: its first DNS name or None, the hash of its public key, all its DNS names, whether it is only for
    clients, and whether its subject says that it is for ssod.
    """

    name: str | None
    key: str
    names: tuple[str, ...]
    is_client_only: bool
    has_ssod_mark: bool


def identify_tls_peer(tls: ssl.SSLObject | ssl.SSLSocket) -> TlsPeer:
    verified: dict[str, Any] = tls.getpeercert() or {}
    names = tuple(value for kind, value in verified.get("subjectAltName", ()) if kind == "DNS")
    der = tls.getpeercert(binary_form=True)
    assert der is not None  # noqa: S101  because of CERT_REQUIRED, there is no handshake without a certificate
    certificate = x509.load_der_x509_certificate(der)
    return TlsPeer(
        names[0] if names else None,
        public_key_hash(certificate),
        names,
        is_client_only_certificate(certificate),
        has_ssod_mark(certificate),
    )


def is_peer_still_trusted(tls: ssl.SSLObject, context: ssl.SSLContext) -> bool:
    """Whether a peer that an earlier context has verified would pass `context` too. Python does not show the peer's intermediate
    CAs. So if a CA was removed, only a peer passes whose certificate was issued directly by one of the others.
    """
    before, now = (set(each.get_ca_certs(binary_form=True)) for each in (tls.context, context))
    # The list leaves out trusted certificates that are no CAs.
    if before <= now and len(before) == tls.context.cert_store_stats()["x509"]:
        return True
    peer = x509.load_der_x509_certificate(tls.getpeercert(binary_form=True) or b"")
    return build_certificate_chain(peer, [], [x509.load_der_x509_certificate(each) for each in now]) is not None


def _certificate_fingerprint(certificate: x509.Certificate) -> str:
    return hashlib.sha256(certificate.public_bytes(Encoding.DER)).hexdigest()


def find_tls_server_problem(files: TlsConfig, name: str) -> str | None:
    """Why other servers could not connect to this one over TLS, or None."""
    try:
        own, intermediates, authorities = read_certificates(files)
        problem = certificate_name_problem(own, name)
    except (ConfigurationRefused, ValueError) as error:
        return f"its certificate cannot be read: {error}"
    if problem is not None:
        return problem
    chain = build_certificate_chain(own, intermediates, authorities)
    if chain is None:
        return "its certificate was not issued by the CA of this environment"
    return (
        certificate_dates_problem(chain, datetime.now(UTC))
        or _test_tls_self_handshake(files, name, _tls_file_change_stamps(files)).as_server
    )


def find_tls_client_problem(files: TlsConfig, name: str) -> str | None:
    """Why other servers would refuse this one, or None."""
    errors = _test_tls_self_handshake(files, name, _tls_file_change_stamps(files))
    return errors.as_server or errors.as_client


def _tls_file_change_stamps(files: TlsConfig) -> tuple[tuple[int, int, int], ...]:
    """Values that change when one of the files is written or replaced."""
    stamps = []
    for path in (files.certificate, files.key, files.ca):
        with suppress(OSError):
            status = Path(path).stat()
            stamps.append((status.st_ino, status.st_mtime_ns, status.st_size))
    return tuple(stamps)


class _HandshakeErrors(NamedTuple):
    as_server: str | None = None
    as_client: str | None = None


@lru_cache(maxsize=1)
def _test_tls_self_handshake(files: TlsConfig, name: str, _stamps: tuple[tuple[int, int, int], ...]) -> _HandshakeErrors:
    """OpenSSL's errors when this server connects to itself. This takes some 10 ms, so the result is cached for the same files."""
    to_server, to_client = ssl.MemoryBIO(), ssl.MemoryBIO()
    try:
        client = create_client_tls_context(files).wrap_bio(to_client, to_server, server_hostname=name)
        server = create_server_tls_context(files).wrap_bio(to_server, to_client, server_side=True)
        for side in (client, server, client):  # in the third step the client verifies the server's certificate
            with suppress(ssl.SSLWantReadError):
                side.do_handshake()
    except ssl.SSLCertVerificationError as error:
        return _HandshakeErrors(as_server=_describe_handshake_failure(error, "serverAuth"))
    except (ConfigurationRefused, OSError, ValueError) as error:  # ValueError: the name is not a valid DNS name
        return _HandshakeErrors(as_server=f"its certificate cannot be used: {error}")
    try:
        server.do_handshake()
    except ssl.SSLError as error:
        return _HandshakeErrors(as_client=_describe_handshake_failure(error, "clientAuth"))
    return _HandshakeErrors()


def _describe_handshake_failure(error: ssl.SSLError, usage: str) -> str:
    reason = getattr(error, "verify_message", None) or str(error)
    return f"others refuse its certificate: {reason}{f'; it must allow {usage}' if 'purpose' in reason else ''}"
