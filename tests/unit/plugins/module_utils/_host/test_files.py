# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Credentials and files on the managed host."""

from __future__ import annotations

import os
import pathlib

import pytest
from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._backups import credentials as _credentials
from ansible_collections.holdfast.sso.plugins.module_utils._host import files as _files


def private_file(path: pathlib.Path, content: bytes, mode: int = 0o600) -> str:
    path.write_bytes(content)
    path.chmod(mode)
    return str(path)


@pytest.mark.parametrize(
    ("content", "credential"),
    [
        (b"correct horse", "correct horse"),
        (b"correct horse\r\n", "correct horse"),
        (b"two\n\n", "two"),
        (b" sp \n", " sp "),
        (b"\xef\xbb\xbfmark\n", "mark"),
        ("Z\u00fcrich\r\n".encode("utf-16"), "Z\u00fcrich"),
    ],
)
def test_passphrase_excludes_line_ends_and_byte_order_marks(content: bytes, credential: str) -> None:
    """Line ends, blank lines and a byte-order mark are removed. Spaces stay."""
    assert _credentials.parse_passphrase(content, "p") == credential


@pytest.mark.parametrize(("content", "reason"), [(b"canary\ntwo\n", "holds 2"), (b"canar\xff", "save it as UTF-8")])
def test_an_ambiguous_passphrase_file_is_refused(content: bytes, reason: str) -> None:
    """The error names the cause, but never the content."""
    with pytest.raises(SsodError) as raised:
        _credentials.parse_passphrase(content, "p")
    assert reason in raised.value.full_message()
    assert "canar" not in raised.value.full_message()


@pytest.mark.parametrize("mode", [0o640, 0o604, 0o610, 0o666])
def test_credential_file_that_others_can_access_is_refused(tmp_path: pathlib.Path, mode: int) -> None:
    """The error contains the mode and the command that corrects it."""
    path = private_file(tmp_path / "p", b"canary", mode)
    with pytest.raises(SsodError) as raised:
        _credentials.read_credential_file(path)
    assert raised.value.next_step == f"chmod 0600 {path}"
    assert f"{mode:04o}" in raised.value.detail
    assert "canary" not in raised.value.full_message()


def test_unusable_credential_file_is_refused(tmp_path: pathlib.Path) -> None:
    """A missing file, a pipe and a file that is too large have separate messages."""
    os.mkfifo(tmp_path / "pipe", 0o600)
    files = {
        "No such file": str(tmp_path / "none"),
        "not a regular file": str(tmp_path / "pipe"),
        "bytes is too large": private_file(tmp_path / "large", b"x" * (_credentials.MAX_CREDENTIAL_FILE_BYTES + 1)),
    }
    for reason, path in files.items():
        with pytest.raises(SsodError, match=reason) as raised:
            _credentials.read_credential_file(path)
        assert raised.value.problem == "credential-unusable"
        assert raised.value.next_step


def test_staged_file_is_private_and_replaces_the_file_in_one_step(tmp_path: pathlib.Path) -> None:
    """The old content stays until the staged file is committed. Nothing else is left."""
    destination = tmp_path / "f"
    destination.write_text("old")
    with _files.staged_file(str(destination)) as staged:
        staged.write(b"new")
        assert os.stat(staged.path).st_mode & 0o777 == 0o600
        assert destination.read_text() == "old"
        staged.commit()
    assert destination.read_text() == "new"
    assert os.listdir(tmp_path) == ["f"]


def test_uncommitted_staged_file_is_deleted(tmp_path: pathlib.Path) -> None:
    """After a failure between writing and committing, only the old file is in the directory."""
    destination = tmp_path / "f"
    destination.write_text("old")
    with pytest.raises(ZeroDivisionError), _files.staged_file(str(destination)) as staged:
        staged.write(b"new")
        raise ZeroDivisionError
    assert destination.read_text() == "old"
    assert os.listdir(tmp_path) == ["f"]


def test_error_names_a_missing_directory(tmp_path: pathlib.Path) -> None:
    """The error names the file and says what to check."""
    with pytest.raises(SsodError, match="cannot be written") as raised, _files.staged_file(str(tmp_path / "no" / "f")):
        pass
    assert str(tmp_path / "no") in raised.value.next_step


@pytest.mark.parametrize("mode", [400, 440, 444, 600, 640, 644, 660, 664, 700, 755])
def test_a_mode_without_quotes_is_octal_or_refused(mode: int) -> None:
    """YAML reads 0640 as octal, and 640 as a decimal number."""
    assert f"mode is the number {mode}" in (_files.file_mode_error(mode) or "")
    assert _files.file_mode_error(int(str(mode), 8)) is None
    assert _files.file_mode_error(str(mode)) is None
