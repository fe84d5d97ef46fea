"""Reads the exports of the Windows snap-in SSO Application Configuration: lists of keys and values, which may be encrypted."""

import base64
import binascii
import hashlib
import re
from collections.abc import Iterator
from itertools import zip_longest
from xml.etree.ElementTree import Element

from ssod.entsso.lenient_xml import InvalidXml, escape_attribute_whitespace, lowercase_attributes, lowercase_tag_name, parse_xml
from ssod.entsso.model import COPY_AGAIN, Application, EntssoSetting, InvalidEntssoFile, ParsedEntssoFile

SNAPIN_EXPORT_FILE_KIND = "export of the snap-in"
SNAPIN_ROOT_TAG_PATTERN = re.compile(r"<\s*SSOApplicationExport\b", re.IGNORECASE)
_EXPORT_BEGINNING_PATTERN = re.compile(r"<\?xml|<SSOA", re.IGNORECASE)  # fits into the first block
_DES_BLOCK_BYTES = 8
_BASE64_PATTERN = re.compile(rb"[A-Za-z0-9+/\s]+={0,2}\s*")
_BASE64_LINES_PATTERN = re.compile(rb"[A-Za-z0-9+/]{16}[A-Za-z0-9+/=\r\n]*")  # unlike words, which have spaces
_XML_ENTRY_SEPARATOR = re.compile(r'"\s*/>\s*(?=<add\s+key=")', re.IGNORECASE)
_KEY_ATTRIBUTE_START = re.compile(r'<add\s+key="', re.IGNORECASE)
_VALUE_ATTRIBUTE_START = re.compile(r'"\s+value="', re.IGNORECASE)
_XML_ENTRY_END_PATTERN = re.compile(r'"\s*/>')
_APPLICATION_DATA_PATTERN = re.compile(
    r"<applicationData>(.*)</applicationData>\s*</SSOApplicationExport>\s*\Z", re.DOTALL | re.IGNORECASE
)
_XML_ENTITY_PATTERN = re.compile(r"&(#\d+|#x[0-9a-f]+|amp|lt|gt|quot|apos);", re.IGNORECASE)
_XMLNS_ATTRIBUTE_PATTERN = re.compile(r'<add\s[^<]*"\s+xmlns(:[^\s=]+)?="', re.IGNORECASE)


class WrongExportPassword(InvalidEntssoFile):
    def __init__(self) -> None:
        super().__init__(
            "the password does not decrypt it",
            "give the password that it was exported with. Import exports with different passwords one after the other",
        )


def parse_snapin_export(text: str) -> ParsedEntssoFile:
    """Read the text of an export that is not encrypted. Raises InvalidEntssoFile."""
    notes: tuple[str, ...] = ()
    try:
        root = parse_xml(escape_attribute_whitespace(text), exact=True)
    except InvalidXml:
        entries = _parse_unescaped_export(text)
    else:
        entries = list(_read_xml_key_values(root))
        if _XMLNS_ATTRIBUTE_PATTERN.search(text):
            raise _ambiguous_entry_error("an entry with xmlns")
        if _XML_ENTITY_PATTERN.search(text):
            notes = (
                "escapes such as &amp; are read as in XML. Microsoft's snap-in does not escape: "
                "if it wrote this file, write &amp; for each & in it",
            )
    settings = tuple(EntssoSetting(key, value=value or None) for key, value in entries if key.strip())
    return ParsedEntssoFile(SNAPIN_EXPORT_FILE_KIND, (Application("", settings, flags={"configstoreapp": True}),), notes=notes)


def _read_xml_key_values(root: Element) -> Iterator[tuple[str, str]]:
    """The keys and values of valid XML. Any other markup in or after an entry may be the rest of a value that was not escaped."""
    number = 0
    for parent in root.iter():
        for each, following in zip_longest(parent, parent[1:]):
            if lowercase_tag_name(each) != "add":
                continue
            number += 1
            attributes = lowercase_attributes(each)
            key = attributes.get("key", "")
            has_more = len(each.attrib) > len(attributes.keys() & {"key", "value"}) or len(each) > 0
            is_followed = following is not None and lowercase_tag_name(following) != "add"
            if has_more or is_followed or f"{each.text or ''}{each.tail or ''}".strip():
                raise _ambiguous_entry_error(_entry_label_for_error(number, key))
            yield key, attributes.get("value", "")


