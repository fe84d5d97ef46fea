"""Copies the audit log to systemd's journal, for people and for programs that forward the journal.

If the journal does not accept a line at once, the line is dropped and counted. Only the audit log file has all lines.
"""

import socket
import struct
from collections import OrderedDict
from collections.abc import Callable

from ssod.core.audit import AuditLine

JOURNAL_SOCKET_PATH = "/run/systemd/journal/socket"
AUDIT_JOURNAL_MESSAGE_ID = "5f1c1d8e3a6b4a70b4f6e7c2a9d05e13"
NOTICE, WARNING = "5", "4"
SYSLOG_FACILITY_AUTHPRIV = "10"

# Programs do these acts very often. Copy them only if they are refused.
ACTIONS_MIRRORED_IF_REFUSED = frozenset({"encrypt", "decrypt", "selftest"})
# If the same caller reads the same value again, copy that only after JOURNAL_DEDUP_SECONDS.
DEDUPLICATED_READ_ACTIONS = frozenset(
    {
        "read configuration",
        "reveal configuration",
        "look up credentials",
        "compare credentials",
        "compare configuration",
        "load unit credential",
        "issue ticket",
        "redeem ticket",
        "list mappings",
        "read mapping",
    }
)
JOURNAL_DEDUP_SECONDS = 60.0
MAX_JOURNAL_DEDUP_ENTRIES = 10_000
# Copy at most this many lines at once, and then one line every JOURNAL_SECONDS_PER_LINE seconds. journald would accept ten times as
# many before it drops messages of a service.
MAX_JOURNAL_BURST_LINES = 1000
JOURNAL_SECONDS_PER_LINE = 1 / 32

_JOURNAL_FIELD_LENGTH_STRUCT = struct.Struct("<Q")


class AuditJournalMirror:
    """Sends lines to the journal. With `everything`, copies all lines. Otherwise, leaves out lines that are very frequent."""

    def __init__(self, *, everything: bool, monotonic: Callable[[], float], path: str = JOURNAL_SOCKET_PATH) -> None:
        self._everything = everything
        self._monotonic = monotonic
        self._path = path
        self._socket: socket.socket | None = None
        self._sent: OrderedDict[tuple[str, str, str, str], float] = OrderedDict()
        self._bucket_full_at = float("-inf")
        self._dropped = 0

    def __call__(self, line: AuditLine, chain: str) -> None:
        if not self._everything:
            if not self._should_send(line):
                return
            now = self._monotonic()
            self._bucket_full_at = max(self._bucket_full_at, now)
            if self._bucket_full_at - now > (MAX_JOURNAL_BURST_LINES - 1) * JOURNAL_SECONDS_PER_LINE:
                self._dropped += 1
                return
            self._bucket_full_at += JOURNAL_SECONDS_PER_LINE
        fields = {
            "MESSAGE": f"{line.caller}: {line.act} {line.subject}: {line.outcome}",
            "MESSAGE_ID": AUDIT_JOURNAL_MESSAGE_ID,
            "PRIORITY": NOTICE if line.outcome == "allowed" else WARNING,
            "SYSLOG_IDENTIFIER": "ssod",
            "SYSLOG_FACILITY": SYSLOG_FACILITY_AUTHPRIV,
            "HOLDFAST_CALLER": line.caller,
            "HOLDFAST_ACT": line.act,
            "HOLDFAST_SUBJECT": line.subject,
            "HOLDFAST_KEY_ID": line.key_id,
            "HOLDFAST_OUTCOME": line.outcome,
            "HOLDFAST_TRACKING_ID": line.tracking_id,
            "HOLDFAST_SEQUENCE": str(line.sequence),
            "HOLDFAST_CHAIN": chain,
            "HOLDFAST_DROPPED": str(self._dropped),
        }
        entry = b"".join(_encode_journal_field(name, value.encode()) for name, value in fields.items())
        self._dropped = 0 if self._send(entry) or self._send(entry) else self._dropped + 1

    def _send(self, entry: bytes) -> bool:
        """Send one entry, and return whether the journal has accepted it. If the connection is broken, the next call opens a new
        one.
        """
        try:
            if self._socket is None:
                self._socket = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
                self._socket.setblocking(False)
                self._socket.connect(self._path)
            self._socket.send(entry)
        except BlockingIOError:
            return False
        except OSError:
            if self._socket is not None:
                self._socket.close()
            self._socket = None
            return False
        return True

    def _should_send(self, line: AuditLine) -> bool:
        if line.act in ACTIONS_MIRRORED_IF_REFUSED:
            if line.outcome == "allowed":
                return False
        elif line.act not in DEDUPLICATED_READ_ACTIONS:
            return True
        key, now = (line.caller, line.act, line.subject, line.outcome), self._monotonic()
        if now - self._sent.get(key, float("-inf")) < JOURNAL_DEDUP_SECONDS:
            return False
        self._sent[key] = now
        self._sent.move_to_end(key)
        if len(self._sent) > MAX_JOURNAL_DEDUP_ENTRIES:
            self._sent.popitem(last=False)
        return True


def _encode_journal_field(name: str, value: bytes) -> bytes:
    """A field in journald's format. If the value has a line break, its length comes first, so that the rest is not read as another
    field.
    """
    if b"\n" in value:
        return b"%b\n%b%b\n" % (name.encode(), _JOURNAL_FIELD_LENGTH_STRUCT.pack(len(value)), value)
    return b"%b=%b\n" % (name.encode(), value)
