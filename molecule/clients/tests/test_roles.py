"""Two roles and the inventory deliver to one host, and none of them removes what another one has delivered."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest
import yaml
from support.billing import CREDENTIAL, Billing
from support.environment import Environment
from support.hosts import PROJECT
from support.waiting import wait_for

pytestmark = pytest.mark.incremental
HOST, SAMPLE = "web2", PROJECT / "samples/clients/new_host.yml"
LISTED = {"/etc/nginx/conf.d/billing.conf", "/etc/billing/app.json", CREDENTIAL}
OF_SAMPLE, OF_REPORTS = "/etc/invoices/invoices.conf", {"/etc/reports/a.conf", "billing.service:second"}
REPORTS = [{"template": "reports.j2", "dest": "/etc/reports/a.conf"}, {"credential": "second", "value": "billing/db/user", "unit": "billing"}]


def write_play(path: Path, *tasks: dict[str, Any], hosts: str = HOST, **more: Any) -> Path:
    path.write_text(json.dumps([{"hosts": hosts, "become": True, "gather_facts": False, "tasks": list(tasks), **more}]))
    return path


@pytest.fixture(scope="module")
def project(env: Environment, clients: Billing, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    """A team's own playbook, role and inventory. That inventory comes first, and the control directory depends on `inventory_dir`."""
    root = tmp_path_factory.mktemp("project")
    for name, text in {
        "roles/reports/templates/reports.j2": "{{ role_name }} @sso(billing/db/password)\n",
        "roles/reports/tasks/main.yml": json.dumps([{"holdfast.sso.delivery": {"deliveries": REPORTS, "state": "{{ state | default('present') }}"}}]),
        "hosts.json": json.dumps({"billing": {"hosts": {HOST: {}}}}),
    }.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)
    write_play(root / "reports.yml", roles=["reports"])
    (servers := env.state / "shared.json").write_text(json.dumps({"sso_servers": {"hosts": dict.fromkeys(env.servers)}}))
    directories = {"sso_control_dir": "{{ inventory_dir }}/control", "sso_pki_dir": "{{ sso_control_dir }}/pki"}
    directories["sso_admin_key_file"] = "{{ sso_control_dir }}/admin.key"
    (root / "directories.json").write_text(json.dumps(directories))
    with env.using(inventories=[root / "hosts.json", servers, *env.inventories]):
        yield root
    env.ssh(HOST, "systemctl disable --now invoices; rm -rf /etc/invoices /etc/reports")


def test_new_role_is_predicted_and_then_delivers_beside_the_inventory(env: Environment, clients: Billing, project: Path) -> None:
    clients.allow("web1")
    options = ("--diff", "-e", f"@{project}/directories.json")
    predicted = env.run_playbook(project / "reports.yml", "--check", "--diff")
    assert predicted.changed and "+reports @sso(billing/db/password)" in predicted.output and "a real run is refused" in predicted.text
    assert "--add certificate:web2" in env.run_failing_playbook(project / "reports.yml").text
    env.run_playbook(SAMPLE, *options, "-e", '{"sso_deliveries": null}')
    assert clients.status(HOST).keys() == {*LISTED, OF_SAMPLE}
    assert env.ssh(HOST, "systemctl is-active invoices; tail -n 1 /etc/invoices/invoices.conf").replace("'", "") == f"active\nPASSWORD={clients.password}\n"
    env.run_playbook(project / "reports.yml")
    assert env.ssh(HOST, "cat /etc/reports/a.conf") == f"reports {clients.password}\n"


def test_second_run_of_each_changes_nothing(env: Environment, clients: Billing, project: Path) -> None:
    for command in (["site", "--limit", HOST], [project / "reports.yml", "--check"], [project / "reports.yml"], [SAMPLE]):
        assert env.run_playbook(*command).changes == []
    assert clients.status(HOST).keys() == {*LISTED, OF_SAMPLE, *OF_REPORTS}


def test_typo_and_partial_inventory_remove_nothing(env: Environment, clients: Billing, project: Path) -> None:
    (typo := project / "typo.json").write_text(json.dumps({"sso_clients": {"hosts": {HOST: {"sso_deliverys": []}}}}))
    with env.using(inventories=[typo if each.name == "clients.yml" else each for each in env.inventories]):
        run = env.run_playbook("site", "--limit", HOST)
        assert f"{HOST} {CREDENTIAL} current" in env.run_playbook("status").text
    assert run.changes == [] and "did you mean sso_deliveries?" in run.text and "sso_deliveries is not set, so these stay" in run.text
    assert clients.status(HOST).keys() == {*LISTED, OF_SAMPLE, *OF_REPORTS}


