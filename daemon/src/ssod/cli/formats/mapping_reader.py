"""Reads mappings from a file one by one, each with its line number. Errors never quote the content."""

from collections.abc import Generator
from enum import StrEnum
from typing import BinaryIO

from ssod.cli.formats.csv_reader import FieldLookup, MappingEntry, open_decoded_text, read_csv_mappings


class MappingFileFormat(StrEnum):
    YAML = "yaml"
    JSON = "json"
    CSV = "csv"


def read_mappings(
    stream: BinaryIO, file_format: MappingFileFormat, fields: FieldLookup = lambda: (), encoding: str | None = None
) -> Generator[MappingEntry, None, None]:
    """Yield the mappings. Raises InputLineError at the first invalid line; the mappings before it are valid. Close this generator
    before you close `stream`.
    """
    with open_decoded_text(stream, encoding) as text:
        if file_format is MappingFileFormat.CSV:
            yield from read_csv_mappings(text, fields)
        else:
            from ssod.cli.formats.mapping_yaml import read_yaml_mappings

            yield from read_yaml_mappings(text, is_json=file_format is MappingFileFormat.JSON)
