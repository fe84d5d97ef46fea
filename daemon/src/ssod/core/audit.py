"""Writes and checks the lines of an audit log. The hash of each line also covers the line before it. So a check finds lines that
were changed, removed, moved or inserted.

A line is one JSON object: the fields of AuditLine, followed by `chain`. `chain` is the SHA-256, in hex, of the previous line's
chain and every byte of this line before `,"chain":`.

An attacker could change a line, and compute all later hashes again. Only an anchor shows this: an earlier copy of the last line's
number and hash (`AuditLogHead`), stored where the attacker cannot write.
"""

import hashlib
import re
from collections import OrderedDict
from typing import Annotated, NamedTuple

import msgspec

from ssod.errors import MSGSPEC_DECODE_ERRORS

AuditLineNumber = Annotated[int, msgspec.Meta(ge=0, le=2**53)]
AuditChainHash = Annotated[str, msgspec.Meta(pattern=r"^[0-9a-f]{64}\Z")]

# If a line is out of place, search this many earlier lines for its right place.
MAX_REMEMBERED_AUDIT_LINES = 10_000
# The act of the line that ssod writes when it finds that lines of the log are missing.
AUDIT_ACTION_LOG_CUT = "audit log was cut"
# If the end of the log is missing, the subject of a CUT line ends with the number of the last missing line.
_LAST_MISSING_LINE_PATTERN = re.compile(r" knows of line ([0-9]+)\Z")
# The act of the line that ssod writes when it has removed an incomplete line, for example after a power cut.
AUDIT_ACTION_LOG_TORN = "audit log was torn"
# The subjects of these acts have other words around the name of the entry.
_ENTRY_NAME_PATTERN_BY_ACT = {
    "new version": re.compile(r"(.+) version [0-9]+(?::.*)?"),
    "import store": re.compile(r"(?:application|configuration|mapping) (.+)"),
}

_CHAIN_FIELD_PATTERN = re.compile(rb',"chain":"([0-9a-f]{64})"}')
_CHAIN_FIELD_BYTES = len(b',"chain":""}') + 64


class AuditLogHead(NamedTuple):
    """The last line of a log: its number, counted from 1, and its chain."""

    sequence: AuditLineNumber
    chain: AuditChainHash


EMPTY_AUDIT_LOG_HEAD = AuditLogHead(0, "0" * 64)


class AuditProblem(NamedTuple):
    """What is wrong with a log. If `blocks_requests` is true, no line can be written, so ssod refuses all requests that it must
    audit.
    """

    message: str
    blocks_requests: bool


class AuditLine(msgspec.Struct, omit_defaults=True, forbid_unknown_fields=True):
    """A line contains names and key ids, never a value. `time` is UTC in nanoseconds since 1970.

    The first line of a file has the field `after`, with the last `chain` (hash) of the previous file. So a file can be checked even
    if the previous file is gone.
    """

    sequence: AuditLineNumber
    time: int
    tracking_id: str
    caller: str
    act: str
    subject: str
    key_id: str
    outcome: str
    after: str = ""


class ChainedAuditLine(NamedTuple):
    """A line that was read. `hashed_bytes` are the bytes of the line that its chain covers."""

    line: AuditLine
    hashed_bytes: bytes
    chain: str

    @property
    def head(self) -> AuditLogHead:
        return AuditLogHead(self.line.sequence, self.chain)

    def follows_chain_hash(self, chain: str) -> bool:
        return audit_chain_hash(chain, self.hashed_bytes) == self.chain


_encode = msgspec.json.Encoder().encode
_decode = msgspec.json.Decoder(AuditLine).decode


def audit_chain_hash(before: str, hashed_bytes: bytes) -> str:
    return hashlib.sha256(before.encode() + hashed_bytes).hexdigest()


def encode_audit_line(line: AuditLine, before: str) -> tuple[bytes, str]:
    hashed_bytes = _encode(line)[:-1]
    chain = audit_chain_hash(before, hashed_bytes)
    return b'%b,"chain":"%b"}\n' % (hashed_bytes, chain.encode()), chain


def parse_audit_line(raw: bytes) -> ChainedAuditLine | None:
    """Parse a line without its line end. None if ssod did not write it."""
    tail = _CHAIN_FIELD_PATTERN.fullmatch(raw, max(0, len(raw) - _CHAIN_FIELD_BYTES))
    if tail is None:
        return None
    hashed_bytes = raw[: tail.start()]
    try:
        line = _decode(hashed_bytes + b"}")
    except MSGSPEC_DECODE_ERRORS:
        return None
    return ChainedAuditLine(line, hashed_bytes, tail[1].decode())


