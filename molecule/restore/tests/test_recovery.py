"""Saves an environment in two files: a dump of the database and a backup of the secret. The playbook `drill` checks the files. Then the
environment is recovered from them to empty hosts with other names and other groups. This copy gets only the passphrase, so it has another CA.
"""

from __future__ import annotations

import gzip
import json
import re
import shutil
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any, NamedTuple

import pytest
from support import admin_key
from support.environment import Environment
from support.hosts import PROJECT
from support.report import Report
from support.waiting import wait_for

pytestmark = [pytest.mark.incremental, pytest.mark.order(1)]
OLD_SITE = ["m1", "m2", "db1"]
NEW_SERVER, NEW_DATABASE = "elsewhere", "elsewhere-db"
RENAMED = ["-e", json.dumps({"sso_recover_principals": {"group:old-team": "group:users"}})]


class Disaster(NamedTuple):
    """`files` has the directory of the dump, and the passphrase. `environment` is the old site's last status of it."""

    files: Path
    environment: dict[str, Any]

    def options(self, dump: str = "database.dump") -> list[str]:
        variables = {"sso_recover_dump": dump, "sso_recover_secret": "secret.age", "sso_backup_passphrase_file": "passphrase"}
        return ["-vvv", *(word for name, file in variables.items() for word in ("-e", f"{name}={self.files / file}"))]


def newest_manifest(backups: Path) -> Path:
    return max(backups.glob("environment/*/manifest.json"))


def use_installed_ssod(env: Environment, host: str) -> None:
    """Until now, playbooks have installed a temporary ssod on this database host for each proof. Let them use the ssod of the host's image."""
    env.ssh(host, "ln -sfn /opt/ssod/[0-9]* /opt/ssod/current")


@pytest.fixture(scope="module", autouse=True)
def _store_data(env: Environment) -> None:
    """Store what a recovery must bring back: a configuration, a group's account, and access rights."""
    access = {"enabled": True, "users": ["group:sso-admins", "group:old-team"], "fields": [{"name": "password", "masked": True}]}
    env.api("m1", "PUT", "/v1/applications/payroll", access)
    env.api("m1", "PUT", "/v1/applications/payroll/config/in", {"properties": {"password": "of the old place"}})
    env.api("m1", "PUT", "/v1/applications/teams", access | {"type": "group"})
    env.api("m1", "PUT", "/v1/applications/teams/mappings/group:old-team", {"external_id": "T1", "credentials": {"password": "of the old team"}})


@pytest.fixture(scope="module")
def disaster(env: Environment, backups: Path) -> Iterator[Disaster]:
    """The old site has no power. Playbooks use an inventory of the new hosts that contains nothing of it."""
    directory = env.state / "elsewhere"
    files = directory / "files"
    files.mkdir(parents=True, exist_ok=True)
    for source in newest_manifest(backups).parent.iterdir():
        shutil.copyfile(source, files / source.name)
    admin_key.write_passphrase(env, files / "passphrase")
    hosts = {name: {key: value for key, value in env.variables[name].items() if key.startswith("ansible_")} for name in (NEW_SERVER, NEW_DATABASE)}
    variables = {"sso_environment": "elsewhere", "sso_control_dir": str(directory)}
    children = {"sso_database": {"hosts": {NEW_DATABASE: {}}}, "sso_servers": {"children": {"sso_master": {"hosts": {NEW_SERVER: {}}}}}}
    (directory / "hosts.yml").write_text(json.dumps({"all": {"vars": variables, "hosts": hosts, "children": children}}), encoding="utf-8")
    state = Disaster(files, env.status("m1")["environment"])
    for host in OLD_SITE:
        env.power("off", host)
    with env.using(inventories=[directory / "hosts.yml"]):
        yield state
    for host in OLD_SITE:
        env.power("on", host)


def test_environment_is_saved_while_a_standby_is_off(env: Environment, backups: Path, report: Report) -> None:
    standby = env.master_and_standby()[1]
    env.power("off", standby)
    env.sql("db1", "INSERT INTO role_member (role, principal) VALUES ('sso_administrator', 'user:nobody')")
    report.seconds("backup_environment", env.run_playbook("backup_environment", "-vvv").seconds)
    env.sql("db1", "DELETE FROM role_member WHERE principal = 'user:nobody'")
    env.boot(standby)
    manifest = json.loads(newest_manifest(backups).read_text(encoding="utf-8"))
    assert manifest["rights_checked"] is True
    assert {manifest["database"]["file"], manifest["secret"]["file"]} < {path.name for path in newest_manifest(backups).parent.iterdir()}


