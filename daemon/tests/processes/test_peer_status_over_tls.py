"""An administrator reads the state of all servers from a single one, which asks the others over TLS."""

from __future__ import annotations

import signal
from collections.abc import Callable

from servers import Fleet


def test_one_server_reports_the_state_of_all(shared_fleet: Callable[..., Fleet]) -> None:
    fleet = shared_fleet("m1", "s1", "s2")
    m1, s1, s2 = fleet.servers
    s2.stop(signal.SIGKILL)
    own, other, dead = m1.ok("POST", "/v1/look", {"selftest": True})["servers"]
    for server, found in ((m1, own), (s1, other)):
        status = server.status()
        assert (found["name"], found["proved"], found["problem"]) == (server.name, True, "")
        assert {name: found[name] for name in ("state", "epoch", "key_id", "mastership", "sentence")} == {
            name: status[name] for name in ("state", "epoch", "key_id", "mastership", "sentence")
        }
    assert (dead["name"], dead["answers"], dead["proved"]) == ("s2", False, None)
    assert "cannot be reached" in dead["problem"]
