# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Reads the state of the CA from the control node's folder and from a host's files, and records when it changes.

The file ca-history.json has the time of the last change, and every CA that the environment has had. Each host has a copy beside its ca.pem.
Without it, nobody could tell a replacement that was undone from one that has not begun.
"""

from __future__ import annotations

import dataclasses
import datetime
import json
import os
import re
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import (
    certificate_valid_from,
    is_issued_by,
    load_certificates,
)
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFileError, ControlNodeFiles
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.old_folder import CaState, FolderCa, HostCa
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.ownership import (
    certificate_fingerprint,
    environment_name_of_ca,
)
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca
lazy from cryptography import x509

FILE_NAME = "ca-history.json"
FORMAT = "holdfast ca history 1"
_TIME_FORMAT = "%Y-%m-%dT%H:%M:%SZ"
_CRL_PATTERN = re.compile(rb"-----BEGIN X509 CRL-----[^-]+-----END X509 CRL-----")


@dataclasses.dataclass(frozen=True)
class CaHistory:
    changed_at: str = ""
    authorities: frozenset[str] = frozenset()


def parse_ca_history(content: bytes) -> CaHistory | None:
    """None if the content is damaged."""
    try:
        document = json.loads(content)
        _parse_time(document["changed_at"])
        return CaHistory(document["changed_at"], frozenset(map(str, document["authorities"]))) if document["format"] == FORMAT else None
    except ValueError, KeyError, TypeError:
        return None


def read_ca_history(files: ControlNodeFiles, directory: str) -> CaHistory:
    path = f"{directory}/{FILE_NAME}"
    history = parse_ca_history(files.read(path)) if os.path.exists(path) else CaHistory()
    if history is None:
        raise ControlNodeFileError(f"{path} is damaged. After a conflict in git, keep the whole folder of the colleague who changed the hosts")
    return history


def read_ca_fingerprints(files: ControlNodeFiles, path: str) -> list[str]:
    """The fingerprints of the CAs in a file. Empty if the file is missing."""
    if not os.path.exists(path):
        return []
    try:
        return [certificate_fingerprint(each) for each in load_certificates(files.read(path))]
    except ValueError:
        raise ControlNodeFileError(f"{path} is damaged: put back the right version. If it is in git, see whether a conflict was left in it") from None


def read_known_cas(files: ControlNodeFiles, directory: str) -> frozenset[str]:
    """The fingerprints of the present, the next and all former CAs."""
    in_files = (digest for name in ("ca", "ca-new", "former") for digest in read_ca_fingerprints(files, f"{directory}/{name}.pem"))
    return read_ca_history(files, directory).authorities.union(in_files)


def record_change(files: ControlNodeFiles, directory: str, now: datetime.datetime) -> None:
    """The time always grows, even if this control node's clock is behind that of a colleague."""
    if previous := read_ca_history(files, directory).changed_at:
        now = max(now, _parse_time(previous) + datetime.timedelta(seconds=1))
    document = {"format": FORMAT, "changed_at": f"{now:{_TIME_FORMAT}}", "authorities": sorted(read_known_cas(files, directory))}
    files.write_public(f"{directory}/{FILE_NAME}", json.dumps(document, indent=2).encode() + b"\n")


def content_for_host(files: ControlNodeFiles, directory: str, present: bytes) -> str:
    """What a host's copy should be. Empty if the folder has no history, or the host has a newer one."""
    ours, theirs = read_ca_history(files, directory), parse_ca_history(present) or CaHistory()
    return files.read(f"{directory}/{FILE_NAME}").decode() if ours.changed_at > theirs.changed_at else ""


def read_folder_ca(files: ControlNodeFiles, directory: str, trusted: t.Sequence[str], issuer: str, *, may_be_lost: bool) -> FolderCa:
    """`trusted` and `issuer` are names of files, such as ca-new."""

    def read(name: str) -> list[str]:
        return read_ca_fingerprints(files, f"{directory}/{name}.pem")

    history = read_ca_history(files, directory)
    lists = [files.read(path) for path in (f"{directory}/{name}.crl" for name in ("ca", "ca-new")) if os.path.exists(path)]
    return FolderCa(
        CaState(frozenset(digest for name in trusted for digest in read(name)), next(iter(read(issuer)), None), history.changed_at),
        known=read_known_cas(files, directory),
        next_ca=next(iter(read("ca-new")), None),
        revoked=list_serials(b"".join(lists)),
        is_lost=may_be_lost and not history.changed_at and not os.path.exists(f"{directory}/ca.key"),
    )


def parse_host_cas(name: str, contents: t.Mapping[str, bytes]) -> list[HostCa]:
    """One result for each directory with a ca.pem, because a host may run several services. `contents` has the host's files by path."""
    directories = [os.path.dirname(path) for path in contents if path.endswith("/ca.pem")]
    found = (_parse_directory(name, {os.path.basename(path): text for path, text in contents.items() if os.path.dirname(path) == each}) for each in directories)
    return [each for each in found if each.state.trusted]


def _parse_directory(name: str, contents: t.Mapping[str, bytes]) -> HostCa:
    trusted = {certificate_fingerprint(each): each for each in _load_if_possible(contents["ca.pem"])}
    own = _load_if_possible(contents.get("server.pem", b""))[:1]
    issuer = next((digest for digest, authority in trusted.items() if own and is_issued_by(own[0], authority)), None)
    history = parse_ca_history(contents.get(FILE_NAME, b"")) or CaHistory()
    made_at = {
        digest: f"{certificate_valid_from(each) + ca.CERTIFICATE_BACKDATING:{_TIME_FORMAT}}" for digest, each in trusted.items() if environment_name_of_ca(each)
    }
    # The list of a CA that is no longer trusted has no effect.
    crls = [crl for crl in _load_crls(contents.get("revoked.crl", b"")) if any(crl.issuer == each.subject for each in trusted.values())]
    return HostCa(
        name,
        CaState(frozenset(trusted), issuer, history.changed_at),
        known=history.authorities.union(trusted),
        made_at=made_at,
        revoked=frozenset(entry.serial_number for crl in crls for entry in crl) if crls else None,
        revoked_at=max((f"{_written_at(crl):{_TIME_FORMAT}}" for crl in crls), default=""),
    )


def list_serials(crls: bytes) -> frozenset[int]:
    """The serial numbers in a file with one or more lists of revoked certificates."""
    return frozenset(entry.serial_number for crl in _load_crls(crls) for entry in crl)


def choose_crl(*, own: str, newer: str) -> str:
    """The folder's `own` list, unless it would take back a revocation of the hosts' `newer` one."""
    return own if list_serials(own.encode()) >= list_serials(newer.encode()) else newer


def _written_at(crl: x509.CertificateRevocationList) -> datetime.datetime:
    return crl.last_update_utc + ca.CERTIFICATE_BACKDATING


def _load_if_possible(pem: bytes) -> list[x509.Certificate]:
    try:
        return load_certificates(pem)
    except ValueError:
        return []


def _load_crls(pem: bytes) -> list[x509.CertificateRevocationList]:
    try:
        return [x509.load_pem_x509_crl(each) for each in _CRL_PATTERN.findall(pem)]
    except ValueError:
        return []


def _parse_time(text: str) -> datetime.datetime:
    return datetime.datetime.strptime(text, _TIME_FORMAT).replace(tzinfo=datetime.UTC)
