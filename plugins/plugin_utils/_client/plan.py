# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides which task files of the role client have work on a host, and what the files of its deliveries contain."""

from __future__ import annotations

import dataclasses
import hashlib
import json
import os
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._client.deliveries import Delivery

UNITS_DIRECTORY = "/etc/systemd/system"
RUNTIME_DIRECTORY = "/run/holdfast-deliver"
# The section that loads credentials, for each type of unit that starts processes.
SECTIONS = {"service": "Service", "socket": "Socket", "mount": "Mount"}


@dataclasses.dataclass(frozen=True)
class Host:
    """`is_configured`: the host has client.toml. `is_installed`: it had this build before this run."""

    is_server: bool
    has_deliveries: bool
    has_service: bool
    is_configured: bool
    is_installed: bool
    check_mode: bool


def client_steps(host: Host) -> list[str]:
    needs_servers = host.has_deliveries or not host.is_server
    is_predicting = host.check_mode and needs_servers and not (host.is_installed and host.is_configured)
    steps = {
        "certificate": not host.is_server and not is_predicting,
        "connect": needs_servers and not is_predicting,
        "deliver": host.has_deliveries and not is_predicting,
        "stop": host.has_service and not host.has_deliveries,
        "predict": is_predicting,
    }
    return [name for name, is_due in steps.items() if is_due]


@dataclasses.dataclass(frozen=True)
class Deliveries:
    """`texts` are the rendered templates, by path. `unit` is the content of `unit_path`. A change in `read_at_start` needs a restart."""

    deliveries: t.Sequence[Delivery]
    texts: t.Mapping[str, str]
    credentials_directory: str
    dropin: str
    state_directory: str
    unit_path: str
    unit: str
    read_at_start: t.Sequence[str]
    metrics_file: str = ""


def plan_deliveries(wanted: Deliveries) -> dict[str, t.Any]:
    """`document` is the content of deliveries.json. `kept` are the credentials and drop-ins that must not be removed."""
    entries = [_document_entry(each, wanted) for each in wanted.deliveries]
    dropins: dict[str, str] = {}
    for delivery, entry in zip(wanted.deliveries, entries, strict=True):
        if section := SECTIONS.get(delivery["unit"].rpartition(".")[2]):
            path = _dropin_path(delivery["unit"], wanted.dropin)
            dropins[path] = dropins.get(path, f"# Ansible managed\n[{section}]\n") + f"LoadCredentialEncrypted={entry['credential']}:{entry['dest']}\n"
    revision = hashlib.sha256(json.dumps([entries, wanted.unit, wanted.metrics_file, list(wanted.read_at_start)]).encode()).hexdigest()[:16]
    document = {"revision": revision, "state_directory": wanted.state_directory, "runtime_directory": RUNTIME_DIRECTORY, "deliveries": entries}
    document |= {"metrics_file": wanted.metrics_file}
    paths = [*(each["dest"] for each in entries), *dropins]
    return {
        "revision": revision,
        "document": json.dumps(document, indent=2) + "\n",
        "unit_files": {wanted.unit_path: wanted.unit, **dropins},
        "directories": sorted({os.path.dirname(path) for path in paths}),
        "kept": paths,
    }


def _dropin_path(unit: str, name: str) -> str:
    """The drop-in of an instance hides that of its template if their names are the same. It must also sort later."""
    is_instance = "@" in unit and "@." not in unit
    return f"{UNITS_DIRECTORY}/{unit}.d/{name.replace('.conf', '_instance.conf') if is_instance else name}"


def _document_entry(delivery: Delivery, wanted: Deliveries) -> dict[str, t.Any]:
    entry: dict[str, t.Any] = {name: value for name, value in delivery.items() if name != "value"}
    if delivery["credential"]:
        value = delivery["value"] if "|" in delivery["value"] else f"{delivery['value']}|raw"
        return entry | {"template": [f"@sso({value})"], "dest": f"{wanted.credentials_directory}/{delivery['unit']}/{delivery['credential']}"}
    # An editor on Windows may add a byte order mark, which most programs on Linux refuse.
    return entry | {"template": (wanted.texts[delivery["template"]] or "").removeprefix("\ufeff").splitlines(keepends=True)}
