# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Files on the control node can be read and written in the same way, whether or not ansible-vault encrypts them."""

from __future__ import annotations

import os
import pathlib
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFileError, ControlNodeFiles
from ansible_collections.holdfast.sso.tests.unit.support.fake_vault import FakeVault

SECRET = b"a canary of a key\n"


def files(*passwords: str) -> ControlNodeFiles:
    return ControlNodeFiles(FakeVault(*passwords))


@pytest.fixture
def path(tmp_path: pathlib.Path) -> str:
    return str(tmp_path / "pki" / "ca.key")


def content(path: str) -> bytes:
    return pathlib.Path(path).read_bytes()


def mode(path: str) -> int:
    return os.stat(path).st_mode & 0o777


def test_secret_is_a_private_plain_file_without_a_vault_password(path: str) -> None:
    files().write_secret(path, SECRET, like=path)
    assert (content(path), mode(path), mode(os.path.dirname(path))) == (SECRET, 0o600, 0o700)
    assert files("default").read(path) == SECRET


def test_secret_is_encrypted_with_a_vault_password(path: str) -> None:
    files("default").write_secret(path, SECRET, like=path)
    assert content(path).startswith(b"$ANSIBLE_VAULT;default;")
    assert files("other", "default").read(path) == SECRET


def test_new_secret_uses_the_vault_password_of_the_existing_files(path: str, tmp_path: pathlib.Path) -> None:
    files("prod").write_secret(path, SECRET, like=path)
    passphrase = str(tmp_path / "passphrase")
    files("dev", "prod").write_secret(passphrase, SECRET, like=path)
    assert files("prod").read(passphrase) == SECRET
    with pytest.raises(ControlNodeFileError, match="no vault password of this run opens"):
        files("dev").read(passphrase)


def test_error_names_the_file_that_cannot_be_read(path: str) -> None:
    with pytest.raises(ControlNodeFileError, match=r"ca\.key cannot be read: No such file"):
        files().read(path)
    files("default").write_secret(path, SECRET, like=path)
    with pytest.raises(ControlNodeFileError, match=r"ca\.key is encrypted .* --vault-password-file"):
        files().read(path)


def test_public_files_are_never_encrypted(path: str) -> None:
    files("default").write_public(path, b"a certificate")
    assert (content(path), mode(path)) == (b"a certificate", 0o644)


def test_decrypted_copy_is_private_and_deleted_after_use(path: str) -> None:
    files("default").write_secret(path, SECRET, like=path)
    with files("default").decrypted_path(path) as copy:
        assert (content(copy), mode(copy)) == (SECRET, 0o600)
        assert copy != path
        assert os.path.basename(copy) == os.path.basename(path)  # a copy to a directory keeps this name
    assert not os.path.exists(os.path.dirname(copy))


def test_plain_file_is_used_without_a_copy(path: str) -> None:
    files().write_secret(path, SECRET, like=path)
    with files("default").decrypted_path(path) as copy:
        assert copy == path
    assert content(path) == SECRET


def test_failed_write_keeps_the_old_file(path: str, monkeypatch: t.Any) -> None:
    files().write_public(path, b"old")

    def full(_descriptor: int) -> None:
        raise OSError(28, "No space left on device")

    monkeypatch.setattr(os, "fsync", full)
    with pytest.raises(ControlNodeFileError, match="No space left on device"):
        files().write_public(path, b"new")
    assert content(path) == b"old"
    assert os.listdir(os.path.dirname(path)) == ["ca.key"]
