# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Reads the copies that the control node keeps of the certificates that it has issued."""

import contextlib
import pathlib
import re
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import certificate_expiry, certificate_key_hash, load_certificates
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca

COPY_NAME = re.compile(r"[0-9a-f]{64}-(?P<serial>[0-9a-f]+)\.pem")


def load_first(pem: bytes) -> list[t.Any]:
    """Return a list with the first certificate in `pem`, or [] if it has no readable one."""
    with contextlib.suppress(ValueError):
        return load_certificates(pem)[:1]
    return []


def program_copy(pki_dir: str, name: str) -> pathlib.Path:
    """Return the path of the control node's copy of a person's or a program's certificate. Their own folder may be moved away."""
    return pathlib.Path(pki_dir, "issued", "programs", f"{name}.pem")


def list_programs(pki_dir: str, program_dir: str) -> list[str]:
    """Return the names of the people and programs that have a copy of their certificate, or a folder."""
    copies = (path.stem for path in pathlib.Path(pki_dir, "issued", "programs").glob("*.pem"))
    return sorted({*copies, *(path.parent.name for path in pathlib.Path(program_dir).glob("*/client.pem"))})


def read_issued(pki_dir: str | pathlib.Path) -> dict[pathlib.Path, t.Any]:
    """Return the certificates that were issued to hosts, by the path of their copy."""
    return {path: each for path in sorted(pathlib.Path(pki_dir, "issued").glob("*.pem")) for each in load_first(path.read_bytes())}


def read_client_copies(pki_dir: str | pathlib.Path, name: str) -> list[t.Any]:
    """Return the certificates that this host has got as a client."""
    return [each for each in read_issued(pki_dir).values() if ca.is_client_only(each) and ca.has_dns_name(each, name)]


def identify_certificate(certificate: t.Any) -> dict[str, str]:
    """Return what ssod needs to record or to revoke a certificate."""
    expires_at = f"{certificate_expiry(certificate):%Y-%m-%dT%H:%M:%SZ}"
    return {"key": certificate_key_hash(certificate), "serial": f"{certificate.serial_number:x}", "expires_at": expires_at}
