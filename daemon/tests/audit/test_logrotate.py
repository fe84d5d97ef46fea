"""The audit log stays complete whatever the host's logrotate does with its files. Tested with the real program and all possible
file names.
"""

from __future__ import annotations

import bz2
import getpass
import grp
import gzip
import lzma
import os
import re
import shutil
import subprocess
from collections.abc import Callable
from pathlib import Path

import jinja2
import pytest
from needs import find_program

from ssod.audit.files import find_audit_log_files, read_log_file_lines
from ssod.audit.writer import AuditWriter
from ssod.common.ports import Call
from ssod.core.access import Caller
from ssod.core.audit import AuditChainVerifier

TEMPLATE = Path(__file__).parents[3] / "roles/server/templates/logrotate.j2"
CALL = Call(Caller("user:admin", frozenset()), "t-1")
Compress = Callable[[bytes], bytes]


def restart(log: Path) -> AuditWriter:
    """ssod starts with the log, and writes three lines."""
    audit = AuditWriter(str(log), log.with_name("anchor"), reserve=0)
    assert audit.warnings == []
    for _ in range(3):
        audit.record(CALL, "encrypt", "app")
    audit.write_checkpoint()
    return audit


def verify_log(log: Path, last: int) -> list[str]:
    """The names of the log's files, after checking that they contain every line."""
    checker, files = AuditChainVerifier({}), find_audit_log_files(log)
    for path in files:
        for raw in read_log_file_lines(path):
            assert checker.check_line(path.name, raw.removesuffix(b"\n")) == []
    assert (checker.first_sequence, checker.head.sequence, checker.line_count) == (1, last, last)
    return [path.name for path in files]


def zstd(content: bytes) -> bytes:
    command = ["zstd", "-qc"]
    return subprocess.run(command, input=content, stdout=subprocess.PIPE, check=True).stdout


@pytest.mark.parametrize(
    ("older", "newer"),
    [
        pytest.param("audit.log-2026-12-17", "audit.log-2026-12-18", id="dateformat"),
        pytest.param("audit.log_20261217_23.gz", "audit.log_20261218_00.gz", id="dateformat, datehourago"),
        pytest.param("audit.log-2026w50", "audit.log-2026w51", id="dateformat with a letter"),
        pytest.param("audit.log.1797612499.bz2", "audit.log.1797698899", id="seconds, bzip2"),
        pytest.param("audit.log.10.xz", "audit.log.9.xz", id="start, xz"),
        pytest.param("audit.log-20261217.zst", "audit.log-20261218.zst", id="zstd", marks=pytest.mark.needs("zstd")),
        pytest.param("audit-20261217.log.gz", "audit-20261218.log", id="extension"),
        pytest.param("audit.log.2.old.gzip", "audit.log.1.old", id="addextension, compressext"),
        pytest.param("old/audit.log-20261217.gz", "old/audit.log-20261218", id="olddir"),
    ],
)
def test_rotated_files_are_recognized_by_their_content(tmp_path: Path, older: str, newer: str) -> None:
    """A check finds them, and so does an ssod that starts right after a rotation. Copies of the files do not count as additional
    lines.
    """
    log = tmp_path / "audit.log"
    (tmp_path / "old").mkdir()
    compress: dict[str, Compress] = {".gz": gzip.compress, ".gzip": gzip.compress, ".bz2": bz2.compress, ".xz": lzma.compress}
    for name in (older, newer):
        restart(log).close()
        moved = tmp_path / name
        moved.write_bytes((compress | {".zst": zstd}).get(moved.suffix, bytes)(log.read_bytes()))
        log.unlink()
        log.touch()
    restart(log).close()
    shutil.copy(log, tmp_path / "audit.log.bak")
    shutil.copy(tmp_path / newer, tmp_path / "audit.log.copy")
    assert verify_log(log, 9) == [Path(older).name, Path(newer).name, "audit.log"]


def test_other_files_beside_the_log_are_not_read_completely(tmp_path: Path) -> None:
    """An example is the reserved space beside the log. ssod still starts with an empty log."""
    log = tmp_path / "audit.log"
    for name in ("audit.log.reserve", "audit.db"):
        (tmp_path / name).touch()
        os.truncate(tmp_path / name, 1 << 40)  # reading this would take too long
    restart(log).close()
    log.rename(tmp_path / "audit.log-20261218")
    restart(log).close()
    assert verify_log(log, 6) == ["audit.log-20261218", "audit.log"]