def test_drill_opens_a_sample_of_every_application(env: Environment, backups: Path, report: Report) -> None:
    use_installed_ssod(env, "db1")
    # A busy master takes minutes to make the next snapshot by itself.
    env.ssh(env.master(), "ssoctl snapshot create")
    drill = env.run_playbook("drill", "-vvv")
    result = json.loads(max(backups.glob("environment/drills/*.json")).read_text(encoding="utf-8"))
    report.seconds("drill", drill.seconds)
    report.figures |= {f"drill_{step}_seconds": seconds for step, seconds in result["seconds"].items()}
    assert result["ok"]
    assert result["database"]["path"] == str(newest_manifest(backups).with_name("database.dump"))
    assert result["snapshot"]["proved"]["environment_id"] == result["proved"]["environment_id"]
    assert "GREEN" in drill.output
    decrypted_counts = {each["name"]: each["opened"] for each in result["proved"]["applications"]}
    assert decrypted_counts["payroll"] == decrypted_counts["teams"] == 1


@pytest.mark.parametrize("name", ["database.dump", "secret.age"])
def test_drill_fails_for_one_changed_byte(name: str, env: Environment, backups: Path) -> None:
    path = newest_manifest(backups).with_name(name)
    original = path.read_bytes()
    middle = len(original) // 2
    path.write_bytes(original[:middle] + bytes([original[middle] ^ 1]) + original[middle + 1 :])
    refusal = env.run_failing_playbook("drill", "-e", "sso_snapshot=none")
    path.write_bytes(original)
    assert "RED" in refusal.output
    assert f"{name} is not what was written there" in refusal.output


def test_drills_leave_the_environment_as_it_was(env: Environment, backups: Path) -> None:
    env.wait_until_healthy()
    assert env.status("m1")["environment"]["id"] == json.loads(newest_manifest(backups).read_text(encoding="utf-8"))["environment_id"]


def test_admin_key_is_refused_under_another_name(env: Environment, disaster: Disaster) -> None:
    refusal = env.run_failing_playbook("recover", *disaster.options(), "-e", f"sso_admin_key_file={admin_key.key_file(env)}")
    assert f"the data is that of environment {env.name}, and sso_environment is elsewhere. Two environments must not share a key" in refusal.text
    assert refusal.changes == []


def test_check_mode_predicts_the_recovery_and_changes_nothing(env: Environment, disaster: Disaster) -> None:
    assert env.run_playbook("recover", *disaster.options(), "--check").changed > 0
    assert [path for path in ("/etc/ssod", "/opt/ssod", "/var/lib/holdfast-recovery") if env.host(NEW_SERVER).file(path).exists] == []


def test_recovery_to_a_cluster_is_refused(env: Environment, disaster: Disaster) -> None:
    assert "recover to standby_promotion first" in env.run_failing_playbook("recover", *disaster.options(), "-e", "sso_topology=cluster").output


def test_group_that_the_new_hosts_lack_is_refused_by_name(env: Environment, disaster: Disaster) -> None:
    assert f"{NEW_SERVER} has no group old-team" in env.run_failing_playbook("recover", *disaster.options()).output


def test_recovery_that_was_killed_twice_is_completed(env: Environment, disaster: Disaster, report: Report) -> None:
    use_installed_ssod(env, NEW_DATABASE)
    for task in ("Prepare it for the new servers", "Make the directory for backups on the master"):
        with env.start_playbook("recover", *disaster.options(), *RENAMED) as playbook:
            playbook.wait_for_output(task)
        env.wait_for_modules([NEW_SERVER, NEW_DATABASE])
    run = env.run_failing_playbook("recover", *disaster.options(), *RENAMED)  # a person must judge the forged row
    report.seconds("recover", run.seconds)
    last_lines = run.text.rpartition("PLAY [")[2]
    assert "is recovered, as elsewhere" in last_lines
    assert "role_member sso_administrator/user:nobody" in last_lines
    assert "the data is recovered, but the recovery is not complete" in last_lines


def test_site_changes_nothing_after_a_recovery(env: Environment, disaster: Disaster) -> None:
    assert env.run_playbook("site").changes == []


def test_copy_has_its_own_passphrase_and_admin_key_and_ca(env: Environment, disaster: Disaster) -> None:
    own, original = disaster.files.with_name("admin.key"), admin_key.key_file(env)
    (passphrase,) = admin_key.read_passphrases(own)
    assert passphrase not in admin_key.read_passphrases(original)
    assert admin_key.read_key(own) != admin_key.read_key(original)
    assert admin_key.read_state(env)["authorities"][0]["pem"] not in env.ssh(NEW_SERVER, "cat /etc/ssod/tls/ca.pem")


def test_only_the_forged_row_of_the_dump_is_rejected(env: Environment, disaster: Disaster) -> None:
    rights = env.status(NEW_SERVER)["rights"]
    assert (rights["checked"], rights["rejected"]) == (True, 1)
    assert ["user:nobody" in line for line in env.rejected_rows(NEW_SERVER)] == [True]
    assert env.host(NEW_SERVER).run("runuser -u nobody -- ssoctl secret show").rc == 3


