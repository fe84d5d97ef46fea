"""Detects the type of a file from its content, and calls the right reader."""

from __future__ import annotations

from collections.abc import Callable

from ssod.core.text import detect_encoding
from ssod.entsso import btdf_settings, btdf_spreadsheet, server_export, snapin_export, ssomanage_xml
from ssod.entsso.lenient_xml import decode_text, escape_attribute_whitespace, parse_xml, tag_name
from ssod.entsso.model import InvalidFile, ParsedFile

_WORKBOOK_MAGIC = (b"PK\x03\x04", b"\xd0\xcf\x11\xe0")


def parse_file(
    content: bytes, password: Callable[[], str], *, encoding: str | None = None, environment: str | None = None
) -> ParsedFile:
    """Read a file of any known type. `password` is called if the file is encrypted. `environment` selects the column of a
    spreadsheet. Raises InvalidFile.
    """
    if content.startswith(_WORKBOOK_MAGIC):
        raise InvalidFile("it is a workbook", 'save it as "XML Spreadsheet 2003"')
    text = decode_text(decrypt_export(content, password) or content, encoding)
    if not text.strip():
        raise InvalidFile("it is empty")
    if text.lstrip().startswith("{"):
        return server_export.read(text)
    if "<" not in text:
        raise _unknown_format_error()
    if snapin_export.ROOT.search(text[:4000]):
        return snapin_export.read(text)
    root = parse_xml(text)
    match tag_name(root):
        case "settings":
            return btdf_settings.read(root)
        case "ssoappconfig":
            return btdf_settings.read_app_config(parse_xml(escape_attribute_whitespace(text)))
        case "workbook":
            return btdf_spreadsheet.read(root, environment)
    documents = ssomanage_xml.find_sso_elements(root)
    if not documents:
        raise _unknown_format_error()
    return ssomanage_xml.read(documents)


def decrypt_export(content: bytes, password: Callable[[], str]) -> bytes | None:
    """Decrypt an export of the snap-in. None if the content is something else. Raises InvalidFile."""
    encoding, mark = detect_encoding(content[:4])
    line = content[mark:].decode(encoding, "replace").strip("\ufeff \r\n\t").encode("ascii", "replace")
    return snapin_export.decrypt(line, password()).encode() if snapin_export.is_encrypted(line) else None


def _unknown_format_error() -> InvalidFile:
    return InvalidFile(
        "it is not a file with data from Enterprise Single Sign-On",
        "use XML of ssomanage, an export of the snap-in, or settings of BTDF",
    )