def _parse_unescaped_export(text: str) -> list[tuple[str, str]]:
    """Read an export that is not valid XML, because Microsoft's export program does not escape keys and values. Raises
    InvalidEntssoFile if it can be read in more than one way.
    """
    body = _APPLICATION_DATA_PATTERN.search(text)
    if not body:
        raise InvalidEntssoFile("it is cut off: the end of SSOApplicationExport is missing", COPY_AGAIN)
    parts = _XML_ENTRY_SEPARATOR.split(body[1].strip())
    last = parts[-1].rfind('"')
    if not _XML_ENTRY_END_PATTERN.fullmatch(parts[-1], max(last, 0)):
        raise _ambiguous_entry_error("the last entry")
    parts[-1] = parts[-1][:last]
    return [_split_key_and_value(number, part) for number, part in enumerate(parts, 1)]


def _split_key_and_value(number: int, part: str) -> tuple[str, str]:
    """Split an entry into its key and its value. The quotation mark at its end is already removed."""
    key, *values = (
        _VALUE_ATTRIBUTE_START.split(part[begin.end() :], maxsplit=1) if (begin := _KEY_ATTRIBUTE_START.match(part)) else ("",)
    )
    if not values or "<" in key or _XML_ENTRY_END_PATTERN.search(key) or _XML_ENTITY_PATTERN.search(key):
        raise _ambiguous_entry_error(_entry_label_for_error(number, key))
    (value,) = values
    if any(each.search(value) for each in (_VALUE_ATTRIBUTE_START, _XML_ENTRY_END_PATTERN, _XML_ENTITY_PATTERN)) and not _is_xml(
        value
    ):
        raise _ambiguous_entry_error(_entry_label_for_error(number, key))
    return key, value


def _is_xml(value: str) -> bool:
    """Whether a value is a whole XML document. Then it is clear that it was not escaped, and where it ends."""
    try:
        parse_xml(value, exact=True)
    except InvalidEntssoFile:
        return False
    return True


def _entry_label_for_error(number: int, key: str) -> str:
    return f"entry {number} ({key})" if re.fullmatch(r"[\w .:/-]{1,128}", key) else f"entry {number}"


def _ambiguous_entry_error(entry: str) -> InvalidEntssoFile:
    return InvalidEntssoFile(
        f"{entry} has characters that the tool did not escape, and can be read in more than one way",
        "in the keys and values of the whole file, write &amp; for &, &lt; for < and &quot; for a quotation mark; "
        "remove what belongs to no key or value",
    )


def is_encrypted_export(content: bytes) -> bool:
    """Whether this looks like an encrypted export: base64, with a length that the cipher can have. Raises InvalidEntssoFile if it
    looks like the beginning of one.
    """
    if not _BASE64_PATTERN.fullmatch(content):
        return False
    is_whole = len(_decode_base64(content) or b"x") % _DES_BLOCK_BYTES == 0
    if not is_whole and _BASE64_LINES_PATTERN.fullmatch(content):
        raise InvalidEntssoFile("it is cut off or is no export: it is base64, but no encrypted export has its length", COPY_AGAIN)
    return is_whole


def _decode_base64(content: bytes) -> bytes | None:
    try:
        return base64.b64decode(b"".join(content.split()), validate=True)
    except binascii.Error:
        return None


def decrypt_3des_export(content: bytes, password: str) -> str:
    """Decrypt an export, and return its text. Raises InvalidEntssoFile if the password is wrong or the file is damaged."""
    from cryptography.hazmat.decrepit.ciphers.algorithms import TripleDES
    from cryptography.hazmat.primitives.ciphers import Cipher, modes
    from cryptography.hazmat.primitives.padding import PKCS7

    # The snap-in uses this weak encryption. Holdfast only reads it.
    key = hashlib.md5(password.encode(), usedforsecurity=False).digest()
    # Its 3DES has two keys, so the third key is the first one again.
    decryptor = Cipher(TripleDES(key + key[:_DES_BLOCK_BYTES]), modes.ECB()).decryptor()  # noqa: S305
    try:
        padded = decryptor.update(_decode_base64(content) or b"") + decryptor.finalize()
    except ValueError:
        raise WrongExportPassword from None
    # Each block is encrypted by itself. So if the beginning can be read, the password is right.
    beginning = padded[:16000].decode("utf-8-sig", "replace")
    if not SNAPIN_ROOT_TAG_PATTERN.search(beginning[:4000]) and not _EXPORT_BEGINNING_PATTERN.match(beginning):
        raise WrongExportPassword
    unpadder = PKCS7(TripleDES.block_size).unpadder()
    try:
        text = (unpadder.update(padded) + unpadder.finalize()).decode("utf-8-sig")
    except ValueError:
        raise InvalidEntssoFile("it is cut off or damaged: the password decrypts only its beginning", COPY_AGAIN) from None
    return text
