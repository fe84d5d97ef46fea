"""Reads BTDF's spreadsheet (SpreadsheetML 2003), which has one column with settings for each environment."""

from __future__ import annotations

from collections import Counter
from xml.etree.ElementTree import Element

from ssod.entsso.btdf_settings import application_of
from ssod.entsso.lenient_xml import attributes_of, children_of
from ssod.entsso.model import BadFile, Found

KIND = "spreadsheet of BTDF"
_NAMES, _FILES, _SETTINGS = "environment name:", "settings file name:", "settings:"
_DEFAULTS = 2
_MOST_COLUMNS = 16_384

Row = dict[int, str]


def read(root: Element, environment: str | None) -> Found:
    """The settings of one environment. If a cell is empty, the default column has the value. Raises BadFile."""
    for sheet in children_of(root, "worksheet"):
        rows = [row for table in children_of(sheet, "table") for row in _rows(table)]
        labels = [row.get(1, "").lower() for row in rows]
        if _NAMES in labels and _SETTINGS in labels:
            break
    else:
        raise BadFile('it has no rows "Environment Name:" and "Settings:"', "take the SettingsFileGenerator.xml of BTDF")
    files = rows[labels.index(_FILES)] if _FILES in labels else {}
    column = _column_of(rows[labels.index(_NAMES)], files, environment)
    settings = rows[labels.index(_SETTINGS) + 1 :]
    return Found(
        KIND,
        (application_of((row[1], row.get(column) or row.get(_DEFAULTS)) for row in settings if 1 in row),),
    )


def _column_of(names: Row, files: Row, environment: str | None) -> int:
    """Find the column of an environment. `environment` is its name. If several environments have this name, `environment` must be
    the name of its settings file instead, which is different for each.
    """
    names = {column: name for column, name in names.items() if column > _DEFAULTS}
    counts = Counter(name.lower() for name in names.values())
    found = {column: name if counts[name.lower()] == 1 else files.get(column, name) for column, name in names.items()}
    wanted = (environment or "").strip().lower()
    columns = [column for column, name in found.items() if name.lower() == wanted]
    if not columns and not environment and len(found) == 1:
        return next(iter(found))
    if len(columns) != 1:
        why = f"it has no environment {environment}" if environment else "it has the settings of several environments"
        if counts[wanted] > 1:
            why = f"it has {counts[wanted]} environments named {environment}"
        raise BadFile(why, f"say which one with --environment: {', '.join(found.values()) or 'there is none'}")
    return columns[0]


def _rows(table: Element) -> list[Row]:
    """The rows of a table. Each row has the texts of its cells by the number of the column. The first column is 1, and empty cells
    are left out. Spaces around a text are removed, as BTDF (BizTalk Deployment Framework) does.
    """
    rows = []
    for row in children_of(table, "row"):
        cells: Row = {}
        column = 0
        for cell in children_of(row, "cell"):
            attributes = attributes_of(cell)
            column = _number(attributes.get("index"), column + 1)
            text = "".join("".join(data.itertext()) for data in children_of(cell, "data")).strip()
            if text:
                cells[column] = text
            column += _number(attributes.get("mergeacross"), 0)
        rows.append(cells)
    return rows


def _number(text: str | None, default: int) -> int:
    if text is None:
        return default
    if not (text.isascii() and text.isdecimal() and len(text) < 6 and int(text) <= _MOST_COLUMNS):
        raise BadFile("the place of a cell is not a number", "save the file again with the spreadsheet program")
    return int(text)
