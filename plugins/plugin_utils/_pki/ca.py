# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""The environment's CA: creates one, issues certificates, and lists revoked ones. It reads and writes no files."""

from __future__ import annotations

import dataclasses
import datetime
import ipaddress
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import (
    certificate_expiry,
    common_name,
    find_x509_extension,
    is_issued_by,
    public_key_der,
)
lazy from cryptography import x509
lazy from cryptography.exceptions import UnsupportedAlgorithm
lazy from cryptography.hazmat.primitives import hashes
lazy from cryptography.hazmat.primitives.asymmetric import ec, ed448, ed25519, rsa
lazy from cryptography.hazmat.primitives.serialization import (
    Encoding,
    NoEncryption,
    PrivateFormat,
    load_pem_private_key,
    load_pem_public_key,
)

# The validity of a certificate begins this long before it is issued. The clock of a host may be behind ours, by an hour or more if its time
# zone is wrong. The host would then refuse a certificate that is valid only from now on.
CERTIFICATE_BACKDATING = datetime.timedelta(days=1)
# If certificates last as long as their CA, playbooks warn this many days before it ends. rotate_ca.yml is due by then (sso_ca_renew_days).
CA_WARNING_DAYS = 397
MAX_COMMON_NAME_BYTES = 64  # bytes, by RFC 5280
MIN_RSA_KEY_BITS = 2048  # bits; OpenSSL on Debian refuses shorter ones
# The organizational unit by which ssod recognizes other servers (SSOD_MARK in its core/crypto/x509.py).
SSOD_MARK = "Holdfast ssod"


def _x509_name_constructors() -> dict[str, t.Callable[[str], x509.GeneralName]]:
    """How to create each kind of name from a text."""
    return {
        "DNS": x509.DNSName,
        "IP": lambda value: x509.IPAddress(ipaddress.ip_address(value)),
        "EMAIL": x509.RFC822Name,
        "URI": x509.UniformResourceIdentifier,
        "RID": lambda value: x509.RegisteredID(x509.ObjectIdentifier(value)),
    }


def client_key_usages() -> list[x509.ObjectIdentifier]:
    """What a program's certificate is valid for. A program must not be able to answer as a server."""
    return [x509.ExtendedKeyUsageOID.CLIENT_AUTH]


def _host_key_usages() -> list[x509.ObjectIdentifier]:
    return [x509.ExtendedKeyUsageOID.SERVER_AUTH, *client_key_usages()]


def certificate_to_pem(certificate: x509.Certificate) -> str:
    """A certificate in the form of a file."""
    return certificate.public_bytes(Encoding.PEM).decode()


class CaError(Exception):
    """What the CA cannot do, and what to do about it."""


@dataclasses.dataclass(frozen=True)
class CertificateAuthority:
    """A CA with its private key."""

    certificate: x509.Certificate
    key: t.Any = dataclasses.field(repr=False)  # P-256 if we have made it; otherwise any type

    @property
    def name(self) -> str:
        return common_name(self.certificate.subject)

    @property
    def expires_at(self) -> datetime.datetime:
        return certificate_expiry(self.certificate)

    @property
    def identifier(self) -> x509.AuthorityKeyIdentifier:
        """The identifier in the CA's certificate. It is used to find the issuer of a certificate."""
        key_id = find_x509_extension(self.certificate, x509.SubjectKeyIdentifier) or x509.SubjectKeyIdentifier.from_public_key(self.key.public_key())
        return x509.AuthorityKeyIdentifier(key_id.digest, None, None)

    def sign(self, builder: t.Any) -> t.Any:
        """Sign a certificate or a list. With a key of the type Ed25519 or Ed448, no hash may be given."""
        return builder.sign(self.key, None if isinstance(self.key, (ed25519.Ed25519PrivateKey, ed448.Ed448PrivateKey)) else hashes.SHA256())


@dataclasses.dataclass(frozen=True)
class CertificateSpec:
    """The content and the validity of a certificate for a host or a program. Without `days`, it lasts as long as its CA."""

    name: str
    names: t.Sequence[x509.GeneralName]
    days: int | None
    usages: t.Sequence[x509.ObjectIdentifier] = dataclasses.field(default_factory=_host_key_usages)
    for_ssod: bool = False

    @property
    def subject(self) -> x509.Name:
        """The subject with the common name. Empty if the name is too long for that."""
        # The common name is last, because the role database finds the connections of a removed server by the end of the subject.
        mark = [x509.NameAttribute(x509.NameOID.ORGANIZATIONAL_UNIT_NAME, SSOD_MARK)] if self.for_ssod else []
        return x509.Name([*mark, *_x509_subject(self.name)] if len(self.name) <= MAX_COMMON_NAME_BYTES else [])


