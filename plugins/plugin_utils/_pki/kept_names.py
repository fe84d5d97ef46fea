# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides which names of its present certificate a host keeps."""

from __future__ import annotations

import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import find_x509_extension, is_issued_by
lazy from cryptography import x509

Names = t.Sequence["x509.GeneralName"]


def read_present_names(certificate: x509.Certificate | None, authorities: t.Sequence[x509.Certificate], own_name: x509.GeneralName) -> Names:
    """Empty unless one of our CAs has issued the certificate for this host. Otherwise, a host could have any name signed."""
    if certificate is None or not any(is_issued_by(certificate, each) for each in authorities):
        return []
    names = list(find_x509_extension(certificate, x509.SubjectAlternativeName) or ())
    return names if names[:1] == [own_name] else []


def choose_names(*, present: Names, required: Names, tolerated: Names, in_use: Names) -> Names:
    """The names for the certificate. A `tolerated` name is never added, because each administrator may have another one. It may stay."""
    needed = [*required, *(name for name in present if name in in_use or name in tolerated)]
    return present if set(needed) == set(present) else list(dict.fromkeys(needed))


def list_dropped_addresses(present: Names, chosen: Names) -> list[str]:
    """The host names and IP addresses that the certificate would lose."""
    return [str(name.value) for name in present if name not in chosen and isinstance(name, x509.DNSName | x509.IPAddress)]


def collect_names_in_use(*, dropped: t.Sequence[str], results: t.Sequence[t.Mapping[str, t.Any]]) -> list[str]:
    """`results` are those of the module _names_in_use. A server that has not answered may use any name."""
    return [name for result in results for name in result.get("names", dropped)]
