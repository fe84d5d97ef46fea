# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""Asks the program openssl whether it accepts a certificate, if the host has it."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import tempfile
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._pki.validate import PemFile


def openssl_verify_errors(certificate: PemFile, ca_file: PemFile, usages: t.Sequence[str]) -> list[str]:
    """What else OpenSSL refuses, such as a name for which the CA must not issue certificates. Certificates are public, so they can be in temporary files."""
    openssl = shutil.which("openssl")
    if openssl is None:
        return []
    reasons = []
    with tempfile.TemporaryDirectory(prefix="holdfast-") as directory:
        paths = [os.path.join(directory, name) for name in ("certificate.pem", "ca.pem")]
        for path, file in zip(paths, (certificate, ca_file)):
            with open(path, "wb") as stream:
                stream.write(file.content)
        for usage in usages:
            purpose = {"serverAuth": "sslserver", "clientAuth": "sslclient"}[usage]
            command = [openssl, "verify", "-purpose", purpose, "-CAfile", paths[1], "-untrusted", paths[0], paths[0]]
            # pylint: disable-next=ansible-bad-function
            process = subprocess.run(command, capture_output=True, text=True, errors="replace", check=False)  # noqa: S603
            reasons += re.findall(r"^error \d+ at \d+ depth lookup: ?(.+)$", process.stdout + process.stderr, re.MULTILINE)
    hint = " (its CA may certify only the names and addresses in its name constraints)"
    return [f"OpenSSL refuses {certificate.path}: {reason}{hint if 'subtree' in reason else ''}" for reason in dict.fromkeys(reasons)]
