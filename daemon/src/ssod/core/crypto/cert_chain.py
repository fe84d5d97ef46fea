"""Finds the chain of a certificate up to a trusted CA, and the certificate in it that expires first."""

from collections.abc import Iterator, Sequence
from datetime import datetime
from typing import NamedTuple

from cryptography import x509
from cryptography.x509.oid import NameOID

from ssod.core.durations import format_timestamp


class CertificateExpiry(NamedTuple):
    """The earliest time at which a certificate of a chain expires. If this certificate is a CA, `ca_name` is its name. If it is
    the server's own certificate, `ca_name` is None.
    """

    at: datetime
    ca_name: str | None = None


class CertificateChain(NamedTuple):
    """The first of `certificates` is the server's own, and each one is issued by the next. `anchor` is the first trusted CA among
    them.
    """

    certificates: tuple[x509.Certificate, ...]
    anchor: x509.Certificate

    @property
    def earliest_expiry(self) -> CertificateExpiry:
        # A certificate often expires at the same time as its CA. Then name the CA, because renewing only the certificate would not
        # help.
        first = min(reversed(self.certificates), key=lambda each: each.not_valid_after_utc)
        return CertificateExpiry(
            first.not_valid_after_utc, certificate_display_name(first) if first is not self.certificates[0] else None
        )


def build_certificate_chain(
    leaf: x509.Certificate, intermediates: Sequence[x509.Certificate], trusted: Sequence[x509.Certificate]
) -> CertificateChain | None:
    """The chain from `leaf` to a trusted CA, or None. If there are several, return the one that expires last.

    `intermediates` are the other certificates that the server sends. Like OpenSSL, search `trusted` for the issuer of a certificate
    first, and `intermediates` only if `trusted` has none.
    """
    chains = [
        CertificateChain(certificates, next(each for each in (*certificates[1:], leaf) if each in trusted))
        for certificates in _possible_certificate_chains(
            (leaf,), tuple(dict.fromkeys(intermediates)), tuple(dict.fromkeys(trusted))
        )
        if any(each in trusted for each in certificates)
    ]
    return max(chains, key=lambda chain: chain.earliest_expiry.at, default=None)


def _possible_certificate_chains(
    partial_chain: tuple[x509.Certificate, ...], intermediates: tuple[x509.Certificate, ...], trusted: tuple[x509.Certificate, ...]
) -> Iterator[tuple[x509.Certificate, ...]]:
    last = partial_chain[-1]
    issuers = [each for each in trusted if each not in partial_chain and _is_issued_by(last, each)]
    if not issuers and last not in trusted:
        issuers = [each for each in intermediates if each not in partial_chain and _is_issued_by(last, each)]
    if not issuers:
        yield partial_chain
    for issuer in issuers:
        yield from _possible_certificate_chains((*partial_chain, issuer), intermediates, trusted)


def _is_issued_by(certificate: x509.Certificate, issuer: x509.Certificate) -> bool:
    try:
        certificate.verify_directly_issued_by(issuer)
    except Exception:  # if `issuer` is not the issuer, cryptography raises one of three unrelated exceptions
        return False
    return True


def certificate_display_name(certificate: x509.Certificate) -> str:
    """A name for people: the common name, or else the whole subject or the serial number."""
    try:
        names = certificate.subject.get_attributes_for_oid(NameOID.COMMON_NAME)
        text = str(names[0].value) if names else certificate.subject.rfc4514_string()
    except ValueError:  # the name is not in its declared encoding
        text = ""
    return text or f"with the serial number {certificate.serial_number:x}"


def certificate_name_problem(leaf: x509.Certificate, name: str) -> str | None:
    """Why other servers do not accept the certificate `leaf` for the server `name`, or None. Raises ValueError if the names in the
    certificate cannot be read.
    """
    try:
        names = leaf.extensions.get_extension_for_class(x509.SubjectAlternativeName).value.get_values_for_type(x509.DNSName)
    except x509.ExtensionNotFound:
        names = []
    if not names:
        return f"its certificate has no DNS name as subject alternative name: issue one with DNS:{name}"
    if name.lower() not in {each.lower() for each in names}:
        return f"its certificate is for {', '.join(names)}, not for {name}"
    return None


def certificate_dates_problem(chain: CertificateChain, now: datetime) -> str | None:
    """Which certificate of the chain is not valid now, and why. None if all are valid."""
    for each in chain.certificates:
        whose = (
            "its certificate" if each is chain.certificates[0] else f"the CA {certificate_display_name(each)} of its certificate"
        )
        if now > each.not_valid_after_utc:
            return f"{whose} expired at {format_timestamp(each.not_valid_after_utc)}"
        if now < each.not_valid_before_utc:
            return f"{whose} is not valid before {format_timestamp(each.not_valid_before_utc)}: check the clock"
    return None