def test_it_is_the_same_environment_with_only_the_new_server(env: Environment, disaster: Disaster) -> None:
    status = env.status(NEW_SERVER)
    assert [each["name"] for each in status["servers"]] == [NEW_SERVER]
    assert (status["environment"]["id"], status["environment"]["master"]) == (disaster.environment["id"], NEW_SERVER)
    assert status["environment"]["epoch"] > disaster.environment["epoch"] + 1000
    assert f"{NEW_SERVER}:/var/backups" in status["environment"]["backup_place"]


def test_old_values_can_be_decrypted(env: Environment, decrypts_old_value: Callable[[str], bool]) -> None:
    assert env.api(NEW_SERVER, "GET", "/v1/applications/payroll/config/in?reveal=true")["properties"]["password"] == "of the old place"
    assert decrypts_old_value(NEW_SERVER)


def test_member_of_the_renamed_group_reads_its_account(env: Environment) -> None:
    assert [each["principal"] for each in env.api(NEW_SERVER, "GET", "/v1/applications/teams/mappings")["mappings"]] == ["group:users"]
    env.ssh(NEW_SERVER, "id teammate || useradd --system --no-create-home --groups users teammate")
    assert env.api(NEW_SERVER, "GET", "/v1/applications/teams/credentials", user="teammate")["credentials"] == {"password": "of the old team"}


def test_second_recovery_changes_nothing_and_succeeds_without_the_forged_row(env: Environment, disaster: Disaster) -> None:
    env.sql(NEW_DATABASE, "DELETE FROM role_member WHERE principal = 'user:nobody'")
    wait_for(lambda: env.status(NEW_SERVER)["rights"]["rejected"] == 0, "the row is gone")
    assert env.run_playbook("recover", *disaster.options(), *RENAMED).changed == 0


def test_hosts_that_hold_an_environment_are_refused(env: Environment, disaster: Disaster) -> None:
    (disaster.files / "other.dump").write_bytes((disaster.files / "database.dump").read_bytes() + b"\0")
    assert "holds an environment already" in env.run_failing_playbook("recover", *disaster.options("other.dump"), *RENAMED).output


@pytest.mark.parametrize(("release", "engine"), [("37b3534", "sqlite"), ("db66aa6", "postgresql")])
def test_unsigned_dump_is_recovered_only_if_its_rights_are_adopted(release: str, engine: str, env: Environment, disaster: Disaster) -> None:
    stored, files = PROJECT / "daemon" / "tests" / "released" / release / engine, disaster.files.with_name(release)
    files.mkdir()
    dump = gzip.decompress((stored / "sso.db.gz").read_bytes()) if engine == "sqlite" else (stored / "sso.dump").read_bytes()
    (files / "database.dump").write_bytes(dump)
    shutil.copyfile(stored / "passphrase.age", files / "secret.age")
    shutil.copyfile(stored / "passphrase", files / "passphrase")
    (removal,) = re.findall(r"## On every SSO server\n```\n(.*?)```", (PROJECT / "docs" / "operations" / "removal.md").read_text(encoding="utf-8"), re.DOTALL)
    env.ssh(NEW_SERVER, f"{removal}\nrm -rf /var/lib/holdfast-recovery /var/log/ssod /var/backups/ssod")
    env.ssh(NEW_DATABASE, "runuser -u postgres -- dropdb --force --if-exists sso")
    env.ssh(NEW_DATABASE, "rm -rf /var/lib/holdfast-recovery /etc/postgresql/*/*/conf.d/holdfast*.conf /etc/postgresql/tls")
    variables = {"sso_control_dir": str(files), "sso_recover_principals": {"group:billing-admins": "group:sso-admins", "group:auditors": "group:users"}}
    inventory = json.loads(env.inventories[0].read_text(encoding="utf-8"))
    if engine == "sqlite":
        del inventory["all"]["children"]["sso_database"]
    (files / "hosts.yml").write_text(json.dumps(inventory), encoding="utf-8")
    with env.using(inventories=[files / "hosts.yml"]):
        options = [*disaster._replace(files=files).options(), "-e", json.dumps(variables)]
        assert "sso_adopt_rights=true" in env.run_failing_playbook("recover", *options).text
        assert not env.host(NEW_SERVER).file("/etc/ssod/ssod.toml").exists
        run = env.run_playbook("recover", *options, "-e", "sso_adopt_rights=true")
    assert [text for text in ("these rights were adopted", "certificate:siem", "mappings: 6") if text not in run.text] == []
    assert env.api(NEW_SERVER, "GET", "/v1/applications/billing/config/prod?reveal=true")["properties"]["host"] == "db1.example.com"
    assert env.rejected_rows(NEW_SERVER) == []
