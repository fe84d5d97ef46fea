# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""Checks a certificate, its key and its CA before they are installed. It reads no file."""

from __future__ import annotations

import codecs
import dataclasses
import datetime
import ipaddress
import re
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import (
    certificate_expiry,
    certificate_valid_from,
    common_name,
    find_x509_extension,
    is_issued_by,
    load_certificates,
    public_key_der,
)

try:
    from cryptography import x509
    from cryptography.hazmat.primitives.asymmetric import rsa
    from cryptography.hazmat.primitives.serialization import load_der_private_key, load_pem_private_key
except ImportError:  # the module that imports this file reports the missing package
    x509 = None  # type: ignore[assignment]

_BYTE_ORDER_MARKS = {codecs.BOM_UTF8: "UTF-8 with a byte-order mark", codecs.BOM_UTF16_LE: "UTF-16", codecs.BOM_UTF16_BE: "UTF-16"}
# The first and the last line of a PEM block. For OpenSSL, each must be on a line of its own. Python's cryptography is less strict.
_PEM_BOUNDARY = re.compile(rb"^-----(BEGIN|END) [^-\r\n]+-----[ \t]*\r?$", re.MULTILINE)


@dataclasses.dataclass(frozen=True)
class PemFile:
    """A file that was provided: its path, for messages, and its content, which no message quotes."""

    path: str
    content: bytes = dataclasses.field(repr=False)


@dataclasses.dataclass(frozen=True)
class CertificateRequirements:
    """What a host needs its certificate for."""

    server_name: str | None  # the name by which other SSO servers know it: one of the DNS names, in any case
    database_login: str | None  # the name by which PostgreSQL knows it: the common name
    reached_at: t.Sequence[str]  # the names and addresses that others use for it
    usages: t.Sequence[str]  # serverAuth, clientAuth


def certificate_errors(certificate: PemFile, key: PemFile, ca_file: PemFile, requirements: CertificateRequirements, now: datetime.datetime) -> list[str]:
    """Every reason why a host cannot use these files."""
    errors = [
        message for file, kind in ((certificate, "CERTIFICATE"), (key, "PRIVATE KEY"), (ca_file, "CERTIFICATE")) for message in _pem_format_errors(file, kind)
    ]
    if errors:
        return errors
    try:
        chain, roots = load_certificates(certificate.content), load_certificates(ca_file.content)
    except ValueError as error:
        return [f"{certificate.path} or {ca_file.path} has a certificate that cannot be read: {error}"]
    public_key, key_errors = _check_private_key(certificate, key, chain)
    leaf = next((each for each in chain if public_key_der(each.public_key()) == public_key), chain[0])
    chain = [leaf, *(each for each in chain if each is not leaf)]
    return [
        *key_errors,
        *_validity_period_errors(certificate, chain, now),
        *_ca_chain_errors(certificate, ca_file, chain, roots, now),
        *_name_and_usage_errors(certificate, leaf, requirements),
    ]


def _pem_format_errors(file: PemFile, kind: str) -> list[str]:
    """Detect other formats that people save instead of PEM."""
    path, content = file.path, file.content
    for mark, encoding in _BYTE_ORDER_MARKS.items():
        if content.startswith(mark):
            return [f"{path} is saved as {encoding}, which no TLS library reads: save it as plain ASCII or UTF-8 without a mark"]
    if content.startswith(b"$ANSIBLE_VAULT;"):
        return [f"{path} is encrypted with ansible-vault, which only the control node opens: keep it there, with sso_certificate_files_remote: false"]
    if b"-----BEGIN PKCS7-----" in content:
        return [f"{path} is PKCS#7: convert it with openssl pkcs7 -print_certs -in {path}"]
    if kind == "CERTIFICATE" and b"PRIVATE KEY-----" in content:
        return [f"{path} has a private key in it, and everybody may read it once it is installed: leave only certificates in it"]
    if f"{kind}-----".encode() in content:
        return _pem_boundary_errors(path, content) or _pem_label_errors(path, content, kind)
    return _missing_pem_block_errors(path, content, kind)


