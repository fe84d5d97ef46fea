"""Refused requests are in the audit log, but a caller that repeats them continuously cannot fill the disk."""

from __future__ import annotations

from simulation import FakeAudit, FakeClock

from ssod.common.denial_log import DENIAL_SECONDS_PER_LINE, MAX_DENIAL_BURST_LINES, DenialLog
from ssod.common.ports import Call
from ssod.core.access import Caller
from ssod.errors import ApplicationDisabled, Forbidden

MALLORY, BOB = (Call(Caller(f"user:{name}", frozenset()), "t-1") for name in ("mallory", "bob"))
REFUSAL = Forbidden("no", act="decrypt", subject="application app")


def test_refused_request_is_recorded_in_the_audit_log() -> None:
    """The line contains the action and the object that the error names. If the error names none, it contains the request."""
    audit = FakeAudit()
    denials = DenialLog(audit, FakeClock())
    denials.record(MALLORY, REFUSAL, "POST /v1/decrypt")
    denials.record(BOB, ApplicationDisabled("disabled"), "POST /v1/decrypt")
    assert audit.lines == [
        ("user:mallory", "decrypt", "application app", "forbidden"),
        ("user:bob", "POST /v1/decrypt", "", "application-disabled"),
    ]


def test_repeated_refusals_are_summarized_in_the_audit_log() -> None:
    """The first refusals are logged at once. After that, there is one line at intervals, with the number of omitted ones. The lines
    of other callers are not affected.
    """
    audit, clock = FakeAudit(), FakeClock()
    denials = DenialLog(audit, clock)
    for _ in range(1000):
        denials.record(MALLORY, REFUSAL, "")
    assert len(audit.lines) == MAX_DENIAL_BURST_LINES
    denials.record(BOB, REFUSAL, "")
    assert len(audit.lines) == MAX_DENIAL_BURST_LINES + 1
    clock.seconds += DENIAL_SECONDS_PER_LINE
    for _ in range(2):
        denials.record(MALLORY, REFUSAL, "")
    assert [line[3] for line in audit.lines[MAX_DENIAL_BURST_LINES + 1 :]] == [
        f"forbidden, and {1000 - MAX_DENIAL_BURST_LINES} more that are not noted"
    ]
    clock.seconds += DENIAL_SECONDS_PER_LINE * MAX_DENIAL_BURST_LINES
    for _ in range(2):
        denials.record(MALLORY, REFUSAL, "")
    assert [line[3] for line in audit.lines[MAX_DENIAL_BURST_LINES + 2 :]] == [
        "forbidden, and 1 more that are not noted",
        "forbidden",
    ]


def test_full_audit_log_does_not_change_a_refusal() -> None:
    audit = FakeAudit()
    audit.full = True
    DenialLog(audit, FakeClock()).record(MALLORY, REFUSAL, "")
    assert audit.lines == []
