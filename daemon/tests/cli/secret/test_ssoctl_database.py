"""`ssoctl database migrate` updates a real SQLite file to the current schema, and reports whether it changed anything."""

from __future__ import annotations

import sqlite3
from pathlib import Path

import pytest
from ssoctl_harness import Ssoctl
from ssoctl_samples import VALID_CONFIG


@pytest.fixture
def file(tmp_path: Path) -> Path:
    path = tmp_path / "ssod.toml"
    path.write_text(VALID_CONFIG.format(database=str(tmp_path / "sso.db").lstrip("/")))
    return path


def last_word(text: str) -> str:
    return text.rsplit(maxsplit=1)[-1].strip()


def test_migrate_changes_the_schema_only_once(ssoctl: Ssoctl, file: Path) -> None:
    words = []
    for option in (["--check"], [], [], ["--check"]):
        result = ssoctl("database", "migrate", "--config", file, *option)
        assert result.code == 0, result.err
        words.append(last_word(result.out))
    assert words == ["changed", "changed", "unchanged", "unchanged"]


def test_migrate_check_does_not_change_the_database(ssoctl: Ssoctl, file: Path) -> None:
    for _ in range(2):
        assert last_word(ssoctl("database", "migrate", "--config", file, "--check").out) == "changed"


def test_migrate_refuses_an_invalid_configuration(ssoctl: Ssoctl, file: Path) -> None:
    file.write_text("")
    assert ssoctl("database", "migrate", "--config", file).code == 2


def test_migrate_exits_with_code_5_if_the_database_cannot_be_opened(ssoctl: Ssoctl, file: Path) -> None:
    file.write_text(VALID_CONFIG.format(database="absent/sso.db"))
    result = ssoctl("database", "migrate", "--config", file)
    assert result.code == 5
    assert result.err.startswith("ssoctl: the SSO database cannot be used: unable to open database file")
    assert result.out == ""


@pytest.mark.parametrize(
    ("content", "reason"),
    [
        (None, "cannot be read: No such file"),
        ("Zoë".encode("latin-1"), "save the file as UTF-8"),
        (b"canary\n# of the database\n", "exactly one line"),
        (b"", "exactly one line"),
    ],
)
def test_migrate_refuses_an_invalid_password_file(
    ssoctl: Ssoctl, file: Path, tmp_path: Path, content: bytes | None, reason: str
) -> None:
    password = tmp_path / "password"
    if content is not None:
        password.write_bytes(content)
    file.write_text(file.read_text().replace("[access]", f'password_file = "{password}"\n[access]'))
    result = ssoctl("database", "migrate", "--config", file)
    assert result.code == 2
    assert f"database.password_file: {password}" in result.err
    assert reason in result.err
    assert "canary" not in result.err


def test_migrate_refuses_an_invalid_url_without_quoting_it(ssoctl: Ssoctl, file: Path) -> None:
    url = "postgresql+psycopg://u@h:canary-port/x?sslmode=verify-full"
    file.write_text(VALID_CONFIG.replace("sqlite:////{database}", url))
    result = ssoctl("database", "migrate", "--config", file)
    assert result.code == 2
    assert "canary" not in result.err


def set_future_schema(path: Path, oldest: str) -> None:
    """Change the database as a later version would. `oldest` is the oldest schema whose ssod can still use it."""
    connection = sqlite3.connect(path)
    connection.execute("UPDATE alembic_version SET version_num = '9999'")
    connection.execute("UPDATE tolerance SET oldest = ?, version = '99.1'", (oldest,))
    connection.commit()
    connection.close()


def test_migrate_keeps_the_schema_of_a_later_version(ssoctl: Ssoctl, file: Path, tmp_path: Path) -> None:
    """The command succeeds if the schema still supports this version. Otherwise it fails. With --check, the result is the same."""
    ssoctl("database", "migrate", "--config", file)
    for option in (["--check"], []):
        set_future_schema(tmp_path / "sso.db", "0002")
        result = ssoctl("database", "migrate", "--config", file, *option)
        assert (result.code, last_word(result.out)) == (0, "unchanged")
        set_future_schema(tmp_path / "sso.db", "9999")
        result = ssoctl("database", "migrate", "--config", file, *option)
        assert result.code == 1
        assert "by ssod 99.1" in result.err
        assert "install ssod 99.1" in result.err


def test_copy_refuses_a_missing_dump_and_an_sqlite_target(ssoctl: Ssoctl, tmp_path: Path) -> None:
    missing = ssoctl("database", "copy", tmp_path / "absent", "--database", "postgresql+psycopg://ssod@/sso")
    assert (missing.code, "there is no file" in missing.err) == (2, True)
    sqlite = ssoctl("database", "copy", tmp_path / "absent", "--database", f"sqlite:///{tmp_path}/new")
    assert (sqlite.code, "name a new PostgreSQL database" in sqlite.err) == (2, True)


def test_copy_refuses_a_file_that_is_not_sqlite(ssoctl: Ssoctl, tmp_path: Path) -> None:
    dump = tmp_path / "dump"
    dump.write_bytes(b"PGDMP" * 1000)
    result = ssoctl("database", "copy", dump, "--database", "postgresql+psycopg://ssod@/sso")
    assert (result.code, "file is not a database" in result.err) == (1, True)