def client_host_spec(host: str, days: int | None) -> CertificateSpec:
    """The common name is not the host's name, because PostgreSQL may still accept that of a former server."""
    return CertificateSpec(f"client {host}", subject_alternative_names([f"DNS:{host}"]), days, client_key_usages())


def has_dns_name(certificate: x509.Certificate, name: str) -> bool:
    names = find_x509_extension(certificate, x509.SubjectAlternativeName) or ()
    return any(isinstance(each, x509.DNSName) and each.value.lower() == name.lower() for each in names)


def is_client_only(certificate: x509.Certificate) -> bool:
    return list(find_x509_extension(certificate, x509.ExtendedKeyUsage) or ()) == client_key_usages()


@dataclasses.dataclass(frozen=True)
class Revocation:
    """A certificate that is no longer valid."""

    serial: int
    at: datetime.datetime


def load_ca(certificate: bytes, key: bytes) -> CertificateAuthority:
    """Load a CA from its two PEM files. Raises CaError."""
    try:
        authority = CertificateAuthority(x509.load_pem_x509_certificate(certificate), load_pem_private_key(key, None))  # type: ignore[arg-type]
    except (ValueError, TypeError) as error:
        # The message of cryptography quotes nothing from the key.
        raise CaError(f"the CA cannot be read: {error}") from None
    if public_key_der(authority.certificate.public_key()) != public_key_der(authority.key.public_key()):
        raise CaError("the CA's key does not match its certificate: restore the matching files")
    return authority


def generate_private_key_pem() -> bytes:
    """A private key as PEM. Every TLS 1.3 library and every supported PostgreSQL supports P-256."""
    return ec.generate_private_key(ec.SECP256R1()).private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())


def create_csr(key_pem: bytes) -> bytes:
    """A signing request for a private key, as PEM. It names nobody, because the CA decides about the name. Raises CaError."""
    try:
        key: t.Any = load_pem_private_key(key_pem, None)
        return x509.CertificateSigningRequestBuilder(x509.Name([])).sign(key, hashes.SHA256()).public_bytes(Encoding.PEM)
    except ValueError, TypeError:
        raise CaError("the private key cannot be used: delete its file to get a new key") from None


def create_ca_certificate(key_pem: bytes, environment: str, days: int, now: datetime.datetime) -> bytes:
    """The certificate of a CA with this key, as PEM. Its name contains a part of the key's hash, so that no two CAs have the same name."""
    key: t.Any = load_pem_private_key(key_pem, None)
    identifier = x509.SubjectKeyIdentifier.from_public_key(key.public_key())
    before, after = "Holdfast ", f" CA {identifier.digest.hex()[:12]}"
    max_length = MAX_COMMON_NAME_BYTES - len(before) - len(after)
    name = _x509_subject(before + environment.encode()[:max_length].decode(errors="ignore") + after)
    builder = x509.CertificateBuilder(
        name, name, key.public_key(), x509.random_serial_number(), now - CERTIFICATE_BACKDATING, now + datetime.timedelta(days=days)
    )
    builder = builder.add_extension(x509.BasicConstraints(ca=True, path_length=0), critical=True)
    builder = builder.add_extension(_key_usage_extension(key_cert_sign=True, crl_sign=True), critical=True)
    builder = builder.add_extension(identifier, critical=False)
    builder = builder.add_extension(x509.AuthorityKeyIdentifier(identifier.digest, None, None), critical=False)
    return builder.sign(key, hashes.SHA256()).public_bytes(Encoding.PEM)


def subject_alternative_names(names: t.Iterable[str]) -> list[x509.GeneralName]:
    """The names for a certificate. People write them in forms such as `DNS:Host.Example.`, `[2001:DB8::1]` or `fe80::1%eth0`.

    The first name is the server's own and is not changed. Other DNS names are converted to lower case. Duplicates are left out. Raises
    CaError.
    """
    result: list[x509.GeneralName] = []
    for position, text in enumerate(names):
        kind, separator, value = text.strip().partition(":")
        if not separator or kind.upper() not in _x509_name_constructors():
            kind, value = "", text.strip()
        kind = kind.upper()
        name = _host_alternative_name(kind, value, keep_case=position == 0) if kind in ("", "DNS", "IP") else _make_alternative_name(kind, value)
        if name not in result:
            result.append(name)
        # ssod knows a server by its DNS name. But TLS compares a name that looks like an address only with the addresses.
        if position == 0 and kind == "DNS" and isinstance(address := _host_alternative_name("", value, keep_case=True), x509.IPAddress):
            result.append(address)
    return result


