"""Detects the type of a file from its content, and calls the right reader."""

from __future__ import annotations

from collections.abc import Callable

from ssod.core.text import encoding_of
from ssod.entsso import btdf_settings, btdf_spreadsheet, server_export, snapin_export, ssomanage_xml
from ssod.entsso.lenient_xml import document_in, tag_of, text_in, with_line_breaks_kept
from ssod.entsso.model import BadFile, Found

_WORKBOOKS = (b"PK\x03\x04", b"\xd0\xcf\x11\xe0")


def read(content: bytes, password: Callable[[], str], *, encoding: str | None = None, environment: str | None = None) -> Found:
    """Read a file of any known type. `password` is called if the file is encrypted. `environment` selects the column of a
    spreadsheet. Raises BadFile.
    """
    if content.startswith(_WORKBOOKS):
        raise BadFile("it is a workbook", 'save it as "XML Spreadsheet 2003"')
    text = text_in(decrypted(content, password) or content, encoding)
    if not text.strip():
        raise BadFile("it is empty")
    if text.lstrip().startswith("{"):
        return server_export.read(text)
    if "<" not in text:
        raise _unknown()
    if snapin_export.ROOT.search(text[:4000]):
        return snapin_export.read(text)
    root = document_in(text)
    match tag_of(root):
        case "settings":
            return btdf_settings.read(root)
        case "ssoappconfig":
            return btdf_settings.read_app_config(document_in(with_line_breaks_kept(text)))
        case "workbook":
            return btdf_spreadsheet.read(root, environment)
    documents = ssomanage_xml.documents_in(root)
    if not documents:
        raise _unknown()
    return ssomanage_xml.read(documents)


def decrypted(content: bytes, password: Callable[[], str]) -> bytes | None:
    """Decrypt an export of the snap-in. None if the content is something else. Raises BadFile."""
    encoding, mark = encoding_of(content[:4])
    line = content[mark:].decode(encoding, "replace").strip("\ufeff \r\n\t").encode("ascii", "replace")
    return snapin_export.decrypted(line, password()).encode() if snapin_export.is_encrypted(line) else None


def _unknown() -> BadFile:
    return BadFile(
        "it is no file of Enterprise Single Sign-On that has anything of its store",
        "take XML of ssomanage, an export of the snap-in, or settings of BTDF",
    )