def test_a_file_that_is_just_being_compressed_is_read_once(tmp_path: Path) -> None:
    log = tmp_path / "audit.log"
    restart(log).close()
    log.rename(tmp_path / "audit.log-20261218")
    restart(log).close()
    (tmp_path / "audit.log-20261218.gz").write_bytes(gzip.compress((tmp_path / "audit.log-20261218").read_bytes())[:50])
    assert verify_log(log, 6) == ["audit.log-20261218", "audit.log"]


def logrotate_command(tmp_path: Path, of_the_host: str = "") -> list[str]:
    log = tmp_path / "audit.log"
    user, group = getpass.getuser(), grp.getgrgid(os.getgid()).gr_name  # unlike ssod's account, this one may have any group
    text = jinja2.Template(TEMPLATE.read_text(), undefined=jinja2.StrictUndefined).render(
        ansible_managed="managed", _sso_user=user, sso_audit_keep_days=365
    )
    own = text.replace("/var/log/ssod/audit.log", str(log)).replace("systemctl reload ssod.service", "true")
    own = own.replace(f" {user} {user}\n", f" {user} {group}\n")
    own = own.replace("/var/lib/ssod", str(tmp_path))
    assert str(log) in own
    configuration = tmp_path / "logrotate.conf"
    configuration.write_text(f"{of_the_host}\n{own}")
    configuration.chmod(0o644)
    return [str(find_program("logrotate")), "-f", "-s", str(tmp_path / "state"), str(configuration)]


@pytest.mark.needs("logrotate")
@pytest.mark.parametrize("is_behind", ["true", "false"])
def test_log_is_not_rotated_while_the_clock_is_behind(tmp_path: Path, is_behind: str) -> None:
    restart(tmp_path / "audit.log").close()
    (tmp_path / "clock.json").write_text(f'{{"is_behind":{is_behind}}}')
    subprocess.run(logrotate_command(tmp_path), capture_output=True, check=False)
    assert len(list(tmp_path.glob("audit.log-*"))) == (is_behind == "false")


@pytest.mark.needs("logrotate")
@pytest.mark.parametrize(
    "of_the_host",
    [
        "",
        "dateformat -%d.%m.%Y",
        "compresscmd /usr/bin/zstd\ncompressext .zst\ncompressoptions -19 -T0",
        "olddir old\ncreateolddir 0755",
        "copytruncate",
        "copy",
        "extension .log",
        "addextension .old",
        "start 5\ndateyesterday",
        "maxage 1\nsize 1G",
    ],
)
def test_log_stays_complete_with_any_logrotate_settings_of_the_host(tmp_path: Path, of_the_host: str) -> None:
    """Tested with the real logrotate: three days of a log, the first of them compressed."""
    log = tmp_path / "audit.log"
    command = logrotate_command(tmp_path, of_the_host)
    for day in (17, 18):
        audit = restart(log)
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        assert (done.returncode, done.stderr) == (0, "")
        audit.reopen()
        audit.close()
        (today,) = (path for path in tmp_path.rglob("audit*[0-9]*") if "-202011" not in path.name)
        today.rename(today.with_name(re.sub("[0-9]{8}", f"202011{day}", today.name)))  # make it look like a file from that day
    restart(log).close()
    assert [Path(name).suffix == ".gz" for name in verify_log(log, 9)] == [True, False, False]


def test_lines_in_another_directory_are_not_reported_as_missing(tmp_path: Path) -> None:
    """After a rotation into another directory, ssod does not find the old lines when it starts. A check that gets all files finds
    them.
    """
    log, elsewhere = tmp_path / "audit.log", tmp_path / "elsewhere"
    restart(log).close()
    log.rename(elsewhere)
    missing = AuditWriter(str(log), tmp_path / "anchor", reserve=0)
    assert "knows of line 3" in missing.warnings[0]
    missing.close()
    for files, findings in (([elsewhere, log], 0), ([log], 1)):
        checker = AuditChainVerifier({})
        found = [
            wrong
            for path in files
            for raw in read_log_file_lines(path)
            for wrong in checker.check_line(path.name, raw.removesuffix(b"\n"))
        ]
        assert len(found) == findings
