"""The file of a SQLite database is deleted while ssod runs."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

import pytest
from servers import Fleet
from waiting import wait_for


@pytest.mark.slow
def test_health_and_status_say_detached_while_master_cannot_confirm(fleet: Callable[..., Fleet], tmp_path: Path) -> None:
    """Both fields must say so: monitoring checks `state`, and people read `sentence`."""
    m1 = fleet("m1").servers[0]
    away = (tmp_path / "sso.db").rename(tmp_path / "away")
    wait_for(lambda: not m1.status()["can_encrypt"], "the master's confirmation has expired")
    for shown in (m1.ok("GET", "/v1/health"), m1.status()):
        assert shown["state"] == "detached"
        assert shown["sentence"].startswith("detached: ")
    assert not (tmp_path / "sso.db").exists()
    away.rename(tmp_path / "sso.db")
    wait_for(lambda: m1.ok("GET", "/v1/health")["state"] == "attached", "the master is attached again, without a restart")
