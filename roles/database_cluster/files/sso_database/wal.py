"""Prepares the WAL files of a stopped copy at the points where a timeline was left."""

import os
import sys
from pathlib import Path

from .system import remove_durably
from .timelines import Lineage

PAGE_BYTES = 8192
PAGE_ADDRESS = slice(8, 16)  # where the header of a page has the page's position in the WAL


def prepare_wal(folder: Path, lineage: Lineage, timeline: int) -> None:
    """Make the WAL of a copy on `timeline` lead to `lineage`. The files of the copy must not depend on WAL outside `lineage`."""
    successors = [*(fork.timeline for fork in lineage.forks), lineage.timeline][1:]
    for fork, successor in zip(lineage.forks, successors, strict=True):
        for path in folder.glob(f"{fork.timeline:08X}" + "[0-9A-F]" * 16) if fork.timeline >= timeline else ():
            size = path.stat().st_size
            start = (int(path.name[8:16], 16) << 32) + int(path.name[16:], 16) * size
            kept = fork.position - start
            # What comes after the fork was never acknowledged. PostgreSQL would replay it at its start.
            if kept <= 0:
                remove_durably(path)
            elif kept < size:
                _overwrite(path, kept, bytes(size - kept))
                _complete(path.with_name(f"{successor:08X}{path.name[8:]}"), path.read_bytes()[:kept], start)


def _complete(segment: Path, beginning: bytes, start: int) -> None:
    """The first segment of a timeline begins like the last one of its parent. A standby receives that part again, and may be cut off meanwhile.

    PostgreSQL would then read only the short file, and never start.
    """
    last_page = (len(beginning) - 1) // PAGE_BYTES * PAGE_BYTES
    is_complete = int.from_bytes(beginning[last_page:][PAGE_ADDRESS], sys.byteorder) == start + last_page
    if is_complete and segment.exists() and not segment.read_bytes().startswith(beginning):
        _overwrite(segment, 0, beginning)


def _overwrite(path: Path, offset: int, content: bytes) -> None:
    with path.open("r+b") as file:
        file.seek(offset)
        file.write(content)
        file.flush()
        os.fsync(file.fileno())
