#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Writes the report of exposure.yml."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: _exposure
short_description: "Private: list what a principal may read, and has read"
version_added: 0.4.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Compares the versions that a principal has seen with the current values of all configurations, on this server. It returns no value.
  - Only the playbook C(exposure.yml) uses this module. It can change in any release.
extends_documentation_fragment:
  - holdfast.sso._ssod
  - holdfast.sso._ssod.info_attributes
options:
  principal:
    description: C(certificate:NAME) or C(user:NAME).
    type: str
    required: true
  logs:
    description: For each server that was asked, what C(ssoctl audit summary --json) has printed, or why it has failed.
    type: dict
    required: true
  clients:
    description: Hosts that are known to be no servers.
    type: list
    elements: str
    default: []
"""

EXAMPLES = r"""
- name: List what web1 may read
  holdfast.sso._exposure:
    principal: certificate:web1
    logs: {}
"""

RETURN = r"""
lines:
  description: The report.
  returned: success
  type: list
  elements: str
"""

import datetime
import json
import re
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodClient, SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._api.module import Fields, SsoModule
from ansible_collections.holdfast.sso.plugins.module_utils._store.exposure import PENDING_SUFFIX, Seen, describe_copies, judge_config
from ansible_collections.holdfast.sso.plugins.module_utils._store.principals import exclude_principals, list_environment_readers

SPEC: dict[str, t.Any] = {
    "principal": {"type": "str", "required": True},
    "logs": {"type": "dict", "required": True},
    "clients": {"type": "list", "elements": "str", "default": []},
}
# Whoever has written a value knows it too. With each act, whether it shows masked values.
CONFIG_ACTS = {"read configuration": False, "read old version": False}
CONFIG_ACTS.update(dict.fromkeys(("reveal configuration", "reveal old version", "change configuration", "stage value"), True))
# These acts show values or keys that cannot be compared.
OTHER_ACTS = (
    "decrypt",
    "encrypt",
    "look up credentials",
    "redeem ticket",
    "change mapping",
    "import store",
    "export store",
    "backup secret",
    "restore secret",
    "disclose keyring",
)
CONFIG_SUBJECT = re.compile(r"([^/ ]+)/([^/ ]+)(?: version [0-9]+)?")


def format_time(seconds: float) -> str:
    return f"{datetime.datetime.fromtimestamp(seconds, datetime.timezone.utc):%Y-%m-%dT%H:%M:%SZ}"


def parse_summary(text: str) -> Fields | None:
    try:
        return dict(json.loads(text))
    except (ValueError, TypeError):
        return None


def describe_rights(api: SsodClient, principals: t.Sequence[str]) -> t.Iterator[str]:
    def is_among(members: t.Sequence[str]) -> bool:
        return len(exclude_principals(members, principals)) < len(members)

    if is_administrator := is_among(list_environment_readers(api)):
        yield "every application, because of its role in the environment"
    for each in api.get("applications")["applications"]:
        if is_administrator or is_among([*each["users"], *each["administrators"]]):
            configs = api.get("applications", each["name"], "config")["configs"] if each["enabled"] and each["type"] == "config_store" else []
            yield f"{each['name']}: {', '.join(config['name'] for config in configs) or ('no configuration' if each['enabled'] else 'it is disabled')}"


def describe_acts(api: SsodClient, summaries: t.Mapping[str, Fields]) -> t.Iterator[str]:
    seen: dict[str, dict[str, Seen]] = {}
    details: dict[tuple[str, ...], list[str]] = {}
    for server, act in ((server, act) for server, summary in summaries.items() for act in summary["acts"]):
        if act["act"] in CONFIG_ACTS and (match := CONFIG_SUBJECT.fullmatch(act["subject"])):
            application, name = match.groups()
            before = seen.setdefault(application, {}).get(name, Seen())
            seen[application][name] = Seen(max(before.unmasked, act["last"]), max(before.everything, act["last"] * CONFIG_ACTS[act["act"]]))
            key: tuple[str, ...] = (application, name[: -len(PENDING_SUFFIX)] if name.endswith(PENDING_SUFFIX) else name)
        elif act["act"] in (*CONFIG_ACTS, *OTHER_ACTS):
            key = (act["subject"] or "the environment",)
        else:
            continue
        details.setdefault(key, []).append(f"  on {server}: {act['act']} {act['subject']}, {act['count']} in all, last at {format_time(act['last'])}")
    judgements = {"/".join(key): judge_config(api, key[0], key[1], seen[key[0]]) for key in details if key[1:]}
    for key, lines in sorted(details.items()):
        yield f"{'/'.join(key)}: {judgements['/'.join(key)].verdict if key[1:] else 'COUNTS AS CURRENT, because it cannot be compared'}"
        yield from lines
    yield from describe_copies(api, judgements)


def describe_missing_logs(api: SsodClient, params: Fields, summaries: t.Mapping[str, Fields], name: str) -> t.Iterator[str]:
    logs, enrolled = params["logs"], [each["name"] for each in api.get("servers")["servers"]]
    for server in dict.fromkeys([*enrolled, *logs]):
        if server not in summaries:
            yield f"NO LOG of {server}: {' '.join(str(logs.get(server) or 'this run has not asked it').split())}"
        elif summaries[server]["begins"] is None:
            yield f"NO LOG of {server}: it is empty"
        else:
            yield f"the log of {server} begins at {format_time(summaries[server]['begins'])}"
            for gap in summaries[server]["gaps"]:
                period = f"between {format_time(gap['after'])} and" if gap["after"] else "before"
                yield f"NO LOG of {server} {period} {format_time(gap['before'])}"
    known = {each.lower() for each in (*params["clients"], name)}
    for revoked, until in sorted({each["name"]: each["revoked_at"] for each in api.get("revocations")["revocations"]}.items()):
        if revoked.lower() not in known:
            yield f"NO LOG of {'an earlier ' * (revoked in summaries)}{revoked} until {until}, if that revoked certificate was a server's"


def write_report(api: SsodClient, params: Fields) -> list[str]:
    principal = params["principal"]
    kind, _colon, name = principal.partition(":")
    if kind not in ("certificate", "user") or not name or "*" in name:
        raise SsodError("invalid-value", f"{principal} is not one caller", "write certificate:NAME or user:NAME. The logs have no groups")
    summaries = {server: summary for server, text in params["logs"].items() if (summary := parse_summary(text))}
    groups = sorted({group for each in summaries.values() for group in each["groups"]})
    rights, acts = list(describe_rights(api, [principal, *groups])), list(describe_acts(api, summaries))
    missing = list(describe_missing_logs(api, params, summaries, name))
    lines = [f"{principal} may read:", *(f"  {each}" for each in rights or ["nothing"])]
    if kind == "user" and not groups:
        lines.append("  NOT KNOWN: no server has this user, so the rights of its groups are missing here")
    status = api.get("status")
    if status.get("held") or (status.get("local_copy") or {}).get("newer_rows"):  # 0.5.0 has only the second
        lines.append("  NOT KNOWN: the database was restored, and the rights that it has lost are missing here")
    lines += ["it has read or written:", *(f"  {each}" for each in acts or ["nothing, according to these logs"]), *missing]
    if not rights and not acts:
        lines.append("check the spelling: no right and no log names this principal")
    if any(each.startswith("NO LOG") for each in missing):
        lines.append("for a time without a log, everything that it could read counts as read")
    return lines


def main() -> None:
    module = SsoModule(SPEC)
    with module.reporting_errors():
        module.exit_unchanged(lines=write_report(module.api, module.params))


if __name__ == "__main__":
    main()
