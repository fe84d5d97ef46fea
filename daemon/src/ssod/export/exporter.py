"""Exports everything that belongs to applications and roles. Values stay encrypted, so this needs no keyring."""

from __future__ import annotations

import msgspec

from ssod.access.authorizer import Authority
from ssod.common.executor import Offload
from ssod.common.ports import Audit, Call
from ssod.db.environment import EnvironmentRepository
from ssod.errors import InvalidValue
from ssod.export.document import StorePage
from ssod.export.export_repository import SECTIONS, Cursor, StorePages
from ssod.export.rows import document_of

PAGE = 500

_cursors = msgspec.json.Decoder(Cursor)


class StoreExport:
    def __init__(
        self,
        pages: StorePages,
        environment: EnvironmentRepository,
        authority: Authority,
        audit: Audit,
        offload: Offload,
    ) -> None:
        self._pages = pages
        self._environment = environment
        self._authority = authority
        self._audit = audit
        self._offload = offload

    async def page(self, call: Call, after: str | None) -> StorePage:
        """The next page. `after` is the `next` of the page before it, or None for the first page. Raises InvalidValue."""
        self._authority.everywhere(call.caller, "export store")
        cursor = None if after is None else _cursor(after)
        self._audit.record(call, "export store", after or "")
        environment = await self._offload(self._environment.read)
        rows, last = await self._offload(self._pages.page, cursor, PAGE)
        return document_of(environment.id, rows, None if last is None else msgspec.json.encode(last).decode())


def _cursor(text: str) -> Cursor:
    try:
        cursor = _cursors.decode(text.encode())
    except (msgspec.DecodeError, UnicodeError):
        cursor = None
    # In the first two sections, a key has one part. In the others, it has two (export/export_repository.py).
    if cursor is None or not 0 <= cursor.section < SECTIONS or len(cursor.key) != (1 if cursor.section < 2 else 2):
        raise InvalidValue("`after` is no place in an export", next_step="give the `next` of the page before")
    return cursor
