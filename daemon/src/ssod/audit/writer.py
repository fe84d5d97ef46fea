"""Writes the audit log: one JSON line for each act, such as `decrypt`. The hash of each line covers the line before it
(core/audit.py).
"""

import time
from collections import deque
from collections.abc import Callable, Sequence
from contextlib import suppress
from pathlib import Path

import msgspec

from ssod.audit.files import (
    LOG_READ_ERRORS,
    count_torn_line_bytes,
    read_log_file_head,
    read_recent_audit_lines,
    read_rotated_log_head,
)
from ssod.audit.reserved_file import AUDIT_DISK_RESERVE_BYTES, LogFileWithReserve
from ssod.common.ports import Call
from ssod.core.access import Caller
from ssod.core.audit import (
    AUDIT_ACTION_LOG_CUT,
    AUDIT_ACTION_LOG_TORN,
    EMPTY_AUDIT_LOG_HEAD,
    AuditLine,
    AuditLogHead,
    AuditProblem,
    encode_audit_line,
)
from ssod.core.ha.health_messages import HINT_FIX_AUDIT_LOG
from ssod.errors import MSGSPEC_DECODE_ERRORS, AuditUnavailable
from ssod.system.disk import write_atomically

# Keep this many of the last lines in memory, for the status page.
MAX_RECENT_AUDIT_LINES = 20

# After a problem, ssod writes a line with this act, to test whether it can write again.
LOG_RESUMED_ACTION = "audit log is written again"

# The caller in lines that ssod writes about the log itself.
SSOD_OWN_AUDIT_CALL = Call(Caller("ssod", frozenset()), "")

AuditMirror = Callable[[AuditLine, str], None]


def no_audit_mirror(_line: AuditLine, _chain: str) -> None:
    pass


def new_audit_line(call: Call, act: str, subject: str, key_id: str = "", outcome: str = "allowed") -> AuditLine:
    """Create a line with the present time. It gets its number when it is written."""
    return AuditLine(0, time.time_ns(), call.tracking_id, call.caller.name, act, subject, key_id, outcome)


