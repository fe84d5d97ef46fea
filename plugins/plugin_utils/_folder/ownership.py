# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides whether this control node has the files of the environment that the hosts belong to. It reads no file and sends no requests."""

from __future__ import annotations

import dataclasses
import os
import re
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import common_name, load_certificates
lazy from cryptography import x509
lazy from cryptography.hazmat.primitives import hashes

# The names of CAs that any version of this collection has made.
_HOLDFAST_CA_NAME_PATTERN = re.compile(r"Holdfast (?P<environment>.+) CA(?: \d{4}-\d\d-\d\d| [0-9a-f]{12})?")
_HOST_FILE_HEADER_PATTERN = re.compile(r"^== (?P<access>\d+ \S+ \S+) (?P<path>/.+)$", re.MULTILINE)


@dataclasses.dataclass(frozen=True)
class HostFile:
    """A file on a host: its access rights, such as `644 root root`, and its content."""

    permissions: str
    content: bytes


def parse_host_files(output: str) -> dict[str, HostFile]:
    """Parse what the action tls_files has printed on a host, by path."""
    headers = list(_HOST_FILE_HEADER_PATTERN.finditer(output))
    ends = [*(header.start() for header in headers[1:]), len(output)]
    return {header["path"]: HostFile(header["access"], output[header.end() : end].strip().encode()) for header, end in zip(headers, ends, strict=False)}


def parse_host_contents(output: str) -> dict[str, bytes]:
    return {path: file.content for path, file in parse_host_files(output).items()}


def certificate_fingerprint(certificate: x509.Certificate) -> str:
    """SHA-256 in hex, as in ssod's status."""
    return certificate.fingerprint(hashes.SHA256()).hex()


@dataclasses.dataclass(frozen=True)
class HostTrust:
    """A host of the inventory. `authorities` maps each of its CA files to the trusted CAs in that file."""

    name: str
    authorities: t.Mapping[str, t.Sequence[x509.Certificate]] = dataclasses.field(default_factory=dict)
    unreachable_reason: str = ""  # why it could not be checked
    is_monitoring_only: bool = False  # it is not a member of the environment, and rotate_ca.yml does not change its CA
    is_first: bool = False  # a new environment starts on it, with its database or its first master

    @classmethod
    def from_output(cls, name: str, output: str, **flags: t.Any) -> HostTrust:
        """Create a `HostTrust` from the output of tls_files on that host."""
        authorities = {path: load_certificates(file.content) for path, file in parse_host_files(output).items() if path.endswith("/ca.pem")}
        return cls(name, {path: each for path, each in authorities.items() if each}, **flags)


@dataclasses.dataclass(frozen=True)
class ControlNodePki:
    """What this control node has for the environment."""

    environment: str
    directory: str  # the directory of the CA
    known: t.Collection[str]  # fingerprints of the present and former CAs of the environment
    has_ca: bool
    missing: t.Sequence[str] = ()  # full paths of files that the environment needs and this control node lacks
    unusable: t.Sequence[str] = ()  # why this run cannot use a file that it needs
    # fingerprints of other CAs on this control node, and their places
    others: t.Mapping[str, str] = dataclasses.field(default_factory=dict)
    is_new: bool = False  # the user has said that hosts which do not answer belong to no environment


@dataclasses.dataclass(frozen=True)
class HostOwnershipVerdict:
    """Every reason to stop, and the CAs that this run may replace on hosts."""

    refusals: t.Sequence[str]
    known: t.Collection[str] = ()


def is_read_as_inventory(directory: str, sources: t.Iterable[str]) -> bool:
    """Whether Ansible reads the files in a directory as inventories. It reads everything in a source except hidden files."""
    for source in sources:
        inside = os.path.relpath(directory, source).split(os.sep)
        if inside[0] != os.pardir and not any((part.startswith(".") and part != ".") or part in ("group_vars", "host_vars") for part in inside):
            return True
    return False


