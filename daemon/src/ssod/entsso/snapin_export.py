"""Reads the exports of the Windows snap-in SSO Application Configuration: lists of keys and values, which may be encrypted."""

from __future__ import annotations

import base64
import binascii
import hashlib
import re
from collections.abc import Iterator
from itertools import zip_longest
from xml.etree.ElementTree import Element

from ssod.entsso.lenient_xml import InvalidXml, escape_attribute_whitespace, get_attributes, parse_xml, tag_name
from ssod.entsso.model import Application, InvalidFile, ParsedFile, Setting

KIND = "export of the snap-in"
ROOT = re.compile(r"<\s*SSOApplicationExport\b", re.IGNORECASE)
_BLOCK_SIZE = 8
_BASE64 = re.compile(rb"[A-Za-z0-9+/\s]+={0,2}\s*")
_ENTRY_SEPARATOR = re.compile(r'"\s*/>\s*(?=<add\s+key=")', re.IGNORECASE)
_KEY = re.compile(r'<add\s+key="', re.IGNORECASE)
_VALUE = re.compile(r'"\s+value="', re.IGNORECASE)
_END = re.compile(r'"\s*/>')
_BODY = re.compile(r"<applicationData>(.*)</applicationData>\s*</SSOApplicationExport>\s*\Z", re.DOTALL | re.IGNORECASE)
_REFERENCE = re.compile(r"&(#\d+|#x[0-9a-f]+|amp|lt|gt|quot|apos);", re.IGNORECASE)
_NAMESPACE = re.compile(r'<add\s[^<]*"\s+xmlns(:[^\s=]+)?="', re.IGNORECASE)


class WrongPassword(InvalidFile):
    def __init__(self) -> None:
        super().__init__(
            "the password does not decrypt it",
            "give the password that it was exported with. Import exports with different passwords one after the other",
        )


def read(text: str) -> ParsedFile:
    """Read the text of an export that is not encrypted. Raises InvalidFile."""
    notes: tuple[str, ...] = ()
    try:
        root = parse_xml(escape_attribute_whitespace(text), exact=True)
    except InvalidXml:
        entries = _parse_unescaped(text)
    else:
        entries = list(_xml_entries(root))
        if _NAMESPACE.search(text):
            raise _ambiguity_error("an entry with xmlns")
        if _REFERENCE.search(text):
            notes = (
                "escapes such as &amp; are read as in XML. Microsoft's snap-in does not escape: "
                "if it wrote this file, write &amp; for each & in it",
            )
    settings = tuple(Setting(key, value=value or None) for key, value in entries if key.strip())
    return ParsedFile(KIND, (Application("", settings, flags={"configstoreapp": True}),), notes=notes)


def _xml_entries(root: Element) -> Iterator[tuple[str, str]]:
    """The keys and values of valid XML. Any other markup in or after an entry may be the rest of a value that was not escaped."""
    number = 0
    for parent in root.iter():
        for each, following in zip_longest(parent, parent[1:]):
            if tag_name(each) != "add":
                continue
            number += 1
            attributes = get_attributes(each)
            key = attributes.get("key", "")
            has_more = len(each.attrib) > len(attributes.keys() & {"key", "value"}) or len(each) > 0
            is_followed = following is not None and tag_name(following) != "add"
            if has_more or is_followed or f"{each.text or ''}{each.tail or ''}".strip():
                raise _ambiguity_error(_describe_entry(number, key))
            yield key, attributes.get("value", "")


def _parse_unescaped(text: str) -> list[tuple[str, str]]:
    """Read an export that is not valid XML, because Microsoft's export program does not escape keys and values. Raises InvalidFile
    if it can be read in more than one way.
    """
    body = _BODY.search(text)
    if not body:
        raise InvalidFile("it is cut off: the end of SSOApplicationExport is missing", "export it again")
    parts = _ENTRY_SEPARATOR.split(body[1].strip())
    last = parts[-1].rfind('"')
    if not _END.fullmatch(parts[-1], max(last, 0)):
        raise _ambiguity_error("the last entry")
    parts[-1] = parts[-1][:last]
    return [_split_entry(number, part) for number, part in enumerate(parts, 1)]


def _split_entry(number: int, part: str) -> tuple[str, str]:
    """Split an entry into its key and its value. The quotation mark at its end is already removed."""
    key, *values = _VALUE.split(part[begin.end() :], maxsplit=1) if (begin := _KEY.match(part)) else ("",)
    if not values or "<" in key or _END.search(key) or _REFERENCE.search(key):
        raise _ambiguity_error(_describe_entry(number, key))
    (value,) = values
    if any(each.search(value) for each in (_VALUE, _END, _REFERENCE)) and not _is_xml(value):
        raise _ambiguity_error(_describe_entry(number, key))
    return key, value


def _is_xml(value: str) -> bool:
    """Whether a value is a whole XML document. Then it is clear that it was not escaped, and where it ends."""
    try:
        parse_xml(value, exact=True)
    except InvalidFile:
        return False
    return True


def _describe_entry(number: int, key: str) -> str:
    return f"entry {number} ({key})" if re.fullmatch(r"[\w .:/-]{1,128}", key) else f"entry {number}"


def _ambiguity_error(entry: str) -> InvalidFile:
    return InvalidFile(
        f"{entry} has characters that the tool did not escape, and can be read in more than one way",
        "in the keys and values of the whole file, write &amp; for &, &lt; for < and &quot; for a quotation mark; "
        "remove what belongs to no key or value",
    )


def is_encrypted(content: bytes) -> bool:
    """Whether this looks like an encrypted export: base64, with a length that the cipher can have."""
    return bool(_BASE64.fullmatch(content)) and len(_decode_base64(content) or b"x") % _BLOCK_SIZE == 0


def _decode_base64(content: bytes) -> bytes | None:
    try:
        return base64.b64decode(b"".join(content.split()), validate=True)
    except binascii.Error:
        return None


def decrypt(content: bytes, password: str) -> str:
    """Decrypt an export, and return its text. Raises InvalidFile if the password is wrong or the file is damaged. These two cases
    cannot be distinguished.
    """
    from Crypto.Cipher import DES3
    from Crypto.Util.Padding import unpad

    # The snap-in uses this weak encryption. Holdfast only reads it.
    key = hashlib.md5(password.encode(), usedforsecurity=False).digest()
    try:
        cipher = DES3.new(key, DES3.MODE_ECB)
        text = unpad(cipher.decrypt(_decode_base64(content) or b""), _BLOCK_SIZE).decode("utf-8-sig")
    except ValueError:
        raise WrongPassword from None
    if not ROOT.search(text[:4000]):
        raise WrongPassword
    return text
