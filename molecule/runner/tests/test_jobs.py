"""The life of an environment in jobs of ansible-runner. They have no volume, and get the encrypted admin key with the project."""

from __future__ import annotations

import base64
import json
import shlex
import sys
from pathlib import Path

import pyrage
import pytest
from ansible.parsing.vault import VaultLib, VaultSecret
from support import admin_key
from support.environment import Environment
from support.jobs import Jobs
from support.leaks import encodings
from support.report import Report

pytestmark = pytest.mark.incremental
WAIT = {"name": "Wait to be killed", "hosts": "localhost", "gather_facts": False, "tasks": [{"ansible.builtin.wait_for": {"path": "/never", "timeout": 900}}]}


def test_a_job_cannot_write_to_its_project_and_gets_no_package(jobs: Jobs) -> None:
    """The other tests depend on this."""
    commands = [f"touch {jobs.collection}/new", f"{sys.executable} -m pip download --dest /tmp setuptools"]
    tasks = [{"ansible.builtin.command": "{{ item }}", "loop": commands}]
    jobs.write("limits.yml", [{"hosts": "localhost", "gather_facts": False, "tasks": tasks}])
    printed = jobs.run("limits", succeeds=False).text
    assert "Read-only file system" in printed and "No matching distribution" in printed


def test_first_site_is_refused_in_a_job(env: Environment, jobs: Jobs) -> None:
    run = jobs.run("site", succeeds=False)
    assert ("this job of ansible-runner would write the admin key of a new environment" in run.text, run.changed) == (True, 0)
    assert [env.ssh(host, "ls -d /opt/ssod /etc/ssod /etc/postgresql/tls 2>/dev/null", check=False) for host in env.servers] == ["", ""]


def test_first_site_on_a_workstation_puts_only_the_encrypted_key_into_the_project(env: Environment, jobs: Jobs, report: Report) -> None:
    run = jobs.run_on_workstation("site")
    report.seconds("site", run.seconds)
    assert f"THE ADMIN KEY WAS MADE: {jobs.key_file}" in run.text
    assert list(jobs.key_file.parent.iterdir()) == [jobs.key_file]
    assert jobs.key_file.read_text().startswith("$ANSIBLE_VAULT;")
    env.wait_until_healthy()


def test_job_without_the_key_makes_no_second_ca(jobs: Jobs) -> None:
    run = jobs.run("site", "-e", f"sso_admin_key_file={jobs.project}/missing.key", succeeds=False)
    assert ("these servers belong to an environment, and this control node lacks its admin key" in run.text, run.changed) == (True, 0)


def test_job_without_the_vault_password_is_refused(jobs: Jobs) -> None:
    assert "this run has no vault password" in jobs.run("site", "--check", succeeds=False, has_vault=False).text


@pytest.mark.parametrize(("playbook", "lost"), [("change_passphrase", "a new admin key"), ("backup_environment", "the dump to")])
def test_job_refuses_to_write_what_it_would_lose(jobs: Jobs, playbook: str, lost: str) -> None:
    run = jobs.run(playbook, succeeds=False)
    assert (f"this job of ansible-runner would write {lost}" in run.text, run.changed) == (True, 0)


def test_lock_refuses_a_rotation_but_no_promotion(env: Environment, jobs: Jobs, report: Report) -> None:
    """The job with the lock has run all of site.yml. The next test shows that the lock ends when this job is killed."""
    jobs.write("long_site.yml", [{"import_playbook": "holdfast.sso.site"}, WAIT])
    key = env.server("m1")["key_id"]
    with jobs.start("long_site") as holder:
        holder.wait_for_output(WAIT["name"])
        assert "changed: [" not in holder.output
        refusal = jobs.run("rotate_secret", succeeds=False)
        assert f"long_site.yml (job {holder.log.parent.name} of ansible-runner" in refusal.text
        assert (refusal.changed, env.server("m1")["key_id"]) == (0, key)
        assert jobs.run("site", "--check").changed == 0
        jobs.run("status")
        report.seconds("promote_master", jobs.run("promote_master", "-e", "sso_new_master=m2").seconds)
        holder.require_running()
    assert env.master_and_standby() == ("m2", "m1")