def check_host_ownership(node: ControlNodePki, hosts: t.Sequence[HostTrust]) -> HostOwnershipVerdict:
    """Decide whether this control node may change these hosts."""
    known = set(node.known)
    if any(_host_trusts_known_ca(host, known) for host in hosts if not host.is_monitoring_only):
        known |= {
            certificate_fingerprint(each)
            for host in hosts
            if host.is_monitoring_only
            for each in _trusted_cas(host)
            if environment_name_of_ca(each) == node.environment
        }
    foreign = [(host.name, path, each[0]) for host in hosts for path, each in host.authorities.items() if not known & set(map(certificate_fingerprint, each))]
    if foreign:
        return HostOwnershipVerdict(_foreign_ca_errors(node, foreign, is_ours=any(_host_trusts_known_ca(host, known) for host in hosts)))
    unreachable = [host for host in hosts if host.unreachable_reason and not host.is_monitoring_only]
    is_new = node.is_new or any(host.is_first and not host.unreachable_reason for host in hosts)
    if not node.has_ca and unreachable and not is_new:
        return HostOwnershipVerdict(_unreachable_host_errors(node, unreachable))
    if any(host.authorities for host in hosts) and node.unusable:
        return HostOwnershipVerdict(_unusable_file_errors(node))
    return HostOwnershipVerdict([], sorted(known))


def _trusted_cas(host: HostTrust) -> list[x509.Certificate]:
    return [each for certificates in host.authorities.values() for each in certificates]


def _host_trusts_known_ca(host: HostTrust, known: t.Collection[str]) -> bool:
    return any(certificate_fingerprint(each) in known for each in _trusted_cas(host))


def environment_name_of_ca(authority: x509.Certificate) -> str | None:
    """None if Holdfast has not made this CA."""
    match = _HOLDFAST_CA_NAME_PATTERN.fullmatch(common_name(authority.subject))
    return match["environment"] if match else None


def _missing_file_errors(node: ControlNodePki) -> list[str]:
    return [f"missing on this control node: {', '.join(node.missing)}"] if node.missing else []


def _foreign_ca_errors(node: ControlNodePki, foreign: t.Sequence[tuple[str, str, x509.Certificate]], is_ours: bool) -> list[str]:
    refusals = ["refused: a host belongs to an environment whose files this control node does not have"]
    for digest, authority in {certificate_fingerprint(authority): authority for _unused, _unused, authority in foreign}.items():
        names, paths = (sorted({str(each[part]) for each in foreign if certificate_fingerprint(each[2]) == digest}) for part in (0, 1))
        environment = environment_name_of_ca(authority) or "unknown"
        refusals.append(f"{', '.join(names)}: environment {environment}, according to the CA {common_name(authority.subject)!r} in {', '.join(paths)}")
        if digest in node.others:
            refusals.append(
                f"that CA is in {node.others[digest]}. If this is the same environment, set sso_environment back, or set sso_control_dir to the folder above"
            )
    if is_ours:
        refusals.append(
            f"other hosts belong to this environment, {node.environment}. To take a host over from another one, remove it there first (remove_server.yml);"
            " if that environment does not exist any more, remove it from the host (docs/operations/removal.md)"
        )
        return refusals
    if node.has_ca:
        refusals.append(f"the CA in {node.directory} is a different one, even if it has the same name. If a colleague has replaced the CA, get their folder")
    refusals += _missing_file_errors(node)
    if not any(environment_name_of_ca(authority) for _unused, _unused, authority in foreign):
        refusals.append(
            "if the CA is your own, set sso_certificate_source to files, as before. To change to a CA of the environment, see"
            " docs/operations/certificates.md#certificates-of-your-own-ca"
        )
    refusals.append(
        "next: bring the folder from the control node that made the environment (~/.config/holdfast/ENVIRONMENT there), or set sso_control_dir"
        " to the folder that your team shares. docs/operations/control-node.md says how, and what to do if it is lost"
    )
    return refusals


def _unreachable_host_errors(node: ControlNodePki, unreachable: t.Sequence[HostTrust]) -> list[str]:
    return [
        f"refused: this control node has no CA for environment {node.environment}, and a host that does not answer may have one",
        *(f"{host.name}: {host.unreachable_reason}" for host in unreachable),
        *_missing_file_errors(node),
        "next: if the environment exists, bring its folder or set sso_control_dir (docs/operations/control-node.md). If it is new, bring the host up, or say so"
        " with -e sso_environment_is_new=true",
    ]


def _unusable_file_errors(node: ControlNodePki) -> list[str]:
    refusals = [f"refused: this control node cannot use all files of environment {node.environment}", *node.unusable]
    if node.missing:
        refusals.append("next: bring what is missing from your copy. docs/operations/control-node.md says what to do if it is lost")
    return refusals
