# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The files of the CA are often in git. A conflict that was left in one of them is named before a host gets the file."""

from __future__ import annotations

import datetime
import pathlib

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder import inspection
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFileError, ControlNodeFiles
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca

NOW = datetime.datetime(2026, 12, 1, tzinfo=datetime.UTC)


class NoVault:
    """A run without a vault password."""

    has_password = False

    def decrypt(self, content: bytes) -> bytes:
        raise NotImplementedError

    def encrypt(self, content: bytes, like: bytes | None) -> bytes:
        raise NotImplementedError


@pytest.fixture
def stem(tmp_path: pathlib.Path) -> str:
    """A CA that has revoked a certificate."""
    key = ca.generate_private_key_pem()
    certificate = ca.create_ca_certificate(key, "e", 100, NOW)
    revoked = ca.update_crl(ca.load_ca(certificate, key), None, [ca.Revocation(7, NOW)], NOW)
    for kind, content in {"pem": certificate, "key": key, "crl": revoked}.items():
        (tmp_path / f"ca.{kind}").write_bytes(content or b"")
    return str(tmp_path / "ca")


def write_merge_conflict(path: pathlib.Path) -> None:
    """Write what git leaves if both sides have changed the file. They share only its first and last line."""
    first, *lines, last = path.read_text().splitlines()
    path.write_text("\n".join([first, "<<<<<<< HEAD", *lines, "=======", *lines, ">>>>>>> origin/main", last, ""]))


def test_a_conflict_in_the_list_of_revoked_certificates_is_refused(stem: str) -> None:
    files = ControlNodeFiles(NoVault())
    assert inspection._unusable_ca_errors(files, stem, needs_key=True) == []
    write_merge_conflict(pathlib.Path(f"{stem}.crl"))
    assert ["ca.crl is damaged. After a conflict in git" in error for error in inspection._unusable_ca_errors(files, stem, needs_key=True)] == [True]


def test_a_conflict_in_the_certificate_of_the_ca_names_the_file(stem: str) -> None:
    write_merge_conflict(pathlib.Path(f"{stem}.pem"))
    with pytest.raises(ControlNodeFileError, match=r"ca\.pem is damaged"):
        inspection.read_ca_fingerprints(ControlNodeFiles(NoVault()), f"{stem}.pem")
