"""Reads mappings row by row from a table in the form that spreadsheets save. Errors never quote the content."""

import csv
import io
import re
from collections import Counter
from collections.abc import Callable, Collection, Generator, Iterable, Iterator
from contextlib import contextmanager
from typing import Any, BinaryIO, NamedTuple, cast

from ssod.core.limits import MAX_FIELD_VALUE_LENGTH
from ssod.core.text import VAULT_HEADER, detect_encoding, find_corruption

MAPPING_CSV_COLUMNS = ("principal", "external_id", "position")
CSV_SEPARATORS = ",;\t|"
# The heading may be below titles and blank lines. This is how many lines are searched.
MAX_CSV_HEADER_SEARCH_LINES = 20
# The longest line that can be the heading (characters).
MAX_CSV_HEADER_LENGTH = 1024 * 1024
_EXCEL_SEP_LINE_PATTERN = re.compile(r'"?sep=(.)"?\s*', re.IGNORECASE)
# A whole number, also as `5.0` or `5,00`. `5.000` is refused, because it can mean five or five thousand.
_WHOLE_NUMBER_PATTERN = re.compile(r"(\d{1,9})([.,](?!000$)0+)?", re.ASCII)
# What spreadsheets save instead of some values: `4.711E+12` for a long number, `####` for a number that is wider than its column,
# and an error such as `#NAME?` for text that they took for a formula. The names of the errors depend on the language of the
# spreadsheet program.
_EXCEL_SHORTENED_NUMBER = re.compile(r"[-+]?\d([.,]\d+)?E\+\d+|#{3,}", re.ASCII | re.IGNORECASE)
_EXCEL_FORMULA_ERROR = re.compile(r"#[¡¿]?([^\W\da-z]|/0)+[!?]|#(N/?[ABDV]|I/T|Н/Д|YOK|HIÁNYZIK)|Err:5\d\d")
# How some programs export text, so that a spreadsheet does not take it for a number.
_EXCEL_TEXT_FORMULA = re.compile(r'="[^"]*"')

# A name of this form in a heading is compared with the application's fields exactly as it is written.
_EXACT_COLUMN_NAME_PATTERN = re.compile(r"[a-z0-9_.-]*")

FieldLookup = Callable[[], Collection[str]]


class MappingEntry(NamedTuple):
    """A mapping in the form of the API."""

    line: int
    mapping: dict[str, Any]


class InputLineError(Exception):
    """The line, and what is wrong in it. The message contains names, but no values."""

    def __init__(self, line: int, message: str) -> None:
        super().__init__(message)
        self.line = line
        self.message = message


@contextmanager
def open_decoded_text(stream: BinaryIO, encoding: str | None) -> Iterator[io.TextIOWrapper]:
    """The text of a stream. If there is neither a byte-order mark nor `encoding`, it is read as UTF-8 or UTF-16. The stream stays
    open.
    """
    buffered = stream if isinstance(stream, io.BufferedReader) else io.BufferedReader(cast("io.RawIOBase", stream))
    start = buffered.peek(15)
    if start.startswith(VAULT_HEADER):
        raise InputLineError(1, "it is encrypted with ansible-vault: decrypt it first")
    detected, mark = detect_encoding(start[:4])
    buffered.read(mark)
    text = io.TextIOWrapper(buffered, encoding=encoding if encoding and not mark else detected, newline="")
    try:
        yield text
    finally:
        text.detach()
        if buffered is not stream:
            buffered.detach()


def parse_mapping_position(text: str, line: int) -> int:
    match = _WHOLE_NUMBER_PATTERN.fullmatch(text.strip())
    if not match:
        raise InputLineError(line, "position is not a number")
    return int(match[1])


def read_csv_mappings(text: io.TextIOWrapper, fields: FieldLookup) -> Generator[MappingEntry, None, None]:
    """Yield the rows of a table. Its heading has the columns principal, external_id, position (optional), and the application's
    fields. An empty cell means that the field is not set.

    `fields` returns the names of the application's fields. It is called only if a name in the heading may be another spelling of a
    field, such as "User Name" for `user_name`.
    """
    header_line, line = 0, 1
    reader = None
    csv.field_size_limit(MAX_FIELD_VALUE_LENGTH)
    try:
        header_line, separator, cells = _find_csv_header(text)
        header = _resolve_column_names(cells, fields, header_line)
        # Some people write a space after each separator. If the heading has such spaces, they do not belong to the values.
        spaced = all(cell.startswith(" ") for cell in cells[1:] if cell)
        # People align columns with spaces. So remove spaces at the end of the values if the column's heading ends with spaces too.
        padded = [number for number, cell in enumerate(cells) if cell != cell.rstrip()]
        raw_texts: list[str] = []
        reader = csv.reader(_tee_lines(text, raw_texts), delimiter=separator, strict=True, skipinitialspace=spaced)
        line = header_line + 1
        for row in reader:
            for number in padded:
                row[number : number + 1] = [_strip_cell_padding(cell, raw_texts) for cell in row[number : number + 1]]
            raw_texts.clear()
            if any(cell.strip() for cell in row):
                yield MappingEntry(line, _parse_mapping_row(header, row, line))
            line = header_line + reader.line_num + 1
    except csv.Error as error:
        if "field limit" in str(error):
            raise InputLineError(
                line,
                f"a cell has more than {MAX_FIELD_VALUE_LENGTH:,} characters, which is the limit, or its closing quote is missing",
            ) from None
        raise InputLineError(line, f"it is not CSV ({error})") from None
    except UnicodeDecodeError as error:
        error_line = header_line + (reader.line_num if reader else 0) + 1 + error.object.count(b"\n", 0, error.start)
        raise InputLineError(
            error_line,
            f'it is not text in {error.encoding.upper()}: save the file as "CSV UTF-8", or use --encoding, such as cp1252',
        ) from None


