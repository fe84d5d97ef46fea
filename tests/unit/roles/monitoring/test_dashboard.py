"""Grafana knows every field of the dashboard, Prometheus can parse every expression, and servers provide every metric."""

from __future__ import annotations

import itertools
import json
import re
from pathlib import Path
from typing import Any

import pytest
import yaml
from grafana_foundation_sdk.cog.encoder import JSONEncoder
from grafana_foundation_sdk.cog.plugins import register_default_plugins
from grafana_foundation_sdk.models.dashboard import Dashboard
from test_alert_rules import promtool

PROJECT = Path(__file__).parents[4]
DASHBOARD = json.loads((PROJECT / "roles/monitoring/files/dashboard.json").read_text())
PANELS = [panel for panel in DASHBOARD["panels"] if panel["type"] != "row"]
TARGETS = [(panel["title"], target) for panel in PANELS for target in panel["targets"]]
# The values that Grafana would insert.
VARIABLES = {"$environment": "default", "$__rate_interval": "1m", "$__range": "1h"}
BUILTIN_METRICS = {"up", "ALERTS"}


def documented_metrics() -> set[str]:
    """The documented metrics. daemon/tests/processes/test_metrics.py compares them with those of a real ssod."""
    table = (PROJECT / "docs/operations/monitoring.md").read_text().partition("## The metrics")[2]
    cells = "".join(row.split("|")[1] for row in table.splitlines() if row.startswith("| `"))
    return set(re.findall(r"`(ssod_[a-z_]+)", cells))


def differences(ours: Any, known: Any, at: str = "") -> list[str]:
    """The parts of our dashboard that are missing or different after Grafana's types have read and written it."""
    if isinstance(ours, dict) and isinstance(known, dict):
        return [path for key in ours for path in (differences(ours[key], known[key], f"{at}.{key}") if key in known else [f"{at}.{key}"])]
    if isinstance(ours, list) and isinstance(known, list) and len(ours) == len(known):
        return [path for number, pair in enumerate(zip(ours, known, strict=True)) for path in differences(*pair, f"{at}[{number}]")]
    return [] if ours == known else [at]


def test_grafana_knows_every_field_of_the_dashboard() -> None:
    """A field that is missing in Grafana's types is lost when they read and write the dashboard."""
    register_default_plugins()
    again = json.loads(JSONEncoder(sort_keys=True).encode(Dashboard.from_json(DASHBOARD)))
    assert differences(DASHBOARD, again) == []


@pytest.mark.needs("promtool")
def test_prometheus_parses_every_expression(tmp_path: Path) -> None:
    """The test writes each expression into a recording rule, which promtool checks."""
    rules = []
    for number, (title, target) in enumerate(TARGETS):
        expression = target["expr"]
        for name, value in VARIABLES.items():
            expression = expression.replace(name, value)
        assert "$" not in expression, f"{title}: a variable that is not Grafana's, nor the dashboard's"
        rules.append({"record": f"panel:number{number}", "expr": expression})
    (tmp_path / "rules.yml").write_text(yaml.safe_dump({"groups": [{"name": "dashboard", "rules": rules}]}))
    assert f"{len(TARGETS)} rules found" in promtool("check", "rules", tmp_path / "rules.yml")


def test_dashboard_uses_only_documented_metrics() -> None:
    """Each expression must also select the chosen environment. Another test checks that the servers provide all documented metrics."""
    known = documented_metrics() | BUILTIN_METRICS
    for title, target in TARGETS:
        selectors = re.findall(r"([A-Za-z_:][\w:]*)\{([^}]*)\}", target["expr"])
        bare = set(re.findall(r"\bssod_\w+", target["expr"])) - {name for name, _labels in selectors}
        assert selectors, title
        assert not bare, (title, bare)
        for name, labels in selectors:
            assert name in known, (title, name)
            assert 'environment="$environment"' in labels, (title, name)


def test_panels_query_the_selected_data_source() -> None:
    """A fixed data source would not work, because its uid is different on each Grafana."""
    variables = {each["name"]: each for each in DASHBOARD["templating"]["list"]}
    assert variables["datasource"]["type"] == "datasource"
    sources = [each["datasource"] for each in [*PANELS, *(target for _title, target in TARGETS), variables["environment"]]]
    assert {source["uid"] for source in sources} == {"${datasource}"}


def test_panels_do_not_overlap() -> None:
    """All panels fit into 24 columns. Each has its own id, a title and a description."""
    assert len({panel["id"] for panel in DASHBOARD["panels"]}) == len(DASHBOARD["panels"])
    assert all(panel["title"] and panel["description"] for panel in PANELS)
    places = [(panel["title"], panel["gridPos"]) for panel in DASHBOARD["panels"]]
    assert all(at["x"] >= 0 and at["x"] + at["w"] <= 24 for _panel, at in places)
    for (one, a), (two, b) in itertools.combinations(places, 2):
        beside = a["x"] + a["w"] <= b["x"] or b["x"] + b["w"] <= a["x"]
        apart = a["y"] + a["h"] <= b["y"] or b["y"] + b["h"] <= a["y"]
        assert beside or apart, (one, two)
