"""Decodes text files that people have saved, whatever encoding their editor used.

plugins/module_utils/_api/text.py is a link to this file. So it must work with Python 3.9, and import only the standard library.

Error messages name the line and how to correct it. They never quote the text.
"""

from __future__ import annotations

import codecs
import re

# The byte-order marks. UTF-32 must come before UTF-16, because its mark begins with the mark of UTF-16.
BYTE_ORDER_MARKS = (
    (codecs.BOM_UTF8, "utf-8"),
    (codecs.BOM_UTF32_LE, "utf-32-le"),
    (codecs.BOM_UTF32_BE, "utf-32-be"),
    (codecs.BOM_UTF16_LE, "utf-16-le"),
    (codecs.BOM_UTF16_BE, "utf-16-be"),
)

IDENTITY_PREFIX = "AGE-SECRET-KEY-"
# An age identity (a private key), in upper or lower case.
_IDENTITY = re.compile(rf"\b{IDENTITY_PREFIX}[0-9A-Z-]+", re.ASCII | re.IGNORECASE)
# The first bytes of a file that ansible-vault has encrypted.
VAULT_HEADER = b"$ANSIBLE_VAULT;"


class NotText(ValueError):
    """Why the bytes are not the expected text."""


def detect_encoding(start: bytes) -> tuple[str, int]:
    """The encoding of a text, and the length of its byte-order mark. `start` must have its first four bytes or more."""
    for mark, encoding in BYTE_ORDER_MARKS:
        if start.startswith(mark):
            return encoding, len(mark)
    # UTF-16 without a mark: the first character of our files is nearly always ASCII, so one of its two bytes is zero.
    if len(start) > 1 and (start[0] == 0) != (start[1] == 0):
        return ("utf-16-be" if start[0] == 0 else "utf-16-le"), 0
    return "utf-8", 0


def decode_file(content: bytes) -> str:
    """The text without its byte-order mark, with \\n as line ends. Raises NotText."""
    if content.startswith(VAULT_HEADER):
        raise NotText("it is encrypted with ansible-vault: decrypt it first")
    encoding, mark = detect_encoding(content[:4])
    try:
        text = content[mark:].decode(encoding)
    except UnicodeDecodeError as error:
        line = content.count(b"\n", 0, mark + error.start) + 1
        # Drop the original error, because it contains the text.
        raise NotText(f"line {line} is not text in {encoding.upper()}: save the file as UTF-8") from None
    text = text.replace("\r\n", "\n")
    return text if "\n" in text else text.replace("\r", "\n")  # some editors on macOS write only \r


def single_line(text: str) -> str:
    """The only line of a text. Remove its line end and blank lines around it, but no spaces. Raises NotText if there are more
    lines.
    """
    lines = [line for line in text.replace("\r\n", "\n").split("\n") if line.strip()]
    if len(lines) != 1:
        raise NotText(f"it must hold exactly one line, and holds {len(lines) or 'none'}")
    return lines[0].rstrip("\r")


def find_identities(content: bytes) -> list[str]:
    """The age identities in a file. Ignores comments, which begin with #, and other words, such as those that age-keygen writes."""
    try:
        text = decode_file(content)
    except NotText:
        text = content.decode("latin-1")  # an identity is ASCII; only a comment can have another encoding
    found = [word.upper() for line in text.splitlines() if not line.lstrip().startswith("#") for word in _IDENTITY.findall(line)]
    return list(dict.fromkeys(found))


def has_lost_backslash(text: str, *, is_line: bool = False) -> bool:
    """Whether the text has a control character between letters. JSON and YAML read a backslash and the letter b, for example, as a
    control character.

    With `is_line`, line ends and tabs count as control characters too, because the text should have none.
    """
    return re.search(r"\w[\x00-\x1f\x85\u2028\u2029]\w" if is_line else r"\w[\a\b\v\f]\w", text) is not None


# What people write between two principals, such as a comma or "and". The name of a group can contain the same words. So they only
# separate two principals if a word such as "group:" follows.
_PRINCIPAL_SEPARATOR = re.compile(r"(?:\s*[,;/]|\s+and\b|\s)\s*(?=(?:group|user|certificate):)")


def split_principals(text: str) -> list[str]:
    """Split a text into its principals. People write several principals in one text, where a list is expected."""
    return _PRINCIPAL_SEPARATOR.split(text)


# A key or certificate in PEM whose line breaks have become spaces. YAML does that if a value has several lines and no quotes.
_PEM_ON_ONE_LINE = re.compile(r"-----BEGIN [A-Z0-9 ]+-----[ \t]+\S")
_CURLY_QUOTED = re.compile("[\u201c\u201d\u201e\u2018\u2019\u201a].*[\u201c\u201d\u2018\u2019]", re.DOTALL)

# Invisible characters. People copy them from web pages, and old programs write them at the end of a text.
_INVISIBLE = re.compile("[\0\x1a\u00ad\u200b\u2060\ufeff]")


def has_invisible_character(text: str) -> bool:
    """Whether a text has a character that nobody can see."""
    return _INVISIBLE.search(text) is not None


def find_corruption(text: str) -> str | None:
    """What is wrong with a text that another program has damaged. None if it looks right."""
    if "\ufffd" in text:
        return "has a character that another program could not read: type it again"
    if _PEM_ON_ONE_LINE.search(text):
        return "has a key or certificate without its line breaks: keep them, in YAML by writing | before the first line"
    return None


def has_curly_quotes(text: str) -> bool:
    """Whether an editor has replaced the plain quotes around a text with curly ones, which YAML and spreadsheets keep as text."""
    return _CURLY_QUOTED.fullmatch(text) is not None


def legacy_passphrases(content: bytes) -> list[str]:
    """Earlier versions read some passphrase files differently. Return what they read, because older backups may need it."""
    try:
        text = content.decode("utf-8")
    except UnicodeDecodeError:
        return []
    whole = text[:-1] if text.endswith("\n") else text
    try:
        current = single_line(decode_file(content))
    except NotText:
        current = ""
    candidates = [whole] if "\n" in whole else [whole, whole[:-1] if whole.endswith("\r") else whole]
    return [each for each in dict.fromkeys(candidates) if each.strip() and each != current]
