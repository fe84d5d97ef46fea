"""A standby can start after somebody has lowered its settings."""

from __future__ import annotations

import importlib.util
from importlib.machinery import SourceFileLoader
from pathlib import Path
from typing import Any

import pytest
import yaml

ROLES = Path(__file__).parents[4] / "roles"
TOOL = ROLES / "database_cluster/files/sso-database-settings"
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
max_connections) echo "$CONNECTIONS" ;;
max_prepared_transactions) echo 0 ;;
min_wal_size) echo 80 ;;
*_size) echo 1024 ;;
*) echo 64 ;;
esac
"""


@pytest.fixture
def member(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Any:
    """A member whose primary had 300 connections. It still has the value 700 from an earlier start."""
    loader = SourceFileLoader("sso_database_settings", str(TOOL))
    spec = importlib.util.spec_from_loader(loader.name, loader)
    assert spec is not None
    module = importlib.util.module_from_spec(spec)
    loader.exec_module(module)
    for name, text in {"pg_controldata": CONTROLDATA, "postgres": POSTGRES}.items():
        (tmp_path / name).write_text(text)
        (tmp_path / name).chmod(0o755)
    (tmp_path / "conf.d").mkdir()
    (tmp_path / "conf.d/sso-database-needed.conf").write_text("max_connections = 700\n")
    monkeypatch.setenv("LC_ALL", "de_DE.UTF-8")
    return module.Member(dict.fromkeys(("binaries", "configuration", "data"), str(tmp_path)))


@pytest.mark.parametrize(("connections", "kept"), [("100", ["max_connections = 300"]), ("300", []), ("500", [])])
def test_standby_starts_with_the_primarys_settings(member: Any, monkeypatch: pytest.MonkeyPatch, connections: str, kept: list[str]) -> None:
    """PostgreSQL refuses to start with less. If the configured value is high enough, no other value is stored."""
    monkeypatch.setenv("CONNECTIONS", connections)
    member.keep()
    lines = member.kept.read_text().splitlines() if member.kept.exists() else []
    assert [line for line in lines if not line.startswith("#")] == kept


def test_missing_settings_ignore_values_from_an_earlier_start(member: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    """Only the values that people have configured count."""
    monkeypatch.setenv("CONNECTIONS", "100")
    assert member.missing() == {"max_connections": 300} and not member.kept.exists()


def test_wal_size_limits_are_at_least_two_segments(member: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    """A host whose PostgreSQL was created with shorter segments has lower limits."""
    monkeypatch.setenv("CONNECTIONS", "300")
    member.keep()
    assert member.limits.read_text().splitlines()[1:] == ["min_wal_size = 128MB"]


def test_database_roles_share_no_variable_names() -> None:
    """Otherwise one variable would override the other."""
    one, other = (yaml.safe_load((ROLES / name / "vars/main.yml").read_text()) for name in ("database", "database_cluster"))
    assert set(one) & set(other) == set()
