"""A setting that needs a restart, in a cluster that a person has changed."""

from __future__ import annotations

from support.cluster import Cluster


def test_restart_keeps_the_bans_and_leaves_postgresql_to_the_cluster(cluster: Cluster) -> None:
    env, (primary, _standby) = cluster.env, cluster.master_and_standby()
    banned, free = cluster.others(primary)[:2]
    env.ssh(primary, f"crm_resource --ban --promoted --resource sso-database-clone --node {banned}")
    env.ssh(primary, f"crm_resource --resource sso-fence-{free} --meta --set-parameter is-managed --parameter-value false")
    try:
        env.run_playbook("site", "-e", "sso_database_max_connections=320")
        assert env.ssh(free, f"crm_resource --resource sso-fence-{free} --meta --get-parameter is-managed").strip() == "false"
        assert cluster.primary(free) == free
        constraints = env.ssh(free, "cibadmin --query --scope constraints")
        assert ("cli-ban" in constraints, "cli-prefer" in constraints) == (True, False)
        unit = env.ssh(primary, 'ps -o unit= "$(head -n 1 /var/lib/postgresql/*/main/postmaster.pid)"').strip()
        assert "pacemaker.service" in env.ssh(primary, f"systemctl show --property Before {unit}")
    finally:
        env.ssh(free, "crm_resource --clear --resource sso-database-clone")
        env.ssh(free, f"crm_resource --resource sso-fence-{free} --meta --delete-parameter is-managed")
    tie = f'<rsc_location id="cli-prefer-sso-database-clone" rsc="sso-database-clone" role="Promoted" node="{free}" score="INFINITY"/>'
    env.ssh(free, f"cibadmin --create --scope constraints --xml-text '{tie}'")  # as `crm_resource --move` leaves it
    try:
        env.run_playbook("site", "-e", "sso_database_max_connections=340")
        assert (cluster.primary(free), env.sql(free, "SHOW max_connections")) == (free, "340")
        assert "cli-prefer" in env.ssh(free, "cibadmin --query --scope constraints")
    finally:
        env.ssh(free, "crm_resource --clear --resource sso-database-clone")
    env.run_playbook("site")
    cluster.wait_until_healthy()


def test_other_port_and_member_on_standby_are_refused_before_any_change(cluster: Cluster) -> None:
    env, (primary, member) = cluster.env, cluster.master_and_standby()
    env.ssh(primary, f"crm_standby --node {member} --update on && crm_resource --ban --resource sso-database-clone --node {member}")
    try:
        refusal = env.run_failing_playbook("site", "-e", "sso_database_port=5433")
    finally:
        env.ssh(primary, f"crm_standby --node {member} --delete && crm_resource --clear --resource sso-database-clone")
    assert f"PostgreSQL is banned from {member}" in refusal.text
    assert ("set it to 5432" in refusal.text, f"{member} is on standby" in refusal.text, refusal.changed) == (True, True, 0)
    cluster.wait_until_healthy()
