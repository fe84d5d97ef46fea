"""Text from editors, Windows and spreadsheets is read correctly."""

from __future__ import annotations

import pytest
import yaml

from ssod.core.text import (
    NotText,
    decode_file,
    find_corruption,
    find_identities,
    has_curly_quotes,
    has_lost_backslash,
    legacy_passphrases,
    single_line,
    split_principals,
)

TYPED = "# Zoë\nfirst\n"


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "utf-16-le", "utf-16-be", "utf-32"])
@pytest.mark.parametrize("line_end", ["\n", "\r\n", "\r"])
def test_every_unicode_encoding_gives_the_same_text(encoding: str, line_end: str) -> None:
    assert decode_file(TYPED.replace("\n", line_end).encode(encoding)) == TYPED


def test_text_in_a_code_page_is_refused_with_the_line_number() -> None:
    """There are several possible encodings, and only the person who saved the file can know the right one."""
    with pytest.raises(NotText, match=r"line 2 is not text in UTF-8: save the file as UTF-8") as raised:
        decode_file("one\nZoë".encode("cp1252"))
    assert "Zo" not in str(raised.value)


def test_file_from_ansible_vault_is_refused_by_name() -> None:
    with pytest.raises(NotText, match="encrypted with ansible-vault"):
        decode_file(b"$ANSIBLE_VAULT;1.1;AES256\n3132\n")


@pytest.mark.parametrize("content", ["words", "words\n", "words\r\n", "\nwords\n\n \n"])
def test_blank_lines_around_the_only_line_are_ignored(content: str) -> None:
    assert single_line(content) == "words"


def test_spaces_around_a_line_are_kept() -> None:
    assert single_line(" two  words \n") == " two  words "


@pytest.mark.parametrize(("content", "holds"), [("", "none"), ("\n\n", "none"), ("a\nb\n", "2")])
def test_text_without_exactly_one_line_is_refused(content: str, holds: str) -> None:
    with pytest.raises(NotText, match=f"holds {holds}"):
        single_line(content)


@pytest.mark.parametrize(
    ("content", "former"),
    [
        (b"words\n", []),
        (b"words\r\n", ["words\r"]),
        (b"words\n\n", ["words\n"]),
        (b"\xef\xbb\xbfwords\n", ["\ufeffwords"]),
        (b"\xef\xbb\xbfwords\r\n", ["\ufeffwords\r", "\ufeffwords"]),
        (b"a\nb\n", ["a\nb"]),
        (b"\xff", []),
    ],
)
def test_passphrases_are_also_found_as_earlier_versions_read_them(content: bytes, former: list[str]) -> None:
    """Older backups may be protected with them."""
    assert legacy_passphrases(content) == former


@pytest.mark.parametrize("name", ["alice", "bob", "frank", "nina", "robert", "tom", "victor", "eva", "Nina", "Lena", "Peter"])
def test_account_without_its_backslash_is_recognised(name: str) -> None:
    assert has_lost_backslash(yaml.safe_load(f'"CORP\\{name}"'), is_line=True)
    assert not has_lost_backslash(f"CORP\\{name}", is_line=True)


def test_certificate_may_have_line_ends() -> None:
    assert not has_lost_backslash("-----BEGIN CERTIFICATE-----\nMIIB\r\nAAAA\tx\n")


def test_key_without_its_line_breaks_is_recognised() -> None:
    """YAML joins the lines of a value unless the value is a literal block (`|`)."""
    key = "-----BEGIN OPENSSH PRIVATE KEY-----\nAAAA\n-----END OPENSSH PRIVATE KEY-----\n"
    assert find_corruption(key) is None
    assert "line breaks" in (find_corruption(" ".join(key.split("\n"))) or "")


@pytest.mark.parametrize(
    ("text", "is_quoted"), [("“horse”", True), ("„horse“", True), ("‘horse’", True), ("it’s", False), ('"horse"', False)]
)
def test_curly_quotes_around_a_text_are_recognised(text: str, is_quoted: bool) -> None:
    assert has_curly_quotes(text) == is_quoted


@pytest.mark.parametrize("between", [",", ", ", "; ", " ", "\n", " and ", "/"])
def test_principals_are_separated_as_people_write_them(between: str) -> None:
    assert split_principals(f"group:domain users{between}certificate:a,b") == ["group:domain users", "certificate:a,b"]


def test_identity_is_found_beside_other_words_of_age_keygen() -> None:
    """`age-keygen >key.txt 2>&1` also writes the public key, without a #."""
    text = "Public key: age1x\r\n# created: 2026, by Zoë\r\n# AGE-SECRET-KEY-1OLD\r\nAGE-SECRET-KEY-1X\r\n"
    assert find_identities(text.encode("utf-16")) == find_identities(text.encode("cp1252")) == ["AGE-SECRET-KEY-1X"]


@pytest.mark.parametrize("written", ['"{}"', "“{}”", "{}\u200b", "key: {}", "{0}\n{0}"])
def test_identity_is_found_as_people_copy_it(written: str) -> None:
    for key in ("AGE-SECRET-KEY-1X", "age-secret-key-1x"):
        assert find_identities(written.format(key).encode()) == ["AGE-SECRET-KEY-1X"]
