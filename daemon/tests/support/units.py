"""Replaces systemd in the tests: it requests a credential from inside a unit's control group, as systemd's child process does."""

from __future__ import annotations

import os
import struct
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

# The places of named control groups: the hierarchy of version 1 that systemd uses, or the single tree of version 2.
HIERARCHIES = [Path("/sys/fs/cgroup/systemd"), Path("/sys/fs/cgroup")]

_ASK = """
import socket, sys
connection = socket.socket(socket.AF_UNIX)
connection.settimeout(60)
connection.bind(sys.argv[2].encode().replace(b"@", b"\\0", 1))
connection.connect(sys.argv[1])
connection.shutdown(socket.SHUT_WR)
received = b""
while len(received) <= 1 << 20 and (part := connection.recv(65536)):
    received += part
sys.stdout.buffer.write(received)
"""
# systemd refuses larger credentials (in bytes).
LARGEST = 1 << 20


def hierarchy() -> Path | None:
    """The place where this process may create a control group. None if there is none."""
    return next((h for h in HIERARCHIES if (h / "cgroup.procs").exists() and os.access(h, os.W_OK)), None)


@contextmanager
def control_group(name: str) -> Iterator[Path]:
    at = hierarchy()
    assert at is not None
    # Each use has its own slice, because other tests may use the same unit at the same time.
    made = at / f"holdfast{os.urandom(8).hex()}.slice" / name
    made.mkdir(parents=True)
    try:
        yield made
    finally:
        made.rmdir()
        made.parent.rmdir()


def ask(
    path: str, unit: str, credential: str, *, inside: str | None = None, uid: int = 0, address: str | None = None
) -> bytes | None:
    """The credential that `unit` gets. None if it is refused. `inside` is the unit whose process really asks."""
    number = struct.unpack("Q", os.urandom(8))[0]
    command = [sys.executable, "-I", "-c", _ASK, path, address or f"@{number:x}/unit/{unit}/{credential}"]
    with control_group(inside or unit) as group:

        def enter() -> None:
            (group / "cgroup.procs").write_text("0")
            os.setresgid(uid, uid, uid)
            os.setresuid(uid, uid, uid)

        finished = subprocess.run(command, stdout=subprocess.PIPE, preexec_fn=enter, check=True, timeout=60)
    return None if len(finished.stdout) > LARGEST else finished.stdout
