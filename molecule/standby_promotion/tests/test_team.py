"""Holdfast is one part of a team's Ansible."""

from __future__ import annotations

import pytest
from support.environment import Environment
from support.hosts import PROJECT
from support.team import run_refused_site_without

pytestmark = pytest.mark.order(-1)


def test_other_tag_runs_only_the_teams_own_play(env: Environment) -> None:
    run = env.run_playbook(PROJECT / "molecule" / "shared" / "team.yml", "--tags", "web")
    assert [host for host in env.servers if f"the team's play runs on {host}" in run.output] == env.servers
    assert run.changes == []


def test_ssh_aliases_do_not_become_addresses(env: Environment) -> None:
    def checksums() -> list[str]:
        servers = [env.ssh(host, "sha256sum /etc/ssod/ssod.toml /etc/ssod/tls/server.pem") for host in env.servers]
        return [*servers, env.ssh("db1", "sha256sum /etc/postgresql/tls/server.pem")]

    before = checksums()
    run = run_refused_site_without(env, "sso_address", "sso_database_host")
    refusal = run.text.partition("fatal:")[2]
    assert "sso_address" in refusal
    assert "sso_database_host" in refusal
    assert (run.changes, checksums()) == ([], before)
