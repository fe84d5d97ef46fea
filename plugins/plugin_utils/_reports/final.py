# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Joins what the plays of site.yml or status.yml have recorded into the report with which the playbook ends."""

import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._deliveries.request import parse_status
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.report import report_lines
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.advice import advise, list_attached
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.inventory import Groups
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.servers import ServerInfos, environment_summary
from ansible_collections.holdfast.sso.plugins.plugin_utils._reports.attention import find_concerns


def make_report(
    *,
    groups: Groups,
    hosts: t.Sequence[str],
    remaining: t.Sequence[str],
    hostvars: t.Mapping[str, t.Mapping[str, t.Any]],
    site_parts: t.Sequence[str],
    is_strict: bool,
) -> dict[str, t.Any]:
    """The `text`, and the `errors` that fail the run, with their `heading`. `remaining` are the `hosts` that have not failed.

    Only site.yml has `site_parts`.
    """
    is_site = bool(site_parts)
    variables = {name: hostvars[name] for name in hosts}

    def recorded(fact: str) -> t.Any:
        return next((variables[name][fact] for name in remaining if fact in variables[name]), "")

    parts = [recorded("_sso_servers_table"), "\n".join(report_lines(hosts=hosts, remaining=remaining, hostvars=variables))]
    parts += site_parts
    text = "\n\n".join(part.strip() for part in parts if part) or "there is nothing to report about the hosts of this run"
    if is_site and (errors := recorded("_sso_failover_errors")):
        return {"text": text, "errors": errors, "heading": "the hosts are configured, but not every member could take over"}
    if is_site and (errors := [f"{name}: {each}" for name in remaining for each in _list_units_down(variables[name])]):
        return {"text": text, "errors": errors, "heading": "the hosts are configured, but units that worked before a delivery do not work now"}
    concerns = find_concerns(groups=groups, remaining=remaining, hostvars=hostvars) if is_strict else []
    return {"text": text, "errors": concerns, "heading": "the environment needs attention, and sso_strict is set"}


def describe_left_out(infos: ServerInfos, left_out: t.Sequence[str]) -> str:
    """`infos` has the first answer of each host. Ansible ends with exit code 4 if a host did not answer, and with 2 if one has failed."""
    if not left_out:
        return ""
    summary = environment_summary(infos)
    master = summary["environment"].get("master")
    lines = ["THIS RUN IS NOT COMPLETE. The other hosts are as the inventory says; these were left out:"]
    lines += [f"{name:16} {'did not answer' if infos[name].get('unreachable') else 'failed, see above'}" for name in left_out]
    if master in left_out:
        lines.append(f"{master} is the master: {advise(attached=list_attached(infos=infos))}")
    lines += [
        f"if {name} is gone for good: remove_server.yml -e sso_removed_server={name} -e sso_server_is_gone=true -e sso_rotate=yes"
        for name in left_out
        if name in summary["enrolled"] and name != master
    ]
    return "\n".join([*lines, f"now: bring {'it' if len(left_out) == 1 else 'them'} back, and run this again"])


def _list_units_down(variables: t.Mapping[str, t.Any]) -> list[str]:
    """Describe each delivery of a host whose change has left a unit down. A unit that had failed before the change does not count."""
    status = parse_status(variables.get("__sso_client_deliveries", {}).get("status", "")) or {}
    return [f"{each['name']}: {each['detail']}" for each in status.get("deliveries", ()) if each["state"] == "unit-failed" and each.get("units_down")]
