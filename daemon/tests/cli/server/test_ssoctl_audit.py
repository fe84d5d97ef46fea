"""`ssoctl audit` finds changes to a log, and shows its lines."""

from __future__ import annotations

import gzip
import json
import os
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime
from pathlib import Path
from tempfile import TemporaryDirectory

import msgspec
import pytest
from fake_ssod import FakeSsod, problem
from ssoctl_harness import Ssoctl
from ssoctl_samples import server_document, status_document

from ssod.core.audit import EMPTY_AUDIT_LOG_HEAD, AuditLine, AuditLogHead, encode_audit_line

START = int(datetime(2026, 11, 23, 10, tzinfo=UTC).timestamp()) * 10**9
HOUR = 3600 * 10**9


class Log:
    """A log of 30 lines in three files, with an hour between two lines, and the configuration of its host."""

    def __init__(self, root: Path) -> None:
        self.config = root / "ssod.toml"
        self.config.write_text(
            f'[server]\nname = "m1"\naddress = "m1:7443"\nstate_directory = "{root}"\n[database]\nurl = "sqlite:///{root}/sso.db"\n'
            f'[access]\nsso_administrators = ["group:a"]\n[audit]\nfile = "{root}/audit.log"\n'
        )
        self.file = root / "audit.log"
        self.older = [root / "audit.log.2.gz", root / "audit.log.1"]
        self.heads = [EMPTY_AUDIT_LOG_HEAD]
        lines = []
        for number in range(1, 31):
            act, subject = ("change configuration", "billing/db") if number % 10 == 0 else ("decrypt", "app")
            caller = "user:alice" if number % 2 else "certificate:job"
            line = AuditLine(number, START + number * HOUR, f"t-{number}", caller, act, subject, "a1" * 16, "allowed")
            line.after = self.heads[-1].chain if number % 10 == 1 else ""
            content, chain = encode_audit_line(line, self.heads[-1].chain)
            lines.append(content)
            self.heads.append(AuditLogHead(number, chain))
        self.older[0].write_bytes(gzip.compress(b"".join(lines[:10])))
        self.older[1].write_bytes(b"".join(lines[10:20]))
        self.file.write_bytes(b"".join(lines[20:]))
        (root / "audit.anchor").write_bytes(msgspec.json.encode(self.heads[25]))

    def head(self, number: int) -> dict[str, object]:
        return {"sequence": number, "head": self.heads[number].chain}


@pytest.fixture
def log(tmp_path: Path) -> Log:
    return Log(tmp_path)


def serve(fake: FakeSsod, log: Log, number: int = 30) -> None:
    """Prepare an ssod whose log ends at line `number`, and a database that has recorded line 27."""
    status = status_document()
    status["servers"] = [server_document("m1", audit_sequence=27, audit_head=log.heads[27].chain)]
    fake.answers |= {"GET /v1/audit/head": log.head(number), "GET /v1/status": status}


def test_verify_accepts_an_unchanged_log(fake: FakeSsod, ssoctl: Ssoctl, log: Log) -> None:
    """The check covers all files, and every record of the log's end."""
    serve(fake, log)
    result = ssoctl("audit", "verify", "--config", log.config)
    assert (result.code, result.err) == (0, "")
    assert result.out.splitlines() == [
        "30 lines in 3 files are as ssod wrote them: 1 to 30",
        "ssod knows of line 30",
        "the SSO database (m1) knows of line 27",
        f"{log.config.parent / 'audit.anchor'} knows of line 25",
    ]


def test_verify_reports_an_edited_line(fake: FakeSsod, ssoctl: Ssoctl, log: Log) -> None:
    serve(fake, log)
    log.older[1].write_bytes(log.older[1].read_bytes().replace(b"t-14", b"t-41"))
    result = ssoctl("audit", "verify", "--config", log.config)
    assert result.code == 1
    assert f"  - {log.older[1]}:4: this line was edited\n" in result.err
    assert result.err.count("\n  - ") == 1


@pytest.mark.parametrize("gone", [0, 1])
def test_verify_reports_a_missing_file_unless_it_is_the_oldest(fake: FakeSsod, ssoctl: Ssoctl, log: Log, gone: int) -> None:
    """The oldest file may be missing, because old files are removed regularly."""
    serve(fake, log)
    log.older[gone].unlink()
    result = ssoctl("audit", "verify", "--config", log.config)
    assert result.code == gone
    assert (f"{log.file}:1: before it lines 11 to 20 are missing" in result.err) == bool(gone)


@pytest.mark.parametrize("end", [29, 26, 24])
def test_verify_reports_missing_lines_at_the_end(fake: FakeSsod, ssoctl: Ssoctl, log: Log, end: int) -> None:
    """ssod, the database and a file on the host each record the log's end. Each finds the missing lines up to its own record."""
    serve(fake, log)
    log.file.write_bytes(b"".join(log.file.read_bytes().splitlines(keepends=True)[: end - 20]))
    result = ssoctl("audit", "verify", "--config", log.config)
    assert result.code == 1
    assert result.err.count("the end is missing: ") == sum(known > end for known in (30, 27, 25))


