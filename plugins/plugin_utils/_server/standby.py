# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides whether a run may turn a standby into a plain server, or the other way round.

The inventory may be out of date, because the SSO database names the master. So a server gives up its sealed copy only while it follows
another master.
"""

import dataclasses
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.failover import master_is_active
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.advice import advise, list_attached
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.servers import STANDBY_TOPOLOGY, ServerInfo, ServerInfos
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.signers import can_sign


@dataclasses.dataclass(frozen=True)
class Server:
    """One server, as the inventory lists it and as it runs.

    `state` is the result of the module host_state, and `is_listed` is sso_may_become_master.
    """

    name: str
    state: ServerInfo
    is_listed: bool
    topology: str
    is_restoring: bool = False  # in restore_database.yml, a server may not have noticed its newer rows yet


def reason_to_keep(server: Server) -> str:
    """Why the server may still become the master, although the inventory says otherwise. Empty if the inventory applies."""
    name, status, environment = server.name, server.state.get("server") or {}, server.state.get("environment")
    if server.is_listed or server.topology != STANDBY_TOPOLOGY or status.get("removed") or status.get("name", name) != name:
        return ""
    if status.get("master") == name:
        return (
            f"{name} is the master, but the inventory lists it as a plain server. It keeps what a master needs. Correct the inventory: put"
            f" {name} into group sso_standbys, without sso_may_become_master: false. Then run site.yml again"
        )
    is_standby = status.get("may_become_master") or server.state["host"]["may_become_master"]
    if is_standby and not (status.get("state") == "attached" and master_is_active(environment)):
        return (
            f"the inventory lists {name} as a plain server, but it stays a standby: it follows no master now, so it may be the master, or have"
            " the last keyring. Run site.yml again when it follows one, or put it into group sso_standbys"
        )
    if is_standby and (server.is_restoring or (server.state.get("local_copy") or {}).get("newer_rows")):
        return (
            f"the inventory lists {name} as a plain server, but it stays a standby: its local copy may have values that the restored database"
            " lacks. Restore or discard them (docs/operations/offline.md), then run site.yml"
        )
    return ""


def new_standby_errors(*, states: ServerInfos, listed: t.Sequence[str], servers: t.Sequence[str], topology: str) -> list[str]:
    """Why plain servers cannot become standbys now. `listed` are the hosts of the run that may become the master."""
    may_have_signer = any(name not in states or can_sign(states[name]) for name in servers)

    def is_stuck(name: str) -> bool:
        status, environment = states[name].get("server") or {}, states[name].get("environment") or {}
        if status.get("may_become_master", True) or not environment.get("current_key_id") or environment["master"] == name:
            return False
        return not master_is_active(environment) and bool(status["key_id"] or not may_have_signer)

    return [
        f"{name} is to become a standby, which needs a restart, and no master could send it the keyring afterwards. The master is not active:"
        f" {advise(attached=list_attached(infos=states), new_master=name)}. Then run this again"
        for name in listed
        if topology == STANDBY_TOPOLOGY and is_stuck(name)
    ]