def test_rotation_works_after_the_job_with_the_lock_was_killed(env: Environment, jobs: Jobs, report: Report) -> None:
    key = env.server("m1")["key_id"]
    report.seconds("rotate_secret", jobs.run("rotate_secret").seconds)
    env.wait_until_healthy()
    assert env.server("m1")["key_id"] != key
    for host in env.servers:
        assert f"-{env.server('m1')['key_id'][:8]}-" in json.loads(env.ssh(host, f"cat {admin_key.DIRECTORY}/backup"))["name"]


def test_job_removes_a_dead_client_that_another_job_has_set_up(env: Environment, jobs: Jobs) -> None:
    jobs.write("with_c1.yml", {"sso_clients": {"hosts": {"c1": {}}}})
    with_client = f"--inventory={jobs.project}/with_c1.yml"
    jobs.run("site", with_client, "--limit", "c1")
    env.power("off", "c1")
    try:
        assert "c1 does not answer" in jobs.run("remove_client", with_client, "-e", "sso_removed_client=c1").text
    finally:
        env.power("on", "c1")
    assert "has been revoked" in env.host("c1").run("ssoctl config get billing db").stderr


def test_server_with_another_python_is_added_with_the_archive_that_the_refusal_asks_for(env: Environment, jobs: Jobs, report: Report) -> None:
    jobs.write("with_s1.yml", {"sso_servers": {"hosts": {"s1": {}}}})
    jobs.inventories.append(jobs.project / "with_s1.yml")
    refusal = jobs.run("add_server", "-e", "sso_new_server=s1", succeeds=False)
    assert "a host has Python 3.11 x86_64" in refusal.text
    jobs.make_archive(*shlex.split(refusal.output.partition("python3.15 roles/server/files/wheelhouse ")[2].splitlines()[0]))
    report.seconds("add_server", jobs.run("add_server", "-e", "sso_new_server=s1").seconds)
    env.wait_until_healthy(["m1", "m2", "s1"])


def test_drill_opens_a_snapshot(jobs: Jobs, report: Report) -> None:
    run = jobs.run("drill")
    report.seconds("drill", run.seconds)
    assert "GREEN" in run.text


def test_drill_opens_a_dump_that_a_job_has_written_to_a_volume(jobs: Jobs) -> None:
    on_volume = ("-e", f"sso_backup_dir={jobs.volume}/backup")
    jobs.run("backup_environment", *on_volume, has_volume=True)
    jobs.run("drill", *on_volume, "-e", "sso_snapshot=none", has_volume=True)
    (result,) = jobs.volume.glob("backup/environment/drills/*.json")
    assert json.loads(result.read_text())["ok"]


def test_no_secret_is_in_what_the_jobs_left(env: Environment, jobs: Jobs, tmp_path: Path) -> None:
    vault, key = VaultLib([("default", VaultSecret(jobs.vault_password.encode()))]), tmp_path / "admin.key"
    key.write_bytes(vault.decrypt(jobs.key_file.read_bytes()))
    (passphrase,) = admin_key.read_passphrases(key)
    (authority,) = admin_key.open_state(env.ssh_bytes("m1", f"cat {admin_key.DIRECTORY}/state"), key)["authorities"]
    backups = [json.loads(pyrage.passphrase.decrypt(path.read_bytes(), passphrase)) for path in jobs.volume.glob("backup/*.age")]
    master_secrets = {base64.b64decode(each["secret"]) for backup in backups for each in backup["keys"]}
    assert len(master_secrets) == 2
    secrets = [admin_key.read_key(key), passphrase.encode(), jobs.vault_password.encode(), authority["key"].splitlines()[2].encode(), *master_secrets]

    def files_with(texts: list[bytes]) -> list[Path]:
        # Only the test has written to env. The cache has only the wheels.
        paths = [path for top in (jobs.private, jobs.volume) for path in top.rglob("*") if path.is_file() and not {"env", ".cache"} & set(path.parts)]
        return [path for path in paths for content in [path.read_bytes()] if any(text in content for text in texts)]

    assert any("job_events" in path.parts for path in files_with([b"the admin key of a new environment"]))
    assert files_with([b"PRIVATE KEY-----", *(form for secret in secrets for form in encodings(secret))]) == []