def _tee_lines(lines: Iterable[str], raw_texts: list[str]) -> Iterator[str]:
    for line in lines:
        raw_texts.append(line)
        yield line


def _strip_cell_padding(cell: str, raw_texts: list[str]) -> str:
    """The cell without the spaces that align it. In quotes, they belong to the value. `raw_texts` are the lines of its row."""
    quoted = '"' + cell.replace('"', '""') + '"'
    return cell if quoted in "".join(raw_texts) else cell.rstrip()


def _find_csv_header(text: io.TextIOWrapper) -> tuple[int, str, list[str]]:
    """The line, the separator and the cells of the heading."""
    separators = CSV_SEPARATORS
    nearest = (1, set(MAPPING_CSV_COLUMNS[:2]))
    for number in range(1, MAX_CSV_HEADER_SEARCH_LINES + 1):
        raw = text.readline(MAX_CSV_HEADER_LENGTH)
        if not raw:
            break
        if len(raw) == MAX_CSV_HEADER_LENGTH:
            raise InputLineError(number, "this line is too long for a heading")
        if match := _EXCEL_SEP_LINE_PATTERN.fullmatch(raw):
            separators = match[1] + separators.replace(match[1], "")
            continue
        for separator in separators:
            try:
                cells = next(csv.reader([raw], delimiter=separator, strict=True), [])
            except csv.Error:
                continue
            missing = {
                name for name in MAPPING_CSV_COLUMNS[:2] if _normalize_column_name(name) not in map(_normalize_column_name, cells)
            }
            if not missing:
                return number, separator, cells
            if len(missing) < len(nearest[1]):
                nearest = number, missing
    line, missing = nearest
    raise InputLineError(line, f"the heading does not name {' and '.join(name for name in MAPPING_CSV_COLUMNS if name in missing)}")


def _resolve_column_names(cells: list[str], fields: FieldLookup, line: int) -> list[str]:
    """The meaning of each column: the field's name as the application spells it, or "" for a column without a name."""
    columns = {_normalize_column_name(name): name for name in MAPPING_CSV_COLUMNS}
    raw_texts = [cell.strip() for cell in cells]
    names = [columns.get(_normalize_column_name(name), name) for name in raw_texts]
    if not all(_EXACT_COLUMN_NAME_PATTERN.fullmatch(name) for name in raw_texts):
        field_names = fields()
        counts = Counter(map(_normalize_column_name, field_names))
        spellings = {_normalize_column_name(field): field for field in field_names if counts[_normalize_column_name(field)] == 1}
        names = [name if name in field_names else spellings.get(_normalize_column_name(name), name) for name in names]
        if raw_texts.count("principal") == raw_texts.count("external_id") == 1:
            # This heading spells "principal" and "external_id" exactly, so assume that its other names are exact too: if the
            # application has a field "Position", the column "Position" is this field, and not the position of the mapping.
            names = [cell if cell in field_names else name for cell, name in zip(raw_texts, names, strict=True)]
    if any(count > 1 for name, count in Counter(names).items() if name):
        raise InputLineError(line, "the heading names a column twice")
    return names


def _normalize_column_name(name: str) -> str:
    return re.sub(r"[\W_]", "", name).lower()


def _parse_mapping_row(header: list[str], row: list[str], line: int) -> dict[str, Any]:
    if len(row) < len(header) or any(cell.strip() for cell in row[len(header) :]):
        raise InputLineError(line, f"it has {len(row)} cells, and the heading has {len(header)}")
    cells = {}
    for number, (name, cell) in enumerate(zip(header, row, strict=False), 1):
        if name:
            cells[name] = cell
        elif cell.strip():
            raise InputLineError(line, f"column {number} has a value, but no name in the heading")
    mapping: dict[str, Any] = {"principal": cells.pop("principal").strip(), "external_id": cells.pop("external_id")}
    position = cells.pop("position", "")
    for name, value in (("external_id", mapping["external_id"]), *cells.items()):
        if _EXCEL_SHORTENED_NUMBER.fullmatch(value.strip()):
            raise InputLineError(
                line, f"{name} is a number that the spreadsheet has shortened: make the column text, and enter it again"
            )
        if _EXCEL_FORMULA_ERROR.fullmatch(value.strip()):
            raise InputLineError(line, f"{name} was read as a formula by the spreadsheet: make the column text, and enter it again")
        if _EXCEL_TEXT_FORMULA.fullmatch(value.strip()):
            raise InputLineError(line, f'{name} is a formula (="..."): write only the text between the quotes')
        if damage := find_corruption(value):
            raise InputLineError(line, f"{name} {damage}")
    if position.strip():
        mapping["position"] = parse_mapping_position(position, line)
    credentials = {field: value for field, value in cells.items() if value}
    if credentials:
        mapping["credentials"] = credentials
    return mapping
