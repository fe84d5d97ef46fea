"""Makes this server's local copy follow one configuration, and confirms that it is on the disk."""

import asyncio

from ssod.core.rights import RowId
from ssod.db.location import is_database_on_this_host
from ssod.db.signing.tables import CONFIGS
from ssod.local_copy.copy import CopyFailed, LocalCopy
from ssod.node.context import ServiceBase, ServiceContext
from ssod.schemas.pending import KeptInCopy

# How long to wait for the follower, and how often to check (seconds).
KEEP_TIMEOUT, KEEP_POLL_INTERVAL = 2.0, 0.05


class RowConfirmer(ServiceBase):
    def __init__(self, context: ServiceContext, copy: LocalCopy) -> None:
        super().__init__(context)
        self._copy = copy
        self._database = context.database

    async def follow_and_confirm(self, application: str, name: str, version: int, updated_at: int) -> KeptInCopy:
        """`updated_at` (microseconds) tells apart versions that share a number after a restore. Raises DatabaseUnavailable."""
        is_database_host = await self._executor(is_database_on_this_host, self._database)
        try:
            problem = self._copy.problem() or await self._wait_for(RowId(CONFIGS.name, (application, name)), (version, updated_at))
        except CopyFailed:
            problem = "its local copy cannot be read"
        return KeptInCopy(problem=problem, is_database_host=is_database_host)

    async def _wait_for(self, row: RowId, wanted: tuple[int, int]) -> str | None:
        copy = self._copy
        copy.follow([row])
        for _unused in range(round(KEEP_TIMEOUT / KEEP_POLL_INTERVAL)):
            note = (await copy.run(copy.file.load, [row]))[row]
            if note.state is not None and not note.is_stale and (note.state.version, note.state.updated_at) == wanted:
                return None
            await asyncio.sleep(KEEP_POLL_INTERVAL)
        return copy.disk_problem or "its local copy does not have it yet"
