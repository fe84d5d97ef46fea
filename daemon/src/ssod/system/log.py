"""Writes messages to the journal of systemd, through standard error. A message never contains a value, a key, or the body of a
request.

If the journal does not accept a line at once, the line is dropped and counted.
"""

import logging
import select
import sys
import threading
import traceback

_STDERR_FD = 2


class _NonBlockingStderr:
    """Writes to standard error, but never waits for it."""

    def __init__(self) -> None:
        self._ready = select.poll()
        self._ready.register(_STDERR_FD, select.POLLOUT)
        self._dropped = 0
        self._lock = threading.RLock()  # `poll` raises an error if two threads call it at once

    def write(self, line: str) -> None:
        with self._lock:
            if not self._ready.poll(0):
                self._dropped += 1
                return
            if self._dropped:
                line = f"{line} dropped_before={self._dropped}"
                self._dropped = 0
            print(line, file=sys.stderr, flush=True)


_output = _NonBlockingStderr()


class _LibraryLogHandler(logging.Handler):
    def emit(self, record: logging.LogRecord) -> None:
        _output.write(self.format(record))


def quiet_library_logs() -> None:
    """Hide messages of libraries, except those that may need an action. Also hide httpcore's messages about failed requests,
    because ssod reports these problems itself.
    """
    logging.basicConfig(level=logging.WARNING, handlers=[_LibraryLogHandler()], format="%(levelname)s %(name)s %(message)s")
    logging.getLogger("httpcore").setLevel(logging.ERROR)


def _write_log_line(level: str, event: str, fields: dict[str, object]) -> None:
    pairs = {"level": level, "event": event, **fields}
    _output.write(" ".join(f"{name}={value!r}" for name, value in pairs.items()))


def info(event: str, **fields: object) -> None:
    _write_log_line("info", event, fields)


def warning(event: str, **fields: object) -> None:
    _write_log_line("warning", event, fields)


def error(event: str, *, cause: BaseException | None = None, **fields: object) -> None:
    """Write an error, with the traceback of `cause`."""
    if cause is not None:
        fields["exception"] = "".join(traceback.format_exception(cause)).rstrip()
    _write_log_line("error", event, fields)


def log_internal_error(tracking_id: str, cause: BaseException) -> None:
    error("a request ended in a defect", tracking_id=tracking_id, cause=cause)