def test_client_keeps_an_enrolled_server_that_the_inventory_lacks(env: Environment, project: Path, write_inventory: Callable[..., Path]) -> None:
    partial = write_inventory("partial", {}, sso_master=["m1"], web=[HOST])
    with env.using(inventories=[*env.inventories[2:-1], partial]):
        assert "clients keep them while they may be enrolled: m2" in env.run_playbook("site", "--limit", HOST).text
    assert env.ssh(HOST, "grep -c '^address' /etc/ssoctl/client.toml") == "2\n"


def test_entry_that_fails_is_taken_back_and_no_template_is_logged(env: Environment, clients: Billing, project: Path) -> None:
    (template := project / "broken.j2").write_text("PASSWORD=@sso(billing/db/password|shell)\nPASSWORD=\n# of-the-vault {{ template_destpath }}\n")
    entries = [{"credential": "third", "value": "billing/db/user", "unit": "invoices"}, {"template": str(template), "dest": OF_SAMPLE, "owner": "invoices"}]
    task = {"holdfast.sso.delivery": {"deliveries": [each | {"restart": "invoices", "spread": "8s"} for each in entries]}}
    before = env.ssh(HOST, f"cat /etc/ssoctl/deliveries.json {OF_SAMPLE}")
    run = env.run_failing_playbook(write_play(project / "broken.yml", task))
    assert "the host has its earlier ones again" in run.text and "invoices.service has failed" in run.text
    assert env.ssh(HOST, f"cat /etc/ssoctl/deliveries.json {OF_SAMPLE}") == before
    assert env.ssh(HOST, "systemctl restart invoices; find /etc/systemd/system -name 'invoices.service.d'; journalctl | grep of-the-vault", check=False) == ""
    clients.wait_until_current(HOST)


def test_task_fails_if_its_unit_goes_down_and_takes_a_new_credential_away_again(env: Environment, clients: Billing, project: Path) -> None:
    unit = r"picky@head\x2doffice.service"
    text = b"[Service]\nExecStart=sh -c 'test -z \"$$CREDENTIALS_DIRECTORY\" && exec sleep infinity'\n"
    env.ssh(HOST, f"cat >/etc/systemd/system/picky@.service; systemctl start '{unit}'", stdin=text)
    task = {"holdfast.sso.delivery": {"credential": "user", "value": "billing/db/user", "unit": unit, "restart": unit, "spread": "24h"}}
    assert "the host has its earlier ones again" in env.run_failing_playbook(write_play(project / "picky.yml", task)).text
    assert env.ssh(HOST, f"systemctl is-active '{unit}'; systemctl stop '{unit}'") == "active\n"
    assert env.ssh(HOST, f"journalctl -u '{unit}' | grep -c status=243/", check=False) == "0\n", "systemd could not load the credential"
    clients.wait_until_current(HOST)


def test_site_fails_if_a_unit_cannot_read_its_file_with_a_new_mode(env: Environment, clients: Billing, project: Path) -> None:
    dest, text = "/etc/reports/mode.conf", b"[Service]\nUser=nobody\nExecStart=sh -c 'test -r /etc/reports/mode.conf && exec sleep infinity'\n"
    env.ssh(HOST, "cat >/etc/systemd/system/reader.service; systemctl daemon-reload", stdin=text)
    (template := project / "mode.j2").write_text("@sso(billing/db/user)\n")
    entry = {"template": str(template), "dest": dest, "restart": "reader", "spread": "0s", "settle": "3s"}
    env.run_playbook("site", "--limit", HOST, "-e", json.dumps({"sso_deliveries": [entry | {"mode": "0644"}]}))
    env.ssh(HOST, "systemctl start reader")
    try:
        run = env.run_failing_playbook("site", "--limit", HOST, "-e", json.dumps({"sso_deliveries": [entry | {"mode": "0600"}]}))
        assert "reader.service has failed" in run.text
        assert env.ssh(HOST, f"stat --format %a {dest}; systemctl is-active reader") == "644\nactive\n"
    finally:
        env.ssh(HOST, "systemctl stop reader")
        env.run_playbook("site", "--limit", HOST)
    clients.wait_until_current(HOST)


def test_empty_list_removes_and_names_only_its_own_entries(env: Environment, clients: Billing, project: Path) -> None:
    text = env.run_playbook("site", "--limit", HOST, "-e", '{"sso_deliveries": []}').text
    assert all(f"no longer has {each}" in text for each in LISTED)
    assert clients.status(HOST).keys() == {OF_SAMPLE, *OF_REPORTS}
    assert env.ssh(HOST, "ls /etc/ssoctl/credentials/billing.service") == "second\n"
    env.run_playbook("site", "--limit", HOST)
    assert [env.run_playbook(project / "reports.yml", "-e", "state=absent").changed for _ in range(2)] == [1, 0]
    assert env.ssh(HOST, "ls /etc/ssoctl/credentials/billing.service /etc/reports/a.conf").split()[::2] == ["/etc/reports/a.conf", "db-password"]


