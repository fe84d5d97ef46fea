"""A module of the role server connects only if the survey shows work. One change makes all later modules connect, so each drift is alone."""

from __future__ import annotations

import pytest
from support.environment import Environment

HOST = "all1"
PSQL = "cd / && runuser -u postgres -- psql --no-psqlrc --set ON_ERROR_STOP=1 --tuples-only --no-align sso --command"
# For each module: the damage, and a command that shows it.
DRIFTS = {
    "_ssod_install": ("chmod 0777 /etc/ssod/tls", "stat --format %a /etc/ssod/tls"),
    "_ssod_config": ("echo '# by hand' >>/etc/logrotate.d/ssod", "cat /etc/logrotate.d/ssod"),
    "_ssod_service": ("systemctl disable ssod", "systemctl show --property UnitFileState ssod"),
    "_ssod_cleanup": ("mkdir /opt/ssod/0.0.1 /opt/ssod/0.0.2", "test $(ls -d /opt/ssod/[0-9]* | wc -l) -le 2; echo $?"),
}


@pytest.mark.parametrize("module", DRIFTS)
def test_drift_is_repaired(module: str, env: Environment) -> None:
    damage, show = DRIFTS[module]
    before = env.ssh(HOST, show)
    env.ssh(HOST, damage)
    assert env.ssh(HOST, show) != before
    env.run_playbook("site")
    assert env.ssh(HOST, show) == before


def test_deleted_sealing_key_comes_back_and_the_only_server_keeps_its_keyring(env: Environment) -> None:
    show = "systemd-creds decrypt /etc/ssod/sealing-key.cred - | sha256sum"
    before = env.ssh(HOST, show)
    env.ssh(HOST, "rm /etc/ssod/sealing-key.cred")
    env.run_playbook("site")
    assert env.ssh(HOST, show) == before
    env.wait_until_healthy()


def test_old_schema_is_noticed(env: Environment) -> None:
    """Only the number goes back, so only check mode can run. The scenario upgrade migrates."""
    revision = env.ssh(HOST, f"{PSQL} 'SELECT version_num FROM alembic_version'").strip()
    env.ssh(HOST, f"""{PSQL} "UPDATE alembic_version SET version_num = '0015'" """)
    try:
        assert f"holdfast.sso.server : Migrate the SSO database on {HOST}" in env.run_playbook("site", "--check").changes
    finally:
        env.ssh(HOST, f"""{PSQL} "UPDATE alembic_version SET version_num = '{revision}'" """)
