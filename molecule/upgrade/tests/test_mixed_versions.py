"""Upgrades all servers but s1, which keeps the previous release. Each version must use what the other has written."""

from __future__ import annotations

import pytest
from support.environment import Environment
from support.releases import Release
from support.waiting import wait_for

pytestmark = [pytest.mark.incremental, pytest.mark.usefixtures("_start_from_the_previous_release")]
APPLICATION = "/v1/applications/shared"
RESTORED, DUMP = f"{APPLICATION}/config/restored", "/var/tmp/sso.dump"
BOTH_WAYS = pytest.mark.parametrize(("writer", "reader"), [("m1", "s1"), ("s1", "m1")])


def password(env: Environment, host: str, path: str) -> str | None:
    status, answer = env.request(host, "GET", f"{path}?reveal=true")
    return None if status == 404 else answer["properties"]["password"]


@pytest.mark.parametrize("options", [(), ("--check",)])
def test_release_before_the_previous_one_is_refused(env: Environment, options: tuple[str, ...]) -> None:
    """Only the name of the build is old. It is a link to the real build, so the running ssod does not notice."""
    real, alias = env.ssh("s1", "readlink /opt/ssod/current").strip(), "/opt/ssod/0.4.0+000000000000-py3.13"
    env.ssh("s1", f"ln -s {real} {alias} && ln -sfn {alias} /opt/ssod/current")
    try:
        run = env.run_failing_playbook("site", *options)
    finally:
        env.ssh("s1", f"ln -sfn {real} /opt/ssod/current && rm {alias}")
    assert [text for text in ("s1 has ssod 0.4.0", "commit c5a46b8d") if text not in run.text] == []
    assert run.changed == 0


def test_previous_release_reports_a_restore(env: Environment) -> None:
    env.api("m1", "PUT", APPLICATION, {"enabled": True, "users": ["user:root"], "fields": [{"name": "password", "masked": True}]})
    env.api("m1", "PUT", RESTORED, {"properties": {"password": "of the dump"}})
    env.ssh("m1", f"runuser -u postgres -- pg_dump --format=custom --file={DUMP} sso")
    env.api("m1", "PUT", RESTORED, {"properties": {"password": "lost"}})
    env.api("m1", "PUT", f"{RESTORED}-later", {"properties": {"password": "lost too"}})
    wait_for(lambda: all(env.status(host)["local_copy"]["configurations"] == 2 for host in ("m1", "m2")), "the copies have the values")
    env.sql("m1", "ALTER ROLE ssod NOLOGIN; SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'ssod'")
    env.ssh("m1", f"runuser -u postgres -- pg_restore --clean --if-exists --single-transaction --dbname=sso {DUMP} && rm {DUMP}")
    env.sql("m1", "ALTER ROLE ssod LOGIN")
    wait_for(lambda: all(env.status(host)["local_copy"]["newer_rows"] == 2 for host in ("m1", "m2")), "the standbys have noticed it")
    assert "DATABASE HAS LOST" in env.ssh("m1", "ssoctl status")


def test_upgrade_works_before_the_decision_and_keeps_the_lost_values(env: Environment, previous: Release) -> None:
    env.run_playbook("site", "--limit", "m1,m2")
    assert env.server("s1")["version"] == previous.version != env.server("m1")["version"]
    wait_for(lambda: all(env.status(host)["held"] == ["shared"] for host in ("m1", "m2")), "the application is held")
    assert password(env, "m2", RESTORED) == "lost"
    env.ssh(env.master(), "ssoctl database repair --newer-rows restore")
    wait_for(lambda: [password(env, "s1", each) for each in (RESTORED, f"{RESTORED}-later")] == ["lost", "lost too"], "the old server has them")
    env.wait_until_healthy()


@BOTH_WAYS
def test_other_version_follows_a_write_a_deletion_and_an_undelete(env: Environment, writer: str, reader: str) -> None:
    path = f"{APPLICATION}/config/{writer}"
    env.api(writer, "PUT", path, {"properties": {"password": "first"}, "expires": {"password": "2100-01-01"}})
    wait_for(lambda: password(env, reader, path) == "first", f"{reader} serves the value")
    env.api(writer, "DELETE", path)
    wait_for(lambda: password(env, reader, path) is None, f"{reader} has seen the deletion")
    env.api(writer, "POST", f"{path}/undelete", {})
    wait_for(lambda: password(env, reader, path) == "first", f"{reader} serves the value again")
    assert env.api(reader, "GET", path)["expires"] == {"password": "2100-01-01T00:00:00Z"}


@BOTH_WAYS
def test_other_version_activates_a_pending_value(env: Environment, writer: str, reader: str) -> None:
    path = f"{APPLICATION}/config/{writer}"
    env.ssh(writer, f"ssoctl config stage shared {writer} --generate password")
    env.ssh(reader, f"ssoctl config activate shared {writer}")
    wait_for(lambda: password(env, writer, path) == password(env, reader, path) != "first", "both serve the new value")
    versions = env.api(writer, "GET", f"{path}/history")["versions"]
    assert (versions[0]["state"], versions[-1]["state"], versions[-1]["written"]["server"]) == ("current", "kept", writer)


def test_drill_on_the_old_server_uses_a_temporary_ssod_and_leaves_the_running_one_alone(env: Environment, previous: Release) -> None:
    env.ssh("m1", "ssoctl snapshot create")
    drill = env.run_playbook("drill", "-e", "sso_drill_host=s1", "-vvv")
    assert [text for text in ("GREEN", "/modules/_ssod_install.py") if text not in drill.output] == []
    assert env.server("s1")["version"] == previous.version


def test_old_plain_server_is_promoted_from_the_backup(env: Environment, previous: Release) -> None:
    before = password(env, "s1", f"{APPLICATION}/config/s1")
    for host in ("m2", "m1"):
        env.ssh(host, "systemctl stop ssod")
    env.run_playbook("promote_master", "-e", "sso_new_master=s1")
    assert (env.server("s1")["version"], password(env, "s1", f"{APPLICATION}/config/s1")) == (previous.version, before)
    for host in ("m1", "m2"):
        env.ssh(host, "systemctl start ssod")
    env.wait_until_healthy()
    env.run_playbook("promote_master", "-e", "sso_new_master=m1")
    env.run_playbook("site")
    assert env.server("s1")["may_become_master"] is False
