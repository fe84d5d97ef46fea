"""Runs programs, waits, and writes files: each with a time limit, and as the right user.

The tool works as the user postgres, so that root never writes into a directory of that user. Only Pacemaker's programs run as root.
"""

import os
import pwd
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

from .errors import Failure, Timeout

ENVIRONMENT = {"LC_ALL": "C", "PATH": "/usr/sbin:/usr/bin:/sbin:/bin"}  # the output is read in English


def become_postgres() -> None:
    """Change only the effective user, so that `run` can return to root."""
    if os.getuid() == 0:
        user = pwd.getpwnam("postgres")
        os.initgroups(user.pw_name, user.pw_gid)
        os.setegid(user.pw_gid)
        os.seteuid(user.pw_uid)


def run(*command: str, limit: float | None, as_root: bool = False, captures: bool = True) -> str:
    """Run a program for at most `limit` seconds, and return its output. Pass `captures=False` if it starts a daemon."""
    user, group = (os.getuid(), os.getgid()) if as_root else (os.geteuid(), os.getegid())
    program = Path(command[0]).name
    try:
        done = subprocess.run(command, capture_output=captures, text=True, check=False, env=ENVIRONMENT, timeout=limit, user=user, group=group)
    except subprocess.TimeoutExpired:
        raise Timeout(f"{program} did not end within {limit:g} s") from None
    output = done.stdout or ""
    if done.returncode:
        text = " / ".join((output + (done.stderr or "has failed")).strip().splitlines())
        raise Failure(f"{program}: {text.removeprefix(f'{program}: ')}")
    return output.rstrip("\n")


def wait_until(condition: Callable[[], object], limit: float) -> bool:
    """Whether the condition has come true within `limit` seconds."""
    deadline = time.monotonic() + limit
    while not condition():
        if time.monotonic() >= deadline:
            return False
        time.sleep(0.05)  # between two checks
    return True


def sync_directory(path: Path) -> None:
    """Make the new and the removed names in a directory survive a power cut."""
    descriptor = os.open(path, os.O_RDONLY)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)


def write_durably(path: Path, text: str) -> None:
    """Create or replace a file in one step that survives a power cut."""
    temporary = path.with_name(path.name + ".holdfast")
    with temporary.open("w") as file:
        file.write(text)
        file.flush()
        os.fsync(file.fileno())
    temporary.rename(path)
    sync_directory(path.parent)


def remove_durably(path: Path) -> None:
    path.unlink(missing_ok=True)
    sync_directory(path.parent)
