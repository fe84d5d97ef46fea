"""Keeps two findings in files: that the database is outdated, and that others refuse this server as removed. After a restart, the
servers that have said so may be down.
"""

from collections.abc import Callable
from pathlib import Path
from typing import Literal

import msgspec

from ssod.common.executor import BlockingExecutor
from ssod.core.ha.newer_database import PeerEpoch
from ssod.db.database import Database
from ssod.node.state import Node
from ssod.node.state_file import StateFile
from ssod.node.status import KeyRefusal


class _NewerDatabaseFile(msgspec.Struct):
    format: Literal["holdfast newer database 1"]
    newer: PeerEpoch


class _RemovedFile(msgspec.Struct):
    format: Literal["holdfast removed 1"]
    refusal: KeyRefusal


class RefusalStore:
    def __init__(
        self, node: Node, database: Database, directory: Path, disk: BlockingExecutor, warn: Callable[[str], None]
    ) -> None:
        self._certificate = node.certificate
        self._database = database
        self._newer_database = StateFile(directory / "newer-database.json", _NewerDatabaseFile, disk, warn)
        self._removed = StateFile(directory / "removed.json", _RemovedFile, disk, warn)

    def load(self) -> None:
        """Call this before the first use of the database. It blocks.

        What names another key is ignored, because a server that was added again has a new key.
        """
        if (saved := self._newer_database.load()) and saved.newer.revoked_key in {"", self._certificate.key}:
            self._database.refuse_if_older(saved.newer)
        if removed := self._removed.load():
            self._certificate.set_refusal(removed.refusal)

    async def save(self) -> None:
        """Call this regularly, and before ssod stops."""
        newer, refusal = self._database.newer, self._certificate.refusal
        await self._removed.save(_RemovedFile("holdfast removed 1", refusal) if refusal else None)
        await self._newer_database.save(_NewerDatabaseFile("holdfast newer database 1", newer) if newer else None)
