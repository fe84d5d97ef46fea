"""What the service has delivered, and what it still owes each unit. The file has no value, and no hash of one.

Times are by the monotonic clock of `State.boot`.
"""

import fcntl
import os
import struct
import time
from contextlib import suppress
from pathlib import Path
from typing import Literal

import msgspec

from ssod.deliveries.plan import Verb
from ssod.deliveries.state_upgrade import upgrade_state
from ssod.deliveries.transitions import Phase
from ssod.deliveries.verdict import Verdict, Watch

# `struct flock` of fcntl(2): type, whence, start, length and process.
_FLOCK = struct.Struct("hhqqi4x")


class OldFile(msgspec.Struct):
    """What a file was at `saved_at`. `copy` is the path of its content, and is empty if there was no file."""

    copy: str
    versions: dict[str, int] = {}
    saved_at: float = 0.0


class NewFile(msgspec.Struct):
    """The newest file, until the unit has worked with it. `held_by` says who has refused it, so that the old one is in place."""

    offer: str
    copy: str
    versions: dict[str, int]
    held_by: Literal["", "unit", "check"] = ""
    reason: str = ""
    refusals: int = 0  # By `check`.
    had_second_try: bool = False


class DeliveryRecord(msgspec.Struct):
    versions: dict[str, int] = {}  # Those in the file, by `application/configuration`.
    stamp: str = ""  # It changes if somebody else touches the file.
    problem: str = ""
    is_checked: bool = False  # The running service has compared the file with the values of a server.
    incoming: dict[str, int] = {}  # Newer versions that the file may have, or has had.
    ranks: dict[str, tuple[int, int]] = {}  # Those of the newest versions (client/rank.py).
    warning: str = ""  # `check` fails with this file, and has failed with the one before it.
    offer: str = ""  # The id of the offer that the file has.
    undo: OldFile | None = None  # It must come back before anything else happens, because a change is not complete.
    fallback: OldFile | None = None  # The old set, while the newest is in place.
    newest: NewFile | None = None
    is_repaired: bool = False  # The file was put back once since its value last changed.

    @property
    def held(self) -> NewFile | None:
        return self.newest if self.newest and self.newest.held_by else None


class UnitRecord(msgspec.Struct):
    phase: Phase = Phase.IDLE
    verdict: Verdict = Verdict.STARTING
    watch: Watch | None = None
    verb: Verb = "reload"  # What the replaced files need.
    settle: float = 0.0
    replaced_at: float | None = None
    act_at: float = 0.0
    problem: str = ""  # Why the unit has failed with every set. It stays until the unit works, or gets a new value.


class State(msgspec.Struct):
    """The role `client` reads `is_busy` and `can_revert` before it removes the service."""

    revision: str = ""
    deliveries: dict[str, DeliveryRecord] = {}
    units: dict[str, UnitRecord] = {}
    boot: str = ""
    is_busy: bool = False  # A change may be made or taken back soon.
    can_revert: bool = False  # A unit may still need its old files.
    retries: int = 0  # It counts people's requests.

    def enter_boot(self, boot: str) -> None:
        """After a boot, everything that the state names has happened before each unit started."""
        if self.boot not in ("", boot):
            for record in self.deliveries.values():
                record.is_repaired = False
                for old in filter(None, (record.undo, record.fallback)):
                    old.saved_at = 0.0
            for unit in self.units.values():
                unit.replaced_at = unit.act_at = 0.0
                if unit.watch is not None:
                    unit.watch = Watch(unit.watch.units, unit.watch.disabled_units, unit.watch.had_process)
        self.boot = boot


def read_state(path: Path) -> State:
    """A missing or damaged file counts as empty, because the service compares all files at its start. Raises OSError."""
    try:
        document = msgspec.json.decode(path.read_bytes(), type=dict)
        return msgspec.convert(upgrade_state(document, time.monotonic(), time.time()) if "pending" in document else document, State)
    except (FileNotFoundError, ValueError, LookupError, TypeError):
        return State()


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
        request = _FLOCK.pack(fcntl.F_WRLCK, os.SEEK_SET, 0, 0, 0)
        kind, *_unused, process = _FLOCK.unpack(fcntl.fcntl(stream, fcntl.F_GETLK, request))
        return None if kind == fcntl.F_UNLCK else int(process)
    return None
