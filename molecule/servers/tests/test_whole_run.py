"""What the probes saw on the servers that stay, while others joined and left and all certificates changed."""

from __future__ import annotations

import pytest
from support.environment import Environment
from support.probes import Recording, acknowledged_lost
from support.report import Report


@pytest.mark.order(2)
def test_no_request_failed_and_no_value_is_lost(env: Environment, steady: Recording, report: Report) -> None:
    requests = steady.read()
    report.figures["decrypts"] = requests.count("decrypt")
    report.seconds("longest_pause_of_encryption", max(requests.longest_pause(host, steady.began) for host in requests.lines))
    assert requests.failed("decrypt") == []
    assert requests.failed("encrypt") == []
    assert acknowledged_lost(env, requests, "s1") == 0
