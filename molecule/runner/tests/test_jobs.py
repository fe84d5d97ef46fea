"""The life of an environment in jobs of ansible-runner. Only the volume lasts from one job to the next."""

from __future__ import annotations

import base64
import json
import shlex
import shutil
import sys
from pathlib import Path

import pyrage
import pytest
from ansible.parsing.vault import VaultLib, VaultSecret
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


@pytest.mark.parametrize(
    ("options", "reason"),
    [
        ({"control_dir": ""}, "/home/.config/holdfast/production/pki is in"),
        ({"has_volume": False}, "/volume/production/pki is on no mounted volume"),
        ({"control_dir": ".holdfast"}, "/project/.holdfast/pki is in"),
        ({"has_vault": False}, "has no vault password"),
    ],
    ids=["home", "not mounted", "project", "no vault password"],
)
def test_first_site_is_refused_without_a_lasting_encrypted_place(env: Environment, jobs: Jobs, options: dict[str, str | bool], reason: str) -> None:
    run = jobs.run("site", succeeds=False, **options)
    assert "refused" in run.text and reason in run.text
    assert (run.changed, list(jobs.volume.iterdir())) == (0, [])
    assert [env.ssh(host, "ls -d /opt/ssod /etc/ssod /etc/postgresql/tls 2>/dev/null", check=False) for host in env.servers] == ["", ""]


def test_site_sets_up_the_environment(env: Environment, jobs: Jobs, report: Report) -> None:
    run = jobs.run("site")
    report.seconds("site", run.seconds)
    assert "not locked out" not in run.text
    env.wait_until_healthy()


def test_job_without_the_volume_makes_no_second_ca(jobs: Jobs) -> None:
    run = jobs.run("site", succeeds=False, has_volume=False)
    assert "a host belongs to an environment whose files this control node does not have" in run.text
    assert ("mount the volume with the files" in run.text, run.changed) == (True, 0)


def test_site_works_with_a_copy_of_the_folder_in_the_project(jobs: Jobs) -> None:
    shutil.copytree(jobs.control_dir, jobs.project / ".holdfast")
    run = jobs.run("site", control_dir=".holdfast", has_volume=False)
    assert ("not locked out" in run.text, run.changed) == (True, 0)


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
    assert list(jobs.control_dir.glob(f"backup/*-{env.server('m1')['key_id'][:8]}-*.age"))


def test_copy_in_the_project_gets_no_backup_of_the_new_secret(jobs: Jobs) -> None:
    run = jobs.run("backup_secret", succeeds=False, control_dir=".holdfast", has_volume=False)
    assert ("the backup of the master secret would not outlast this job" in run.text, run.changed) == (True, 0)


def test_server_with_another_python_is_added_with_the_archive_that_the_refusal_asks_for(env: Environment, jobs: Jobs, report: Report) -> None:
    jobs.write("with_s1.yml", {"sso_servers": {"hosts": {"s1": {}}}})
    jobs.inventories.append(jobs.project / "with_s1.yml")
    refusal = jobs.run("add_server", "-e", "sso_new_server=s1", succeeds=False)
    assert "a host has Python 3.11 x86_64" in refusal.text
    jobs.make_archive(*shlex.split(refusal.output.partition("python3.15 roles/server/files/wheelhouse ")[2].splitlines()[0]))
    report.seconds("add_server", jobs.run("add_server", "-e", "sso_new_server=s1").seconds)
    env.wait_until_healthy(["m1", "m2", "s1"])


def test_drill_opens_a_dump_with_the_files_on_the_volume(jobs: Jobs, report: Report) -> None:
    jobs.run("backup_environment")
    report.seconds("drill", jobs.run("drill").seconds)
    (result,) = jobs.control_dir.glob("backup/environment/drills/*.json")
    assert json.loads(result.read_text())["ok"]


def test_no_secret_is_in_what_the_jobs_left_or_in_plain_text_on_the_volume(jobs: Jobs) -> None:
    vault = VaultLib([("default", VaultSecret(jobs.vault_password.encode()))])
    passphrase, ca_key = (vault.decrypt((jobs.control_dir / name).read_bytes()).strip() for name in ("backup/passphrase", "pki/ca.key"))
    backups = [json.loads(pyrage.passphrase.decrypt(path.read_bytes(), passphrase.decode())) for path in jobs.control_dir.glob("backup/*.age")]
    master_secrets = {base64.b64decode(key["secret"]) for backup in backups for key in backup["keys"]}
    assert len(master_secrets) == 2
    secrets = [passphrase, jobs.vault_password.encode(), ca_key.splitlines()[2], *master_secrets]

    def files_with(texts: list[bytes]) -> list[Path]:
        # Only the test has written to env. The cache has only the wheels.
        paths = [path for top in (jobs.private, jobs.volume) for path in top.rglob("*") if path.is_file() and not {"env", ".cache"} & set(path.parts)]
        return [path for path in paths for content in [path.read_bytes()] if any(text in content for text in texts)]

    assert any("job_events" in path.parts for path in files_with([b"A PASSPHRASE FOR BACKUPS WAS MADE"]))
    assert files_with([b"PRIVATE KEY-----", *(form for secret in secrets for form in encodings(secret))]) == []
