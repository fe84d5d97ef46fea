"""The interval at which a server asks its master can be changed without a restart."""

from __future__ import annotations

import signal
from collections.abc import Callable
from datetime import datetime

import pytest
from servers import Fleet
from waiting import wait_for

pytestmark = pytest.mark.slow


def test_a_reload_applies_another_refresh_interval(fleet: Callable[..., Fleet]) -> None:
    """The server reports at the same interval, and stays attached."""
    m1, s1 = fleet("m1", "s1").servers

    def reported() -> datetime | None:
        servers = {server["name"]: server for server in m1.ok("GET", "/v1/status")["servers"]}
        last_seen = servers["s1"]["last_seen"]
        return datetime.fromisoformat(last_seen) if last_seen else None

    s1.config.write_text(s1.config.read_text().replace("refresh_interval = 60", "refresh_interval = 1"))
    s1.send(signal.SIGHUP)
    wait_for(lambda: "event='reloaded'" in s1.log.read_text(), "the reload is done")
    for _ in range(3):
        before = wait_for(reported, "s1 has reported")
        wait_for(lambda before=before: reported() > before, "the next report", 20)  # less than the old interval
        assert s1.status()["can_encrypt"]
    log = s1.log.read_text()
    assert "detached" not in log[log.index("attached to master") :]
