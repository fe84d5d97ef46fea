# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the module host_summary reads from a host's files, and what it keeps to itself."""

from __future__ import annotations

import json
import pathlib

from ansible_collections.holdfast.sso.tests.unit.support.rig import Rig, run_module


def pem(kind: str, body: str) -> str:
    return f"-----BEGIN {kind}-----\n{body}\n-----END {kind}-----"


def test_only_the_host_of_a_webhook_is_named(rig: Rig, tmp_path: pathlib.Path) -> None:
    (tmp_path / "ssod.toml").write_text('[events]\nwebhook = "https://ann:hunter2@chat.example.com/hooks/hunter2?t=hunter2"\nprogram = "/bin/page"\n')
    outcome = rig.run("host_summary", config=str(tmp_path / "ssod.toml"))
    assert outcome["notifies"] == ["the webhook at chat.example.com", "the program /bin/page"]
    assert "hunter2" not in outcome.output


def test_only_the_kind_of_a_receiver_of_alertmanager_is_named(tmp_path: pathlib.Path) -> None:
    config, results = tmp_path / "alertmanager.yml", []
    for settings in ({}, {"email_configs": [], "slack_configs": [{"api_url": "https://chat.example.com/hunter2"}]}):
        config.write_text(f"receivers:\n  - {json.dumps({'name': 'operators'} | settings)}\n")
        results.append(run_module("host_summary", alertmanager=str(config))["notifies"])
    assert results == [[], ["Alertmanager's receiver (slack)"]]


def test_a_key_beside_a_certificate_stays_on_the_host(tmp_path: pathlib.Path) -> None:
    (tmp_path / "server.pem").write_text(pem("PRIVATE KEY", "secret") + "\n" + pem("CERTIFICATE", "host"))
    (tmp_path / "ca.pem").write_text(pem("CERTIFICATE", "ca"))
    outcome = run_module("host_summary", services={"ssod": str(tmp_path), "PostgreSQL": str(tmp_path / "missing")})
    assert outcome["certificates"] == {"ssod": pem("CERTIFICATE", "host") + "\n" + pem("CERTIFICATE", "ca")}


def test_a_stopped_ssod_does_not_fail_the_run(tmp_path: pathlib.Path) -> None:
    (tmp_path / "ssod.toml").write_text("[server]\n")
    outcome = run_module("host_summary", config=str(tmp_path / "ssod.toml"), socket="/nowhere/ssod.sock")
    assert not outcome.changed
    assert "/nowhere/ssod.sock" in outcome["server"]["problem"]
