"""What the service has delivered, and which reloads and restarts are pending. The file has no value, and no hash of one."""

import os
from contextlib import suppress
from pathlib import Path

import msgspec

from ssod.deliveries.plan import Verb
from ssod.system.disk import sync_name


class DeliveryRecord(msgspec.Struct):
    """`versions` are those in the file, by `application/configuration`. `is_checked`: the running service has compared the file
    with the values of a server. `stamp` changes if somebody else touches the file. `incoming` are the versions that the file
    may have, if the service was killed while it replaced the file. `ranks` are those of the newer of the two (client/rank.py).
    """

    versions: dict[str, int] = {}
    stamp: str = ""
    problem: str = ""
    is_checked: bool = False
    incoming: dict[str, int] = {}
    ranks: dict[str, tuple[int, int]] = {}


class PendingAction(msgspec.Struct):
    """`due_at` is in seconds since 1970, and only for people. `problem` is from the last attempt."""

    verb: Verb
    spread: float
    due_at: float = 0.0
    problem: str = ""


class State(msgspec.Struct):
    revision: str = ""
    deliveries: dict[str, DeliveryRecord] = {}
    pending: dict[str, PendingAction] = {}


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


def is_state_locked(path: Path) -> bool:
    """Whether a service runs. Raises OSError."""
    with suppress(FileNotFoundError), path.open("r+b") as stream:
        try:
            os.lockf(stream.fileno(), os.F_TEST, 0)
        except (BlockingIOError, PermissionError):
            return True
    return False
