"""Keeps copies of the old and the newest files while a change is open.

Only root can read them. The copy of a file in memory stays in memory.
"""

import os
import shutil
import struct
import tempfile
from collections.abc import Collection
from contextlib import suppress
from pathlib import Path

from ssod.deliveries.errors import DeliveryError
from ssod.deliveries.files import Permissions, PresentFile, is_in_memory
from ssod.deliveries.plan import Plan
from ssod.system.disk import sync_name

# A copy begins with the owner, the group and the mode of the file, and with whether it was a link.
_HEADER = struct.Struct("<IIH?")


def keep_copy(plan: Plan, dest: str, file: PresentFile) -> str:
    """Save a copy of a file with its permissions, and return the path of the copy. Raises DeliveryError."""
    uid, gid, mode = file.permissions
    directory, path = Path(plan.runtime_directory if is_in_memory(dest) else plan.state_directory, "old"), ""
    try:
        if not directory.exists():
            directory.mkdir(0o700, exist_ok=True)
            sync_name(directory)
        descriptor, path = tempfile.mkstemp(dir=directory)
        with os.fdopen(descriptor, "wb") as stream:
            stream.write(_HEADER.pack(uid, gid, mode & 0o777, file.is_link) + file.content)
            stream.flush()
            os.fsync(descriptor)
        sync_name(Path(path))
    except OSError as error:
        remove_copy(path)
        raise DeliveryError(f"the old file cannot be kept in {directory}: {error.strerror}") from None
    return path


def read_copy(path: str) -> PresentFile | None:
    """Return the file that `keep_copy` has saved at `path`. Raises DeliveryError.

    Return None if there was no file, or if a boot has erased the copy together with the file.
    """
    if not path:
        return None
    try:
        stored = Path(path).read_bytes()
    except FileNotFoundError:
        return None
    except OSError as error:
        raise DeliveryError(f"{path} cannot be read: {error.strerror}") from None
    *permissions, is_link = _HEADER.unpack_from(stored)
    return PresentFile(stored[_HEADER.size :], Permissions(*permissions), {}, is_link)


def remove_copy(path: str) -> None:
    with suppress(OSError):  # the next start of the service tries again
        os.unlink(path)


def remove_leftovers(plan: Plan, needed: Collection[str]) -> None:
    """Remove what a killed service has left. No job may run."""
    for parent in (plan.state_directory, plan.runtime_directory):
        for path in map(str, Path(parent).glob("old/*")):
            if path not in needed:
                remove_copy(path)
    for directory in Path(plan.runtime_directory).glob("validate-*"):
        shutil.rmtree(directory, ignore_errors=True)
