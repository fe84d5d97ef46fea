# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Keeps a run from setting up a removed server only because the inventory still has it, or a new machine beside the old one."""

import typing as t

HostState = t.Mapping[str, t.Any]


def rebuilt_server_errors(*, states: t.Sequence[HostState], servers: t.Mapping[str, HostState], removed: str = "") -> list[str]:
    """The servers admit each other by name. So the old machine of a rebuilt server would get every later master secret. This run removes `removed`."""
    enrolled = {server["name"] for state in states for server in state.get("servers") or ()}
    return [
        f"{name} is a new machine under the name of an enrolled server, whose old machine would still get the master secret. First run"
        f" remove_server.yml -e sso_removed_server={name}"
        for name, state in servers.items()
        if name in enrolled - {removed} and (host := state.get("host")) and not host["has_key"] and not host["ledger"]["environments"]
    ]


def removed_server_errors(*, states: t.Sequence[HostState], servers: t.Mapping[str, HostState], is_restoring: bool) -> list[str]:
    """`states` has the results of the module host_state, and `servers` has those of the hosts that this run would set up."""
    ledgers = [ledger for state in states for ledger in state.get("host", {}).get("ledger", {}).get("environments", {}).values()]
    removed = {name for ledger in ledgers for name in ledger.get("removed", ())}
    # A host that was added again has a ledger, and one that is off gets nothing.
    empty = {name: state["host"] for name, state in servers.items() if name in removed and state.get("host", {}).get("ledger", {}).get("environments") == {}}
    enrolled = {server["name"] for state in states for server in state.get("servers") or ()}
    return [
        f"{name} was removed from the environment, and this inventory would give it the master secret again. Take it out of group sso_servers,"
        f" and run this again. To add the host on purpose, run this with -e sso_returning_server={name}"
        for name, host in empty.items()
        # The wipe leaves the audit log. So a host without one is a new machine under the old name.
        if is_restoring or (host["has_audit_log"] and name not in enrolled)
    ]
