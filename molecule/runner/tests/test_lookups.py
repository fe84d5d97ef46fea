"""A team follows the guide "Move from ansible-vault" on a laptop, and then runs its play in a job. test_jobs.py has set up the servers."""

from __future__ import annotations

import hashlib
import json
import re
import secrets
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
import yaml
from ansible.parsing.vault import VaultLib, VaultSecret
from support.environment import Environment
from support.hosts import PROJECT
from support.jobs import Jobs
from support.report import Report
from support.runbooks import FENCE

pytestmark = pytest.mark.incremental
CANARY = f"canary{secrets.token_hex(8)}"
SECRETS = {
    "api_token": f"{CANARY}{{{{ 1 + 1 }}}}",
    "db_password": f"{CANARY}'\"\\ $x ü",
    "pin": 470,
    "smtp": {"password": f'["{CANARY}"]', "pin": "0470", "ports": [25, 587], "tls": True},
    "tls_key": f"-----BEGIN {CANARY}-----\nline\n",
}
WEB = [f"web{number}" for number in range(20)]


def digest(value: object) -> str:
    return hashlib.sha256(json.dumps(value).encode()).hexdigest()


class Laptop:
    """A control node without ssod. The folder `inventory` has the servers, and 20 hosts whose secrets are in a vault file."""

    def __init__(self, env: Environment, jobs: Jobs) -> None:
        self._jobs = jobs
        self.inventory, self.control_dir = jobs.project / "inventory", jobs.project.with_name("laptop")
        self.vault = VaultLib([("default", VaultSecret(jobs.vault_password.encode()))])
        self._password = env.state / "vault-password"
        self._password.write_text(jobs.vault_password)
        for group in ("sso_servers", "web"):
            (self.inventory / "group_vars" / group).mkdir(parents=True)
        for number, each in enumerate(jobs.inventories):
            shutil.copy(each, self.inventory / f"{number}.yml")
        local = {"ansible_connection": "local", "ansible_become": False, "ansible_python_interpreter": sys.executable}
        jobs.write("inventory/web.yml", {"web": {"hosts": dict.fromkeys(WEB), "vars": local}})
        jobs.write("inventory/group_vars/sso_servers/control.yml", {"sso_control_dir": str(self.control_dir)})
        lines = "".join(f"vault_billing_{name}: {'!unsafe ' * ('{{' in str(value))}{json.dumps(value)}\n" for name, value in SECRETS.items())
        (self.inventory / "group_vars/web/vault.yml").write_bytes(self.vault.encrypt(lines))
        (self.inventory / "host_vars").mkdir()
        for host in WEB[:2]:  # Ansible hides each text of a vault, so none is the bare name of a host
            (self.inventory / f"host_vars/{host}.yml").write_bytes(self.vault.encrypt(f"own_keys: [{CANARY}, key-of-{host}]"))
        checks = [f"vault_billing_{name} | to_json | hash('sha256') == '{digest(value)}'" for name, value in SECRETS.items()]
        tasks = [{"ansible.builtin.assert": {"that": check}} for check in checks]
        jobs.write("read.yml", [{"hosts": "web[0:4]", "gather_facts": False, "tasks": tasks}])

    def run(self, command: str, *, succeeds: bool = True) -> str:
        """Run a line of a shell, with the most output that Ansible has. No value may be in it."""
        variables = {"PATH": f"{Path(sys.executable).parent}:/usr/bin", "LC_ALL": "C.UTF-8", "HOME": str(self._password.parent / "home")}
        variables |= {"ANSIBLE_VAULT_PASSWORD_FILE": str(self._password), "ANSIBLE_VERBOSITY": "3", "ANSIBLE_DIFF_ALWAYS": "1"}
        variables |= {"ANSIBLE_COLLECTIONS_PATH": str(self._jobs.project / "collections"), "ANSIBLE_NOCOLOR": "1"}
        shell = ["bash", "-ec", f"exec 2>&1\n{command}"]
        done = subprocess.run(shell, cwd=self._jobs.project, env=variables, input="", capture_output=True, text=True, check=False)
        assert (done.returncode == 0) == succeeds, done.stdout[-6000:]
        assert CANARY not in done.stdout
        return done.stdout


@pytest.fixture(scope="module")
def laptop(env: Environment, jobs: Jobs) -> Laptop:
    return Laptop(env, jobs)


def guide_blocks(heading: str, wanted: str) -> list[str]:
    page = (PROJECT / "docs/guide/move-from-ansible-vault.md").read_text(encoding="utf-8")
    section = page.partition(f"## {heading}")[2].partition("\n## ")[0]
    return [text.strip() for language, text in FENCE.findall(section) if language == wanted]