def _host_alternative_name(kind: str, value: str, keep_case: bool) -> x509.GeneralName:
    if kind != "DNS":
        try:
            return x509.IPAddress(ipaddress.ip_address(value.strip("[]").partition("%")[0]))  # a zone has a meaning only on one host
        except ValueError:
            if kind == "IP" or ":" in value:
                raise CaError(f"{value} is not an IP address: correct ansible_host or sso_certificate_names") from None
    return _make_alternative_name("DNS", value if keep_case else _to_idna(value.rstrip(".")).lower())


def _to_idna(name: str) -> str:
    try:
        return name if name.isascii() else name.encode("idna").decode()
    except UnicodeError:
        return name  # the caller refuses it next


def _make_alternative_name(kind: str, value: str) -> x509.GeneralName:
    try:
        if not value:
            raise ValueError
        return _x509_name_constructors()[kind](value)
    except ValueError:
        raise CaError(f"{value or 'an empty name'} cannot be in a certificate as {kind}: correct ansible_host or sso_certificate_names") from None


def issue_certificate(authority: CertificateAuthority, request: bytes, spec: CertificateSpec, now: datetime.datetime) -> x509.Certificate:
    """Issue a certificate for the key of a signing request. Only the key is taken from the request; the CA decides about everything
    else.
    """
    csr = _load_csr(request)
    if not csr.is_signature_valid:
        raise CaError(f"the signing request of {spec.name} is not signed with its own key: run this again")
    if authority.expires_at <= now:
        raise CaError(f"the CA {authority.name} expired at {authority.expires_at:%Y-%m-%d %H:%M} UTC: replace it with -e sso_ca_rotate=now")
    key = csr.public_key()
    if isinstance(key, rsa.RSAPublicKey) and key.key_size < MIN_RSA_KEY_BITS:
        raise CaError(f"its RSA key has {key.key_size} bits, which OpenSSL refuses: make one with {MIN_RSA_KEY_BITS} bits or more")
    builder = x509.CertificateBuilder(
        authority.certificate.subject,
        spec.subject,
        key,
        x509.random_serial_number(),
        now - CERTIFICATE_BACKDATING,
        _expiry_capped_by_ca(authority.certificate, spec.days, now),
    )
    builder = builder.add_extension(x509.SubjectAlternativeName(spec.names), critical=not list(spec.subject))
    builder = builder.add_extension(_key_usage_extension(digital_signature=True), critical=True)
    builder = builder.add_extension(x509.ExtendedKeyUsage(spec.usages), critical=False)
    builder = builder.add_extension(x509.SubjectKeyIdentifier.from_public_key(key), critical=False)
    return authority.sign(builder.add_extension(authority.identifier, critical=False))


def has_ssod_mark(certificate: x509.Certificate) -> bool:
    """Whether the certificate says that it is for ssod."""
    return any(each.value == SSOD_MARK for each in certificate.subject.get_attributes_for_oid(x509.NameOID.ORGANIZATIONAL_UNIT_NAME))


def is_host_public_key(pem: bytes) -> bool:
    """Whether this is a public key of the kind that the role pki makes on hosts."""
    try:
        key = load_pem_public_key(pem)
    except ValueError, UnsupportedAlgorithm:
        return False
    return isinstance(key, ec.EllipticCurvePublicKey) and key.curve.name == "secp256r1"


def _requested_public_key(request: bytes) -> t.Any:
    """The key of a signing request, or the public key that was given instead."""
    return load_pem_public_key(request) if request.startswith(b"-----BEGIN PUBLIC KEY-----") else _load_csr(request).public_key()


def _load_csr(request: bytes) -> x509.CertificateSigningRequest:
    try:
        return x509.load_pem_x509_csr(request)
    except ValueError:
        raise CaError("the signing request is not in PEM, which begins with -----BEGIN CERTIFICATE REQUEST-----") from None


def _expiry_capped_by_ca(authority: x509.Certificate, days: int | None, now: datetime.datetime) -> datetime.datetime:
    """When a certificate that is issued now expires: never later than its CA."""
    end = certificate_expiry(authority)
    return end if days is None else min(now + datetime.timedelta(days=days), end)


