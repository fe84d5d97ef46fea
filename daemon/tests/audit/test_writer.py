"""The audit log's chain continues after restarts, rotations and incomplete lines. It also shows missing lines."""

from __future__ import annotations

import gzip
import json
import os
import tracemalloc
from collections.abc import Callable
from pathlib import Path

import pytest
from disks import fill_disk, small_disk

from ssod.audit.files import find_audit_log_files, read_log_file_lines
from ssod.audit.reserved_file import RESERVE_RELEASE_STEP_BYTES
from ssod.audit.writer import LOG_RESUMED_ACTION, AuditWriter, new_audit_line
from ssod.common.ports import Call
from ssod.core.access import Caller
from ssod.core.audit import (
    AUDIT_ACTION_LOG_CUT,
    AUDIT_ACTION_LOG_TORN,
    EMPTY_AUDIT_LOG_HEAD,
    AuditChainVerifier,
    AuditLine,
    AuditLogHead,
    AuditProblem,
    encode_audit_line,
)
from ssod.errors import AuditUnavailable

CALL = Call(Caller("user:admin", frozenset()), "t-1")
OpenWriter = Callable[[], AuditWriter]


@pytest.fixture
def log(tmp_path: Path) -> Path:
    return tmp_path / "audit.log"


@pytest.fixture
def open_writer(tmp_path: Path, log: Path) -> OpenWriter:
    """Open the log in the same way as ssod does when it starts."""
    return lambda: AuditWriter(str(log), tmp_path / "anchor", reserve=0)


def record(audit: AuditWriter, times: int = 3) -> None:
    for _ in range(times):
        audit.record(CALL, "encrypt", "app", "a1" * 16)


def verify_log(log: Path, **anchors: AuditLogHead) -> list[str]:
    """The result of a check of the log and its rotated files, with file names instead of paths."""
    checker = AuditChainVerifier(anchors)
    found = []
    for path in find_audit_log_files(log):
        for number, raw in enumerate(read_log_file_lines(path), 1):
            found += checker.check_line(f"{path.name}:{number}", raw.removesuffix(b"\n"))
    return found + checker.check_end_against_anchors()


def read_actions(log: Path) -> list[str]:
    return [json.loads(raw)["act"] for path in find_audit_log_files(log) for raw in read_log_file_lines(path)]


def test_line_contains_the_action_and_its_place_in_the_chain(open_writer: OpenWriter, log: Path) -> None:
    """The line contains everything that is known about the action. The first line of a file says which line came before it."""
    audit = open_writer()
    record(audit, 2)
    first, second = (json.loads(line) for line in log.read_bytes().splitlines())
    assert first.pop("time") <= second.pop("time")
    assert first == {
        "sequence": 1,
        "tracking_id": "t-1",
        "caller": "user:admin",
        "act": "encrypt",
        "subject": "app",
        "key_id": "a1" * 16,
        "outcome": "allowed",
        "after": EMPTY_AUDIT_LOG_HEAD.chain,
        "chain": first["chain"],
    }
    assert second["sequence"] == 2
    assert audit.head == AuditLogHead(2, second["chain"])
    audit.close()


@pytest.mark.parametrize("anchored", [True, False])
def test_chain_continues_after_a_restart(open_writer: OpenWriter, log: Path, anchored: bool) -> None:
    """This also works after a process was killed and could not record the log's end."""
    for _ in range(3):
        audit = open_writer()
        record(audit)
        if anchored:
            audit.write_checkpoint()
        audit.close()
    assert audit.head.sequence == 9
    assert audit.warnings == []
    assert verify_log(log, ssod=audit.head) == []


