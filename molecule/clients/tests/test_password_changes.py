"""change_password.yml against a real PostgreSQL, slapd and Unix account, also when it is killed or refused."""

from __future__ import annotations

import itertools
import json
from collections import Counter
from collections.abc import Callable
from pathlib import Path

import pytest
from support.billing import FIELDS, Billing
from support.environment import Environment, Run
from support.interrupts import kill_after_tasks
from support.report import Report
from support.targets import APPLICATION, DN, SAMPLES, Target
from support.waiting import wait_for

HERE = Path(__file__).parents[1]
USERS = {"postgresql": "orders", "ldap": DN, "unix": "orders"}


@pytest.fixture
def target(request: pytest.FixtureRequest, env: Environment, billing: Billing) -> Target:
    env.api("m1", "PUT", APPLICATION, {"enabled": True, "users": ["certificate:web1"], "fields": FIELDS})
    kind = getattr(request, "param", "postgresql")
    target = Target(billing, kind, kind)
    target.create(USERS[kind])
    return target


def write_tasks(path: Path, *tasks: dict[str, object]) -> Path:
    path.write_text(json.dumps(tasks))
    return path


@pytest.mark.parametrize("target", ["postgresql", "ldap"], indirect=True)
def test_a_stored_value_logs_in_after_a_kill_at_any_task(env: Environment, target: Target, report: Report) -> None:
    states = Counter[tuple[bool, str]]()
    for count in itertools.count(1):
        before = target.stored()
        task = kill_after_tasks(env, count, "change_password", *target.arguments())
        stored, working = target.stored(), target.working()
        assert len(working) == 1, task
        states["pending" in stored, working[0] if stored != before else "untouched"] += 1
        if task is None:
            break
        if "pending" in stored:
            env.run_playbook("change_password", *target.arguments(resume=True))
            assert (target.stored(), target.working()) == ({"current": stored["pending"]}, ["current"]), task
    assert states.keys() == {(False, "untouched"), (True, "current"), (True, "pending"), (False, "current")}
    report.figures[f"kills of change_password.yml, {target.kind}"] = count - 1


@pytest.mark.parametrize("target", ["unix"], indirect=True)
def test_check_mode_changes_nothing_and_a_verbose_run_shows_no_value(env: Environment, target: Target) -> None:
    before = target.stored()
    run = env.run_playbook("change_password", *target.arguments(), "--check", "--diff")
    assert (run.changed, "would make a change of password of orders/unix" in run.text, target.stored()) == (1, True, before)
    run = env.run_playbook("change_password", *target.arguments(), "--diff", "-vvvv")
    after = target.stored()
    assert (list(after), target.working(), target.logs_in(before["current"])) == (["current"], ["current"], False)
    assert not [each for each in (before, after) if each["current"]["password"] in run.output]


def test_refused_value_stays_pending_until_a_run_is_told_to_discard_it(env: Environment, target: Target, tmp_path: Path) -> None:
    refuse = {"argv": ["sh", "-c", 'read p; echo "too weak: $p" >&2; exit 1'], "stdin": "{{ sso_values.password }}"}
    apply, before = write_tasks(tmp_path / "set.yml", {"name": "Set it", "ansible.builtin.command": refuse}), target.stored()
    text = env.run_failing_playbook("change_password", *target.arguments(apply=apply)).text
    assert ("too weak: ********" in text, "still logs in" in text, "-e sso_discard=true" in text) == (True, True, True)
    assert (list(target.stored()), target.working()) == (["current", "pending"], ["current"])
    assert "has claimed the pending value" in env.run_failing_playbook("change_password", *target.arguments()).text

    blind = write_tasks(tmp_path / "blind.yml", {"ansible.builtin.ping": None})
    assert "passes with a wrong password" in env.run_failing_playbook("change_password", *target.arguments(test=blind, resume=True)).text
    broken = write_tasks(tmp_path / "login.yml", {"ansible.builtin.fail": {"msg": "no route"}})
    assert "so it is kept" in env.run_failing_playbook("change_password", *target.arguments(test=broken, resume=True, discard=True)).text
    assert "pending" in target.stored()
    env.run_playbook("change_password", *target.arguments(resume=True, discard=True))
    assert target.stored() == before
    assert "no route" in env.run_failing_playbook("change_password", *target.arguments(test=broken)).text
    assert (target.stored(), target.working()) == (before, ["current"])


