"""Starts the configured program for each event, with the message on its standard input."""

import os
import signal
import stat
import subprocess
from pathlib import Path

from ssod.common.ports import AlertDeliveryFailed

ALERT_PROGRAM_TIMEOUT = 30.0

# The program must not get ssod's own environment, which says where ssod's credentials are.
ALERT_PROGRAM_ENV = {"PATH": "/usr/local/bin:/usr/bin:/bin", "LANG": "C.UTF-8"}


class AlertProgramSink:
    def __init__(self, path: str, timeout: float = ALERT_PROGRAM_TIMEOUT) -> None:
        self._path = path
        self._timeout = timeout

    def __call__(self, body: bytes) -> None:
        """Run the program and wait for its end. Raises AlertDeliveryFailed if it cannot run, takes too long, or fails.

        Its output goes to the journal, like that of ssod.
        """
        unsafe = find_unsafe_program_reason(self._path)
        if unsafe is not None:
            raise AlertDeliveryFailed(unsafe)
        try:
            process = subprocess.Popen(  # noqa: S603  `find_unsafe_program_reason` has checked who can change this file
                [self._path], stdin=subprocess.PIPE, stdout=2, env=ALERT_PROGRAM_ENV, cwd="/", start_new_session=True
            )
        except OSError as error:
            raise AlertDeliveryFailed(f"it cannot be started: {error.strerror}") from None
        try:
            process.communicate(body, timeout=self._timeout)
        except subprocess.TimeoutExpired:
            os.killpg(process.pid, signal.SIGKILL)  # also kills the processes that the program has started
            process.wait()
            raise AlertDeliveryFailed(f"it did not end within {self._timeout:g} s and was killed") from None
        if process.returncode != 0:
            raise AlertDeliveryFailed(f"it ended with {process.returncode}")


def find_unsafe_program_reason(path: str) -> str | None:
    """Why ssod must not start this program, or None. The program would run with the rights of ssod. So ssod refuses a program that
    anybody except root and the user of ssod can change.
    """
    try:
        real = Path(path).resolve(strict=True)
        if not stat.S_ISREG(real.stat().st_mode) or not os.access(real, os.X_OK):
            return f"{path} is not a file that ssod may run"
        for each in {*(real, *real.parents), *Path(path).parents}:
            status = each.stat()
            is_writable_by_others = status.st_mode & (stat.S_IWGRP | stat.S_IWOTH) and not status.st_mode & stat.S_ISVTX
            if status.st_uid not in {0, os.geteuid()} or is_writable_by_others:
                return f"{each} can be written by others than root and the user of ssod"
    except OSError as error:
        return f"{path}: {error.strerror}"
    return None
