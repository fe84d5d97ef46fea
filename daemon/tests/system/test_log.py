"""A hanging journal does not delay the programs that write to it."""

from __future__ import annotations

import socket
import subprocess
import sys

TELLING = """
import logging, sys
from ssod.system import log

journal.quiet_libraries()
for number in range(20_000):
    log.warning("a word of a hundred bytes " + "x" * 60, number=number)
    logging.warning("a library's word")
print("told", flush=True)
sys.stdin.readline()
log.warning("the last word")
"""


def test_messages_are_dropped_and_counted_while_the_journal_hangs() -> None:
    """Like systemd, the test uses a socket. The next line that gets through contains the number of lost lines."""
    ours, theirs = socket.socketpair()
    command, pipe = [sys.executable, "-c", TELLING], subprocess.PIPE
    with ours, subprocess.Popen(command, stdin=pipe, stdout=pipe, stderr=theirs) as teller:
        theirs.close()
        assert teller.stdin is not None
        assert teller.stdout is not None
        assert teller.stdout.readline() == b"told\n"  # although nobody reads the journal
        said = ours.recv(1 << 20)
        teller.stdin.write(b"\n")
        teller.stdin.close()
        while part := ours.recv(1 << 20):
            said += part
    lines = said.decode().splitlines()
    assert "number=0" in lines[0]
    assert lines[-1].startswith("level='warning' event='the last word' dropped_before=")
    assert len(lines) - 1 + int(lines[-1].rpartition("=")[2]) == 40_000