def run_with_fault(env: Environment, target: Target, tmp_path: Path, fault: Callable[[], object]) -> str:
    """The fault happens after the run has claimed its value, and before it sets the value in the target. Returns the output."""
    pause = {"name": "Wait for the fault", "ansible.builtin.wait_for": {"path": str(tmp_path / "go")}, "delegate_to": "localhost"}
    apply = write_tasks(tmp_path / "set.yml", pause, {"ansible.builtin.import_tasks": str(SAMPLES / "postgresql_set.yml")})
    with env.start_playbook("change_password", *target.arguments(apply=apply)) as running:
        running.wait_for_output(f"included: {apply}")
        pending = target.stored()["pending"]
        fault()
        (tmp_path / "go").touch()
        assert running.process.wait() == 0, running.output[-6000:]
    assert (target.stored(), target.working()) == ({"current": pending}, ["current"])
    return running.output


def test_value_that_is_discarded_while_a_run_sets_it_comes_back(env: Environment, target: Target, tmp_path: Path) -> None:
    run_with_fault(env, target, tmp_path, lambda: env.ssh("m1", "ssoctl config discard orders postgresql --force --yes"))


def test_run_ends_through_another_server_if_its_own_loses_power(env: Environment, target: Target, tmp_path: Path, write_inventory: Callable[..., Path]) -> None:
    """The standby must be the first server, because nobody replaces a master here."""
    try:
        with env.using(inventories=[write_inventory("standby-first", {}, sso_servers=["m2"]), *env.inventories]):
            assert "activate] ***" in run_with_fault(env, target, tmp_path, lambda: env.power("off", "m2")).partition("UNREACHABLE")[2]
    finally:
        env.boot("m2")
        env.wait_until_healthy()


def test_scheduled_playbook_changes_what_is_due(env: Environment, target: Target, tmp_path: Path) -> None:
    before = target.stored()
    entry = {"application": "orders", "name": "postgresql"}

    def store(*flags: str, **options: object) -> Run:
        task = {"holdfast.sso.application_config": entry | options}
        return env.run_playbook(write_tasks(tmp_path / "store.yml", {"hosts": "m1", "gather_facts": False, "tasks": [task]}), *flags)

    assert [store(*flags, expires={"password": "2001-01-01/90d"}).changed for flags in (["--check"], [], [])] == [1, 1, 0]
    due = {"holdfast.sso.expiring_info": {"application": "orders"}, "delegate_to": "m1", "become": True, "register": "due"}
    files = {"sso_apply": str(SAMPLES / "postgresql_set.yml"), "sso_test": str(SAMPLES / "postgresql_login.yml")}
    change = {"ansible.builtin.include_role": {"name": "holdfast.sso.password"}, "loop": "{{ due.expiring }}"}
    change["vars"] = {"sso_entry": "{{ item.application }}/{{ item.config }}", **files}
    playbook = write_tasks(tmp_path / "due.yml", {"hosts": "pg1", "gather_facts": False, "tasks": [due, change]})
    env.run_playbook(playbook)
    assert (target.stored() != before, target.working()) == (True, ["current"])
    assert env.run_playbook(playbook).changed == 0
    assert "its target has a newer password" in env.host("m1").run("ssoctl config rollback orders postgresql").stderr
    task = {"holdfast.sso.application_config": entry | {"properties": {"password": "from-the-inventory"}, "merge": True}}
    overwrite = write_tasks(tmp_path / "overwrite.yml", {"hosts": "m1", "gather_facts": False, "tasks": [task]})
    assert "has set in its target too" in env.run_failing_playbook(overwrite).text
    assert target.working() == ["current"]


