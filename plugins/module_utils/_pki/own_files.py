# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""Reads a certificate of the user's own CA with its key and its CA, on the host or on the control node, and refuses unusable ones."""

from __future__ import annotations

import datetime
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._pki.openssl import openssl_verify_errors
from ansible_collections.holdfast.sso.plugins.module_utils._pki.validate import CertificateRequirements, PemFile, certificate_errors


def read_checked_files(paths: t.Mapping[str, str], requirements: t.Mapping[str, t.Any], read: t.Callable[[str], bytes]) -> list[PemFile]:
    """Return the `certificate`, the `key` and the `ca`, or raise SsodError with every fault. `read` may raise OSError."""
    files, unreadable = [], []
    for path in (paths["certificate"], paths["key"], paths["ca"]):
        try:
            files.append(PemFile(path, read(path)))
        except OSError as error:
            unreadable.append(f"{path} cannot be read: {error.strerror}")
    errors = (
        unreadable
        or certificate_errors(files[0], files[1], files[2], CertificateRequirements(**requirements), datetime.datetime.now(datetime.timezone.utc))
        or openssl_verify_errors(files[0], files[2], requirements["usages"])
    )
    if errors:
        heading = "refused, and nothing was installed: the certificate that you provided cannot be used"
        raise SsodError("certificate-unusable", "; ".join([heading, *errors]))
    return files
