"""With --dry-run, a command sends no request that changes something."""

from __future__ import annotations

import pytest
from fake_ssod import FakeSsod
from ssoctl_harness import Ssoctl
from ssoctl_samples import APPLICATION, MAPPING

from ssod.client import history


@pytest.mark.parametrize(
    "command",
    [
        "application enable billing",
        "application disable billing",
        "application users billing --add user:new",
        "application undelete billing",
        "application rollback billing --to 30m",
        "application delete billing",
        "config put billing db --set host=h",
        "config delete billing db",
        "config rollback billing db",
        "config undelete billing db",
        "config destroy billing db --version 1",
        "mapping put billing user:ann --external-id ann",
        "mapping enable billing user:ann",
        "mapping disable billing user:ann",
        "mapping delete billing user:ann",
    ],
)
def test_command_sends_only_a_dry_run(fake: FakeSsod, ssoctl: Ssoctl, command: str) -> None:
    fake.answers |= {"GET /v1/applications/billing": APPLICATION, "GET /v1/applications/billing/mappings/user%3Aann": MAPPING}
    ssoctl(*command.split(), "--dry-run")
    (change,) = (request for request in fake.requests if request.method != "GET")
    assert change.path.endswith("?dry_run=true")


@pytest.mark.parametrize("dry_run", [True, False])
def test_python_client_passes_a_dry_run_on_and_repeats_no_real_change(dry_run: bool) -> None:
    requests = [
        history.rollback("billing", "config", "db", 1, None, dry_run=dry_run),
        history.undelete("billing", "config", "db", dry_run=dry_run),
        history.destroy("billing", "config", "db", [1], dry_run=dry_run),
        history.restore_application("billing", None, None, dry_run=dry_run),
    ]
    assert {(each.target.endswith("?dry_run=true"), each.repeatable) for each in requests} == {(dry_run, dry_run)}
