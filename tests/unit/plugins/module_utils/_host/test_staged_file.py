"""A new backup is read back from the disk, not from memory."""

from __future__ import annotations

import tempfile
from pathlib import Path

from ansible_collections.holdfast.sso.plugins.module_utils._host.files import read_file_if_exists, staged_file

CONTENT = b"a backup" * 10_000


def bytes_read_from_disks() -> int:
    counters = dict(line.split(": ") for line in Path("/proc/self/io").read_text(encoding="ascii").splitlines())
    return int(counters["read_bytes"])


def test_staged_file_is_read_back_from_the_disk() -> None:
    # /tmp may be in memory.
    with tempfile.TemporaryDirectory(dir="/var/tmp") as directory, staged_file(f"{directory}/backup.age") as staged:
        staged.write(CONTENT)
        before = bytes_read_from_disks()
        assert read_file_if_exists(staged.path) == CONTENT
        assert bytes_read_from_disks() - before >= len(CONTENT)
