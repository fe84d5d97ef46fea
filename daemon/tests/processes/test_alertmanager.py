"""Debian's Alertmanager gets the same alert as ssod and notifies the same listener. Both messages have the same form."""

from __future__ import annotations

import http.client
import json
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest
import yaml
from postgres import free_port
from waiting import LIMIT, wait_for
from webhook_server import WebhookServer, running_webhook

from ssod.core.alerts.alertmanager import AlertEvent, AlertSource, encode_alertmanager_message

pytestmark = pytest.mark.needs("prometheus-alertmanager")

EVENT = AlertEvent("SsoServerDown", "s1", "", datetime.now(UTC), None)


@contextmanager
def alertmanager(root: Path, listener: WebhookServer) -> Iterator[int]:
    configuration = {
        "route": {"receiver": "ssod", "group_by": ["environment", "alertname"], "group_wait": "0s"},
        "receivers": [{"name": "ssod", "webhook_configs": [{"url": listener.url}]}],
    }
    (root / "alertmanager.yml").write_text(yaml.safe_dump(configuration))
    port = free_port()
    command = ["prometheus-alertmanager", f"--config.file={root}/alertmanager.yml", f"--storage.path={root}/data"]
    with (root / "alertmanager.log").open("wb") as log:
        process = subprocess.Popen(
            [*command, f"--web.listen-address=127.0.0.1:{port}", "--cluster.listen-address="], stdout=log, stderr=log
        )
    try:
        yield port
    finally:
        process.kill()
        process.wait()


def post_alert(port: int, alerts: list[Any]) -> bool:
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=LIMIT)
    try:
        connection.request("POST", "/api/v2/alerts", json.dumps(alerts), {"Content-Type": "application/json"})
        return connection.getresponse().status == 200
    except OSError:
        return False
    finally:
        connection.close()


def shape(value: Any) -> Any:
    if isinstance(value, dict):
        return {name: shape(each) for name, each in value.items()}
    return [shape(each) for each in value] if isinstance(value, list) else type(value)


def test_webhook_message_matches_the_one_from_alertmanager(tmp_path: Path) -> None:
    """The fields, texts, labels, group and fingerprint are the same. Only the sender's address is different."""
    ours = json.loads(encode_alertmanager_message(EVENT, AlertSource("prod", "m1:7443", "https://wiki.example")))
    (alert,) = ours["alerts"]
    given = {name: alert[name] for name in ("labels", "annotations", "startsAt", "generatorURL")}
    with running_webhook() as listener, alertmanager(tmp_path, listener) as port:
        wait_for(lambda: post_alert(port, [given]), "Alertmanager takes the alert")
        (theirs,) = wait_for(lambda: listener.messages, "Alertmanager tells it")[:1]
    assert shape(ours) == shape(theirs)
    own = {"externalURL": "its own"}
    its = datetime.fromisoformat(theirs["alerts"][0]["startsAt"])
    assert its == datetime.fromisoformat(alert["startsAt"])
    theirs["alerts"][0]["startsAt"] = alert["startsAt"]  # Alertmanager omits zeros at the end
    assert ours | own == theirs | own
