"""Reads BTDF's spreadsheet (SpreadsheetML 2003), which has one column with settings for each environment."""

from collections import Counter
from xml.etree.ElementTree import Element

from ssod.entsso.btdf_settings import build_btdf_application
from ssod.entsso.lenient_xml import find_child_elements, lowercase_attributes
from ssod.entsso.model import InvalidEntssoFile, ParsedEntssoFile

BTDF_SPREADSHEET_FILE_KIND = "spreadsheet of BTDF"
_ENVIRONMENT_ROW_LABEL, _FILE_NAME_ROW_LABEL, _SETTINGS_ROW_LABEL = "environment name:", "settings file name:", "settings:"
_DEFAULT_VALUES_COLUMN = 2
_MAX_SPREADSHEET_COLUMNS = 16_384

Row = dict[int, str]


def parse_btdf_spreadsheet(root: Element, environment: str | None) -> ParsedEntssoFile:
    """The settings of one environment. If a cell is empty, the default column has the value. Raises InvalidEntssoFile."""
    for sheet in find_child_elements(root, "worksheet"):
        rows = [row for table in find_child_elements(sheet, "table") for row in _parse_spreadsheet_rows(table)]
        labels = [row.get(1, "").lower() for row in rows]
        if _ENVIRONMENT_ROW_LABEL in labels and _SETTINGS_ROW_LABEL in labels:
            break
    else:
        raise InvalidEntssoFile('it has no rows "Environment Name:" and "Settings:"', "use the SettingsFileGenerator.xml of BTDF")
    files = rows[labels.index(_FILE_NAME_ROW_LABEL)] if _FILE_NAME_ROW_LABEL in labels else {}
    column = _find_environment_column(rows[labels.index(_ENVIRONMENT_ROW_LABEL)], files, environment)
    settings = rows[labels.index(_SETTINGS_ROW_LABEL) + 1 :]
    return ParsedEntssoFile(
        BTDF_SPREADSHEET_FILE_KIND,
        (build_btdf_application((row[1], row.get(column) or row.get(_DEFAULT_VALUES_COLUMN)) for row in settings if 1 in row),),
    )


def _find_environment_column(names: Row, files: Row, environment: str | None) -> int:
    """Find the column of an environment. `environment` is its name. If several environments have this name, `environment` must be
    the name of its settings file instead, which is different for each.
    """
    names = {column: name for column, name in names.items() if column > _DEFAULT_VALUES_COLUMN}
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
        raise InvalidEntssoFile(reason, f"choose one with --environment: {', '.join(labels_by_column.values()) or 'there is none'}")
    return columns[0]


def _parse_spreadsheet_rows(table: Element) -> list[Row]:
    """The rows of a table. Each row has the texts of its cells by the number of the column. The first column is 1, and empty cells
    are left out. Spaces around a text are removed, as BTDF (BizTalk Deployment Framework) does.
    """
    rows = []
    for row in find_child_elements(table, "row"):
        cells: Row = {}
        column = 0
        for cell in find_child_elements(row, "cell"):
            attributes = lowercase_attributes(cell)
            column = _parse_column_number(attributes.get("index"), column + 1)
            text = "".join("".join(data.itertext()) for data in find_child_elements(cell, "data")).strip()
            if text:
                cells[column] = text
            column += _parse_column_number(attributes.get("mergeacross"), 0)
        rows.append(cells)
    return rows


def _parse_column_number(text: str | None, default: int) -> int:
    if text is None:
        return default
    if not (text.isascii() and text.isdecimal() and len(text) < 6 and int(text) <= _MAX_SPREADSHEET_COLUMNS):
        raise InvalidEntssoFile("the index of a cell is not a number", "save the file again with the spreadsheet program")
    return int(text)
