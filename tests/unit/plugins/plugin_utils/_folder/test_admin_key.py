# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""admin.key survives the way through a password manager, and any other change of it is called damage."""

import hashlib
import pathlib
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.admin_key import AdminKey, format_key, is_key_file, parse_key, read_key
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFileError, ControlNodeFiles
from ansible_collections.holdfast.sso.tests.unit.support.fake_vault import FakeVault

KEY = AdminKey("e" * 32, bytes(range(32)), " two  blanks ", ("früher", "first one"), since=1799999999)
TEXT = format_key(KEY).decode()
COPIES: dict[str, t.Callable[[str], bytes]] = {
    "CRLF": lambda text: text.replace("\n", "\r\n").encode(),
    "CR": lambda text: text.replace("\n", "\r").encode(),
    "one line": lambda text: text.replace("\n", " ").encode(),
    "no last line end": lambda text: text.strip().encode(),
    "blanks and empty lines": lambda text: ("\n  " + text.replace("\n", " \t\n\n  ")).encode(),
    "no-break spaces": lambda text: text.replace("\n", "\u00a0\n").encode(),
    "byte-order mark": lambda text: text.encode("utf-8-sig"),
    "UTF-16": lambda text: text.encode("utf-16"),
}


def test_file_has_the_documented_lines() -> None:
    lines = ["holdfast admin key 1", f"environment {'e' * 32}", f"key {bytes(range(32)).hex()}", "since 1799999999"]
    lines += ['passphrase " two  blanks "', 'earlier "früher"', 'earlier "first one"']
    assert TEXT.splitlines() == [*lines, f"checksum {hashlib.sha256(' '.join(lines).encode()).hexdigest()[:8]}"]


@pytest.mark.parametrize("copy", COPIES.values(), ids=COPIES)
def test_copy_has_the_same_key(copy: t.Callable[[str], bytes]) -> None:
    assert parse_key(copy(TEXT)) == KEY
    assert is_key_file(copy(TEXT))


@pytest.mark.parametrize("passphrase", ["", "end ", "a\r", "two\nlines", "tab\there", 'a" earlier "b', "back\\", "x checksum 0", "\u2028\u00a0\U0001f511"])
def test_passphrase_is_kept_exactly(passphrase: str) -> None:
    key = AdminKey("e", passphrase=passphrase, earlier=(f"{passphrase}1", f"2{passphrase}"))
    assert parse_key(format_key(key).replace(b"\n", b" \r\n")) == key


def test_every_typing_error_is_damage_unless_it_is_a_blank_between_words() -> None:
    text = TEXT.strip()
    copies = [text[:place] + typed + text[place + 1 :] for place, old in enumerate(text) for typed in ("", "a", "0", old * 2) if typed != old]
    accepted = [each for each in copies if parse_key(each.encode())]
    assert {(parse_key(each.encode()), "".join(each.split())) for each in accepted} == {(KEY, "".join(text.split()))}


@pytest.mark.parametrize(
    "content",
    [b"", b"\xff\xfe\xff", b"a passphrase\n", TEXT.replace('earlier "früher"\n', "").encode(), TEXT.partition("checksum")[0].encode(), TEXT.encode() * 2],
    ids=["empty", "no text", "another file", "a line is missing", "cut off", "pasted twice"],
)
def test_damaged_file_is_named_and_is_not_called_missing(tmp_path: pathlib.Path, content: bytes) -> None:
    files, path = ControlNodeFiles(FakeVault()), tmp_path / "admin.key"
    assert read_key(files, str(path)) is None
    path.write_bytes(content)
    with pytest.raises(ControlNodeFileError, match=f"^{path} is damaged, or is no admin key: copy all of it again"):
        read_key(files, str(path))


def test_new_key_keeps_each_earlier_passphrase_once() -> None:
    new = KEY.replace("früher")
    assert (new.environment, new.passphrases) == (KEY.environment, ["früher", " two  blanks ", "first one"])
    assert new.key != KEY.key and new.id != KEY.id
    assert (KEY.replace("").passphrase, KEY.replace("").passphrases) == ("", KEY.passphrases)


def test_key_shows_no_secret_in_a_traceback() -> None:
    assert [each for each in (repr(KEY.key), *KEY.passphrases) if each in repr(KEY)] == []
