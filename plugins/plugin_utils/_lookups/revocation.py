# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Asks the SSO servers whether a program's key is revoked."""

import dataclasses
import datetime
import typing as t

from ansible import constants as C
from ansible_collections.holdfast.sso.plugins.plugin_utils._lookups.certificate import CertificateFiles, make_tls_context
from ansible_collections.holdfast.sso.plugins.plugin_utils._lookups.client import RemoteReader
from ansible_collections.holdfast.sso.plugins.plugin_utils._lookups.servers import Endpoint
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca


def is_key_revoked(key: str, endpoints: t.Sequence[Endpoint], authority: ca.CertificateAuthority, spec: ca.CertificateSpec, trusted: bytes) -> bool:
    """`key` is the hash of a public key. Raises SsodError if no server can tell.

    With a signing request, only the program has its private key. So this connects with a key that exists only during the call.
    """
    now = datetime.datetime.now(datetime.UTC)
    own_key = ca.generate_private_key_pem()
    certificate = ca.certificate_to_pem(ca.issue_certificate(authority, ca.create_csr(own_key), dataclasses.replace(spec, days=1), now))
    context = make_tls_context(certificate.encode(), own_key, trusted, CertificateFiles("a temporary certificate", "its key", "ca.pem"))
    return bool(RemoteReader(context, endpoints, C.DEFAULT_LOCAL_TMP).get("revocations", key)["revoked"])