def test_three_runs_deliver_at_once(env: Environment, clients: Billing, project: Path) -> None:
    template, dests = str(project / "roles/reports/templates/reports.j2"), [f"/etc/reports/{each}.conf" for each in "bcd"]
    tasks = [{"holdfast.sso.delivery": {"template": template, "dest": dest}, "vars": {"role_name": "x"}} for dest in dests]
    with ThreadPoolExecutor() as pool:
        list(pool.map(env.run_playbook, [write_play(project / f"{number}.yml", task) for number, task in enumerate(tasks)]))
    assert clients.status(HOST).keys() == {*LISTED, OF_SAMPLE, *dests}
    removal = {"holdfast.sso.delivery": {"deliveries": [{"dest": each} for each in (*dests, OF_SAMPLE)], "state": "absent"}}
    env.run_playbook(write_play(project / "remove.yml", removal))
    assert clients.status(HOST).keys() == LISTED
    clients.wait_until_used()


def test_mock_values_reach_only_a_host_that_is_no_client(env: Environment, project: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    inventory = yaml.safe_load((env.state / "inventory.yml").read_text())["all"]
    (hosts := project / "without_servers.json").write_text(json.dumps({"all": {key: inventory[key] for key in ("vars", "hosts")}}))
    variables = {"sso_mock_values": {"billing/db": {"user": "mock", "password": "mock"}}, "sso_deliveries": [{**REPORTS[1], "restart": "billing"}]}
    unit = "[Service]\\nRemainAfterExit=yes\\nExecStart=sh -c \\042cat %%d/second >/run/second || true\\042"
    env.ssh("pg1", f"printf '{unit}' >/etc/systemd/system/billing.service; systemctl start billing")
    write_play(project / "mock.yml", hosts="pg1", vars=variables, roles=["holdfast.sso.client", "reports"])
    write_play(project / "mock_on_client.yml", vars=variables, roles=["reports"])
    lookup = {"debug": {"msg": "{{ lookup('holdfast.sso.config', 'billing/db', field='user') }} value"}}
    write_play(project / "mock_lookup.yml", lookup, hosts=f"pg1,{HOST}", vars=variables)
    write_play(project / "mock_delegate.yml", lookup | {"delegate_to": HOST}, hosts="pg1", vars=variables)
    checked = {"holdfast.sso.delivery": {"template": "roles/reports/templates/reports.j2", "dest": "/etc/reports/b.conf", "check": "false"}}
    write_play(project / "mock_check.yml", checked, hosts="pg1", vars=variables | {"role_name": "none"})
    monkeypatch.setenv("HOLDFAST_MOCK", "1")
    with env.using(inventories=[hosts]):
        assert "this host is a real client" in env.run_failing_playbook(project / "mock_on_client.yml").text
        printed = env.run_failing_playbook(project / "mock_lookup.yml").text
        assert f"{HOST} is a real client" in printed and printed.count("mock value") == 1
        assert f"{HOST} is a real client" in env.run_failing_playbook(project / "mock_delegate.yml").text
        assert env.run_playbook(project / "mock.yml", "--check").changed
        assert env.ssh("pg1", "test -e /etc/ssoctl || echo absent") == "absent\n"
        assert "are not real" in env.run_playbook(project / "mock.yml").text
        assert env.run_playbook(project / "mock.yml").changes == []
        assert "`false` has ended with 1" in env.run_failing_playbook(project / "mock_check.yml").text
        assert env.ssh("pg1", "ls /etc/reports") == "a.conf\n"
    wait_for(lambda: env.ssh("pg1", "cat /etc/reports/a.conf /run/second") == "reports mock\nmock", "the unit has read its credential")
    env.ssh("pg1", "systemctl stop billing; rm -r /etc/ssoctl /etc/reports /etc/systemd/system/billing.service*")


def test_twenty_forks_add_and_remove_their_rights(env: Environment, project: Path) -> None:
    def read_users() -> set[str]:
        return set(env.api("m1", "GET", "/v1/applications/billing")["users"])

    before, names = read_users(), [f"fork{number}" for number in range(20)]
    (inventory := project / "forks.json").write_text(json.dumps({"forks": {"hosts": dict.fromkeys(names)}}))
    for option, expected in (("add_users", before | {f"certificate:{each}" for each in names}), ("remove_users", before)):
        task = {"holdfast.sso.application": {"name": "billing", option: "certificate:{{ inventory_hostname }}"}}
        task["delegate_to"] = "{{ groups['sso_servers'][groups['forks'].index(inventory_hostname) % 2] }}"
        assert env.run_playbook(write_play(project / "rights.yml", task, hosts="forks"), "-i", str(inventory), "--forks", "20").changed == 20
        wait_for(lambda expected=expected: read_users() == expected, "the server has all changes")