def test_lookup_without_a_certificate_says_how_to_get_one(laptop: Laptop) -> None:
    laptop.run("ansible-playbook -i inventory read.yml")
    printed = laptop.run("""ansible -i inventory web0 -m debug -a "msg={{ lookup('holdfast.sso.config', 'billing/main') }}" """, succeeds=False)
    assert "holdfast.sso.issue_certificate" in printed and "sso_lookup_certificate" in printed


def test_guide_replaces_a_vault_file_with_four_commands(env: Environment, laptop: Laptop) -> None:
    issue, name, store, replace = guide_blocks("Replace a vault file", "sh")
    laptop.run(f"{issue}\n{name}")
    assert "billing/main: pin would be added" in laptop.run(f"{store} --check")
    assert env.request("m1", "GET", "/v1/applications/billing")[0] == 404
    assert "\n".join(replace.splitlines()[1:-1]) in laptop.run(store)
    assert env.api("m2", "GET", "/v1/applications/billing/config/main?reveal=true")["properties"]["db_password"] == SECRETS["db_password"]
    laptop.run(f"{replace}\nansible-playbook -i inventory read.yml")
    assert not re.search(r"changed=[1-9]", laptop.run(store))


def test_values_beside_the_playbook_are_imported_or_named(jobs: Jobs, laptop: Laptop) -> None:
    laptop.run("mkdir group_vars host_vars")
    jobs.write("group_vars/web.yml", {"beside": "shared"})
    jobs.write(f"host_vars/{WEB[0]}.yml", {"beside": "own"})
    command = "ansible-playbook holdfast.sso.import_variables --check -i inventory -e sso_application=beside -e sso_variables=beside"
    assert f"./host_vars/{WEB[0]}, so keep them there" in " ".join(laptop.run(f"{command} -e @group_vars/web.yml").split())
    printed = laptop.run(f"touch none.ini; {command} -i none.ini; rm -r none.ini group_vars host_vars")
    assert (f"main.{WEB[0]}" in printed, "NOT IMPORTED" in printed) == (True, False)


def test_values_of_each_host_move_in_one_run(jobs: Jobs, laptop: Laptop) -> None:
    (laptop.inventory / "group_vars/ungrouped.yml").write_bytes(laptop.vault.encrypt(f"own_keys: [{CANARY}]"))
    printed = laptop.run("ansible-playbook holdfast.sso.import_variables -i inventory -e sso_application=billing -e sso_variables=own_keys")
    assert "group_vars/ungrouped, so keep them there: own_keys" in " ".join(printed.split())
    for host in WEB[:2]:
        (laptop.inventory / f"host_vars/{host}.yml").write_text(re.findall("(?m)^own_keys: .*", printed)[0])
    check = {"ansible.builtin.assert": {"that": "own_keys[1] == 'key-of-' ~ inventory_hostname"}}
    jobs.write("own.yml", [{"hosts": "web[0:1]", "gather_facts": False, "tasks": [check]}])
    laptop.run("ansible-playbook -i inventory own.yml")


def test_play_runs_with_test_values_and_without_a_server(jobs: Jobs, laptop: Laptop) -> None:
    variables = {"sso_mock_values": {"billing/main": {"pin": "1"}}}
    jobs.write("mock.yml", [{"hosts": "web0", "gather_facts": False, "vars": variables, "tasks": [{"assert": {"that": "vault_billing_pin == 1"}}]}])
    assert "are not real" in laptop.run("HOLDFAST_MOCK=1 ansible-playbook -i inventory/web.yml mock.yml")
    assert "the inventory has the SSO server" in laptop.run("HOLDFAST_MOCK=1 ansible-playbook -i inventory mock.yml", succeeds=False)


def test_binary_file_moves_as_the_guide_says(jobs: Jobs, laptop: Laptop) -> None:
    content = bytes(range(256))
    (jobs.project / "keystore.p12").write_bytes(laptop.vault.encrypt(content))
    (command,), (task,) = (guide_blocks("Move a binary file", language) for language in ("sh", "yaml"))
    (laptop.inventory / "group_vars/web/keystore.yml").write_text(re.findall("(?m)^keystore: .*", laptop.run(command))[0])
    tasks = yaml.safe_load(task.replace("/etc/billing", str(jobs.project / "collections")))
    jobs.write("binary.yml", [{"hosts": "web0", "gather_facts": False, "tasks": tasks}])
    laptop.run("ansible-playbook -i inventory binary.yml")
    assert (jobs.project / "collections/keystore.p12").read_bytes() == content


