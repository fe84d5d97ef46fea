# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides whether the servers run a release that can work beside this one. This release has no code for older peers.

Clients do not matter here. They only read, and the role client converts the files of every release.
"""

import re
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._ssod.host_state import CONFIG
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.servers import ServerInfo, ServerInfos, abbreviate_names

OLDEST_RELEASE = "0.5.0"
OLDEST_COMMIT = "c5a46b8d"


def old_release_errors(states: ServerInfos, *, lost: t.Collection[str], is_restoring: bool) -> t.Iterator[str]:
    """Refuse servers of a release before OLDEST_RELEASE. `states` has the result of the module host_state for each server that was asked.

    If a server was not asked or does not answer, its last report to the SSO database counts. `lost` servers never come back.
    """
    seen = {name: versions for name, state in states.items() if (versions := _list_versions(state))}
    reported = {each["name"]: [each["version"]] for state in states.values() for each in state.get("servers") or () if each.get("version")}
    if is_restoring or any(state.get("host", {}).get("restore_note") for state in states.values()):
        reported = {}  # the reports in a restored database are as old as its snapshot
    old = {name: version for name, versions in sorted((reported | seen).items()) for version in versions if name not in lost and _is_old(version)}
    if not old:
        return
    names = abbreviate_names([f"{name} has ssod {re.split('[+-]', version)[0]}" for name, version in old.items()])
    advice = (
        f"{names}, and this release upgrades only {OLDEST_RELEASE} or later. Install {OLDEST_RELEASE} (commit {OLDEST_COMMIT}), and run its"
        " site.yml on all servers first. Upgrade one minor version at a time (docs/operations/upgrade.md)"
    )
    if unseen := [name for name in old if name not in seen]:
        advice += f". If {unseen[0]} is gone for good, remove it: remove_server.yml -e sso_removed_server={unseen[0]}"
    yield advice


def _list_versions(state: ServerInfo) -> list[str]:
    """The version that runs on a host, and the one that would run after a start. A host without ssod.toml starts none."""
    host = state.get("host", {})
    running = (state.get("server") or {}).get("version")
    installed = host.get("current") if CONFIG in host.get("files", ()) else None
    return [each for each in (running, installed) if each]


def _is_old(version: str) -> bool:
    """`version` looks like `0.4.0`, `0.4.0+3f9a1c07b2de` or `0.4.0+3f9a1c07b2de-py3.13`. A name without a number is not old."""
    match = re.match(r"(\d+)\.(\d+)\.(\d+)", version)
    return match is not None and list(map(int, match.groups())) < list(map(int, OLDEST_RELEASE.split(".")))
