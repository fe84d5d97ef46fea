"""Keeps one small value in a JSON file of the state directory. The file exists only while there is a value."""

import asyncio
from collections.abc import Callable
from pathlib import Path
from typing import Generic, TypeVar

import msgspec

from ssod.common.executor import BlockingExecutor
from ssod.errors import MSGSPEC_DECODE_ERRORS
from ssod.system.disk import write_atomically

T = TypeVar("T", bound=msgspec.Struct)


class StateFile(Generic[T]):
    """Use it only for what the other servers can tell this one again, because an unreadable file counts as missing."""

    def __init__(self, path: Path, content_type: type[T], disk: BlockingExecutor, warn: Callable[[str], None]) -> None:
        self._path = path
        self._content_type = content_type
        self._disk = disk
        self._warn = warn
        self._saved: T | None = None
        self._has_warned = False
        self._lock = asyncio.Lock()

    def load(self) -> T | None:
        """This function blocks."""
        try:
            self._saved = msgspec.json.decode(self._path.read_bytes(), type=self._content_type)
        except FileNotFoundError:
            pass
        except (OSError, *MSGSPEC_DECODE_ERRORS) as error:
            self._warn(f"{self._path} cannot be read, so the other servers are asked again: {error}")
        return self._saved

    async def save(self, content: T | None) -> None:
        """Write the file if the content has changed. None removes it. After a failure, the next call tries again."""
        async with self._lock:
            if content == self._saved:
                return
            try:
                await self._disk(self._write, content)
            except OSError as error:
                if not self._has_warned:
                    self._warn(f"{self._path} cannot be changed: {error.strerror or error}")
                self._has_warned = True
            else:
                self._saved, self._has_warned = content, False

    def _write(self, content: T | None) -> None:
        if content is None:
            self._path.unlink(missing_ok=True)
        else:
            write_atomically(self._path, msgspec.json.encode(content))