def test_inventory_without_the_servers_is_named(laptop: Laptop) -> None:
    """Ansible alone would skip a play without hosts, and a script would go on to replace the vault file."""
    for playbook in ("holdfast.sso.issue_certificate", "holdfast.sso.import_variables", "read.yml"):
        assert "with a second -i" in laptop.run(f"ansible-playbook -i inventory/web.yml {playbook}", succeeds=False)


def test_import_refuses_values_that_it_would_change(jobs: Jobs, laptop: Laptop) -> None:
    inline = "".join(f"  {line}\n" for line in laptop.vault.encrypt(f"{CANARY}{{{{ x").decode().splitlines())
    (laptop.inventory / "group_vars/web/more.yml").write_text(f"inline_pin: !vault |\n{inline}")
    broken = f"bad_item: [x, '{CANARY}{{{{ nothing }}}}']\nbad_bytes: !!binary AP8=\nbad_template: '{CANARY}{{{{'\n"
    (jobs.project / "bad.yml").write_bytes(laptop.vault.encrypt(broken))
    store = "ansible-playbook holdfast.sso.import_variables -i inventory -e sso_application=billing"
    printed = laptop.run(f"{store} -e sso_prefix=bad_ -e @bad.yml -e sso_confg=x", succeeds=False)
    assert "did you mean sso_config?" in printed
    assert all(each in printed for each in ("bad_item cannot be evaluated", "bad_bytes is binary", "bad_template cannot be evaluated"))
    assert "billing/main has other values in pin" in laptop.run(f"{store} -e sso_prefix=inline_", succeeds=False)
    (other := laptop.inventory / "group_vars/ungrouped.yml").write_bytes(VaultLib([("default", VaultSecret(b"another"))]).encrypt("a: b"))
    printed = laptop.run(f"{store} -e sso_variables=inline_pin -e sso_config=inline")
    other.unlink()
    assert "billing/inline: inline_pin is added" in printed and "cannot read group_vars/ungrouped" in printed and "keep them there" not in printed


def test_twenty_forks_generate_one_value(env: Environment, jobs: Jobs, laptop: Laptop) -> None:
    config = {"application": "billing", "name": "db", "properties": {"pin": CANARY}, "generate": ["db_password"], "merge": True}
    digest = "{{ lookup('holdfast.sso.config', 'billing/db', field='db_password') | hash('sha256') }}"
    tasks = [
        {"holdfast.sso.application_config": config, "delegate_to": "{{ groups.sso_servers[groups.web.index(inventory_hostname) % 3] }}"},
        {"ansible.builtin.debug": {"msg": f"digest {digest}"}},
    ]
    jobs.write("generate.yml", [{"hosts": "web", "gather_facts": False, "strategy": "free", "tasks": tasks}])
    printed = laptop.run("ansible-playbook -i inventory generate.yml --forks 20")
    stored = env.api("m1", "GET", "/v1/applications/billing/config/db?reveal=true")
    password = stored["properties"]["db_password"]
    assert re.findall(r"digest (\w{64})", printed) == [hashlib.sha256(password.encode()).hexdigest()] * 20
    assert (stored["version"], printed.count("changed=1 "), password in printed) == (1, 1, False)


def test_job_reads_while_the_first_server_has_no_power(env: Environment, jobs: Jobs, laptop: Laptop, report: Report) -> None:
    """The job has only the credential, with its encrypted key. Five hosts run five tasks, each with a lookup."""
    folder = laptop.control_dir / "programs/ansible.example.com"
    inputs = {name: (folder / file).read_text() for name, file in (("certificate", "client.pem"), ("key", "client.key"), ("ca", "ca.pem"))}
    assert inputs["key"].startswith("$ANSIBLE_VAULT;")
    arguments = ["-vvv", "--diff", *jobs.inject_credential(PROJECT / "samples/awx-credential-type.yml", inputs)]
    jobs.inventories = [laptop.inventory]
    first = re.findall(r"first:(\w+)", laptop.run("ansible -i inventory web0 -m debug -a 'msg=first:{{groups.sso_servers[0]}}'"))[0]
    before = jobs.run("read", *arguments)
    env.power("off", first)
    try:
        during = jobs.run("read", *arguments)
    finally:
        env.boot(first)
    report.seconds("lookups_with_all_servers", before.seconds)
    report.seconds("lookups_cost_of_a_dead_server", during.seconds - before.seconds, target=3)
    left = [path.read_bytes() for path in jobs.private.rglob("*") if path.is_file()]
    assert [text for text in (CANARY.encode(), b"PRIVATE KEY-----") if any(text in content for content in left)] == []
