"""The check of the audit log finds every change, and reports the line."""

from __future__ import annotations

import hashlib
import json

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ssod.core.audit import (
    EMPTY_AUDIT_LOG_HEAD,
    AuditChainVerifier,
    AuditLine,
    AuditLogHead,
    audit_chain_hash,
    encode_audit_line,
    parse_audit_line,
)

COUNT = 12


def make(count: int = COUNT, first: int = 1, before: str = EMPTY_AUDIT_LOG_HEAD.chain) -> list[bytes]:
    lines = []
    for sequence in range(first, first + count):
        line = AuditLine(sequence, 1_000 + sequence, f"t-{sequence}", "user:alice", "decrypt", "app", "a1" * 16, "allowed")
        if sequence == first:
            line.after = before
        content, before = encode_audit_line(line, before)
        lines.append(content[:-1])
    return lines


GOOD = make()
ENTRIES = [entry for raw in GOOD if (entry := parse_audit_line(raw))]


def check(lines: list[bytes], **anchors: AuditLogHead) -> list[str]:
    checker = AuditChainVerifier(anchors)
    return [
        finding for number, raw in enumerate(lines, 1) for finding in checker.check_line(str(number), raw)
    ] + checker.check_end_against_anchors()


def forge(sequence: int, before: str, subject: str = "forged") -> bytes:
    return encode_audit_line(AuditLine(sequence, 1, "t", "user:mallory", "decrypt", subject, "", "allowed"), before)[0][:-1]


def test_intact_log_passes_the_check() -> None:
    assert check(GOOD, ssod=ENTRIES[-1].head, database=ENTRIES[3].head) == []


def test_chain_values_match_the_documented_formula() -> None:
    """Calculated without our code: SHA-256 over the previous chain value and the bytes before `,"chain":`."""
    before = "0" * 64
    for raw in GOOD:
        before = hashlib.sha256(before.encode() + raw.partition(b',"chain":')[0]).hexdigest()
        assert json.loads(raw)["chain"] == before


@pytest.mark.parametrize("at", range(COUNT))
def test_an_edited_line_is_found(at: int) -> None:
    """The caller in one line was changed. Only this line is reported."""
    lines = list(GOOD)
    lines[at] = lines[at].replace(b"user:alice", b"user:mallo")
    assert check(lines) == [f"{at + 1}: this line was edited"]


@pytest.mark.parametrize("at", range(COUNT))
def test_edited_chain_value_is_found(at: int) -> None:
    lines = list(GOOD)
    lines[at] = lines[at][:-66] + b"0" * 64 + b'"}'
    assert check(lines) == [f"{at + 1}: this line was edited"]


@pytest.mark.parametrize("at", range(1, COUNT - 1))
@pytest.mark.parametrize("count", [1, 2])
def test_removed_lines_are_found(at: int, count: int) -> None:
    lines = GOOD[:at] + GOOD[at + count :]
    missing = f"line {at + 1} is" if count == 1 else f"lines {at + 1} to {at + 2} are"
    assert check(lines, ssod=ENTRIES[-1].head) in (
        [f"{at + 1}: before it {missing} missing"],
        [f"the end is missing: ssod knows of line {COUNT}, and the log ends with line {at}"],
    )


@pytest.mark.parametrize("at", range(1, COUNT))
def test_inserted_line_is_found(at: int) -> None:
    """This includes a line with a correct chain value, because the following line depends on the one before it."""
    lines = [*GOOD[:at], forge(at + 1, ENTRIES[at - 1].chain), *GOOD[at:]]
    assert check(lines) == [f"{at + 2}: this line belongs right after {at}: the lines in between were inserted or moved"]
    lines[at] = forge(at + 1, "1" * 64)
    assert check(lines)[0] == f"{at + 1}: this line was edited"
    assert len(check(lines)) == 2


def test_swapped_lines_are_found() -> None:
    lines = [*GOOD[:3], GOOD[4], GOOD[3], *GOOD[5:]]
    assert check(lines) == [
        "4: before it line 4 is missing",
        "5: this line belongs right after 3: the lines in between were inserted or moved",
        "6: this line belongs right after 4: the lines in between were inserted or moved",
    ]


def test_duplicated_line_is_found() -> None:
    assert check([*GOOD[:6], GOOD[2], *GOOD[6:]]) == [
        "7: this line belongs right after 2: the lines in between were inserted or moved",
        "8: this line belongs right after 6: the lines in between were inserted or moved",
    ]


def test_missing_end_is_found_by_every_later_anchor() -> None:
    """An anchor is a record of the last line at some time. An anchor from before the missing lines cannot find them."""
    found = check(GOOD[:6], ssod=ENTRIES[-1].head, database=ENTRIES[7].head, anchor=ENTRIES[4].head)
    assert found == [
        "the end is missing: ssod knows of line 12, and the log ends with line 6",
        "the end is missing: database knows of line 8, and the log ends with line 6",
    ]
    assert check([], ssod=ENTRIES[0].head) == ["the end is missing: ssod knows of line 1, and the log ends with line 0"]


def test_rewritten_log_is_found_by_an_anchor() -> None:
    """All its chain values fit together, but one differs from the value in the anchor."""
    anew = [forge(1, EMPTY_AUDIT_LOG_HEAD.chain)]
    while len(anew) < COUNT:
        last = parse_audit_line(anew[-1])
        assert last is not None
        anew.append(forge(last.head.sequence + 1, last.chain))
    assert check(anew) == []
    found = check(anew, database=ENTRIES[7].head)
    assert found == ["8: database has another chain value for this line: the log was rewritten, from this line on or earlier"]


def test_first_line_is_checked_after_older_files_were_deleted() -> None:
    """The first line contains the chain value of the line before it."""
    later = make(first=100, before="7" * 64)
    assert check(later) == []
    assert check(later[2:]) == ["1: the beginning of this file is missing, up to line 101"]
    later[0] = later[0].replace(b"user:alice", b"user:mallo")
    assert check(later) == ["1: this line was edited"]


@pytest.mark.parametrize("junk", [b"", b"{}", b"null", b"junk", b'{"chain":"' + b"0" * 64 + b'"}', GOOD[3][:-1], GOOD[3] + b" "])
def test_invalid_line_is_reported_and_the_rest_still_checked(junk: bytes) -> None:
    assert check([*GOOD[:4], junk, *GOOD[4:]]) == ["5: this line was not written by ssod"]


@given(st.lists(st.one_of(st.binary(max_size=300), st.sampled_from(GOOD)), max_size=20))
def test_check_raises_no_exception_for_any_input(lines: list[bytes]) -> None:
    """For any bytes, the check returns messages and raises no exception."""
    assert all(isinstance(finding, str) for finding in check(lines, ssod=AuditLogHead(3, "0" * 64)))


@given(st.integers(0, COUNT - 1), st.data())
def test_any_changed_byte_is_found(at: int, data: st.DataObject) -> None:
    """Any byte of any line is changed to any other value."""
    position = data.draw(st.integers(0, len(GOOD[at]) - 1))
    byte = data.draw(st.integers(0, 255).filter(lambda each: each != GOOD[at][position] and each != 10))
    lines = list(GOOD)
    lines[at] = GOOD[at][:position] + bytes([byte]) + GOOD[at][position + 1 :]
    assert check(lines, ssod=ENTRIES[-1].head) != []


def test_chain_value_is_a_hash_of_the_previous_value_and_the_line() -> None:
    assert audit_chain_hash("0" * 64, b"{") == hashlib.sha256(b"0" * 64 + b"{").hexdigest()
