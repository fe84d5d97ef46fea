"""A hanging journal does not delay the programs that write to it."""

from __future__ import annotations

import socket
import subprocess
import sys

LOGGING_SCRIPT = """
import logging, sys
from ssod.system import log

log.quiet_library_logs()
for number in range(20_000):
    log.warning("a word of a hundred bytes " + "x" * 60, number=number)
    logging.warning("a library's word")
print("done", flush=True)
sys.stdin.readline()
log.warning("the last word")
"""


def test_messages_are_dropped_and_counted_while_the_journal_hangs() -> None:
    """Like systemd, the test uses a socket. The next line that gets through contains the number of lost lines."""
    ours, theirs = socket.socketpair()
    command, pipe = [sys.executable, "-c", LOGGING_SCRIPT], subprocess.PIPE
    with ours, subprocess.Popen(command, stdin=pipe, stdout=pipe, stderr=theirs) as process:
        theirs.close()
        assert process.stdin is not None
        assert process.stdout is not None
        assert process.stdout.readline() == b"done\n"  # although nobody reads the journal
        output = ours.recv(1 << 20)
        process.stdin.write(b"\n")
        process.stdin.close()
        while part := ours.recv(1 << 20):
            output += part
    lines = output.decode().splitlines()
    assert "number=0" in lines[0]
    assert lines[-1].startswith("level='warning' event='the last word' dropped_before=")
    assert len(lines) - 1 + int(lines[-1].rpartition("=")[2]) == 40_000
