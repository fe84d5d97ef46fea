"""A host that no longer uses certbot's files does not install them again."""

from __future__ import annotations

import pytest
from support.certbot import renew
from support.environment import Environment

pytestmark = [pytest.mark.order(1), pytest.mark.incremental]


def units(env: Environment) -> dict[str, int]:
    """How many units and timers each host has for renewals."""
    listing = "systemctl list-units --no-legend 'holdfast-*'; find /etc/systemd/system -name 'holdfast-certificate-*'"
    return {host: len(env.ssh(host, listing).splitlines()) for host in env.variables}


def test_timer_is_removed_with_its_server_and_comes_back_with_it(env: Environment) -> None:
    env.run_playbook("remove_server", "-e", "sso_removed_server=m2", "-e", "sso_rotate=no")
    assert [host for host, count in units(env).items() if not count] == ["m2"]
    renew(env, "m2", "--new-key")  # the old key is revoked
    for limit in ("all", "m2"):
        refusal = env.run_failing_playbook("site", "--limit", limit)
        assert ("m2 was removed from the environment" in refusal.text, refusal.changed) == (True, 0)
    env.run_playbook("site", "--check", "-e", "sso_returning_server=m2")
    env.run_playbook("add_server", "-e", "sso_new_server=m2")
    assert all(units(env).values())


def test_timers_are_removed_with_the_change_to_holdfasts_ca(env: Environment) -> None:
    """These are the commands of docs/operations/certificates.md."""
    options = ["-e", "sso_certificate_source=environment_ca", "-e", "sso_ca_key_is_lost=true"]
    env.run_playbook("rotate_ca", *options, "-e", "sso_ca_rotate=now")
    env.run_playbook("rotate_ca", *options, "-e", "sso_ca_drop=true")
    assert units(env) == dict.fromkeys(env.variables, 0)
    env.wait_until_healthy()
