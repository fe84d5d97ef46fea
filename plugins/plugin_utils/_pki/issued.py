# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Reads a certificate that was issued, and names it for ssod."""

import contextlib
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import certificate_expiry, certificate_key_hash, load_certificates


def load_first(pem: bytes) -> list[t.Any]:
    """Return a list with the first certificate in `pem`, or [] if it has no readable one."""
    with contextlib.suppress(ValueError):
        return load_certificates(pem)[:1]
    return []


def identify_certificate(certificate: t.Any) -> dict[str, str]:
    """Return what ssod needs to record or to revoke a certificate."""
    expires_at = f"{certificate_expiry(certificate):%Y-%m-%dT%H:%M:%SZ}"
    return {"key": certificate_key_hash(certificate), "serial": f"{certificate.serial_number:x}", "expires_at": expires_at}
