#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads what the summary at the end of site.yml says about one host. It reads the host, and not the inventory."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: host_summary
short_description: "Internal: read a host's part of the summary of site.yml"
version_added: 0.2.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Reads the certificates on this host, whom it notifies, and what its C(ssod) knows about the backup and the snapshots.
  - On the master, it first asks for a snapshot if a place was never tried. C(ssod) would make it soon anyway, so this counts as no change.
extends_documentation_fragment:
  - holdfast.sso._ssod
  - holdfast.sso._ssod.actiongroup
attributes:
  check_mode:
    description: With C(check_mode), the task asks for no snapshot.
    support: full
  diff_mode:
    description: The task shows no difference.
    support: none
options:
  services:
    description: For each service on this host, the directory with its C(server.pem) and C(ca.pem).
    type: dict
    default: {}
  config:
    description: The configuration of C(ssod), if this host is a server.
    type: path
  alertmanager:
    description: The configuration that the role C(monitoring) writes for Alertmanager, if this host has one.
    type: path
  try_places:
    description: Whether the master makes a snapshot even if it has tried every place before.
    type: bool
    default: false
"""

EXAMPLES = r"""
- name: Read a server's part of the summary
  holdfast.sso.host_summary:
    services: {ssod: /etc/ssod/tls}
    config: /etc/ssod/ssod.toml
"""

RETURN = r"""
certificates:
  description: For each service that has a certificate, this certificate and then the CAs, in PEM.
  returned: success
  type: dict
notifies:
  description: Whom this host notifies, in words. Of a webhook, only the host is named.
  returned: success
  type: list
  elements: str
server:
  description:
    - Whether this server C(is_master), its C(snapshots) as in its status, the recorded C(backup), and the C(problem) if C(ssod) did not answer.
    - V(none) if this host has no configured server.
  returned: success
  type: dict
"""

import json
import re
import typing as t
from urllib.parse import urlsplit

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._api.module import Fields, SsoModule
from ansible_collections.holdfast.sso.plugins.module_utils._host.files import read_file_if_exists

SPEC: dict[str, t.Any] = {
    "services": {"type": "dict", "default": {}},
    "config": {"type": "path"},
    "alertmanager": {"type": "path"},
    "try_places": {"type": "bool", "default": False},
}
SNAPSHOT_TIMEOUT_SECONDS = 30
CERTIFICATE_PATTERN = re.compile(r"-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----")


def read_text(path: str | None) -> str:
    return ((read_file_if_exists(path) if path else None) or b"").decode(errors="replace")


def read_certificates(directory: str) -> str:
    """Only the certificates, because somebody's own server.pem may also have the key."""
    own, authorities = (CERTIFICATE_PATTERN.findall(read_text(f"{directory}/{name}")) for name in ("server.pem", "ca.pem"))
    return "\n".join(own + authorities) if own else ""


def event_receivers(config: str) -> list[str]:
    """The role writes each setting as one line, with a value that is also JSON. The path of a webhook is often its password."""
    settings = {name: json.loads(value) for name, value in re.findall(r'^(webhook|program) = (".*")$', config, re.MULTILINE)}
    webhook = [f"the webhook at {urlsplit(settings['webhook']).hostname}"] if settings.get("webhook") else []
    return webhook + ([f"the program {settings['program']}"] if settings.get("program") else [])


def alertmanager_receivers(config: str) -> list[str]:
    """The role writes each receiver as one line of JSON. Only the kinds are named, because the settings have passwords."""
    receivers = []
    for receiver in map(json.loads, re.findall(r'^  - (\{".*\})$', config, re.MULTILINE)):
        kinds = sorted(name[: -len("_configs")] for name, value in receiver.items() if name.endswith("_configs") and value)
        if receiver["name"] == "event-listeners":
            receivers.append("the event listener (only of a lost master)")
        elif kinds:
            receivers.append(f"Alertmanager's receiver ({', '.join(kinds)})")
    return receivers


def has_untried_place(status: Fields) -> bool:
    """Other servers do not count, because one that is down would delay every run."""
    own = f"server {status['server']['name']}"
    places = [place for place in status["snapshots"]["places"] if place["kind"] != "server" or place["name"] == own]
    return not places or any(not place["snapshot"] and not place["error"] for place in places)


def read_server(module: SsoModule, config: str) -> Fields:
    server: Fields = {"is_master": False, "snapshots": None, "backup": None, "problem": None}
    try:
        status = module.api.get("status")
        server["is_master"] = status["server"]["mastership"] == "active"
        if server["is_master"] and status.get("snapshots") and not module.check_mode and (module.params["try_places"] or has_untried_place(status)):
            try:
                module.api.post("snapshots", body={}, timeout=SNAPSHOT_TIMEOUT_SECONDS)
            except SsodError as error:
                module.warn(f"the snapshot that tries the places has not succeeded: {error.full_message()}")
            status = module.api.get("status")
        server["snapshots"] = status.get("snapshots") or ({"places": []} if "\n[snapshots]\n" in config else None)  # it may not know them yet
    except SsodError as error:
        return {**server, "problem": error.full_message()}
    try:
        return {**server, "backup": module.api.get("secret")["backup"]}
    except SsodError:
        return server  # the summary then names the folder of the backups


def main() -> None:
    module = SsoModule(SPEC)
    with module.reporting_errors():
        config = read_text(module.params["config"])
        certificates = {service: read_certificates(directory) for service, directory in module.params["services"].items()}
        module.exit_unchanged(
            certificates={service: pem for service, pem in certificates.items() if pem},
            notifies=event_receivers(config) + alertmanager_receivers(read_text(module.params["alertmanager"])),
            server=read_server(module, config) if config else None,
        )


if __name__ == "__main__":
    main()