def test_chain_continues_after_a_rotation(open_writer: OpenWriter, log: Path, tmp_path: Path) -> None:
    """Lines that are written between the rotation and the reload stay in the old file. Numbers and chain continue through all
    files.
    """
    audit = open_writer()
    record(audit)
    for name in ("audit.log-20261123", "audit.log-20261124"):
        log.rename(tmp_path / name)
        record(audit, 1)
        audit.reopen()
        record(audit)
    packed = gzip.compress((tmp_path / "audit.log-20261123").read_bytes())
    (tmp_path / "audit.log-20261123").unlink()
    (tmp_path / "audit.log-20261123.gz").write_bytes(packed)
    assert [path.name for path in find_audit_log_files(log)] == ["audit.log-20261123.gz", "audit.log-20261124", "audit.log"]
    assert verify_log(log, ssod=audit.head) == []
    assert audit.head.sequence == 11
    audit.close()


@pytest.mark.parametrize("names", [("audit.log.2.gz", "audit.log.1"), ("audit.log.2.gz", "audit.log.1.gz")])
def test_chain_continues_if_ssod_starts_right_after_a_rotation(open_writer: OpenWriter, log: Path, names: tuple[str, str]) -> None:
    """The new file is empty, or does not exist yet."""
    for name in names:
        audit = open_writer()
        record(audit)
        audit.close()
        content = log.read_bytes()
        log.with_name(name).write_bytes(gzip.compress(content) if name.endswith(".gz") else content)
        log.unlink()
    audit = open_writer()
    record(audit)
    assert audit.warnings == []
    assert verify_log(log, ssod=audit.head) == []
    audit.close()


def test_incomplete_line_is_removed_and_reported(open_writer: OpenWriter, log: Path) -> None:
    """A power failure can leave such a line. Afterwards the log is intact."""
    audit = open_writer()
    record(audit)
    audit.close()
    log.write_bytes(log.read_bytes() + b'{"sequence":4,"ti')
    audit = open_writer()
    assert audit.warnings == [f"the audit log {log}: 17 bytes of a torn line were taken back"]
    record(audit)
    assert read_actions(log) == ["encrypt"] * 3 + [AUDIT_ACTION_LOG_TORN] + ["encrypt"] * 3
    assert verify_log(log, ssod=audit.head) == []
    audit.close()


def test_lines_deleted_while_ssod_was_down_are_reported(open_writer: OpenWriter, log: Path, tmp_path: Path) -> None:
    """The numbers continue after the recorded end, so the gap is visible as long as the log exists."""
    audit = open_writer()
    record(audit, 5)
    audit.write_checkpoint()
    audit.close()
    log.write_bytes(b"".join(log.read_bytes().splitlines(keepends=True)[:3]))
    audit = open_writer()
    record(audit)
    assert audit.warnings == [f"the audit log {log}: it ends with line 3, and {tmp_path / 'anchor'} knows of line 5"]
    assert read_actions(log)[3] == AUDIT_ACTION_LOG_CUT
    assert verify_log(log) == [
        "audit.log:4: before it lines 4 to 5 are missing",
        f"audit.log:4: ssod found lines missing: it ends with line 3, and {tmp_path / 'anchor'} knows of line 5",
    ]
    audit.close()


def test_deleted_log_is_reported_at_the_next_start(open_writer: OpenWriter, log: Path) -> None:
    audit = open_writer()
    record(audit)
    audit.write_checkpoint()
    audit.close()
    log.unlink()
    audit = open_writer()
    assert audit.head.sequence == 4
    assert len(audit.warnings) == len(verify_log(log)) == 1
    audit.close()


def test_missing_lines_are_found_by_the_record_in_the_database(open_writer: OpenWriter, log: Path) -> None:
    """This works even if the record on this host is also missing. If the database was restored from an older copy, there is no
    message.
    """
    audit = open_writer()
    record(audit, 2)
    known = audit.head
    record(audit, 3)
    assert audit.verify_head(known, "the SSO database") is None
    assert audit.verify_head(audit.head, "the SSO database") is None
    assert audit.verify_head(AuditLogHead(5, "1" * 64), "the SSO database") is not None
    said = audit.verify_head(AuditLogHead(60, "1" * 64), "the SSO database")
    assert said == f"the audit log {log}: it ends with line 6, and the SSO database knows of line 60"
    assert audit.head.sequence == 61
    assert verify_log(log)[1] == "audit.log:7: before it lines 7 to 60 are missing"
    audit.close()


