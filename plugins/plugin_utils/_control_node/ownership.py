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

from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import certificates_in, common_name

try:
    from cryptography import x509
    from cryptography.hazmat.primitives import hashes
except ImportError:  # LocalAction reports the missing package
    x509 = None  # type: ignore[assignment]

# The names of CAs that any version of this collection has made.
_OURS = re.compile(r"Holdfast (?P<environment>.+) CA(?: \d{4}-\d\d-\d\d| [0-9a-f]{12})?")
_FOUND = re.compile(r"^== (?P<access>\d+ \S+ \S+) (?P<path>/.+)$", re.MULTILINE)


@dataclasses.dataclass(frozen=True)
class FoundFile:
    """A file on a host: its access rights, such as `644 root root`, and its content."""

    access: str
    content: bytes


def files_in(printed: str) -> dict[str, FoundFile]:
    """Parse what _sso_look of the role pki has printed on a host, by path."""
    marks = list(_FOUND.finditer(printed))
    ends = [*(mark.start() for mark in marks[1:]), len(printed)]
    return {mark["path"]: FoundFile(mark["access"], printed[mark.end() : end].strip().encode()) for mark, end in zip(marks, ends)}


def fingerprint(certificate: x509.Certificate) -> str:
    """SHA-256 in hex, as in ssod's status."""
    return certificate.fingerprint(hashes.SHA256()).hex()


@dataclasses.dataclass(frozen=True)
class Host:
    """A host of the inventory. `authorities` maps each of its CA files to the trusted CAs in that file."""

    name: str
    authorities: t.Mapping[str, t.Sequence[x509.Certificate]] = dataclasses.field(default_factory=dict)
    unseen: str = ""  # why it could not be checked
    only_watches: bool = False  # it is not a member of the environment, and rotate_ca.yml does not change its CA
    is_first: bool = False  # a new environment starts on it, with its database or its first master

    @classmethod
    def of(cls, name: str, printed: str, **more: bool) -> Host:
        """Create a `Host` from the output of _sso_look on that host."""
        found = {path: certificates_in(file.content) for path, file in files_in(printed).items() if path.endswith("/ca.pem")}
        return cls(name, {path: each for path, each in found.items() if each}, **more)


@dataclasses.dataclass(frozen=True)
class ControlNode:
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
class Verdict:
    """Every reason to stop, and the CAs that this run may replace on hosts."""

    refusals: t.Sequence[str]
    known: t.Collection[str] = ()


def is_read_as_inventory(directory: str, sources: t.Iterable[str]) -> bool:
    """Whether Ansible reads the files in a directory as inventories. It reads everything in a source except hidden files."""
    for source in sources:
        inside = os.path.relpath(directory, source).split(os.sep)
        if inside[0] != os.pardir and not any(part.startswith(".") and part != "." or part in ("group_vars", "host_vars") for part in inside):
            return True
    return False


def judge(node: ControlNode, hosts: t.Sequence[Host]) -> Verdict:
    """Decide whether this control node may change these hosts."""
    known = set(node.known)
    if any(_trusts(host, known) for host in hosts if not host.only_watches):
        known |= {fingerprint(each) for host in hosts if host.only_watches for each in _all(host) if _environment(each) == node.environment}
    foreign = [(host.name, path, each[0]) for host in hosts for path, each in host.authorities.items() if not known & set(map(fingerprint, each))]
    if foreign:
        return Verdict(_foreign(node, foreign, is_ours=any(_trusts(host, known) for host in hosts)))
    unseen = [host for host in hosts if host.unseen and not host.only_watches]
    begins_now = node.is_new or any(host.is_first and not host.unseen for host in hosts)
    if not node.has_ca and unseen and not begins_now:
        return Verdict(_unknown(node, unseen))
    if any(host.authorities for host in hosts) and node.unusable:
        return Verdict(_incomplete(node))
    return Verdict([], sorted(known))


def _all(host: Host) -> list[x509.Certificate]:
    return [each for found in host.authorities.values() for each in found]


def _trusts(host: Host, known: t.Collection[str]) -> bool:
    return any(fingerprint(each) in known for each in _all(host))


def _environment(authority: x509.Certificate) -> str | None:
    ours = _OURS.fullmatch(common_name(authority.subject))
    return ours["environment"] if ours else None


def _missing(node: ControlNode) -> list[str]:
    return [f"missing on this control node: {', '.join(node.missing)}"] if node.missing else []


def _foreign(node: ControlNode, foreign: t.Sequence[tuple[str, str, x509.Certificate]], is_ours: bool) -> list[str]:
    refusals = ["refused, and nothing was changed: a host belongs to an environment whose files this control node does not have"]
    for mark, authority in {fingerprint(authority): authority for _unused, _unused, authority in foreign}.items():
        names, paths = (sorted({each[part] for each in foreign if fingerprint(each[2]) == mark}) for part in (0, 1))
        environment = _environment(authority) or "that is not known here"
        refusals.append(f"{', '.join(names)}: environment {environment}, by the CA {common_name(authority.subject)!r} in {', '.join(paths)}")
        if mark in node.others:
            refusals.append(
                f"that CA is in {node.others[mark]}. If this is the same environment, set sso_environment back, or set sso_control_dir to the folder above"
            )
    if is_ours:
        refusals.append(
            "other hosts belong to this environment. To take a host over from another one, remove it there first (remove_server.yml);"
            " if that environment does not exist any more, delete the directory named above on the host"
        )
        return refusals
    if node.has_ca:
        refusals.append(f"the CA in {node.directory} is a different one, even if it has the same name")
    refusals += _missing(node)
    if not any(_environment(authority) for _unused, _unused, authority in foreign):
        refusals.append(
            "if the CA is your own, set sso_certificate_source to files, as before. To change to a CA of the environment, see"
            " docs/operations/certificates.md#certificates-of-your-own-ca"
        )
    refusals.append(
        "next: bring the folder from the control node that made the environment (~/.config/holdfast/ENVIRONMENT there), or set sso_control_dir"
        " to the folder that your team shares. docs/operations/control-node.md says how, and what to do if it is lost"
    )
    return refusals


def _unknown(node: ControlNode, unseen: t.Sequence[Host]) -> list[str]:
    return [
        f"refused, and nothing was changed: this control node has no CA for environment {node.environment}, and a host that does not answer may have one",
        *(f"{host.name}: {host.unseen}" for host in unseen),
        *_missing(node),
        "next: if the environment exists, bring its folder or set sso_control_dir (docs/operations/control-node.md). If it is new, bring the host up, or say so"
        " with -e sso_environment_is_new=true",
    ]


def _incomplete(node: ControlNode) -> list[str]:
    refusals = [f"refused, and nothing was changed: this control node cannot use all files of environment {node.environment}", *node.unusable]
    if node.missing:
        refusals.append("next: bring what is missing from your copy. docs/operations/control-node.md says what to do if it is lost")
    return refusals