def certificate_needs_renewal(
    current: x509.Certificate | None, authority: x509.Certificate, request: bytes, spec: CertificateSpec, renew_days: int, now: datetime.datetime
) -> bool:
    """Whether a host needs a new certificate. If the current one expires together with its CA, it is kept, because a new one would not be
    valid for longer. `request` is a signing request or the host's public key.
    """
    if current is None or not is_issued_by(current, authority) or common_name(current.subject) != common_name(spec.subject):
        return True
    if has_ssod_mark(current) != spec.for_ssod:
        return True
    alternatives, usages = find_x509_extension(current, x509.SubjectAlternativeName), find_x509_extension(current, x509.ExtendedKeyUsage)
    if public_key_der(current.public_key()) != public_key_der(_requested_public_key(request)) or list(alternatives or []) != list(spec.names):
        return True
    return set(usages or []) != set(spec.usages) or _needs_other_expiry(certificate_expiry(current), certificate_expiry(authority), spec.days, renew_days, now)


def _needs_other_expiry(end: datetime.datetime, authority_end: datetime.datetime, days: int | None, renew_days: int, now: datetime.datetime) -> bool:
    if now < authority_end < end:
        return True
    if days is None:
        return end < authority_end
    # The clock of the control node that has issued the certificate may be ahead of ours.
    is_too_long = end > now + datetime.timedelta(days=days) + CERTIFICATE_BACKDATING
    return is_too_long or end < min(now + datetime.timedelta(days=renew_days), authority_end)


def is_ca_expired(certificate: bytes, now: datetime.datetime) -> bool:
    """Whether a CA has expired."""
    return certificate_expiry(x509.load_pem_x509_certificate(certificate)) <= now


def ca_expiry_warning(authority: x509.Certificate, days: int | None, now: datetime.datetime) -> str | None:
    """A warning if a CA expires within `days`, the validity of its certificates. If they last as long as the CA, within CA_WARNING_DAYS."""
    end = certificate_expiry(authority)
    if end >= now + datetime.timedelta(days=days or CA_WARNING_DAYS):
        return None
    name, days_left = common_name(authority.subject), (end - now).days
    if end <= now:
        return (
            f"the CA {name} expired on {end:%Y-%m-%d}, so the servers refuse each other's certificates. "
            "Make another CA: ansible-playbook holdfast.sso.renew_certificates -e sso_ca_rotate=now"
        )
    return (
        f"the CA {name} expires on {end:%Y-%m-%d}, in {days_left} days, and every certificate with it. "
        "Replace it before then: ansible-playbook holdfast.sso.rotate_ca -e sso_ca_rotate=now"
    )


def update_crl(authority: CertificateAuthority, before: bytes | None, revoked: t.Iterable[Revocation], now: datetime.datetime) -> bytes | None:
    """A list with these certificates and all those of the previous list, as PEM. None if the previous list has them all.

    The list is valid for longer than the CA, because PostgreSQL would refuse everybody if it had an expired list.
    """
    old = x509.load_pem_x509_crl(before) if before else None
    if old is not None and old.issuer != authority.certificate.subject:
        old = None
    entries = {entry.serial_number: entry for entry in old or ()}
    new = {each.serial: each for each in revoked if each.serial not in entries}
    if old is not None and not new:
        return None
    next_update = max(authority.expires_at, now) + datetime.timedelta(days=1)
    builder = x509.CertificateRevocationListBuilder(authority.certificate.subject, now - CERTIFICATE_BACKDATING, next_update)
    for entry in entries.values():
        builder = builder.add_revoked_certificate(entry)
    for each in new.values():
        builder = builder.add_revoked_certificate(x509.RevokedCertificateBuilder(each.serial, each.at).build())
    builder = builder.add_extension(authority.identifier, critical=False)
    return authority.sign(builder.add_extension(x509.CRLNumber(int(now.timestamp())), critical=False)).public_bytes(Encoding.PEM)


def _x509_subject(common: str) -> x509.Name:
    return x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, common)])


def _key_usage_extension(**allowed: bool) -> x509.KeyUsage:
    names = (
        "digital_signature", "content_commitment", "key_encipherment", "data_encipherment", "key_agreement",
        "key_cert_sign", "crl_sign", "encipher_only", "decipher_only",
    )  # fmt: skip
    return x509.KeyUsage(**{name: allowed.get(name, False) for name in names})
