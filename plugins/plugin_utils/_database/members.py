# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides whose data a new database cluster keeps, and which members are restarted."""

import typing as t
import xml.etree.ElementTree as ET

HostVars = t.Mapping[str, t.Mapping[str, t.Any]]


def _read_states(members: t.Sequence[str], hostvars: HostVars) -> dict[str, t.Sequence[str]]:
    """The words that tasks/gather_data_state.yml of the role database_cluster has printed on each member."""
    return {name: hostvars[name]["__sso_copy"].get("stdout_lines", ()) for name in members}


def plan_data(*, members: t.Sequence[str], hostvars: HostVars) -> dict[str, t.Any]:
    """
    is_formed       whether Pacemaker runs the database already
    newcomers       the members that have joined such a cluster, and still need their copy
    with_databases  the members whose data would be lost if they got a copy
    origin          the member that the others copy: one with databases, else one with the login for replication. Never a standby
    lowered         the primary, if it waits for lower settings, or "". It must restart first and keep its role, because a standby does not
                    start with lower settings than the running primary has
    """
    states = _read_states(members, hostvars)
    origins = [name for name in members if "standby" not in states[name]]
    is_formed = any(hostvars[name]["__sso_in_cib"].get("rc") == 0 for name in members)
    banned = [name for name in members if "<rsc_location" in hostvars[name]["__sso_in_cib"].get("stdout", "")]
    return {
        "is_formed": is_formed,
        "newcomers": [name for name in members if is_formed and (name in banned or "unmarked" in states[name])],
        "with_databases": [name for name in origins if "databases" in states[name]],
        "origin": min(origins, key=lambda name: ("databases" not in states[name], "replicator" not in states[name]), default=members[0]),
        "lowered": next((name for name in members if {"primary", "restart", "lowered"} <= set(states[name])), ""),
    }


def running_errors(*, members: t.Sequence[str], hostvars: HostVars, port: int) -> list[str]:
    """Before any change. With another port, Pacemaker could not stop PostgreSQL, and would fence every member."""
    errors = []
    for name in members:
        found = hostvars[name]["__sso_in_cib"]
        pairs = [(each.get("name"), each.get("value", "")) for each in ET.fromstring(found["stdout"]).iter("nvpair")] if found.get("rc") == 0 else []
        if any(key == "standby" and value.lower() in ("on", "true", "yes", "y", "1") for key, value in pairs):
            errors.append(f"{name} is on standby, so its PostgreSQL cannot run: first end that with `crm_standby --node {name} --delete`")
        if "cli-ban-sso-database" in found.get("stdout", ""):
            errors.append(f"PostgreSQL is banned from {name}: first end that with `crm_resource --clear --resource sso-database-clone --node {name}`")
        if (running := int(dict(pairs).get("pgport", port))) != port:
            errors.append(f"sso_database_port is {port}, but a running database cluster cannot change its port: set it to {running}")
    return list(dict.fromkeys(errors))


def copy_errors(*, members: t.Sequence[str], hostvars: HostVars) -> list[str]:
    """After PostgreSQL was installed. Pacemaker starts all copies with the same paths."""
    states, directories = _read_states(members, hostvars), {name: hostvars[name]["__sso_database_state"]["cluster"]["data_directory"] for name in members}
    if len(set(directories.values())) > 1:
        return [f"all members need the same version of PostgreSQL and the same directory, but {', '.join(map(' has '.join, directories.items()))}"]
    return [
        f"PostgreSQL on {name} has data of its own, which a copy of the primary would replace. If nobody needs it, delete it (pg_dropcluster, pg_createcluster)"
        for name in plan_data(members=members, hostvars=hostvars)["newcomers"]
        if {"unmarked", "databases"} <= set(states[name])
    ]


def order_restarts(*, members: t.Sequence[str], hostvars: HostVars) -> list[str]:
    """The members with old settings. Standbys come first, so that the primary's role can move to one with the new settings."""
    outdated = [name for name, state in _read_states(members, hostvars).items() if "restart" in state]
    return sorted(outdated, key=lambda name: hostvars[name]["__sso_role"].get("stdout") == "primary")
