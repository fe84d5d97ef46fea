"""The parts of the file that `ssoctl export` writes and `ssoctl import` reads."""

from typing import Any, NamedTuple

from ssod.core.limits import MAX_IMPORT_BODY_BYTES

EXPORT_FORMAT_ID = "holdfast store 1"
# The sections, in the order in which an import needs them: entries refer only to earlier sections.
EXPORT_SECTIONS = ("applications", "roles", "configs", "mappings", "unit_credentials", "disabled_by_user")
# The longest line that an export writes and an import reads (bytes). The request of a dry run also has the entry's application.
MAX_EXPORT_LINE_BYTES = MAX_IMPORT_BODY_BYTES - (1 << 20)

Entry = dict[str, Any]


class ExportFileItem(NamedTuple):
    """An entry of a section such as `mappings`, or the value of another key, such as `format`."""

    line: int
    name: str
    value: Any
