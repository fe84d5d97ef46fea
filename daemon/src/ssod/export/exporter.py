"""Exports everything that belongs to applications and roles. Values stay encrypted."""

import msgspec

from ssod.common.ports import Call
from ssod.core.limits import MAX_BATCH_ENTRIES
from ssod.db.environment import EnvironmentRepository
from ssod.errors import InvalidValue
from ssod.export.document import StorePage
from ssod.export.export_repository import EXPORT_SECTION_COUNT, ExportCursor, ExportRepository
from ssod.export.rows import rows_to_export_page
from ssod.node.context import ServiceBase, ServiceContext

_export_cursor_decoder = msgspec.json.Decoder(ExportCursor)


class StoreExporter(ServiceBase):
    def __init__(self, context: ServiceContext, pages: ExportRepository, environment: EnvironmentRepository) -> None:
        super().__init__(context)
        self._pages = pages
        self._environment = environment

    async def export_page(self, call: Call, after: str | None) -> StorePage:
        """The next page. `after` is the `next` of the page before it, or None for the first page. Raises InvalidValue."""
        permit = self._authorizer.authorize(call, "export store", audit="later")
        cursor = None if after is None else _parse_export_cursor(after)
        permit.audit("export store", after or "")
        environment = await self._executor(self._environment.read)
        rows, last = await self._executor(self._pages.read_page, cursor, MAX_BATCH_ENTRIES)
        return rows_to_export_page(environment.id, rows, None if last is None else msgspec.json.encode(last).decode())


def _parse_export_cursor(text: str) -> ExportCursor:
    try:
        cursor = _export_cursor_decoder.decode(text.encode())
    except (msgspec.DecodeError, UnicodeError):
        cursor = None
    # In the first two sections, a key has one part. In the others, it has two (export/export_repository.py).
    if cursor is None or not 0 <= cursor.section < EXPORT_SECTION_COUNT or len(cursor.key) != (1 if cursor.section < 2 else 2):
        raise InvalidValue("`after` is not a valid position in an export", next_step="give the `next` of the page before")
    return cursor
