"""Tests the alert rules with Prometheus' own tool: each alert fires after its delay, and not before (tests/monitoring/rules_test.yml)."""

from __future__ import annotations

import re
import shutil
import subprocess
from pathlib import Path

import jinja2
import pytest
import yaml
from needs import require

# For each alert: its series, with the values of a healthy and of a failing system. Each alert has its own environment with the same name.
SERIES = {
    "SsoMasterLost": {'ssod_master_active{environment="%s",server="m1"}': ("1", "stale"), 'up{job="ssod",environment="%s",server="m1"}': ("1", "0")},
    "SsoTwoMasters": {
        'ssod_master_active{environment="%s",server="m1"}': ("1", "1"),
        'ssod_master_active{environment="%s",server="m2"}': ("0", "1"),
        'up{job="ssod",environment="%s",server="m1"}': ("1", "1"),
    },
    "SsoServerDown": {'up{job="ssod",environment="%s",server="s1"}': ("1", "0")},
    "SsoServerDetached": {'ssod_attached{environment="%s",server="s1"}': ("1", "0")},
    "SsoNoKeyring": {'ssod_can_decrypt{environment="%s",server="s1"}': ("1", "0")},
    "SsoAuditUnavailable": {'ssod_audit_writable{environment="%s",server="s1"}': ("1", "0")},
    "SsoDatabaseUnreachable": {'ssod_database_reachable{environment="%s",server="s1"}': ("1", "0")},
    "SsoNoPromotableStandby": {
        'ssod_may_become_master{environment="%s",server="m1"}': ("1", "1"),
        'ssod_may_become_master{environment="%s",server="m2"}': ("1", "1"),
        'ssod_fit_as_master{environment="%s",server="m2"}': ("1", "0"),
        'ssod_master_active{environment="%s",server="m2"}': ("0", "0"),
    },
    "SsoNotBackedUp": {
        'ssod_backed_up{environment="%s",server="m1"}': ("1", "0"),
        'ssod_master_active{environment="%s",server="m1"}': ("1", "1"),
    },
    "SsoKeyIdsDiffer": {
        'ssod_info{environment="%s",server="m1",key_id="aa"}': ("1", "1"),
        'ssod_info{environment="%s",server="s1",key_id="bb"}': ("stale", "1"),
    },
    "SsoSnapshotsOverdue": {
        'ssod_snapshot_overdue{environment="%s",server="s1",place="p"}': ("0", "1"),
        'ssod_snapshot_unsaved_seconds{environment="%s",server="s1",place="p"}': ("0", "1000"),
    },
    "SsoValuesVanished": {'ssod_values_vanished{environment="%s",server="s1"}': ("0", "1")},
    "SsoRolledBack": {
        'ssod_database_losses{environment="%s",server="m1"}': ("0", "1"),
        'ssod_secrets_missing{environment="%s",server="m1"}': ("0", "0"),
    },
    "SsoRowsRejected": {'ssod_rows_rejected{environment="%s",server="s1"}': ("0", "1")},
    "SsoCertificateExpires": {'ssod_certificate_days_left{environment="%s",server="s1"}': ("90", "20")},
    "SsoCertificateNotRenewed": {'ssod_certificate_not_renewed{environment="%s",server="s1"}': ("0", "1")},
    "SsoMasterReplaced": {
        'ssod_takeover_timestamp_seconds{environment="%s",server="m1"}': ("-1000", "1000000"),
        'ssod_took_over{environment="%s",server="m1"}': ("1", "1"),
    },
    "SsoTakeoversPaused": {'ssod_takeover_paused{environment="%s",server="m1"}': ("0", "1")},
    "SsoTakeoversStopped": {'ssod_takeover_stopped{environment="%s",server="m1"}': ("0", "1")},
    "SsoValueExpires": {'ssod_values_expiring{environment="%s",server="m1",days="30"}': ("0", "2")},
    "SsoSecretOld": {'ssod_secret_created_timestamp_seconds{environment="%s",server="m1"}': ("0", "-40000000")},
}

