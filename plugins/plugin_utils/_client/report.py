# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Reads the results of `ssoctl deliver status --json`, and writes the report of site.yml and status.yml."""

from __future__ import annotations

import contextlib
import json
import typing as t

Result = t.Mapping[str, t.Any]  # of the module command

# The file is right in these states, although its unit may still use the old one.
DELIVERED_STATES = ("current", "pending", "unit-failed")


def _parse_status(result: Result) -> dict[str, t.Any] | None:
    with contextlib.suppress(ValueError):
        return dict(json.loads(result.get("stdout", "")))
    return None


def _failure_of(result: Result) -> str:
    return " ".join(str(result.get("stderr") or result.get("msg", "")).split())


def needs_restart(*, result: Result, revision: str) -> bool:
    """A restart also makes the service compare every file at once."""
    status = _parse_status(result)
    return status is None or status["revision"] != revision or bool(delivery_errors(result=result))


def delivery_errors(*, result: Result) -> list[str]:
    status = _parse_status(result)
    if status is None:
        return [_failure_of(result)]
    errors = [f"{each['name']}: {each['detail']}" for each in status["deliveries"] if each["state"] not in DELIVERED_STATES]
    return errors if status["is_running"] else [*errors, "the service is stopped. Next: journalctl -u holdfast-deliver"]


def report_lines(*, hosts: t.Sequence[str], remaining: t.Sequence[str], hostvars: t.Mapping[str, t.Mapping[str, t.Any]]) -> list[str]:
    """One row for each delivery. The role has not run on a host without `__sso_client_probe`. Hosts that have failed are not `remaining`."""
    rows = {name: _host_rows(variables, has_failed=name not in remaining) for name in hosts if "__sso_client_probe" in (variables := hostvars[name])}
    table = [("host", "delivery", "state", "version", "detail"), *((name, *row) for name in rows for row in rows[name])]
    widths = [max(len(row[column]) for row in table) for column in range(len(table[0]))]
    troubled = [name for name in rows if any(row[1].isupper() for row in rows[name])]
    summary = f"NEED ATTENTION: {', '.join(troubled)}" if troubled else "no host is behind"
    return [*("  ".join(cell.ljust(width) for cell, width in zip(row, widths, strict=True)).rstrip() for row in table), summary]


def delivery_concerns(variables: t.Mapping[str, t.Any]) -> list[str]:
    """The rows of a host that need attention, or whose state is not known."""
    rows = _host_rows(variables, has_failed=False) if "__sso_client_probe" in variables else []
    return [
        f"{'deliveries' if name == '-' else name}: {state}" + (f" ({detail})" if detail else "")
        for name, state, _versions, detail in rows
        if state.isupper() or state == "not asked"
    ]


def _host_rows(variables: t.Mapping[str, t.Any], has_failed: bool) -> list[tuple[str, str, str, str]]:
    """A state that needs attention is in upper case."""
    probe, result = variables["__sso_client_probe"], variables.get("_sso_client_status")
    if not probe.get("reachable", True) or "timedout" in probe:
        return [("-", "NO ANSWER", "-", "it was left as it is. When it is back, run this again")]
    if has_failed:
        return [("-", "FAILED", "-", "see above")]
    if result is None:
        return [("-", "not asked" if variables.get("sso_deliveries") else "no deliveries", "-", "")]
    status = _parse_status(result)
    if status is None:
        return [("-", "NOT SET UP", "-", "run site.yml. If the client was removed, take it out of the inventory")]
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