class AuditWriter:
    """The file of the audit log. All methods may block. Call all of them from the same thread, except `checkpoint()`.

    The file `checkpoint_path` has the number and hash of the last line that is certainly on the disk. `mirror` is called with each
    line. `warnings` has sentences about problems in the log. The caller reports each one with `pop_warning`.
    """

    def __init__(
        self, path: str, checkpoint_path: Path, mirror: AuditMirror = no_audit_mirror, reserve: int = AUDIT_DISK_RESERVE_BYTES
    ) -> None:
        self._path = path
        self._checkpoint_path = checkpoint_path
        self._mirror = mirror
        self._file = LogFileWithReserve(path, reserve)
        self._is_new_file = self._file.is_empty()
        self.warnings: list[str] = []
        self._head: tuple[int, str] = self._read_head()
        self._recent_lines = deque(self._read_recent_lines(), MAX_RECENT_AUDIT_LINES)
        self.last_checkpoint: AuditLogHead | None = None
        torn = count_torn_line_bytes(Path(path))
        if torn:
            self._file.truncate_by(torn)
            self._report_damage(AUDIT_ACTION_LOG_TORN, f"{torn} bytes of a torn line were taken back")
        known = self._read_checkpoint()
        if known is not None:
            self.verify_head(known, str(checkpoint_path))

    @property
    def head(self) -> AuditLogHead:
        return AuditLogHead(*self._head)

    @property
    def recent_lines(self) -> list[AuditLine]:
        return list(self._recent_lines)

    def record(self, call: Call, act: str, subject: str, key_id: str = "", outcome: str = "allowed") -> None:
        self.write([new_audit_line(call, act, subject, key_id, outcome)])

    def write(self, lines: Sequence[AuditLine]) -> None:
        """Write all lines at once, or none. Raises AuditUnavailable."""
        try:
            if self._file.is_deleted:
                self._recreate_file()
            chains = self._append(lines)
        except OSError as error:
            raise AuditUnavailable(self._unwritable_message(error), next_step=HINT_FIX_AUDIT_LOG) from None
        self._head = (lines[-1].sequence, chains[-1])
        self._is_new_file = False
        self._recent_lines.extend(lines)
        for line, chain in zip(lines, chains, strict=True):
            self._mirror(line, chain)

    def _append(self, lines: Sequence[AuditLine]) -> list[str]:
        sequence, before = self._head
        lines[0].after = before if self._is_new_file else ""
        content, chains = [], []
        for number, line in enumerate(lines, sequence + 1):
            line.sequence = number
            written, before = encode_audit_line(line, before)
            content.append(written)
            chains.append(before)
        self._file.append(b"".join(content))
        return chains

    def _recreate_file(self) -> None:
        """Somebody has deleted the file, and its lines are lost. Continue in a new file. Raises OSError."""
        self.reopen()
        self._report_damage(
            AUDIT_ACTION_LOG_CUT, f"its file was deleted while ssod wrote to it, and ssod knows of line {self._head[0]}"
        )

    def check_writable(self) -> AuditProblem | None:
        """Check whether the log can be written now, and whether there is enough space. Returns the problem, or None."""
        try:
            if self._file.is_deleted:
                self._recreate_file()
            problem = self._file.find_write_error()
            if problem is not None and self._file.may_next_write_fail:
                # Write a line, to test whether the log can be written again. Do not wait for the next request: a load balancer may
                # send no requests to a server with a problem.
                self.record(SSOD_OWN_AUDIT_CALL, LOG_RESUMED_ACTION, str(problem.strerror))
                problem = self._file.find_write_error()
        except AuditUnavailable as error:
            return AuditProblem(error.detail, blocks_requests=True)
        except OSError as error:
            return AuditProblem(self._unwritable_message(error), blocks_requests=True)
        if problem is None:
            return None
        return AuditProblem(f"the audit log {self._path} has little space left: {problem.strerror}", blocks_requests=False)

    def _unwritable_message(self, error: OSError) -> str:
        return f"the audit log {self._path} cannot be written: {error.strerror}"

    def verify_head(self, known: AuditLogHead, source: str) -> str | None:
        """Check that the log still has the line `known`, which `source` (for example the database) has recorded. If lines are
        missing, leave a gap in the numbers, and return a message.
        """
        sequence, chain = self._head
        if known.sequence < sequence or known == self._head:
            return None
        if known.sequence == sequence:
            return self._report_damage(AUDIT_ACTION_LOG_CUT, f"line {sequence} is another than {source} knows")
        # Continue with the number after `known`. Keep the hash (`chain`) of the last line, so that a check finds where lines are
        # missing.
        self._head = (known.sequence, known.chain if sequence == 0 else chain)
        return self._report_damage(
            AUDIT_ACTION_LOG_CUT, f"it ends with line {sequence}, and {source} knows of line {known.sequence}"
        )

    def reopen(self) -> None:
        """Call this after logrotate has moved the file."""
        self._file.reopen()
        self._is_new_file = self._file.is_empty()

    def write_checkpoint(self) -> None:
        """Sync the log to the disk, and write the number and hash of its last line to the anchor file. Blocks. Raises OSError."""
        head = self.head
        self._file.sync()
        if head != self.last_checkpoint:
            write_atomically(self._checkpoint_path, msgspec.json.encode(head))
            self.last_checkpoint = head

    def close(self) -> None:
        self._file.close()

    def pop_warning(self) -> str:
        return self.warnings.pop(0)

    def _read_head(self) -> AuditLogHead:
        """The last line before this start: in the log itself, or in the newest rotated file if the log is empty."""
        try:
            return read_log_file_head(Path(self._path)) or read_rotated_log_head(Path(self._path)) or EMPTY_AUDIT_LOG_HEAD
        except LOG_READ_ERRORS as error:
            self.warnings.append(f"the audit log {self._path} cannot be read back: {error}")
            return EMPTY_AUDIT_LOG_HEAD

    def _read_recent_lines(self) -> list[AuditLine]:
        try:
            return read_recent_audit_lines(Path(self._path), MAX_RECENT_AUDIT_LINES)
        except LOG_READ_ERRORS:
            return []  # `_read_head` has already reported a damaged file

    def _read_checkpoint(self) -> AuditLogHead | None:
        try:
            return msgspec.json.decode(self._checkpoint_path.read_bytes(), type=AuditLogHead)
        except FileNotFoundError:
            return None
        except (OSError, *MSGSPEC_DECODE_ERRORS) as error:
            self.warnings.append(f"the audit log's anchor {self._checkpoint_path} cannot be read: {error}")
            return None

    def _report_damage(self, act: str, what: str) -> str:
        with suppress(AuditUnavailable):  # if the log cannot be written, the journal still gets this sentence
            self.record(SSOD_OWN_AUDIT_CALL, act, what)
        sentence = f"the audit log {self._path}: {what}"
        self.warnings.append(sentence)
        return sentence
