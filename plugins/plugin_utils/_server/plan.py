# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides what spans the hosts of a run, and lists the reasons against the run. It lists no steps: each module finds its own work."""

import dataclasses
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.addresses import plan_proofs
from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.environment import EnvironmentPreflight, environment_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.removed_servers import rebuilt_server_errors, removed_server_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.host import Host, is_lenient
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.servers import Groups, ServerInfo, ServerInfos
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.signers import rank_signer
from ansible_collections.holdfast.sso.plugins.plugin_utils._server.standby import new_standby_errors


@dataclasses.dataclass(frozen=True, kw_only=True)
class Run:
    """`hosts` are those of the play that have answered. `states` has the result of the module host_state for all its hosts.

    `others` has these results for hosts outside the play, each with its name as `item`. An earlier play has run on the `configured` ones.
    """

    hosts: t.Sequence[Host]
    groups: Groups
    states: ServerInfos = dataclasses.field(default_factory=dict)
    others: t.Sequence[ServerInfo] = ()
    configured: t.Sequence[str] = ()
    sources: t.Sequence[str] = ()
    engine: str = "postgresql"
    database_address: str = ""
    database_variables: t.Mapping[str, t.Any] = dataclasses.field(default_factory=dict)
    backup_dir: str = ""
    may_be_new: bool = False
    # What the playbook does besides: it adds or removes a server, gives up members of a cluster, or restores the database.
    added: t.Sequence[str] = ()
    removed: str = ""
    lost_members: t.Sequence[str] = ()
    restores_database: bool = False
    follows_restore: bool = False

    @property
    def servers(self) -> list[Host]:
        return [host for host in self.hosts if host.name in self.groups.get("sso_servers", ())]

    @property
    def answers_of_others(self) -> list[ServerInfo]:
        return [each for each in self.others if "host" in each]


@dataclasses.dataclass(frozen=True, kw_only=True)
class Plan:
    """The roles read it as `_sso_plan`."""

    # No host has an environment yet.
    is_new: bool
    has_active_master: bool
    # The servers that may sign enrolments, the best first. In a new environment there is none, and the first master secret signs them.
    signers: list[str]
    opens_firewalls: bool
    # A server has a release that delivers values which this one refuses.
    checks_deliveries: bool
    address_proofs: list[dict[str, t.Any]]


def plan_run(run: Run) -> Plan:
    ranks = {host.name: host.signer_rank for host in run.servers}
    ranks |= {each["item"]: rank_signer(each) for each in run.answers_of_others if each["item"] in run.groups.get("sso_servers", ())}
    parts = [*(host.parts for host in run.hosts), *(each["host"]["parts"] for each in run.answers_of_others)]
    return Plan(
        is_new=not any("ledger" in each for each in parts),
        has_active_master=any(host.is_master and host.is_attached for host in run.servers),
        signers=sorted((name for name in ranks if ranks[name]), key=lambda name: -ranks[name]),
        opens_firewalls=any(host.has_firewalld_zone for host in run.servers),
        checks_deliveries=is_lenient(builds=[host.found.get("current", "") for host in run.servers]),
        address_proofs=plan_proofs(hosts=run.hosts, groups=run.groups, database_variables=run.database_variables, is_restoring=run.restores_database),
    )


def list_refusals(run: Run) -> list[str]:
    """Every reason why the inventory contradicts itself, the hosts or the SSO database."""
    errors = _environment_errors(run)
    if not errors and not run.restores_database:
        listed = [host.name for host in run.servers if host.is_listed]
        errors = new_standby_errors(states=run.states, listed=listed, servers=run.groups["sso_servers"], topology=run.hosts[0].topology)
    return [*errors, *(each for host in run.hosts for each in host.server_errors), *_membership_errors(run)]


def _environment_errors(run: Run) -> list[str]:
    parts = {host.name: host.parts for host in run.hosts} | {each["item"]: each["host"]["parts"] for each in run.answers_of_others}
    preflight = EnvironmentPreflight(
        groups=run.groups,
        looks=run.states,
        topologies={host.name: host.topology for host in run.hosts},
        managed=[name for name in parts if "agent" in parts[name]],
        engine=run.engine,
        database_address=run.database_address,
        sources=run.sources,
        parts=parts,
        silent=[each["item"] for each in run.others if each.get("reachable") is False],
        backup_dir=run.backup_dir,
        may_be_new=run.may_be_new,
        restores_database=run.restores_database,
        lost=run.lost_members,
        others=run.answers_of_others,
        configured=run.configured,
    )
    return environment_errors(preflight)


def _membership_errors(run: Run) -> list[str]:
    states = [*run.states.values(), *run.answers_of_others]
    accepts_new_machines = run.restores_database or bool(run.lost_members)
    to_set_up = {host.name: run.states[host.name] for host in run.servers if host.name not in run.added}
    errors = removed_server_errors(states=states, servers=to_set_up, is_restoring=accepts_new_machines)
    if accepts_new_machines or run.follows_restore:  # a restore has enrolled its new machines before it sets them up
        return errors
    return [*errors, *rebuilt_server_errors(states=states, servers=run.states, removed=run.removed)]