def audited_entry_name(line: AuditLine) -> str:
    """The subject without the words around the name of an entry: `billing/db` for `billing/db version 5: host`."""
    pattern = _ENTRY_NAME_PATTERN_BY_ACT.get(line.act)
    match = pattern.fullmatch(line.subject) if pattern else None
    return match[1] if match else line.subject


class AuditChainVerifier:
    def __init__(self, anchors: dict[str, AuditLogHead]) -> None:
        self._anchors = anchors
        self._anchors_by_sequence: dict[int, list[str]] = {}
        for name, anchor in anchors.items():
            self._anchors_by_sequence.setdefault(anchor.sequence, []).append(name)
        self._recent: OrderedDict[int, tuple[str, str]] = OrderedDict()
        self._head: AuditLogHead | None = None
        self._expected_chain = self._location = ""
        self.first_sequence: int | None = None
        self.line_count = 0

    @property
    def head(self) -> AuditLogHead:
        return self._head or EMPTY_AUDIT_LOG_HEAD

    def check_line(self, location: str, raw: bytes) -> list[str]:
        """A sentence for each mistake in this line. `location` is the name of the line in these sentences."""
        self.line_count += 1
        entry = parse_audit_line(raw)
        if entry is None:
            return [f"{location}: this line was not written by ssod"]
        problems = self._check_line_order(location, entry)
        if entry.line.act == AUDIT_ACTION_LOG_CUT and (problems or not self._is_gap_restored(entry.line)):
            problems.append(f"{location}: ssod found lines missing: {entry.line.subject}")
        problems += [
            f"{location}: {name} has another chain value for this line: the log was rewritten, from this line on or earlier"
            for name in self._anchors_by_sequence.get(entry.line.sequence, ())
            if self._anchors[name].chain != entry.chain
        ]
        # Compute the chain that this line should have. If somebody has edited only the `chain` field of this line, the next line
        # still matches the computed chain.
        self._expected_chain = audit_chain_hash(self.head.chain, entry.hashed_bytes)
        self._head, self._location = entry.head, location
        self._recent[entry.line.sequence] = (entry.chain, location)
        if len(self._recent) > MAX_REMEMBERED_AUDIT_LINES:
            self._recent.popitem(last=False)
        return problems

    def _is_gap_restored(self, cut: AuditLine) -> bool:
        """Whether the missing lines that `cut` reports are in the log again, right before `cut`."""
        match = _LAST_MISSING_LINE_PATTERN.search(cut.subject)
        return self._head is not None and match is not None and int(match[1]) == self._head.sequence

    def _check_line_order(self, location: str, entry: ChainedAuditLine) -> list[str]:
        sequence, before = entry.line.sequence, self._head
        if before is None:
            self.first_sequence = sequence
            chain = EMPTY_AUDIT_LOG_HEAD.chain if sequence == 1 else entry.line.after
            problem = "this line was edited" if chain else f"the beginning of this file is missing, up to line {sequence - 1}"
            return [] if chain and entry.follows_chain_hash(chain) else [f"{location}: {problem}"]
        if sequence == before.sequence + 1 and (
            entry.follows_chain_hash(before.chain) or entry.follows_chain_hash(self._expected_chain)
        ):
            return []
        chain, other = self._recent.get(sequence - 1, ("", ""))
        if other != self._location and entry.follows_chain_hash(chain):
            return [f"{location}: this line belongs right after {other}: the lines in between were inserted or moved"]
        if sequence == before.sequence + 1:
            return [f"{location}: this line was edited"]
        if sequence > before.sequence:
            return [f"{location}: before it {_format_missing_line_range(before.sequence + 1, sequence - 1)} missing"]
        return [f"{location}: line {sequence} comes after line {before.sequence}: it was inserted or moved"]

    def check_end_against_anchors(self) -> list[str]:
        return [
            f"the end is missing: {name} knows of line {anchor.sequence}, and the log ends with line {self.head.sequence}"
            for name, anchor in self._anchors.items()
            if anchor.sequence > self.head.sequence
        ]


def _format_missing_line_range(first: int, last: int) -> str:
    return f"line {first} is" if first == last else f"lines {first} to {last} are"
