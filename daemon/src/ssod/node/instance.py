"""Gives this run of ssod a random id, and finds the id of the run before it on this host, if that earlier run has certainly ended.

While ssod runs, it locks a file in its state directory. If this ssod can lock the file, the earlier one has ended. In a copy of
the directory or of the machine, the lock proves nothing. ssod recognizes a copy, because the inode of the file or the boot id is
different.
"""

import fcntl
import os
from contextlib import suppress
from pathlib import Path

import msgspec

from ssod.core.ha.lease import DaemonInstance
from ssod.errors import MSGSPEC_DECODE_ERRORS

BOOT_ID_FILE = Path("/proc/sys/kernel/random/boot_id")
# The systemd unit does not let ssod read the file BOOT_ID_FILE. It sets this environment variable instead, with the same boot id.
BOOT_ID_VARIABLE = "SSOD_BOOT_ID"


class DaemonInstanceRecord(msgspec.Struct, frozen=True):
    """The content of the file: the id of a run of ssod, the device and inode of this file, and the boot id of the host."""

    id: str
    device: int
    inode: int
    boot: str


def register_daemon_instance(path: Path, own_id: str, boot: Path = BOOT_ID_FILE) -> DaemonInstance:
    """Write this instance to the file, and keep the file locked until this process ends."""
    try:
        descriptor = os.open(path, os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, 0o600)
    except OSError:
        return DaemonInstance(own_id)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        file = os.fstat(descriptor)
        boot_id = os.environ.get(BOOT_ID_VARIABLE) or boot.read_text("ascii").strip()
        current = DaemonInstanceRecord(own_id, file.st_dev, file.st_ino, boot_id)
        previous = None
        with suppress(*MSGSPEC_DECODE_ERRORS):
            previous = msgspec.json.decode(os.pread(descriptor, 4096, 0), type=DaemonInstanceRecord)
        written = msgspec.json.encode(current)
        os.ftruncate(descriptor, 0)
        os.pwrite(descriptor, written, 0)
    except OSError:  # another ssod uses this directory, or the disk is full
        return DaemonInstance(own_id)
    if previous is None or (previous.device, previous.inode, previous.boot) != (current.device, current.inode, current.boot):
        return DaemonInstance(own_id)
    return DaemonInstance(own_id, previous.id)
