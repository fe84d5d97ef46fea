"""Stops ssod if its version cannot use the schema of the database. This is checked at the start, or as soon as the database can be
reached.
"""

import asyncio
from collections.abc import Callable

from ssod.common.executor import BlockingExecutor
from ssod.db.database import Database
from ssod.db.schema_version import find_schema_incompatibility
from ssod.errors import DatabaseSchemaRefused, SsodError
from ssod.system import log

SCHEMA_CHECK_RETRY_INTERVAL = 1.0


class DatabaseSchemaCheck:
    def __init__(self, database: Database, executor: BlockingExecutor) -> None:
        self._database = database
        self._executor = executor
        self.is_checked = False
        self.error: DatabaseSchemaRefused | None = None

    async def check_at_start(self) -> None:
        """Check the schema at the start. If the database cannot be reached, ssod starts all the same, because a standby can decrypt
        without it. Raises DatabaseSchemaRefused.
        """
        try:
            await self._check()
        except DatabaseSchemaRefused:
            raise
        except SsodError as error:
            log.warning(error.detail)

    async def retry_until_checked(self, stop: Callable[[], None]) -> None:
        """Repeat the check until the database has answered. If its schema does not fit, remember the error, and stop ssod."""
        while not self.is_checked:
            await asyncio.sleep(SCHEMA_CHECK_RETRY_INTERVAL)
            try:
                await self._check()
            except DatabaseSchemaRefused as error:
                self.error = error
                stop()
                return
            except SsodError:
                continue
            except Exception as error:
                log.error("the check of the schema failed, and is repeated", cause=error)

    async def _check(self) -> None:
        refused = find_schema_incompatibility(await self._executor(self._database.read_schema_version))
        if refused is not None:
            raise refused
        self.is_checked = True
