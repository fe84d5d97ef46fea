# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Chooses the hosts of the play that guards a playbook. If no task could run, it refuses the run itself."""

import pathlib
import typing as t

from ansible import context
from ansible.errors import AnsibleError
from ansible.inventory.manager import split_host_pattern
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.inventory import Groups, inventory_group_errors

PLAYBOOKS_DIR = pathlib.Path(__file__).resolve().parents[3] / "playbooks"
LISTING_OPTIONS = ("syntax", "listhosts", "listtasks", "listtags")
# Our tasks have no tags, so only these select them.
MATCHING_TAGS = frozenset({"all", "untagged"})


def choose_hosts(groups: Groups, own: str = "") -> list[str]:
    """Host patterns that match at least one host of this run.

    The guard reads the variables of the first host. So that is the playbook's `own` host or group, if it has one, and otherwise a server.
    """
    options = context.CLIARGS
    is_known = own == "localhost" or own in groups.get("all", ()) or groups.get(own)
    first = [str(own)] if is_known else ["sso_servers"] if groups.get("sso_servers") else []
    if any(options.get(each) for each in LISTING_OPTIONS):
        return first or ["localhost"]
    if errors := _no_task_errors(groups, options):
        raise AnsibleError("; ".join(errors))
    # --limit also applies to localhost. So the play takes every host that is left, which also tells the guard who they are.
    return [*first, "all", "localhost"] if options.get("subset") else first or ["localhost"]


def _no_task_errors(groups: Groups, options: t.Mapping[str, t.Any]) -> list[str]:
    # Ansible refuses a --limit that matches nothing, but not if the inventory is empty.
    if not groups.get("all") and "localhost" not in split_host_pattern(options.get("subset") or "localhost"):
        return inventory_group_errors(groups, options.get("inventory") or ())
    is_selected = MATCHING_TAGS.intersection(options.get("tags") or ["all"]) and MATCHING_TAGS.isdisjoint(options.get("skip_tags") or ())
    # A playbook that imports ours may give it tags, or leave it out on purpose.
    if not is_selected and all(map(_is_our_playbook, options["args"])):
        return ["the playbooks of Holdfast have no tags, so this run would do nothing: run it without --tags and --skip-tags"]
    return []


def _is_our_playbook(name: str) -> bool:
    return name.startswith("holdfast.sso.") or pathlib.Path(name).resolve().parent == PLAYBOOKS_DIR
