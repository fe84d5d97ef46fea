# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides which standby replaces a lost master."""

import dataclasses
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._model.inventory import is_forbidden_as_master
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.servers import (
    STANDBY_TOPOLOGY,
    Groups,
    ServerInfo,
    candidate_hosts,
)

# A master stops acting this many seconds after its last confirmation in the database. ssod uses the same rule.
MASTER_LEASE_SECONDS = 6.0


@dataclasses.dataclass(frozen=True)
class FailoverPreflight:
    """What decides how the event listener answers a lost master.

    `look` is the result of server_info on a server that reaches the database, or empty. `told` is the environment that the alert names.
    `is_asked_for` says whether a person has confirmed the promotion.
    """

    look: ServerInfo
    groups: Groups
    topology: str = STANDBY_TOPOLOGY
    mode: str = "ask"
    environment: str = "default"
    told: str | None = None
    is_asked_for: bool = False
    hostvars: t.Mapping[str, t.Mapping[str, t.Any]] = dataclasses.field(default_factory=dict)


def master_is_active(environment: t.Mapping[str, t.Any] | None) -> bool:
    """Whether the master is active, judged by its last confirmation in the database."""
    seconds = (environment or {}).get("master_confirmed_seconds")
    return seconds is not None and float(seconds) < MASTER_LEASE_SECONDS


def failover_plan(failover: FailoverPreflight) -> dict[str, list[str]]:
    """`standbys` can replace the lost master, in this order. If there are any `refusals`, nothing is done."""
    info, refusals = failover.look, []
    if failover.mode not in ("ask", "promote"):
        refusals.append(f"sso_event_mode is {failover.mode}: use ask or promote")
    if failover.told and failover.told != failover.environment:
        refusals.append(f"the alert is for environment {failover.told}, but this inventory is for {failover.environment}")
    if failover.topology != STANDBY_TOPOLOGY or (info.get("server") or {}).get("managed_by") == "cluster":
        refusals.append("a cluster chooses the master here, and replaces a lost one by itself")
    if not info.get("environment"):
        refusals.append("no server that answers reaches the SSO database: it is not known whether the master is active. Bring it back first")
        return {"refusals": refusals, "standbys": []}
    if info["environment"]["master"] is None and failover.mode != "ask" and not failover.is_asked_for:
        refusals.append("no server is the master, because somebody has stepped it down (see ssoctl audit). Promote one with promote_master.yml")
    candidates = {each["name"]: each for each in info["everywhere"]["candidates"] or ()}
    forbidden = {"fit": False, "reasons": ["its sso_may_become_master is false"]}
    candidates |= {name: forbidden for name in candidates if is_forbidden_as_master(failover.hostvars.get(name, {}))}
    # The inventory may still list a standby as a plain server.
    unlisted = failover.groups.get("sso_servers", ()) if failover.topology == STANDBY_TOPOLOGY else ()
    hosts = dict.fromkeys([*candidate_hosts(failover.groups, failover.topology), *unlisted])
    standbys = [name for name in hosts if name in candidates and candidates[name]["fit"]]
    if not standbys:
        reasons = ". ".join(f"{name}: {'; '.join(each['reasons'])}" for name, each in candidates.items()) or "there is none"
        refusals.append(f"no standby is fit to be the master ({reasons}): see docs/runbooks/no-standby.md")
    return {"refusals": refusals, "standbys": standbys}
