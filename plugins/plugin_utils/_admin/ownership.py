# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Reads the files that a script has printed on a host, and decides whether the host belongs to another environment."""

import contextlib
import dataclasses
import re
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import common_name, load_certificates
lazy from cryptography import x509
lazy from cryptography.hazmat.primitives import hashes

# The names of CAs that any version of this collection has made.
_HOLDFAST_CA_NAME_PATTERN = re.compile(r"Holdfast (?P<environment>.+) CA(?: \d{4}-\d\d-\d\d| [0-9a-f]{12})?")
_HOST_FILE_HEADER_PATTERN = re.compile(r"^== (?P<access>\d+ \S+ \S+) (?P<path>/.+)$", re.MULTILINE)

# For each host, the content of its files by path.
HostFiles = t.Mapping[str, t.Mapping[str, str]]


@dataclasses.dataclass(frozen=True)
class HostFile:
    """A file on a host: its access rights, such as `644 root root`, and its content."""

    permissions: str
    content: bytes


def parse_host_files(output: str) -> dict[str, HostFile]:
    """Parse what the action _tls_files has printed on a host, by path."""
    headers = list(_HOST_FILE_HEADER_PATTERN.finditer(output))
    ends = [*(header.start() for header in headers[1:]), len(output)]
    return {header["path"]: HostFile(header["access"], output[header.end() : end].strip().encode()) for header, end in zip(headers, ends, strict=False)}


def parse_host_contents(output: str) -> dict[str, str]:
    return {path: file.content.decode() for path, file in parse_host_files(output).items()}


def certificate_fingerprint(certificate: x509.Certificate) -> str:
    """SHA-256 in hex, as in ssod's status."""
    return certificate.fingerprint(hashes.SHA256()).hex()


def list_trusted(files: t.Mapping[str, str]) -> dict[str, list[x509.Certificate]]:
    """Return the CAs in each ca.pem of a host. A host may run several services. A damaged file has none."""
    trusted = {}
    for path, text in files.items():
        with contextlib.suppress(ValueError):
            if path.endswith("/ca.pem") and (certificates := load_certificates(text.encode())):
                trusted[path] = certificates
    return trusted


def environment_name_of_ca(authority: x509.Certificate) -> str | None:
    """None if Holdfast has not made this CA."""
    match = _HOLDFAST_CA_NAME_PATTERN.fullmatch(common_name(authority.subject))
    return match["environment"] if match else None


def foreign_ca_errors(hosts: HostFiles, known: t.Collection[str]) -> list[str]:
    """Return an error for each CA that hosts trust in place of ours. `known` has the fingerprints of our present and former CAs."""
    foreign: dict[x509.Certificate, list[tuple[str, str]]] = {}
    for name, files in hosts.items():
        for path, trusted in list_trusted(files).items():
            if set(known).isdisjoint(map(certificate_fingerprint, trusted)):
                foreign.setdefault(trusted[0], []).append((name, path))
    errors = []
    for authority, places in foreign.items():
        names, paths = (", ".join(sorted(set(each))) for each in zip(*places, strict=True))
        errors.append(
            f"{names}: environment {environment_name_of_ca(authority) or 'unknown'}, according to the CA {common_name(authority.subject)!r} in {paths}"
        )
    if foreign and not any(map(environment_name_of_ca, foreign)):
        errors.append(
            "if the CA is your own, set sso_certificate_source to files, as before. To change to a CA of the environment, see"
            " docs/operations/certificates.md#certificates-of-your-own-ca"
        )
    return errors