def test_verify_warns_if_an_anchor_is_unavailable(fake: FakeSsod, ssoctl: Ssoctl, log: Log) -> None:
    """The other records are still compared, so root can detect a truncated log without being an SSO administrator."""
    serve(fake, log)
    fake.answers["GET /v1/audit/head"] = problem(403, "forbidden")
    result = ssoctl("audit", "verify", "--config", log.config)
    assert result.code == 0
    assert "warning: could not ask ssod where its log ends: title of forbidden" in result.err
    (log.config.parent / "audit.anchor").unlink()
    fake.answers["GET /v1/status"] = status_document(name="m1") | {"servers": None}
    result = ssoctl("audit", "verify", "--config", log.config)
    assert result.err.count("warning: ") == 4


def test_verify_checks_files_of_another_host_against_the_database(fake: FakeSsod, ssoctl: Ssoctl, log: Log) -> None:
    """The order of the files does not matter. They are not compared with the records of this host."""
    serve(fake, log)
    result = ssoctl("audit", "verify", log.file, *log.older, "--server", "m1")
    assert (result.code, result.err) == (0, "")
    assert fake.request_lines() == ["GET /v1/status"]
    assert ssoctl("audit", "verify", *log.older, "--server", "m1").code == 1
    assert "without an anchor" in ssoctl("audit", "verify", *log.older).err
    good, bad = (f"30:{log.heads[number].chain}" for number in (30, 29))
    assert ssoctl("audit", "verify", log.file, "--anchor", good).code == 0
    assert "was rewritten" in ssoctl("audit", "verify", log.file, "--anchor", bad).err
    assert "cannot be checked" in ssoctl("audit", "verify", log.file, "--anchor", f"1:{log.heads[1].chain}").err


def test_verify_only_warns_about_an_incomplete_last_line(fake: FakeSsod, ssoctl: Ssoctl, log: Log) -> None:
    """An incomplete last line causes a warning in the newest file, and an error in an older file."""
    serve(fake, log)
    log.file.write_bytes(log.file.read_bytes() + b'{"sequ')
    result = ssoctl("audit", "verify", "--config", log.config)
    assert result.code == 0
    assert f"warning: {log.file}:11: the beginning of a line" in result.err
    log.older[1].write_bytes(log.older[1].read_bytes() + b'{"sequ')
    assert f"{log.older[1]}:11: this line was not written by ssod" in ssoctl("audit", "verify", "--config", log.config).err


def test_verify_lists_at_most_100_problems(ssoctl: Ssoctl, tmp_path: Path) -> None:
    (tmp_path / "junk").write_bytes(b"junk\n" * 1000)
    result = ssoctl("audit", "verify", tmp_path / "junk")
    assert result.code == 1
    assert result.err.count("this line was not written by ssod") == 100
    assert "  - and 900 more\n" in result.err


@pytest.mark.parametrize("name", ["absent", "broken.gz", "empty.gz"])
def test_verify_and_show_refuse_unreadable_files(ssoctl: Ssoctl, tmp_path: Path, name: str) -> None:
    (tmp_path / "broken.gz").write_bytes(gzip.compress(b"line\n" * 100)[:-20])
    (tmp_path / "empty.gz").write_bytes(b"no gzip")
    for command in ("verify", "show"):
        result = ssoctl("audit", command, tmp_path / name)
        assert result.code == 2
        assert result.err.startswith("ssoctl: cannot read ")


@pytest.mark.parametrize("anchor", ["", "1", "x:" + "0" * 64, "1:" + "0" * 63, "-1:" + "0" * 64])
def test_verify_refuses_a_malformed_anchor(ssoctl: Ssoctl, log: Log, anchor: str) -> None:
    assert ssoctl("audit", "verify", log.file, "--anchor", anchor).code == 2


@pytest.mark.parametrize(
    ("options", "numbers"),
    [
        pytest.param([], range(1, 31), id="all"),
        pytest.param(["--act", "change *"], [10, 20, 30], id="by act"),
        pytest.param(["--caller", "user:*", "--act", "decrypt"], range(1, 31, 2), id="by caller and act"),
        pytest.param(["--subject", "billing/*"], [10, 20, 30], id="by subject"),
        pytest.param(["--since", "2026-11-24"], range(14, 31), id="since a day"),
        pytest.param(["--since", "2026-11-24T10:00+02:00"], range(22, 31), id="since a time of another zone"),
        pytest.param(["--since", "1s"], [], id="since a moment ago"),
    ],
)
def test_show_filters_lines_by_act_caller_subject_and_time(ssoctl: Ssoctl, log: Log, options: list[str], numbers: range) -> None:
    """The oldest lines come first, from all files. With --json, the output consists of the original lines."""
    asked = [*options, "--config", log.config]
    assert [line.split()[-1] for line in ssoctl("audit", "show", *asked).out.splitlines()] == [f"t-{n}" for n in numbers]
    as_json = ssoctl("audit", "show", "--json", *asked).out.splitlines()
    assert [json.loads(line)["sequence"] for line in as_json] == list(numbers)


