"""What the service has delivered, and what it still owes each unit. The file has no value, and no hash of one.

Times are by the monotonic clock of `State.boot`, unless a docstring says otherwise.
"""

import fcntl
import os
import struct
from contextlib import suppress
from pathlib import Path

import msgspec
from msgspec.structs import replace

from ssod.deliveries.plan import Verb
from ssod.system.disk import sync_name

# `struct flock` of fcntl(2): type, whence, start, length and process.
_FLOCK = struct.Struct("hhqqi4x")


class OldFile(msgspec.Struct, frozen=True):
    """What a file was at `saved_at`. `copy` is the path of its content, and is empty if there was no file."""

    copy: str
    versions: dict[str, int] = {}
    saved_at: float = 0.0


class DeliveryRecord(msgspec.Struct, frozen=True):
    """versions     those in the file, by `application/configuration`
    stamp        changes if somebody else touches the file
    is_checked   the running service has compared the file with the values of a server
    incoming     newer versions that the file may have, or has had. `ranks` are those of the newest (client/rank.py)
    offer        names the offer that the file has
    rejected     names an offer with which the unit has failed. If that has taken this file back, `reverted` says why
    suspects     all files of that revert. Each of them may have been the cause
    undo         must come back before anything else happens, because a change is not complete
    fallback     the last file with which the unit has worked, until it has worked with a newer one
    is_repaired  the file was put back once since its value last changed
    """

    versions: dict[str, int] = {}
    stamp: str = ""
    problem: str = ""
    is_checked: bool = False
    incoming: dict[str, int] = {}
    ranks: dict[str, tuple[int, int]] = {}
    warning: str = ""
    offer: str = ""
    rejected: str = ""
    reverted: str = ""
    suspects: list[str] = []
    undo: OldFile | None = None
    fallback: OldFile | None = None
    is_repaired: bool = False


class PendingAction(msgspec.Struct, frozen=True):
    """A unit has not yet been seen to work with its files, which are from `replaced_at`.

    due_at          the action, or the end of the watch. It is in seconds since 1970, and only for people
    problem         why the last attempt has failed
    is_watching     the action is done
    can_revert      if the unit fails, the fallbacks come back. With `is_revert`, they have come back
    is_second_try   the unit has failed after a revert, so it gets the rejected files again
    check_problem   a check fails with the old files and with the new ones
    has_failed      the unit has failed since it last worked, which may have stopped its dependents
    had_process     the unit had one before the change. A forking service may be active without
    """

    verb: Verb
    spread: float
    due_at: float = 0.0
    problem: str = ""
    replaced_at: float | None = None
    is_watching: bool = False
    can_revert: bool = False
    is_revert: bool = False
    is_second_try: bool = False
    check_problem: str = ""
    has_failed: bool = False
    had_process: bool = False


class State(msgspec.Struct, frozen=True):
    """`is_busy`: a change may be made or taken back soon. `crash_loops` are units. `retries` counts people's requests.
    `parts` and `dependents` have, for each unit, those that worked before its last change.
    """

    revision: str = ""
    deliveries: dict[str, DeliveryRecord] = {}
    pending: dict[str, PendingAction] = {}
    boot: str = ""
    is_busy: bool = False
    crash_loops: list[str] = []
    retries: int = 0
    parts: dict[str, list[str]] = {}
    dependents: dict[str, list[str]] = {}

    def in_boot(self, boot: str) -> "State":
        """After a boot, everything that the state names has happened before each unit started."""
        if self.boot in ("", boot):
            return replace(self, boot=boot)
        deliveries = {
            name: replace(each, undo=each.undo and replace(each.undo, saved_at=0.0), is_repaired=False)
            for name, each in self.deliveries.items()
        }
        pending = {unit: replace(each, replaced_at=0.0) for unit, each in self.pending.items()}
        return replace(self, deliveries=deliveries, pending=pending, boot=boot, crash_loops=[])


def read_state(path: Path) -> State:
    """A missing or damaged file counts as empty, because the service compares all files at its start. Raises OSError."""
    try:
        return msgspec.json.decode(path.read_bytes(), type=State)
    except (FileNotFoundError, ValueError):
        return State()


def write_state(path: Path, state: State) -> None:
    """Raises OSError."""
    staged = path.with_suffix(".new")
    with staged.open("wb") as stream:
        stream.write(msgspec.json.encode(state))
        stream.flush()
        os.fsync(stream.fileno())
    staged.replace(path)
    sync_name(path)


def lock_state(path: Path) -> bool:
    """Hold the lock until this process ends. False if another process has it. Raises OSError."""
    descriptor = os.open(path, os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, 0o600)
    try:
        os.lockf(descriptor, os.F_TLOCK, 0)
    except (BlockingIOError, PermissionError):
        os.close(descriptor)
        return False
    return True


def find_lock_holder(path: Path) -> int | None:
    """The process id of the service, if one runs. Raises OSError."""
    with suppress(FileNotFoundError), path.open("r+b") as stream:
        kind, *_unused, process = _FLOCK.unpack(
            fcntl.fcntl(stream, fcntl.F_GETLK, _FLOCK.pack(fcntl.F_WRLCK, os.SEEK_SET, 0, 0, 0))
        )
        return None if kind == fcntl.F_UNLCK else int(process)
    return None
