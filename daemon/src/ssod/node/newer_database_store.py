"""Keeps the refusal of an outdated database in a file. After a restart, the servers with the newer one may be down."""

import asyncio
from collections.abc import Callable
from pathlib import Path
from typing import Literal

import msgspec

from ssod.common.executor import BlockingExecutor
from ssod.core.ha.newer_database import PeerEpoch
from ssod.db.database import Database
from ssod.errors import MSGSPEC_DECODE_ERRORS
from ssod.system.disk import write_atomically


class _File(msgspec.Struct):
    format: Literal["holdfast newer database 1"]
    newer: PeerEpoch


class NewerDatabaseStore:
    def __init__(self, database: Database, path: Path, disk: BlockingExecutor, warn: Callable[[str], None]) -> None:
        self._database = database
        self._path = path
        self._disk = disk
        self._warn = warn
        self._saved: PeerEpoch | None = None
        self._has_warned = False
        self._lock = asyncio.Lock()

    def load(self, own_key: str) -> None:
        """Read the saved refusal, and apply it to the database. Call this before the first use of the database. It blocks.

        A refusal that names another key is ignored, because a server that was added again has a new key.
        """
        try:
            self._saved = msgspec.json.decode(self._path.read_bytes(), type=_File).newer
        except FileNotFoundError:
            return
        except (OSError, *MSGSPEC_DECODE_ERRORS) as error:
            self._warn(f"{self._path} cannot be read, so the other servers are asked again: {error}")
            return
        if self._saved.revoked_key in {"", own_key}:
            self._database.refuse_if_older(self._saved)

    async def save(self) -> None:
        """Write the present refusal to the file, or remove the file if there is none.

        Call this regularly, and before ssod stops. After a failure, the next call tries again.
        """
        async with self._lock:
            if (newer := self._database.newer) == self._saved:
                return
            try:
                await self._disk(self._write, newer)
            except OSError as error:
                if not self._has_warned:
                    self._warn(f"{self._path} cannot be changed: {error.strerror or error}")
                self._has_warned = True
            else:
                self._saved, self._has_warned = newer, False

    def _write(self, newer: PeerEpoch | None) -> None:
        if newer is None:
            self._path.unlink(missing_ok=True)
        else:
            write_atomically(self._path, msgspec.json.encode(_File("holdfast newer database 1", newer)))
