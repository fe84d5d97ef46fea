"""Measures how long one line of the audit log takes: only as JSON, with its hash chain, and with its copy in the journal.

python benchmarks/audit.py [DIRECTORY]
"""

from __future__ import annotations

import socket
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

import msgspec

from ssod.audit.journald import AuditJournalMirror
from ssod.audit.reserved_file import LogFileWithReserve
from ssod.audit.writer import AuditWriter, no_audit_mirror
from ssod.common.ports import Call
from ssod.core.access import Caller
from ssod.core.audit import AuditLine

CALL = Call(Caller("user:alice", frozenset()), "5f3a9c01-123456")
KEY_ID = "a1" * 16
LINES, ROUNDS = 5000, 30


def best(write: Callable[[], None]) -> float:
    """Microseconds for one call. This is the best of many rounds, because other programs slow some rounds down."""
    seconds = []
    for _ in range(ROUNDS):
        started = time.perf_counter()
        for _ in range(LINES):
            write()
        seconds.append(time.perf_counter() - started)
    return min(seconds) / LINES * 1e6


def main() -> None:
    with tempfile.TemporaryDirectory(dir=sys.argv[1] if len(sys.argv) > 1 else None) as name:
        root = Path(name)
        plain, encode = LogFileWithReserve(str(root / "plain"), 0), msgspec.json.Encoder().encode

        def unchained() -> None:
            line = AuditLine(1, time.time_ns(), CALL.tracking_id, CALL.caller.name, "decrypt", "billing", KEY_ID, "allowed")
            plain.append(encode(line) + b"\n")

        print(f"as JSON alone      {best(unchained):6.2f} us a line")
        listening = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        listening.bind(str(root / "journal"))
        journal = AuditJournalMirror(everything=False, monotonic=time.monotonic, path=str(root / "journal"))
        for what, copy, act in (
            ("chained", no_audit_mirror, "decrypt"),
            ("with the journal", journal, "decrypt"),
            ("of a disclosure", journal, "reveal configuration"),
        ):
            audit = AuditWriter(str(root / what), root / "anchor", copy, 0)
            print(f"{what:18} {best(lambda audit=audit, act=act: audit.record(CALL, act, 'billing', KEY_ID)):6.2f} us a line")  # type: ignore[misc]
            audit.close()
            (root / "anchor").unlink(missing_ok=True)


if __name__ == "__main__":
    main()
