"""The commands for snapshots and dumps refuse a wrong file before they open a key or change something."""

from __future__ import annotations

import os
from pathlib import Path

import pytest
from snapshot_files import FakeDisk
from ssoctl_harness import Ssoctl

from ssod.cli.common.errors import UsageError
from ssod.cli.common.files import read_file_or_stdin, write_private_file

CONFIG = """
[server]
name = "m1"
address = "m1:7443"
state_directory = "{state}"
[database]
url = "{url}"
[access]
sso_administrators = ["group:admins"]
"""


@pytest.mark.parametrize(
    ("command", "message"),
    [
        ("snapshot unpack missing --output new", "there is no file missing"),
        ("snapshot unpack file --output file", "file exists"),
        ("snapshot unpack file --output new --identity-file file --passphrase-file file", "one of the three"),
        ("snapshot key --output missing/key", "cannot write into missing"),
        ("database dump --config postgresql.toml --output new", "is in PostgreSQL"),
        ("database dump --config sqlite.toml --output .", "is a directory"),
        ("database dump --database sqlite:///file --output .", "is a directory"),
        ("database dump --database sqlite:///missing --output new", "there is no file missing"),
        ("database dump --database mysql:///sso --output new", "not a database URL"),
        ("database dump --database postgresql+psycopg:///sso?host=/missing&password=x --output new", "holds a password"),
        ("database restore missing --config sqlite.toml", "there is no file missing"),
        ("database restore file --config postgresql.toml", "does not belong to this user"),
        ("database restore file --config sqlite.toml --replace file", "file exists"),
    ],
)
def test_wrong_file_is_refused(ssoctl: Ssoctl, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, command: str, message: str) -> None:
    monkeypatch.chdir(tmp_path)
    Path("file").write_text("content")
    Path("sqlite.toml").write_text(CONFIG.format(state=tmp_path, url=f"sqlite:///{tmp_path}/sso.db"))
    postgresql = f"postgresql+psycopg://ssod@/sso?host={tmp_path}&sslmode=verify-full"
    Path("postgresql.toml").write_text(CONFIG.format(state=tmp_path / "missing", url=postgresql))
    before = sorted(os.listdir())
    result = ssoctl(*command.split())
    assert (result.code, message in result.err) == (2, True), result.err
    assert (sorted(os.listdir()), Path("file").read_text()) == (before, "content")


def test_private_file_is_on_the_disk_when_it_is_written(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    disk = FakeDisk(tmp_path, monkeypatch)
    write_private_file(tmp_path / "file", b"content")
    assert disk.survives_power_cut(tmp_path / "file")


def test_input_file_may_be_exactly_as_large_as_its_limit(tmp_path: Path) -> None:
    (file := tmp_path / "file").write_bytes(b"12345")
    assert read_file_or_stdin(file, "the file", limit=5) == b"12345"
    with pytest.raises(UsageError, match="more than 4 bytes"):
        read_file_or_stdin(file, "the file", limit=4)
