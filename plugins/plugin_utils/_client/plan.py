# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides what the files of a host's delivery service contain."""

import dataclasses
import hashlib
import json
import os
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._deliveries.request import RUNTIME_DIRECTORY, UNITS_DIRECTORY
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.deliveries import Delivery

# The section that loads credentials, for each type of unit that starts processes.
SECTIONS = {"service": "Service", "socket": "Socket", "mount": "Mount"}


@dataclasses.dataclass(frozen=True)
class Deliveries:
    """`texts` are the rendered templates, by path. `unit` is the content of `unit_path`. A change in `read_at_start` needs a restart.

    `entries` are further deliveries, as deliveries.json has them. sso_deliveries does not own those that are `from_tasks`.
    """

    deliveries: t.Sequence[Delivery]
    texts: t.Mapping[str, str]
    credentials_directory: str
    dropin: str
    state_directory: str
    unit_path: str
    unit: str
    read_at_start: t.Sequence[str]
    metrics_file: str = ""
    entries: t.Sequence[t.Mapping[str, t.Any]] = ()
    from_tasks: t.Sequence[str] = ()


def plan_deliveries(wanted: Deliveries) -> dict[str, t.Any]:
    """`document` is the content of deliveries.json. `kept` are the credentials and drop-ins that must not be removed."""
    entries = [*(document_entry(each, wanted.texts.get(each["template"], ""), wanted.credentials_directory) for each in wanted.deliveries), *wanted.entries]
    dropins: dict[str, str] = {}
    for entry in entries:
        if section := SECTIONS.get(entry["unit"].rpartition(".")[2]):
            path = _dropin_path(entry["unit"], wanted.dropin)
            dropins[path] = dropins.get(path, f"# Ansible managed\n[{section}]\n") + f"LoadCredentialEncrypted={entry['credential']}:{entry['dest']}\n"
    revision = hashlib.sha256(json.dumps([entries, wanted.unit, wanted.metrics_file, list(wanted.read_at_start)]).encode()).hexdigest()[:16]
    document = {"revision": revision, "state_directory": wanted.state_directory, "runtime_directory": RUNTIME_DIRECTORY, "deliveries": entries}
    document |= {"metrics_file": wanted.metrics_file} | ({"from_tasks": list(wanted.from_tasks)} if wanted.from_tasks else {})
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


def credential_path(directory: str, unit: str, credential: str) -> str:
    """systemd 257 cannot load a credential whose path has a backslash. No unit has a plus sign in its name."""
    return os.path.join(directory, unit.replace("\\", "+"), credential)


def document_entry(delivery: Delivery, text: str, credentials_directory: str) -> dict[str, t.Any]:
    entry: dict[str, t.Any] = {name: value for name, value in delivery.items() if name != "value"}
    if delivery["credential"]:
        value = delivery["value"] if "|" in delivery["value"] else f"{delivery['value']}|raw"
        return entry | {"template": [f"@sso({value})"], "dest": credential_path(credentials_directory, delivery["unit"], delivery["credential"])}
    # An editor on Windows may add a byte order mark, which most programs on Linux refuse.
    return entry | {"template": text.removeprefix("\ufeff").splitlines(keepends=True)}
