"""A restart of the master and a short network failure cause no alert. A master without power causes one. Then the rulebook either promotes
a standby, exactly once, or asks a person to approve the promotion.
"""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Iterator

import pytest
from support.environment import Environment
from support.prometheus import Prometheus
from support.report import Report
from support.rulebook import LISTENER, Listener
from support.team import run_refused_site_with
from support.waiting import wait_for

pytestmark = pytest.mark.incremental


def epoch(env: Environment) -> int:
    return int(env.status("s1")["environment"]["epoch"])


def post_and_wait(listener: Listener, *messages: dict[str, object]) -> None:
    """Send messages, and wait until the rulebook has run the playbook."""
    runs = listener.finished_runs()
    for message in messages:
        assert listener.post(message) == 0
    wait_for(lambda: listener.finished_runs() > runs, "the playbook has run")


@pytest.fixture(scope="module")
def listener(env: Environment) -> Listener:
    return Listener(env)


@pytest.mark.parametrize("playbook", ["event_listener", "answer_lost_master"])
def test_cluster_topology_is_refused(playbook: str, env: Environment, listener: Listener) -> None:
    assert "replaces a lost" in env.run_failing_playbook(playbook, "-e", "sso_topology=cluster", "-e", "sso_event_mode=promote").text


class TestModePromote:
    @pytest.fixture(scope="class", autouse=True)
    def _rulebook(self, env: Environment, listener: Listener) -> Iterator[None]:
        if env.master_and_standby()[0] != "m1":
            env.run_playbook("promote_master", "-e", "sso_new_master=m1")
        listener.prepare("promote", grace=5)
        with listener.listening():
            yield
        env.boot("m1")

    @pytest.fixture
    def assert_no_alert(self, env: Environment, prometheus: Prometheus, listener: Listener) -> Callable[[], None]:
        """A function that checks that there was no alert and no promotion since the test began."""
        began, first_epoch = time.time(), epoch(env)

        def check() -> None:
            env.wait_until_healthy()
            prometheus.wait_until_healthy()
            assert prometheus.query(f'max_over_time(ALERTS{{alertname="SsoMasterLost",alertstate="firing"}}[{time.time() - began + 1:.0f}s])') == []
            assert "SsoMasterLost" not in prometheus.alerts()
            assert (listener.finished_runs(), epoch(env)) == (0, first_epoch)

        return check

    def test_second_run_of_event_listener_changes_nothing(self, env: Environment, listener: Listener) -> None:
        assert env.run_playbook("event_listener", *listener.options).changed == 0

    def test_message_without_a_certificate_is_refused(self, listener: Listener) -> None:
        assert listener.post(listener.alert(), certificate=False) != 0

    def test_rolling_restart_is_no_alert(self, env: Environment, assert_no_alert: Callable[[], None]) -> None:
        """This run also connects Alertmanager and the servers to the listener."""
        needs_restart = {"sso_refresh_interval": env.settings("s1")["master"]["refresh_interval"] - 1}
        changes = env.run_playbook("site", "-e", json.dumps(needs_restart)).changes
        assert len([change for change in changes if ": Restart outdated servers " in change]) == len(env.servers)
        assert_no_alert()

    def test_alias_of_the_listener_is_refused_and_the_report_still_follows(self, env: Environment, prometheus: Prometheus) -> None:
        """The previous test has given Alertmanager the address that works."""
        run = run_refused_site_with(env, LISTENER, limit=f"{prometheus.host},s1", ansible_host="control-via-bastion")
        refusal, _header, report = run.text.partition("Show the state of the environment")
        assert f"into sso_event_address of {LISTENER}" in refusal
        assert "m2" in report
        assert [each for each in run.changes if each.endswith(f" on {prometheus.host}")] == []

    def test_restart_of_the_master_is_no_alert(self, env: Environment, assert_no_alert: Callable[[], None]) -> None:
        env.ssh("m1", "systemctl restart ssod")
        assert_no_alert()

    def test_network_failure_of_ten_seconds_is_no_alert(self, env: Environment, assert_no_alert: Callable[[], None]) -> None:
        env.power("cut", "m1")
        time.sleep(10)  # the length of the fault
        env.power("join", "m1")
        assert_no_alert()

    def test_false_alert_changes_nothing(self, env: Environment, listener: Listener) -> None:
        before = epoch(env)
        post_and_wait(listener, listener.alert())
        assert "nothing is done" in listener.output()
        assert epoch(env) == before

    def test_lost_master_causes_an_alert_and_a_promotion(self, env: Environment, prometheus: Prometheus, report: Report) -> None:
        before, lost = epoch(env), time.time()
        env.power("off", "m1")
        alert = wait_for(lambda: prometheus.alerts().get("SsoMasterLost"), "Alertmanager has the alert")
        report.seconds("lost_to_alerted", time.time() - lost, target=30)
        assert alert["annotations"]["runbook_url"].endswith("/master-lost.md")
        wait_for(lambda: epoch(env) > before, "the standby is promoted")
        attached = f'(ssod_attached{{server="s1"}} == 1 and ssod_can_encrypt{{server="s1"}} == 1 and ssod_epoch{{server="s1"}} == {epoch(env)})'
        timeline = {
            "last_seen": prometheus.value('max_over_time(timestamp(ssod_master_active{server="m1"} == 1)[5m:1s])') or 0.0,
            "alerted": prometheus.first_true('ALERTS{alertname="SsoMasterLost",alertstate="firing"}', lost),
            "promoted": prometheus.first_true('(ssod_master_active{server="m2"} == 1)', lost),
            "attached": prometheus.first_true(attached, lost),
        }
        report.figures["timeline"] = {name: round(at - lost, 1) for name, at in timeline.items()}
        report.seconds("lost_to_attached", timeline["attached"] - lost, target=60)

    def test_repeated_alert_does_not_promote_twice(self, env: Environment, listener: Listener) -> None:
        before = epoch(env)
        post_and_wait(listener, listener.alert(), listener.alert())
        assert epoch(env) == before

    def test_both_alertmanager_and_a_server_reported_the_loss(self, listener: Listener) -> None:
        assert "Alertmanager/" in listener.output()
        assert "'ssod'" in listener.output()

    def test_alert_is_resolved_and_another_names_the_dead_host(self, prometheus: Prometheus) -> None:
        wait_for(lambda: "SsoMasterLost" not in prometheus.alerts(), "the alert is resolved")
        assert wait_for(lambda: prometheus.alerts().get("SsoServerDown"), "there is an alert for the dead host")["labels"]["server"] == "m1"


def test_mode_ask_promotes_once_and_only_after_the_approval(env: Environment, prometheus: Prometheus, listener: Listener) -> None:
    old, new = env.master_and_standby()
    before = epoch(env)
    prometheus.wait_until_healthy()
    listener.prepare("ask", grace=0)
    with listener.listening():
        env.power("off", old)
        request = wait_for(listener.open_promotions, "the promotion is open")[0].read_text(encoding="utf-8")
        assert f"sso_new_master={new} -e sso_expected_epoch={before}" in request
        question = wait_for(lambda: listener.question_file.exists() and listener.question_file.read_text(encoding="utf-8"), "a person is asked")
        assert question.strip() == request.strip()
        assert epoch(env) == before

        approval = {"promote": "yes", "environment": listener.variables()["sso_environment"], "epoch": before}
        post_and_wait(listener, approval, listener.alert())
        assert epoch(env) == before
    env.run_playbook("promote_master", "-e", f"sso_new_master={new}", "-e", f"sso_expected_epoch={before}")
    wait_for(lambda: prometheus.value("sum(ssod_master_active)") == 1, f"{new} is promoted")
    assert epoch(env) == before + 1
    env.boot(old)
    prometheus.wait_until_healthy()
