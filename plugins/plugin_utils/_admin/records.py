# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""The certificates and the revocation lists that the environment's CAs have signed. Servers keep each one in a file, and never lose one."""

import contextlib
import datetime
import hashlib
import re
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import certificate_key_hash, first_dns_name, is_issued_by
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.state import Authority, State
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.issued import load_first
lazy from cryptography import x509
lazy from cryptography.hazmat.primitives.serialization import Encoding

# The content of each file, by its name. The name begins with the kind of the record.
Records = t.Mapping[str, str]
HOST, PROGRAM, CRL = "host", "program", "crl"
_CRL_PATTERN = re.compile(r"-----BEGIN X509 CRL-----[^-]+-----END X509 CRL-----")


def make_record(kind: str, signed: x509.Certificate | x509.CertificateRevocationList) -> dict[str, str]:
    pem = signed.public_bytes(Encoding.PEM)
    return {f"{kind}-{hashlib.sha256(pem).hexdigest()[:24]}.pem": pem.decode()}


def collect_records(found: t.Iterable[tuple[str, str]], authorities: t.Sequence[x509.Certificate] | None) -> dict[str, str]:
    """Return the records among these names and contents that one of the `authorities` has signed. With None, no signature is checked."""
    records: dict[str, str] = {}
    for kind, text in sorted({(name.partition("-")[0], text) for name, text in found}):
        for certificate in load_first(text.encode(errors="replace")) if kind in (HOST, PROGRAM) else ():
            if authorities is None or any(is_issued_by(certificate, each) for each in authorities):
                records |= make_record(kind, certificate)
        for crl in _load_crls(text) if kind == CRL else ():
            if authorities is None or any(_has_signed(each, crl) for each in authorities):
                records |= make_record(CRL, crl)
    return records


def list_certificates(records: Records, kind: str) -> list[x509.Certificate]:
    return [each for name, text in sorted(records.items()) if name.startswith(f"{kind}-") for each in load_first(text.encode())]


def list_serials(records: Records, key: str) -> set[int]:
    """Return the serial numbers of the certificates that hosts have got for the key with this hash."""
    return {each.serial_number for each in list_certificates(records, HOST) if certificate_key_hash(each) == key}


def list_client_certificates(records: Records, name: str) -> list[x509.Certificate]:
    return [each for each in list_certificates(records, HOST) if ca.is_client_only(each) and ca.has_dns_name(each, name)]


def list_programs(records: Records) -> list[str]:
    return sorted(set(map(first_dns_name, list_certificates(records, PROGRAM))))


def list_valid_programs(state: State, records: Records, now: datetime.datetime) -> list[x509.Certificate]:
    """Return the programs' certificates that have not expired, and whose CA is still trusted."""
    trusted = [each.certificate for each in state.trusted]
    return [each for each in list_certificates(records, PROGRAM) if each.not_valid_after_utc > now and any(is_issued_by(each, one) for one in trusted)]


def list_revocations(records: Records) -> dict[int, ca.Revocation]:
    """Every CA lists what any CA has revoked, so that it issues no certificate for these keys either."""
    return {entry.serial_number: ca.Revocation(entry.serial_number, entry.revocation_date_utc) for crl in _list_crls(records) for entry in crl}


def sign_missing_crls(state: State, records: Records, now: datetime.datetime, revoked: t.Iterable[ca.Revocation] = ()) -> dict[str, str]:
    """Return the records that give each CA a list with all revocations. If PostgreSQL has a list for one CA, it needs one for every CA."""
    revocations = [*list_revocations(records).values(), *revoked]
    new: dict[str, str] = {}
    for authority in state.authorities if revocations else ():
        if authority.key and (crl := ca.update_crl(load_authority(authority), _find_crl(records, authority).encode(), revocations, now)):
            new |= make_record(CRL, x509.load_pem_x509_crl(crl))
    return new


def join_crls(state: State, records: Records) -> str:
    """Return PostgreSQL's file with the list of each trusted CA. It is empty until a server is removed."""
    lists = [_find_crl(records, each) for each in state.trusted]
    return "".join(lists) if all(lists) else ""


def load_authority(authority: Authority) -> ca.CertificateAuthority:
    if not authority.key:
        raise ca.CaError("the key of the CA is lost: replace the CA first (docs/operations/control-node.md#if-the-key-is-lost)")
    return ca.load_ca(authority.pem.encode(), authority.key.encode())


def _find_crl(records: Records, authority: Authority) -> str:
    longest = max((crl for crl in _list_crls(records) if _has_signed(authority.certificate, crl)), key=len, default=None)
    return "" if longest is None else longest.public_bytes(Encoding.PEM).decode()


def _list_crls(records: Records) -> list[x509.CertificateRevocationList]:
    return [crl for name, text in sorted(records.items()) if name.startswith(f"{CRL}-") for crl in _load_crls(text)]


def _load_crls(text: str) -> list[x509.CertificateRevocationList]:
    with contextlib.suppress(ValueError):
        return [x509.load_pem_x509_crl(each.encode()) for each in _CRL_PATTERN.findall(text)]
    return []


def _has_signed(authority: x509.Certificate, crl: x509.CertificateRevocationList) -> bool:
    key: t.Any = authority.public_key()
    return crl.issuer == authority.subject and crl.is_signature_valid(key)