def _missing_pem_block_errors(path: str, content: bytes, kind: str) -> list[str]:
    if kind == "PRIVATE KEY" and b"-----BEGIN CERTIFICATE-----" in content:
        return [f"{path} has a certificate and no private key: name the key's file"]
    if not content.strip():
        return [f"{path} is empty"]
    if content.startswith(b"\x30"):
        return [f"{path} is {_describe_non_pem_format(content, kind)}"]
    return [f"{path} has no {kind.lower()} in PEM, which begins with -----BEGIN"]


def _pem_boundary_errors(path: str, content: bytes) -> list[str]:
    boundaries = _PEM_BOUNDARY.findall(content)
    if len(boundaries) == len(re.findall(rb"-----(?:BEGIN|END) ", content)) and boundaries == [b"BEGIN", b"END"] * (len(boundaries) // 2):
        return []
    return [
        f"{path} is not PEM as OpenSSL reads it: write every -----BEGIN and every -----END at the start of a line, with a line break after it;"
        " one is missing if a file without a last line break was joined with another one, or if the file is cut off"
    ]


def _pem_label_errors(path: str, content: bytes, kind: str) -> list[str]:
    if kind == "CERTIFICATE" and b"-----BEGIN CERTIFICATE-----" not in content:
        return [f"{path} has a certificate in an unusual form of PEM: convert it with openssl x509 -in {path} -out FILE.pem"]
    return []


def _describe_non_pem_format(content: bytes, kind: str) -> str:
    try:
        if kind == "CERTIFICATE":
            x509.load_der_x509_certificate(content)
            return "DER: convert it with openssl x509 -inform DER -in FILE -out FILE.pem"
        load_der_private_key(content, None)
        return "DER: convert it with openssl pkey -inform DER -in FILE -out FILE.pem"
    except (ValueError, TypeError):
        return "PKCS#12 or another binary format: convert it with openssl pkcs12 -in FILE -nodes, and put certificate and key into files of their own"


def _check_private_key(certificate: PemFile, key: PemFile, chain: t.Sequence[t.Any]) -> tuple[bytes, list[str]]:
    """The public half of the private key, and what is wrong with the key."""
    try:
        public_key = public_key_der(load_pem_private_key(key.content, None).public_key())
    except TypeError:
        return b"", [f"{key.path} is protected with a passphrase, which a service cannot type: openssl pkey -in {key.path} removes it"]
    except ValueError:
        return b"", [f"{key.path} has a private key that cannot be read"]
    keys = [public_key_der(each.public_key()) for each in chain]
    if public_key == keys[0]:
        return public_key, []
    if public_key in keys:
        return public_key, [f"{certificate.path} does not begin with the host's certificate: put it first, and those of the CAs after it"]
    return public_key, [f"{key.path} is not the key of {certificate.path}: provide a matching key and certificate"]


def _validity_period_errors(certificate: PemFile, chain: t.Sequence[t.Any], now: datetime.datetime) -> list[str]:
    errors = []
    for each in chain:
        name = common_name(each.subject)
        if certificate_expiry(each) <= now:
            errors.append(f"the certificate {name} in {certificate.path} expired on {certificate_expiry(each):%Y-%m-%d}")
        elif certificate_valid_from(each) > now:
            errors.append(f"the certificate {name} in {certificate.path} is not valid before {certificate_valid_from(each):%Y-%m-%d %H:%M} UTC")
    return errors


def _ca_chain_errors(certificate: PemFile, ca_file: PemFile, chain: t.Sequence[t.Any], roots: t.Sequence[t.Any], now: datetime.datetime) -> list[str]:
    """Find missing and expired CAs. PostgreSQL's clients and ssod need every certificate up to a self-signed one."""
    last, trust_path = chain[0], [chain[0]]
    while not is_issued_by(last, last):
        issuers = [each for each in [*roots, *chain[1:]] if is_issued_by(last, each) and each not in trust_path]
        if not issuers:
            where = f"{ca_file.path}, nor in {certificate.path}"
            return [f"the chain is incomplete: {common_name(last.subject)} is issued by {common_name(last.issuer)}, which is not in {where}"]
        last = next((each for each in issuers if certificate_expiry(each) > now), issuers[0])
        trust_path.append(last)
    if last not in roots:
        return [f"{ca_file.path} does not have the CA {common_name(last.subject)}, in which the chain of {certificate.path} ends"]
    expired = [each for each in trust_path if each in roots and certificate_expiry(each) <= now]
    errors = [f"the CA {common_name(each.subject)} in {ca_file.path} expired on {certificate_expiry(each):%Y-%m-%d}" for each in expired]
    return [*errors, *_weak_certificate_errors(trust_path)]


def _weak_certificate_errors(trust_path: t.Sequence[t.Any]) -> list[str]:
    """Find keys and signatures that OpenSSL on Debian refuses. OpenSSL does not check the signature of the last, self-signed certificate."""
    oids = x509.SignatureAlgorithmOID
    weak = {oids.RSA_WITH_MD5: "MD5", oids.RSA_WITH_SHA1: "SHA-1", oids.ECDSA_WITH_SHA1: "SHA-1"}
    signed = [(common_name(each.subject), weak.get(each.signature_algorithm_oid)) for each in trust_path[:-1]]
    keys = [(common_name(each.subject), each.public_key()) for each in trust_path]
    return [
        *(f"the certificate {name} is signed with {digest}, which OpenSSL refuses: have it issued again with SHA-256" for name, digest in signed if digest),
        *(
            f"the RSA key of {name} has {key.key_size} bits, which OpenSSL refuses: have the certificate issued again for a key of 2048 bits or more"
            for name, key in keys
            if isinstance(key, rsa.RSAPublicKey) and key.key_size < 2048
        ),
    ]


def _name_and_usage_errors(certificate: PemFile, leaf: t.Any, requirements: CertificateRequirements) -> list[str]:
    path, common = certificate.path, common_name(leaf.subject)
    alternatives, usages = find_x509_extension(leaf, x509.SubjectAlternativeName), find_x509_extension(leaf, x509.ExtendedKeyUsage)
    names = alternatives.get_values_for_type(x509.DNSName) if alternatives else []
    addresses = alternatives.get_values_for_type(x509.IPAddress) if alternatives else []
    errors = []
    # ssod has the same rule (name_problem in its core/crypto/cert_chain.py).
    if requirements.server_name and requirements.server_name.lower() not in [each.lower() for each in names]:
        errors.append(f"{path} is for {', '.join(names) or 'no DNS name'}, and the other servers know this host as {requirements.server_name}")
    if requirements.database_login and not leaf.subject.get_attributes_for_oid(x509.NameOID.COMMON_NAME):
        errors.append(f"{path} has no common name, by which PostgreSQL knows this host: have it issued with the common name {requirements.database_login}")
    elif requirements.database_login and common != requirements.database_login:
        errors.append(f"the common name in {path} is {common}, but this host logs in to PostgreSQL as {requirements.database_login}")
    for address in requirements.reached_at:
        if not _certificate_covers_host(address, names, addresses):
            errors.append(f"{path} is not for {address}, where others reach this host: it is for {', '.join([*names, *map(str, addresses)]) or 'nobody'}")
    oids = {"serverAuth": x509.ExtendedKeyUsageOID.SERVER_AUTH, "clientAuth": x509.ExtendedKeyUsageOID.CLIENT_AUTH}
    missing = [usage for usage in requirements.usages if usages is not None and oids[usage] not in usages]
    return [*errors, *(f"{path} may not be used for {usage}, which this host needs: have it issued with that extended key usage" for usage in missing)]


def _certificate_covers_host(address: str, names: t.Sequence[str], addresses: t.Sequence[t.Any]) -> bool:
    try:
        return ipaddress.ip_address(address.strip("[]").partition("%")[0]) in addresses
    except ValueError:
        host = address.rstrip(".").lower()
        return any(host == each.lower() or (each.startswith("*.") and host.partition(".")[2] == each[2:].lower()) for each in names)
