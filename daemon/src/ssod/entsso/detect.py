"""Detects the type of a file from its content, and calls the right reader."""

from collections.abc import Callable

from ssod.core.text import detect_encoding
from ssod.entsso import btdf_settings, btdf_spreadsheet, server_export, snapin_export, ssomanage_xml
from ssod.entsso.lenient_xml import decode_xml_bytes, escape_attribute_whitespace, lowercase_tag_name, parse_xml
from ssod.entsso.model import InvalidEntssoFile, ParsedEntssoFile

_EXCEL_MAGIC_BYTES = (b"PK\x03\x04", b"\xd0\xcf\x11\xe0")


def parse_entsso_file(
    content: bytes, password: Callable[[], str], *, encoding: str | None = None, environment: str | None = None
) -> ParsedEntssoFile:
    """Read a file of any known type. `password` is called if the file is encrypted. `environment` selects the column of a
    spreadsheet. Raises InvalidEntssoFile.
    """
    if content.startswith(_EXCEL_MAGIC_BYTES):
        raise InvalidEntssoFile("it is a workbook", 'save it as "XML Spreadsheet 2003"')
    text = decode_xml_bytes(decrypt_snapin_export(content, password) or content, encoding)
    if not text.strip():
        raise InvalidEntssoFile("it is empty")
    if text.lstrip().startswith("{"):
        return server_export.parse_server_export(text)
    if "<" not in text:
        raise _unknown_format_error()
    if snapin_export.SNAPIN_ROOT_TAG_PATTERN.search(text[:4000]):
        return snapin_export.parse_snapin_export(text)
    root = parse_xml(text)
    match lowercase_tag_name(root):
        case "settings":
            return btdf_settings.parse_btdf_settings(root)
        case "ssoappconfig":
            return btdf_settings.parse_admin_mmc_export(parse_xml(escape_attribute_whitespace(text)))
        case "workbook":
            return btdf_spreadsheet.parse_btdf_spreadsheet(root, environment)
    documents = ssomanage_xml.find_sso_elements(root)
    if not documents:
        raise _unknown_format_error()
    return ssomanage_xml.parse_ssomanage_xml(documents)


def decrypt_snapin_export(content: bytes, password: Callable[[], str]) -> bytes | None:
    """Decrypt an export of the snap-in. None if the content is something else. Raises InvalidEntssoFile."""
    encoding, mark = detect_encoding(content[:4])
    line = content[mark:].decode(encoding, "replace").strip("\ufeff \r\n\t").encode("ascii", "replace")
    return snapin_export.decrypt_3des_export(line, password()).encode() if snapin_export.is_encrypted_export(line) else None


def _unknown_format_error() -> InvalidEntssoFile:
    return InvalidEntssoFile(
        "it is not a file with data from Enterprise Single Sign-On",
        "use XML of ssomanage, an export of the snap-in, or settings of BTDF",
    )