PROJECT = Path(__file__).parents[4]
TEMPLATE = PROJECT / "roles/monitoring/templates/rules.yml.j2"
RULE_TESTS = PROJECT / "tests/monitoring/rules_test.yml"


def render_rules(**variables: int) -> str:
    """The rules as the role writes them with its defaults, except for these variables."""
    defaults = yaml.safe_load((PROJECT / "roles/monitoring/defaults/main.yml").read_text())
    environment = jinja2.Environment(variable_start_string="[[", variable_end_string="]]", undefined=jinja2.StrictUndefined)
    return environment.from_string(TEMPLATE.read_text()).render(defaults | variables)


def promtool(*arguments: str | Path) -> str:
    require("promtool")
    done = subprocess.run(["promtool", *arguments], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


@pytest.mark.slow
def test_every_alert_fires_after_its_delay(tmp_path: Path) -> None:
    (tmp_path / "rules.yml").write_text(render_rules())
    shutil.copy(RULE_TESTS, tmp_path)
    promtool("check", "rules", tmp_path / "rules.yml")
    promtool("test", "rules", tmp_path / RULE_TESTS.name)


def test_every_alert_has_a_test_and_a_runbook() -> None:
    rules = [rule for group in yaml.safe_load(render_rules())["groups"] for rule in group["rules"]]
    alerts = {rule["alert"] for rule in rules}
    assert alerts == set(re.findall(r"\bSso[A-Za-z]+\b", RULE_TESTS.read_text())), "no alert without a test, and no test of none"
    pages = {rule["annotations"]["runbook_url"].rpartition("/")[2] for rule in rules}
    missing = {page for page in pages if not (PROJECT / "docs/runbooks" / page).is_file()}
    assert missing == set()


def promtool_case(scrape: int, shape: str, expected: set[str]) -> dict[str, object]:
    """A test for promtool: the alerts that fired at any time. In `shape`, "+" is a scrape of a healthy system, and "-" one of a failing
    system.
    """
    series = [
        {"series": name % alert, "values": " ".join(healthy if each == "+" else failing for each in shape)}
        for alert, alert_series in SERIES.items()
        for name, (healthy, failing) in alert_series.items()
    ]
    tests = []
    for alert in SERIES:
        firing = f'count_over_time(ALERTS{{alertname="{alert}", environment="{alert}", alertstate="firing"}}[3h]) > bool 0'
        samples = [{"labels": "{}", "value": 1}] if alert in expected else []
        tests.append({"expr": f"max({firing})", "eval_time": f"{scrape * (len(shape) - 1)}s", "exp_samples": samples})
    return {"name": shape[:20], "interval": f"{scrape}s", "input_series": series, "promql_expr_test": tests}


@pytest.mark.slow
@pytest.mark.parametrize(("told", "scrape"), [(3, 3), (15, 15), (60, 60), (3, 15), (3, 60)])
def test_one_failed_scrape_causes_no_alert(tmp_path: Path, told: int, scrape: int) -> None:
    """A lasting failure always causes an alert. Both are true even if Prometheus scrapes less often than the role assumes."""
    (tmp_path / "rules.yml").write_text(render_rules(sso_monitoring_scrape_seconds=told))
    blip, lasting = "+" * 5 + "-" + "+" * 10, "+" * 5 + "-" * min(250, 4000 // scrape)
    slow = {alert for alert, held in (("SsoSecretOld", 3600), ("SsoTakeoversPaused", 900)) if scrape * len(lasting) < held}
    tests = [promtool_case(scrape, blip, set()), promtool_case(scrape, lasting, set(SERIES) - slow)]
    document = {"rule_files": ["rules.yml"], "evaluation_interval": f"{scrape}s", "tests": tests}
    (tmp_path / "test.yml").write_text(yaml.safe_dump(document))
    promtool("test", "rules", tmp_path / "test.yml")


def test_scrape_interval_tests_cover_every_alert_of_the_servers() -> None:
    assert set(SERIES) == {rule["alert"] for rule in yaml.safe_load(render_rules())["groups"][0]["rules"]}
