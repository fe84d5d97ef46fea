"""The message about an event contains exactly the fields that Alertmanager documents, with the right types."""

from __future__ import annotations

import json
import re
from datetime import UTC, datetime
from typing import Any

import pytest

from ssod.core.alerts.alertmanager import AlertEvent, AlertSource, alert_fingerprint, encode_alertmanager_message
from ssod.core.alerts.kinds import ALERT_KINDS

ORIGIN = AlertSource("prod", "m1.example:7443", "https://wiki.example/runbooks/")
BEGAN, ENDED = datetime(2026, 1, 2, 3, 4, 5, 600000, UTC), datetime(2026, 1, 2, 3, 5, tzinfo=UTC)

# prometheus.io/docs/alerting/latest/configuration/#webhook_config
TEXTS = dict[str, str]
DOCUMENTED = {
    "version": str,
    "groupKey": str,
    "truncatedAlerts": int,
    "status": str,
    "receiver": str,
    "groupLabels": dict,
    "commonLabels": dict,
    "commonAnnotations": dict,
    "externalURL": str,
    "alerts": list,
}
DOCUMENTED_ALERT = {
    "status": str,
    "labels": dict,
    "annotations": dict,
    "startsAt": str,
    "endsAt": str,
    "generatorURL": str,
    "fingerprint": str,
}
RFC3339 = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z")


def decode_message(event: str, subject: str = "", *, value: str = "", ended: datetime | None = None) -> Any:
    return json.loads(encode_alertmanager_message(AlertEvent(event, subject, value, BEGAN, ended), ORIGIN))


@pytest.mark.parametrize("ended", [None, ENDED], ids=["firing", "resolved"])
@pytest.mark.parametrize("event", ALERT_KINDS)
def test_message_has_exactly_the_documented_fields(event: str, ended: datetime | None) -> None:
    document = decode_message(event, "m1", value="3", ended=ended)
    assert {name: type(value) for name, value in document.items()} == DOCUMENTED
    (alert,) = document["alerts"]
    assert {name: type(value) for name, value in alert.items()} == DOCUMENTED_ALERT
    assert (document["version"], document["truncatedAlerts"]) == ("4", 0)
    assert document["status"] == alert["status"] == ("firing" if ended is None else "resolved")
    assert document["commonLabels"] == alert["labels"]
    assert document["commonAnnotations"] == alert["annotations"]
    assert document["groupLabels"].items() <= alert["labels"].items()
    for texts in (alert["labels"], alert["annotations"]):
        assert all(isinstance(text, str) and text for text in texts.values())
        assert not any("{" in text for text in texts.values())
    for time in (alert["startsAt"], alert["endsAt"]):
        assert RFC3339.fullmatch(time)


def test_message_names_a_server_only_if_the_event_is_about_one() -> None:
    document = decode_message("SsoCertificateExpires", "m1", value="3")
    assert document["commonLabels"] == {
        "alertname": "SsoCertificateExpires",
        "environment": "prod",
        "server": "m1",
        "severity": "warning",
    }
    assert document["commonAnnotations"] == {
        "description": "After that, all other servers refuse it.",
        "runbook_url": "https://wiki.example/runbooks/certificate-expires.md",
        "summary": "the certificate of m1 of prod expires in 3 days",
    }
    assert "server" not in decode_message("SsoMasterLost")["commonLabels"]


def test_active_event_has_no_end_time() -> None:
    """The end has the value that Go writes for an unknown time."""
    (holds,), (over,) = decode_message("SsoMasterLost")["alerts"], decode_message("SsoMasterLost", ended=ENDED)["alerts"]
    assert (holds["startsAt"], holds["endsAt"]) == ("2026-01-02T03:04:05.600000Z", "0001-01-01T00:00:00Z")
    assert over["endsAt"] == "2026-01-02T03:05:00.000000Z"
    assert holds["fingerprint"] == over["fingerprint"]


def test_environment_name_with_quotes_and_braces_is_kept() -> None:
    document = json.loads(
        encode_alertmanager_message(AlertEvent("SsoMasterLost", "", "", BEGAN, None), ORIGIN._replace(environment='a"b{summary}'))
    )
    assert document["groupKey"] == '{}:{alertname="SsoMasterLost", environment="a\\"b{summary}"}'
    assert document["commonAnnotations"]["summary"].startswith('a"b{summary} has no master')


def test_different_labels_have_different_fingerprints() -> None:
    """This includes labels that look the same when they are written without separators."""
    all_of_them = [{"a": "bc"}, {"ab": "c"}, {"a": "b", "c": ""}, {"a": "b"}, {}]
    assert len({alert_fingerprint(labels) for labels in all_of_them}) == len(all_of_them)