@pytest.mark.parametrize(
    ("subject", "numbers"),
    [("billing/db", [1, 2, 3]), ("*/db", [1, 2, 3]), ("billing", [5]), ("erp/group:Sales version 2", [6]), ("*version 5:*", [2])],
)
def test_show_finds_all_lines_of_an_entry_by_its_name(ssoctl: Ssoctl, tmp_path: Path, subject: str, numbers: list[int]) -> None:
    recorded = [
        ("change configuration", "billing/db"),
        ("new version", "billing/db version 5: host, password"),
        ("import store", "configuration billing/db"),
        ("new version", "billing/db2 version 1: host"),
        ("new version", "billing version 2"),
        ("new version", "erp/group:Sales version 2 version 3: password"),
    ]
    lines = [AuditLine(number, START, "t", "user:a", *each, "", "allowed") for number, each in enumerate(recorded, 1)]
    (tmp_path / "log").write_bytes(b"".join(encode_audit_line(line, EMPTY_AUDIT_LOG_HEAD.chain)[0] for line in lines))
    out = ssoctl("audit", "show", tmp_path / "log", "--subject", subject, "--json").out
    assert [json.loads(line)["sequence"] for line in out.splitlines()] == numbers


@pytest.mark.parametrize("options", [[], ["--json"]])
def test_show_says_on_standard_error_that_it_reads_only_this_hosts_log(ssoctl: Ssoctl, log: Log, options: list[str]) -> None:
    """Files that the user names may come from any host."""
    local, named = (
        ssoctl("audit", "show", *options, "--config", log.config),
        ssoctl("audit", "show", *options, log.file, *log.older),
    )
    assert "only this host's log; `ssoctl changes` shows" in local.err
    assert (local.code, local.out, named.err) == (0, named.out, "")


@contextmanager
def without_root() -> Iterator[None]:
    """root may read every file, so change to another user for a moment."""
    user = os.geteuid()
    os.seteuid(user or 65534)
    try:
        yield
    finally:
        os.seteuid(user)


@pytest.mark.parametrize("command", ["show", "verify"])
@pytest.mark.parametrize(("forbidden", "mode"), [("ssod.toml", 0), ("log", 0), ("log", 0o111), ("log/audit.log.1", 0)])
def test_user_without_root_is_told_why_the_log_cannot_be_read(ssoctl: Ssoctl, command: str, forbidden: str, mode: int) -> None:
    with TemporaryDirectory() as name:  # other users cannot enter pytest's folders
        root = Path(name)
        (root / "log").mkdir()
        config = Log(root / "log").config.rename(root / "ssod.toml")
        # This also loads the command's modules, which the other user may not be able to read.
        assert ssoctl("audit", command, "--config", config).code == 0
        for path in (root, *root.rglob("*")):
            path.chmod(0o755)
        (root / forbidden).chmod(mode)
        with without_root():
            result = ssoctl("audit", command, "--config", config)
    assert (result.code, result.out) == (3, "")
    assert f"your user may not read {root / forbidden}. " in result.err
    assert "an SSO role is not enough\n  next: run it with sudo" in result.err


def test_show_prints_each_entry_on_one_line(ssoctl: Ssoctl, log: Log) -> None:
    out = ssoctl("audit", "show", log.file, "--act", "change*").out
    told = "2026-11-24T16:00:00.000Z  certificate:job  change configuration  billing/db  allowed  a1a1a1a1  t-30\n"
    assert out == told


def test_show_prints_no_control_characters_from_names(ssoctl: Ssoctl, tmp_path: Path) -> None:
    line = AuditLine(1, START, "t", "user:a", "decrypt", "app\x1b[2J\nuser:b", "", "allowed")
    (tmp_path / "log").write_bytes(encode_audit_line(line, EMPTY_AUDIT_LOG_HEAD.chain)[0])
    out = ssoctl("audit", "show", tmp_path / "log").out
    assert "\x1b" not in out
    assert out.count("\n") == 1


def test_show_refuses_an_invalid_time(ssoctl: Ssoctl, log: Log) -> None:
    assert ssoctl("audit", "show", log.file, "--since", "yesterday").code == 2


@pytest.mark.parametrize("principal", ["job", "cert:job", "certificate:*", "group:root"])
def test_summary_refuses_a_name_that_no_caller_has(ssoctl: Ssoctl, log: Log, principal: str) -> None:
    assert ssoctl("audit", "summary", principal, "--config", log.config).code == 2


def test_summary_counts_the_acts_of_one_caller_and_names_the_missing_periods(ssoctl: Ssoctl, log: Log) -> None:
    def summarize() -> list[str]:
        return ssoctl("audit", "summary", "certificate:JOB", "--config", log.config).out.splitlines()

    assert summarize() == ["2026-11-24T16:00:00Z  change configuration  billing/db  3", "2026-11-24T14:00:00Z  decrypt  app  12"]
    log.older[0].unlink()
    log.file.write_bytes(log.file.read_bytes().partition(b"\n")[2])
    assert summarize()[2:] == [
        "lines are missing before 2026-11-23T21:00:00Z",
        "lines are missing after 2026-11-24T06:00:00Z, and before 2026-11-24T08:00:00Z",
    ]
