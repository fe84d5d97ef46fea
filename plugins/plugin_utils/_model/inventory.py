# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Says what is wrong with the groups of an inventory, and names the likely cause."""

import os
import typing as t

from ansible.module_utils.parsing.convert_bool import boolean

Groups = t.Mapping[str, t.Sequence[str]]

# Hosts of these groups are SSO servers too.
SERVER_INVENTORY_GROUPS = ("sso_master", "sso_standbys", "sso_cluster")
SITE_GROUPS = ("sso_servers", "sso_database", "sso_quorum_device", "sso_monitoring", "sso_clients")
DEFAULT_SOURCE = "/etc/ansible/hosts"
CHILDREN_HINT = "Make these groups children of sso_servers, as groups.yml in the collection's inventories does, and name the inventory's folder with -i"


def may_become_master(host: str, groups: Groups, variables: t.Mapping[str, t.Any]) -> bool:
    """sso_may_become_master of a host, with the default of the role server, which hostvars lacks."""
    default = len(groups.get("sso_servers", ())) == 1 or any(host in groups.get(group, ()) for group in SERVER_INVENTORY_GROUPS)
    return bool(boolean(variables.get("sso_may_become_master", default), strict=False))


def is_forbidden_as_master(variables: t.Mapping[str, t.Any]) -> bool:
    """Whether the user has set sso_may_become_master to false for the host with these variables."""
    return not boolean(variables.get("sso_may_become_master", True), strict=False)


def inventory_group_errors(groups: Groups, sources: t.Sequence[str], needed: str = "sso_servers") -> list[str]:
    """Return an error if a server is missing from the group sso_servers, or if the group `needed` has no host.

    If a group is not part of sso_servers, lists made from the groups would lack servers.
    """
    servers = set(groups.get("sso_servers", ()))
    strays = {group: [name for name in groups.get(group, ()) if name not in servers] for group in SERVER_INVENTORY_GROUPS}
    errors = [f"{', '.join(names)} {'are' if names[1:] else 'is'} in group {group} and not in group sso_servers" for group, names in strays.items() if names]
    if errors:
        return [f"{'; '.join(errors)}. {_source_hint(sources) or CHILDREN_HINT}"]
    return [] if groups.get(needed) else [f"no host is in group {needed}. {_source_hint(sources) or _empty_group_hint(groups, sources)}"]


def describe_several_inventories(sources: t.Sequence[str]) -> list[str]:
    """Return a hint for hosts of different environments, or nothing if the run has only one inventory."""
    return [f"this run joins the inventories {' and '.join(sources)}: name only those of one environment with -i"] if len(sources) > 1 else []


def _source_hint(sources: t.Sequence[str]) -> str:
    """Return a hint about a mistake in -i, or "" if there is none. A source with a comma is a list of hosts."""
    read = {os.path.realpath(each) for each in sources}
    for source in filter(os.path.isfile, sources):
        directory = os.path.dirname(source)
        for path in (os.path.join(directory, name) for name in ("groups.yml", "hosts.yml")):
            if os.path.isfile(path) and read.isdisjoint({os.path.realpath(path), os.path.realpath(directory)}):
                return f"{path} is part of the inventory, and was not read: name the folder, -i {directory or '.'}, and not the file {source}"
    missing = [each for each in sources if each != DEFAULT_SOURCE and "," not in each and not os.path.exists(each)]
    return f"The inventory {missing[0]} does not exist: correct the path after -i" if missing else ""


def _empty_group_hint(groups: Groups, sources: t.Sequence[str]) -> str:
    named = ", ".join(sources) or "the inventory"
    if any(hosts for group, hosts in groups.items() if group.startswith("sso_") and group != "sso_clients"):
        return f"Check the spelling of this group in {named}, or put a host into it"
    if set(sources) <= {DEFAULT_SOURCE}:
        return "No inventory was named: add -i FOLDER, with the folder of your environment"
    if not groups.get("all"):
        return f"Ansible has found no host in {named}: name the folder of your environment with -i. If Ansible cannot parse it, a warning above says why"
    return f"There are only other hosts in {named}: name the inventory of Holdfast, or add it with a second -i"
