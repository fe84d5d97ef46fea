"""Stops ssod if its version cannot use the schema of the database. This is checked at the start, or as soon as the database can be
reached.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable

from ssod.common.executor import Offload
from ssod.db.environment import Database
from ssod.db.schema_version import refusal
from ssod.errors import SchemaRefused, SsodError
from ssod.system import log

PAUSE = 1.0


class SchemaCheck:
    def __init__(self, database: Database, offload: Offload) -> None:
        self._database = database
        self._offload = offload
        self._is_known = False
        self.refused: SchemaRefused | None = None

    async def ask(self) -> None:
        """Check the schema at the start. If the database cannot be reached, ssod starts all the same, because a standby can decrypt
        without it. Raises SchemaRefused.
        """
        try:
            await self._look()
        except SchemaRefused:
            raise
        except SsodError as error:
            log.warning(error.detail)

    async def mind(self, stop: Callable[[], None]) -> None:
        """Repeat the check until the database has answered. If its schema does not fit, remember the error, and stop ssod."""
        while not self._is_known:
            await asyncio.sleep(PAUSE)
            try:
                await self._look()
            except SchemaRefused as error:
                self.refused = error
                stop()
                return
            except SsodError:
                continue

    async def _look(self) -> None:
        refused = refusal(await self._offload(self._database.schema))
        if refused is not None:
            raise refused
        self._is_known = True
