# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Finds what expires first among certificates and the CAs above them."""

import datetime
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import (
    certificate_expiry,
    common_name,
    is_issued_by,
    load_certificates,
)


class Expiry(t.NamedTuple):
    """`names` is what expires on the day of `time`, the CAs first."""

    time: datetime.datetime
    names: list[str]


def find_first_expiry(chains: t.Mapping[str, str]) -> Expiry | None:
    """`chains` has, by name, a certificate followed by CAs, in PEM. A CA counts only if the certificate depends on it."""
    authorities: dict[str, datetime.datetime] = {}
    certificates = {}
    for name, pem in chains.items():
        certificate, *others = load_certificates(pem.encode())
        certificates[name] = certificate_expiry(certificate)
        # A CA that was renewed with its old key may be in the file twice. The later one counts.
        while certificate.issuer != certificate.subject and (issuers := [each for each in others if is_issued_by(certificate, each)]):
            certificate = max(issuers, key=certificate_expiry)
            others.remove(certificate)
            label, end = f"the CA {common_name(certificate.subject)}", certificate_expiry(certificate)
            authorities[label] = min(end, authorities.get(label, end))
    ends = authorities | certificates
    if not ends:
        return None
    first = min(ends.values())
    return Expiry(first, [name for name, end in ends.items() if end.date() == first.date()])
