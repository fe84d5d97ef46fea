"""Writes the audit log: one JSON line for each act, such as `decrypt`. The hash of each line covers the line before it
(core/audit.py).
"""

from __future__ import annotations

import os
import time
from collections import deque
from collections.abc import Callable, Sequence
from contextlib import suppress
from pathlib import Path

import msgspec

from ssod.audit.files import DAMAGED, last_of, newest_lines, newest_rotated, torn_bytes
from ssod.audit.reserved_file import RESERVE, ReservedFile
from ssod.common.ports import Call
from ssod.core.access import Caller
from ssod.core.audit import BEGINNING, CUT, TORN, AuditLine, Head, Trouble, write_line
from ssod.core.ha.health_messages import MEND_LOG
from ssod.errors import UNREADABLE, AuditUnavailable

# Keep this many of the last lines in memory, for the status page.
KEPT = 20

# After a problem, ssod writes a line with this act, to test whether it can write again.
RESUMED = "audit log is written again"

# The caller in lines that ssod writes about the log itself.
ITSELF = Call(Caller("ssod", frozenset()), "")

Copy = Callable[[AuditLine, str], None]


def no_copy(_line: AuditLine, _chain: str) -> None:
    pass


def line_of(call: Call, act: str, subject: str, key_id: str = "", outcome: str = "allowed") -> AuditLine:
    """Create a line with the present time. It gets its number when it is written."""
    return AuditLine(0, time.time_ns(), call.tracking_id, call.caller.name, act, subject, key_id, outcome)


class FileAudit:
    """The file of the audit log. All methods may block. Call all of them from the same thread, except `anchor()`.

    The file `anchor` has the number and hash of the last line that is certainly on the disk. `copy` is called with each line.
    `findings` has sentences about problems in the log. The caller reports them and then removes them.
    """

    def __init__(self, path: str, anchor: Path, copy: Copy = no_copy, reserve: int = RESERVE) -> None:
        self._path = path
        self._anchor = anchor
        self._copy = copy
        self._file = ReservedFile(path, reserve)
        self._fresh = self._file.is_empty()
        self.findings: list[str] = []
        self._head: tuple[int, str] = self._last()
        self._newest = deque(self._lines_before(), KEPT)
        self.anchored: Head | None = None
        torn = torn_bytes(Path(path))
        if torn:
            self._file.take_back(torn)
            self._find(TORN, f"{torn} bytes of a torn line were taken back")
        known = self._read_anchor()
        if known is not None:
            self.expect(known, str(anchor))

    @property
    def head(self) -> Head:
        return Head(*self._head)

    @property
    def newest(self) -> list[AuditLine]:
        return list(self._newest)

    def record(self, call: Call, act: str, subject: str, key_id: str = "", outcome: str = "allowed") -> None:
        self.write([line_of(call, act, subject, key_id, outcome)])

    def write(self, lines: Sequence[AuditLine]) -> None:
        """Write all lines at once, or none. Raises AuditUnavailable."""
        try:
            if self._file.is_deleted:
                self._begin_anew()
            chains = self._append(lines)
        except OSError as error:
            raise AuditUnavailable(self._unwritable(error), next_step=MEND_LOG) from None
        self._head = (lines[-1].sequence, chains[-1])
        self._fresh = False
        self._newest.extend(lines)
        for line, chain in zip(lines, chains, strict=True):
            self._copy(line, chain)

    def _append(self, lines: Sequence[AuditLine]) -> list[str]:
        sequence, before = self._head
        lines[0].after = before if self._fresh else ""
        content, chains = [], []
        for number, line in enumerate(lines, sequence + 1):
            line.sequence = number
            written, before = write_line(line, before)
            content.append(written)
            chains.append(before)
        self._file.append(b"".join(content))
        return chains

    def _begin_anew(self) -> None:
        """Somebody has deleted the file, and its lines are lost. Continue in a new file. Raises OSError."""
        self.reopen()
        self._find(CUT, f"its file was deleted while ssod wrote to it, and ssod knows of line {self._head[0]}")

    def look(self) -> Trouble | None:
        """Check whether the log can be written now, and whether there is enough space. Returns the problem, or None."""
        try:
            if self._file.is_deleted:
                self._begin_anew()
            problem = self._file.problem()
            if problem is not None and self._file.is_in_doubt:
                # Write a line, to test whether the log can be written again. Do not wait for the next request: a load balancer may
                # send no requests to a server with a problem.
                self.record(ITSELF, RESUMED, str(problem.strerror))
                problem = self._file.problem()
        except AuditUnavailable as error:
            return Trouble(error.detail, refuses=True)
        except OSError as error:
            return Trouble(self._unwritable(error), refuses=True)
        if problem is None:
            return None
        return Trouble(f"the audit log {self._path} has little space left: {problem.strerror}", refuses=False)

    def _unwritable(self, error: OSError) -> str:
        return f"the audit log {self._path} cannot be written: {error.strerror}"

    def expect(self, known: Head, by: str) -> str | None:
        """Check that the log still has the line `known`, which `by` (for example the database) has recorded. If lines are missing,
        leave a gap in the numbers, and return a message.
        """
        sequence, chain = self._head
        if known.sequence < sequence or known == self._head:
            return None
        if known.sequence == sequence:
            return self._find(CUT, f"line {sequence} is another than {by} knows")
        # Continue with the number after `known`. Keep the hash (`chain`) of the last line, so that a check finds where lines are
        # missing.
        self._head = (known.sequence, known.chain if sequence == 0 else chain)
        return self._find(CUT, f"it ends with line {sequence}, and {by} knows of line {known.sequence}")

    def reopen(self) -> None:
        """Call this after logrotate has moved the file."""
        self._file.reopen()
        self._fresh = self._file.is_empty()

    def anchor(self) -> None:
        """Sync the log to the disk, and write the number and hash of its last line to the anchor file. Blocks. Raises OSError."""
        head = self.head
        self._file.sync()
        if head != self.anchored:
            temporary = self._anchor.with_name(f"{self._anchor.name}.new")
            temporary.write_bytes(msgspec.json.encode(head))
            os.replace(temporary, self._anchor)
            self.anchored = head

    def close(self) -> None:
        self._file.close()

    def _last(self) -> Head:
        """The last line before this start: in the log itself, or in the newest rotated file if the log is empty."""
        try:
            return last_of(Path(self._path)) or newest_rotated(Path(self._path)) or BEGINNING
        except DAMAGED as error:
            self.findings.append(f"the audit log {self._path} cannot be read back: {error}")
            return BEGINNING

    def _lines_before(self) -> list[AuditLine]:
        try:
            return newest_lines(Path(self._path), KEPT)
        except DAMAGED:
            return []  # `_last` has already reported a damaged file

    def _read_anchor(self) -> Head | None:
        try:
            return msgspec.json.decode(self._anchor.read_bytes(), type=Head)
        except FileNotFoundError:
            return None
        except (OSError, *UNREADABLE) as error:
            self.findings.append(f"the audit log's anchor {self._anchor} cannot be read: {error}")
            return None

    def _find(self, act: str, what: str) -> str:
        with suppress(AuditUnavailable):  # if the log cannot be written, the journal still gets this sentence
            self.record(ITSELF, act, what)
        sentence = f"the audit log {self._path}: {what}"
        self.findings.append(sentence)
        return sentence