def test_unreadable_anchor_does_not_prevent_the_start(open_writer: OpenWriter, tmp_path: Path) -> None:
    """The problem is reported, and the next record is valid again."""
    for content in (b"", b"\xff", b"[-1,2]", b'["a"]', b"[1,2"):
        (tmp_path / "anchor").write_bytes(content)
        audit = open_writer()
        assert len(audit.warnings) == 1
        audit.close()
    audit = open_writer()
    record(audit)
    audit.write_checkpoint()
    assert audit.last_checkpoint == audit.head
    audit.close()
    assert open_writer().warnings == []


def test_failed_write_does_not_change_the_chain(open_writer: OpenWriter, log: Path) -> None:
    """Number and chain value stay those of the last line in the file."""
    audit = open_writer()
    record(audit)
    os.close(audit._file._descriptor)
    with pytest.raises(AuditUnavailable):
        record(audit, 1)
    audit._file._descriptor = audit._file._open()
    record(audit)
    assert audit.head.sequence == 6
    assert verify_log(log, ssod=audit.head) == []
    audit.close()


@pytest.mark.parametrize("by", ["a line", "a look"])
def test_log_deleted_while_ssod_runs_continues_in_a_new_file(open_writer: OpenWriter, log: Path, by: str) -> None:
    """The next line, or an earlier check, creates the new file. The gap in the log stays visible for ever."""
    audit = open_writer()
    record(audit)
    log.unlink()
    if by == "a look":
        assert audit.check_writable() is None
        assert read_actions(log) == [AUDIT_ACTION_LOG_CUT]
    record(audit, 2)
    assert read_actions(log) == [AUDIT_ACTION_LOG_CUT, "encrypt", "encrypt"]
    assert audit.warnings == [f"the audit log {log}: its file was deleted while ssod wrote to it, and ssod knows of line 3"]
    assert verify_log(log, ssod=audit.head) == [
        "audit.log:1: ssod found lines missing: its file was deleted while ssod wrote to it, and ssod knows of line 3",
    ]
    audit.close()


def test_log_refuses_lines_while_its_directory_is_missing(tmp_path: Path) -> None:
    """Otherwise ssod would write to a deleted file that nobody can read."""
    folder = tmp_path / "log"
    folder.mkdir()
    audit = AuditWriter(str(folder / "audit.log"), tmp_path / "anchor", reserve=0)
    (folder / "audit.log").unlink()
    (folder / "audit.log.reserve").unlink()
    folder.rmdir()
    trouble = audit.check_writable()
    assert trouble is not None
    assert trouble.blocks_requests
    with pytest.raises(AuditUnavailable, match="cannot be written: No such file"):
        record(audit, 1)
    folder.mkdir()
    assert audit.check_writable() is None
    record(audit, 1)
    assert read_actions(folder / "audit.log") == [AUDIT_ACTION_LOG_CUT, "encrypt"]
    audit.close()


def test_check_writes_a_line_to_prove_that_the_log_works_again(open_writer: OpenWriter, log: Path) -> None:
    """Requests may be directed away from an unhealthy server, so the server itself must write the line that proves its recovery."""
    audit = open_writer()
    writable, audit._file._descriptor = audit._file._descriptor, os.open(log, os.O_RDONLY)
    with pytest.raises(AuditUnavailable):
        record(audit, 1)
    trouble = audit.check_writable()
    assert trouble is not None
    assert trouble.blocks_requests
    os.close(audit._file._descriptor)
    audit._file._descriptor = writable
    assert [audit.check_writable(), audit.check_writable()] == [None, None]
    assert read_actions(log) == [LOG_RESUMED_ACTION]
    audit.close()


