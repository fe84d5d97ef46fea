# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Writes the report of site.yml and status.yml about the deliveries of all hosts."""

import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._deliveries.request import parse_status
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.variables import lists_deliveries

# The registered results that the role client leaves on a host.
RESULTS = ("_sso_client", "__sso_client_deliveries")


def report_lines(*, hosts: t.Sequence[str], remaining: t.Sequence[str], hostvars: t.Mapping[str, t.Mapping[str, t.Any]]) -> list[str]:
    """One row for each delivery. Hosts that have failed are not `remaining`."""
    failed = set(hosts) - set(remaining)
    rows = {name: found for name in hosts if (found := _host_rows(hostvars[name], has_failed=name in failed))}
    if not rows:
        return []
    table = [("host", "delivery", "state", "version", "detail"), *((name, *row) for name in rows for row in rows[name])]
    widths = [max(len(row[column]) for row in table) for column in range(len(table[0]))]
    troubled = [name for name in rows if any(row[1].isupper() for row in rows[name])]
    summary = f"NEED ATTENTION: {', '.join(troubled)}" if troubled else "no host is behind"
    if silent := [name for name in hosts if name not in rows and _is_silent(hostvars[name])]:
        summary += f", but these servers do not answer, and may have deliveries from tasks: {', '.join(silent)}"
    return [*("  ".join(cell.ljust(width) for cell, width in zip(row, widths, strict=True)).rstrip() for row in table), summary]


def delivery_concerns(variables: t.Mapping[str, t.Any]) -> list[str]:
    """The rows of a host that need attention, or whose state is not known."""
    return [
        f"{'deliveries' if name == '-' else name}: {state}" + (f" ({detail})" if detail else "")
        for name, state, _versions, detail in _host_rows(variables, has_failed=False)
        if state.isupper() or state == "not asked"
    ]


def _host_rows(variables: t.Mapping[str, t.Any], has_failed: bool) -> list[tuple[str, str, str, str]]:
    """A state that needs attention is in upper case. An SSO server without deliveries has no row."""
    probe, result = (variables.get(each, {}) for each in RESULTS)
    is_expected = "sso_servers" not in variables.get("group_names", ()) or lists_deliveries(variables.get)
    if not (probe or result) or not (is_expected or result.get("status") or result.get("has_deliveries") or (probe and has_failed)):
        return []
    if _is_silent(variables):
        return [("-", "NO ANSWER", "-", "it was left as it is. When it is back, run this again")]
    if has_failed:
        return [("-", "FAILED", "-", "see above")]
    if "status" not in result:
        return [("-", "not asked", "-", result.get("msg", ""))]
    return _answer_rows(result, lists_deliveries(variables.get))


def _answer_rows(result: t.Mapping[str, t.Any], has_list: bool) -> list[tuple[str, str, str, str]]:
    if result.get("revocation"):
        return [("-", "REVOKED", "-", f"{result['revocation']}. Next: take this host out of the inventory")]
    status = parse_status(result["status"])
    if not result.get("is_set_up", True) or (status is None and has_list and not result.get("changed")):
        return [("-", "NOT SET UP", "-", "run site.yml. If the client was removed, take it out of the inventory")]
    rows = _delivery_rows(status) if status else [("-", "no deliveries", "-", "")]
    return [*rows, ("-", "OLD SERVERS", "-", "its list of servers differs from the inventory. Next: run site.yml")] if result.get("has_old_servers") else rows


def _is_silent(variables: t.Mapping[str, t.Any]) -> bool:
    return not all(variables.get(name, {}).get("reachable", True) for name in RESULTS)


def _delivery_rows(status: t.Mapping[str, t.Any]) -> list[tuple[str, str, str, str]]:
    rows = [(each["name"], _format_state(each["state"]), _format_versions(each), each["detail"]) for each in status["deliveries"]]
    rows += [(each["name"], "warning", "-", each["warning"]) for each in status["deliveries"] if each.get("warning")]
    if status.get("certificate"):
        rows.append(("-", "CERTIFICATE", "-", status["certificate"]))
    if not status["is_running"]:
        rows.append(("-", "STOPPED", "-", "no change arrives. Next: systemctl start holdfast-deliver"))
    if status["outage"] not in ("", status.get("certificate")):
        rows.append(("-", "NO SERVER", "-", status["outage"]))
    return rows


def _format_state(state: str) -> str:
    return state if state in ("current", "pending") else state.upper()


def _format_versions(delivery: t.Mapping[str, t.Any]) -> str:
    newest = delivery["newest"]
    versions = [f"{name} {version}" + (f" of {newest[name]}" if newest.get(name, 0) > version else "") for name, version in delivery["versions"].items()]
    return ", ".join(versions) or "-"
