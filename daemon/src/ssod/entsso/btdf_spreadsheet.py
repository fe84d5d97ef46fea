"""Reads BTDF's spreadsheet (SpreadsheetML 2003), which has one column with settings for each environment."""

from __future__ import annotations

from collections import Counter
from xml.etree.ElementTree import Element

from ssod.entsso.btdf_settings import build_application
from ssod.entsso.lenient_xml import find_children, get_attributes
from ssod.entsso.model import InvalidFile, ParsedFile

KIND = "spreadsheet of BTDF"
_NAMES_LABEL, _FILES_LABEL, _SETTINGS_LABEL = "environment name:", "settings file name:", "settings:"
_DEFAULTS_COLUMN = 2
_MAX_COLUMNS = 16_384

Row = dict[int, str]


def read(root: Element, environment: str | None) -> ParsedFile:
    """The settings of one environment. If a cell is empty, the default column has the value. Raises InvalidFile."""
    for sheet in find_children(root, "worksheet"):
        rows = [row for table in find_children(sheet, "table") for row in _parse_rows(table)]
        labels = [row.get(1, "").lower() for row in rows]
        if _NAMES_LABEL in labels and _SETTINGS_LABEL in labels:
            break
    else:
        raise InvalidFile('it has no rows "Environment Name:" and "Settings:"', "use the SettingsFileGenerator.xml of BTDF")
    files = rows[labels.index(_FILES_LABEL)] if _FILES_LABEL in labels else {}
    column = _find_column(rows[labels.index(_NAMES_LABEL)], files, environment)
    settings = rows[labels.index(_SETTINGS_LABEL) + 1 :]
    return ParsedFile(
        KIND,
        (build_application((row[1], row.get(column) or row.get(_DEFAULTS_COLUMN)) for row in settings if 1 in row),),
    )


def _find_column(names: Row, files: Row, environment: str | None) -> int:
    """Find the column of an environment. `environment` is its name. If several environments have this name, `environment` must be
    the name of its settings file instead, which is different for each.
    """
    names = {column: name for column, name in names.items() if column > _DEFAULTS_COLUMN}
    counts = Counter(name.lower() for name in names.values())
    labels_by_column = {column: name if counts[name.lower()] == 1 else files.get(column, name) for column, name in names.items()}
    requested = (environment or "").strip().lower()
    columns = [column for column, name in labels_by_column.items() if name.lower() == requested]
    if not columns and not environment and len(labels_by_column) == 1:
        return next(iter(labels_by_column))
    if len(columns) != 1:
        reason = f"it has no environment {environment}" if environment else "it has the settings of several environments"
        if counts[requested] > 1:
            reason = f"it has {counts[requested]} environments named {environment}"
        raise InvalidFile(reason, f"choose one with --environment: {', '.join(labels_by_column.values()) or 'there is none'}")
    return columns[0]


def _parse_rows(table: Element) -> list[Row]:
    """The rows of a table. Each row has the texts of its cells by the number of the column. The first column is 1, and empty cells
    are left out. Spaces around a text are removed, as BTDF (BizTalk Deployment Framework) does.
    """
    rows = []
    for row in find_children(table, "row"):
        cells: Row = {}
        column = 0
        for cell in find_children(row, "cell"):
            attributes = get_attributes(cell)
            column = _parse_number(attributes.get("index"), column + 1)
            text = "".join("".join(data.itertext()) for data in find_children(cell, "data")).strip()
            if text:
                cells[column] = text
            column += _parse_number(attributes.get("mergeacross"), 0)
        rows.append(cells)
    return rows


def _parse_number(text: str | None, default: int) -> int:
    if text is None:
        return default
    if not (text.isascii() and text.isdecimal() and len(text) < 6 and int(text) <= _MAX_COLUMNS):
        raise InvalidFile("the index of a cell is not a number", "save the file again with the spreadsheet program")
    return int(text)
