"""A standby can start after somebody has lowered its settings."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml
from sso_database.postgres import Postgres
from sso_database.settings import find_missing, keep_needed

ROLES = Path(__file__).parents[4] / "roles"
# Fakes of PostgreSQL's programs. They print German text on a host with a German locale.
CONTROLDATA = """#!/bin/sh
[ "$LC_ALL" = C ] || { echo 'Einstellung von max_connections: 300'; exit; }
cat <<'END'
wal_level setting:                    replica
max_connections setting:              300
max_worker_processes setting:         8
max_wal_senders setting:              10
max_prepared_xacts setting:           0
max_locks_per_xact setting:           64
Bytes per WAL segment:                67108864
END
"""
POSTGRES = """#!/bin/sh
case $4 in
max_connections) cat "$2/connections" ;;
max_prepared_transactions) echo 0 ;;
min_wal_size) echo 80 ;;
*_size) echo 1024 ;;
*) echo 64 ;;
esac
"""


@pytest.fixture
def member(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Postgres:
    """A member whose primary had 300 connections. It still has the value 700 from an earlier start."""
    for name, text in {"pg_controldata": CONTROLDATA, "postgres": POSTGRES}.items():
        (tmp_path / name).write_text(text)
        (tmp_path / name).chmod(0o755)
    (tmp_path / "conf.d").mkdir()
    (tmp_path / "conf.d/sso-database-needed.conf").write_text("max_connections = 700\n")
    monkeypatch.setenv("LC_ALL", "de_DE.UTF-8")
    return Postgres(tmp_path, tmp_path, tmp_path, 5432)


@pytest.mark.parametrize(("connections", "kept"), [("100", ["max_connections = 300"]), ("300", []), ("500", [])])
def test_standby_starts_with_the_primarys_settings(member: Postgres, connections: str, kept: list[str]) -> None:
    """PostgreSQL refuses to start with less. If the configured value is high enough, no other value is stored."""
    (member.configuration / "connections").write_text(connections)
    keep_needed(member)
    lines = member.settings_file("needed").read_text().splitlines() if member.settings_file("needed").exists() else []
    assert [line for line in lines if not line.startswith("#")] == kept


def test_missing_settings_ignore_values_from_an_earlier_start(member: Postgres) -> None:
    """Only the values that people have configured count."""
    (member.configuration / "connections").write_text("100")
    assert find_missing(member) == {"max_connections": 300} and not member.settings_file("needed").exists()


def test_wal_size_limits_are_at_least_two_segments(member: Postgres) -> None:
    """A host whose PostgreSQL was created with shorter segments has lower limits."""
    (member.configuration / "connections").write_text("300")
    keep_needed(member)
    assert member.settings_file("wal").read_text().splitlines()[1:] == ["min_wal_size = 128MB"]


def test_database_roles_share_no_variable_names() -> None:
    """Otherwise one variable would override the other."""
    one, other = (yaml.safe_load((ROLES / name / "vars/main.yml").read_text()) for name in ("database", "database_cluster"))
    assert set(one) & set(other) == set()