@pytest.mark.needs("root")
def test_full_disk_is_reported_before_lines_are_refused(tmp_path: Path) -> None:
    """An idle server reports it too. The lines of simultaneous requests are either all in the file, or none is."""
    with small_disk(tmp_path / "disk") as disk:
        audit = AuditWriter(str(disk / "audit.log"), tmp_path / "anchor", reserve=RESERVE_RELEASE_STEP_BYTES)
        filler = fill_disk(disk)
        said = f"the audit log {disk}/audit.log has little space left: No space left on device"
        assert audit.check_writable() == AuditProblem(said, blocks_requests=False)
        for together in (3, 1):
            with pytest.raises(AuditUnavailable, match="No space left"):
                while True:
                    audit.write([new_audit_line(CALL, "encrypt", "app") for _ in range(together)])
        trouble = audit.check_writable()
        assert trouble is not None
        assert trouble.blocks_requests
        filler.unlink()
        assert audit.check_writable() is None
        assert verify_log(disk / "audit.log", ssod=audit.head) == []
        audit.close()


def test_line_is_copied_after_it_is_written(tmp_path: Path, log: Path) -> None:
    copies: list[tuple[AuditLine, str]] = []

    def copy(line: AuditLine, chain: str) -> None:
        assert chain in log.read_text()
        copies.append((line, chain))

    audit = AuditWriter(str(log), tmp_path / "anchor", copy, reserve=0)
    record(audit, 2)
    assert [(line.sequence, line.act, chain) for line, chain in copies][1] == (2, "encrypt", audit.head.chain)
    audit.close()


def test_old_log_without_a_chain_continues_with_one(open_writer: OpenWriter, log: Path) -> None:
    """The old lines are reported as lines without a chain."""
    log.write_bytes(b'{"time":1,"tracking_id":"","caller":"","act":"","subject":"","key_id":"","outcome":""}\n')
    audit = open_writer()
    record(audit)
    assert verify_log(log) == ["audit.log:1: this line was not written by ssod"]
    audit.close()


def test_audit_line_is_one_line_of_json_with_its_chain_value() -> None:
    content, chain = encode_audit_line(AuditLine(1, 2, "t", "c", 'a"', "sübject\n", "", "allowed"), EMPTY_AUDIT_LOG_HEAD.chain)
    assert content.count(b"\n") == 1
    assert json.loads(content)["chain"] == chain


def test_newest_lines_are_kept_after_a_restart_and_a_rotation(log: Path, open_writer: OpenWriter) -> None:
    """These are the last twenty lines, oldest first, including those in rotated files, compressed or not."""
    audit = open_writer()
    record(audit, 12)
    audit.close()
    with gzip.open(log.with_name("audit.log-20260101.gz"), "wb") as rotated:
        rotated.write(log.read_bytes())
    log.unlink()
    audit = open_writer()
    record(audit, 6)
    os.rename(log, log.with_name("audit.log-20260102"))
    audit.reopen()
    record(audit, 4)
    wanted = list(range(3, 23))
    assert [line.sequence for line in audit.recent_lines] == wanted
    audit.close()
    audit = open_writer()
    assert [line.sequence for line in audit.recent_lines] == wanted
    record(audit, 1)
    assert [line.sequence for line in audit.recent_lines] == [*wanted[1:], 23]
    assert audit.recent_lines[-1].act == "encrypt"


@pytest.mark.medium
@pytest.mark.parametrize("compressed", [False, True])
def test_file_without_line_ends_is_read_in_small_pieces(open_writer: OpenWriter, log: Path, compressed: bool) -> None:
    """A power cut can fill a file with more zeros than fit into memory."""
    record(open_writer(), 2)
    if compressed:
        log.rename(log.with_name("audit.log.1"))
        with gzip.open(f"{log}.1.gz", "wb") as file:
            file.write(log.with_name("audit.log.1").read_bytes() + bytes(64 << 20))
        log.with_name("audit.log.1").unlink()
    else:
        with log.open("ab") as file:
            file.truncate(log.stat().st_size + (64 << 20))

    tracemalloc.start()
    try:
        checked = verify_log(log)
        audit = open_writer()
        _, peak = tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()

    assert checked == [
        f"{next(log.parent.glob('audit.log*')).name if compressed else log.name}:3: this line was not written by ssod"
    ]
    assert [line.act for line in audit.recent_lines] == ["encrypt", "encrypt"] + ([] if compressed else [AUDIT_ACTION_LOG_TORN])
    assert peak < 4 << 20