def test_value_that_does_not_fit_a_delivery_never_reaches_the_target(env: Environment, clients: Billing, target: Target, tmp_path: Path) -> None:
    def deliver(escape: str, **more: str) -> Path:
        (tmp_path / "orders.j2").write_text(f"password = @sso(orders/postgresql/password{escape})\n")
        delivery = {"template": str(tmp_path / "orders.j2"), "dest": "/etc/orders.conf", **more}
        (inventory := tmp_path / "orders.json").write_text(json.dumps({"all": {"hosts": {"web1": {"sso_deliveries": [delivery]}}}}))
        env.run_playbook("site", "--limit", "web1", "-i", str(inventory))
        return inventory

    before, rule = target.stored(), ("-e", json.dumps({"sso_generate": [{"name": "password", "characters": "alphanumeric+#$"}]}))
    try:
        text = env.run_failing_playbook("change_password", *target.arguments(), *rule, "-i", str(deliver(""))).text
        assert "has not changed the target" in text and "web1: /etc/orders.conf: the value of orders/postgresql/password does not fit" in text
        assert (target.stored()["current"], target.working()) == (before["current"], ["current"])
        resumed = (*target.arguments(resume=True), "-i", str(deliver("|raw")))
        env.ssh("web1", "systemctl stop holdfast-deliver")
        assert "web1 would keep the old value" in env.run_failing_playbook("change_password", *resumed).text
        env.ssh("web1", "systemctl start holdfast-deliver")
        env.run_playbook("change_password", *resumed)
        assert env.ssh("web1", "cat /etc/orders.conf") == f"password = {target.stored()['current']['password']}\n"
        text = env.run_failing_playbook("change_password", *target.arguments(), "-i", str(deliver("|raw", validate="grep -q [#$] %s"))).text
        assert "these hosts do not work with it" in text and "web1: /etc/orders.conf is failed" in text
    finally:
        env.ssh("web1", "rm -f /etc/orders.conf")
        env.run_playbook("site", "--limit", "web1")


def test_client_that_is_off_causes_only_warnings(env: Environment, clients: Billing, target: Target) -> None:
    before = target.stored()
    env.power("off", "web1")
    try:
        text = env.run_playbook("change_password", *target.arguments()).text
    finally:
        env.power("on", "web1")
    assert "web1 cannot say whether the new value" in text and "web1 was not seen to get the new value" in text
    assert target.stored()["current"] != before["current"] and target.working() == ["current"]
    clients.wait_until_used("web1")


def test_no_login_fails_in_three_changes_of_two_accounts(
    env: Environment, clients: Billing, target: Target, report: Report, write_inventory: Callable[..., Path]
) -> None:
    def logins() -> list[list[str]]:
        return [line.split() for line in env.ssh("web1", "cat /run/orders.log", check=False).splitlines()]

    servers_only = write_inventory("servers-only", {}, sso_master=["m1"], sso_standbys=["m2"], targets=["pg1"])
    shared = Target(clients, "postgresql", "shared")
    shared.create("orders_b", is_stored=False)
    shared.create("orders_a")
    env.ssh("pg1", "echo 'hostssl postgres orders_a,orders_b all scram-sha-256' >>$(echo /etc/postgresql/*/main/pg_hba.conf); systemctl reload postgresql")
    env.ssh("web1", "cat >/etc/systemd/system/orders.service; systemctl daemon-reload; rm -f /run/orders.log", stdin=(HERE / "orders.service").read_bytes())
    try:
        with env.using(inventories=[*env.inventories[:-1], HERE / "inventory/orders.yml", env.inventories[-1]]):
            env.run_playbook("site", "--limit", "web1")
            env.ssh("web1", "systemctl start orders")
            wait_for(logins, "the unit logs in")
            with env.using(inventories=[each for each in env.inventories[:-2] if each.name != "clients.yml"] + [servers_only]):
                refusal = env.run_failing_playbook("change_password", *shared.arguments(accounts="orders_a,orders_b")).text
            assert "web1 may read the value and use the other account, but is neither in this inventory nor a known program" in refusal
            grants = {"job.service": "shared", "other.service": "postgresql"}
            for unit, config in grants.items():
                env.api("m1", "PUT", f"{APPLICATION}/unit-credentials/{unit}/orders", {"config": config, "field": "password"})
            refusal = env.run_failing_playbook("change_password", *shared.arguments(accounts="orders_a,orders_b")).text
            assert ("job.service loads the value through a grant" in refusal, "other.service" in refusal) == (True, False)
            for _ in range(3):
                env.run_playbook("change_password", *shared.arguments(accounts="orders_a,orders_b", unchecked_hosts="job.service"))
                shared.stored()
            for unit in grants:
                env.api("m1", "DELETE", f"{APPLICATION}/unit-credentials/{unit}/orders")
        expected = ["orders_a", "orders_b"] * 2
        wait_for(lambda: [user for user, _ in itertools.groupby(user for user, _code in logins())] == expected, "the unit has used each account twice")
        # psql ends with 2 if its login fails, and with 143 if the unit restarts.
        assert {code for _user, code in logins()} - {"143"} == {"0"}
        report.figures["logins during three changes of two accounts"] = len(logins())
    finally:
        env.ssh("web1", "systemctl stop orders; rm -f /etc/orders.pgpass")
        env.run_playbook("site", "--limit", "web1")
    clients.wait_until_used("web1")
