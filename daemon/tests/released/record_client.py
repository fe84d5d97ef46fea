"""Keeps the three files of a client: client.toml and deliveries.json from the release's role, and state.json from its service."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path

from ansible_collections.holdfast.sso.plugins.plugin_utils._client.change import render_file
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.deliveries import read_deliveries
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.plan import RUNTIME_DIRECTORY, Deliveries, plan_deliveries
from host_paths import set_up_client
from servers import Server
from waiting import wait_for

ROLE = Path(__file__).resolve().parents[3] / "roles/client"
TEMPLATE = "# Grüße\nhost = @sso(billing/prod/host)\n"
DELIVERIES = [
    # The reload fails, so it stays pending.
    {
        "template": "billing.j2",
        "dest": "/<directory>/billing.conf",
        "owner": "<owner>",
        "reload": "holdfast-test-data",
    },
    # The field has no value, so the state has a problem, and no test needs systemd-creds.
    {"credential": "db", "value": "billing/empty/password", "unit": "holdfast-test-data"},
]


def render_configuration(server: str) -> str:
    return render_file("client.toml.j2", tls="<directory>", servers=[{"name": server, "address": "<address>"}])


def render_plan(scratch: Path) -> str:
    template = scratch / "billing.j2"
    template.write_text(TEMPLATE)
    deliveries, errors = read_deliveries(DELIVERIES, [str(scratch)])
    assert not errors, errors
    plan = plan_deliveries(Deliveries(deliveries, {str(template): TEMPLATE}, "<directory>", "", "<directory>", "", "", []))
    return str(plan["document"]).replace("/<directory>", "<directory>").replace(RUNTIME_DIRECTORY, "<directory>")


def record_client(server: Server, kept: Path) -> None:
    kept.mkdir()
    (kept / "client.toml").write_text(render_configuration(server.name))
    (kept / "deliveries.json").write_text(render_plan(server.root))
    root = server.root.parent / "client"
    state = root / "state.json"

    def has_tried_everything() -> bool:
        found = json.loads(state.read_text())
        is_checked = all(each["is_checked"] for each in found["deliveries"].values())
        return is_checked and any(each["phase"] == "waiting" for each in found["units"].values())

    command = [sys.executable, "-m", "ssod.cli", "deliver", "--file", root / "deliveries.json"]
    with subprocess.Popen(command, env=os.environ | set_up_client(kept, root, server)) as service:
        try:
            wait_for(lambda: state.exists() and has_tried_everything(), "the service has saved its state")
        finally:
            service.kill()
    (kept / "state.json").write_text(state.read_text().replace(str(root), "<directory>"))
