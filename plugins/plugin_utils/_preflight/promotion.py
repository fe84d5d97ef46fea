# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides what a playbook may do about the master: whether a promotion may start, and which standby replaces a lost master.

ssod decides whether a server is fit to be the master. This file adds what only the control node knows: the inventory, the cluster and the
backups.
"""

from __future__ import annotations

import re
import typing as t

STANDBY = "standby_promotion"
DATABASE_CLUSTER = "database_cluster"
# A master stops acting this many seconds after its last confirmation in the database.
CONFIRMED_SECONDS = 6.0

Fields = t.Mapping[str, t.Any]


class Inventory(t.NamedTuple):
    """`database` is the sso_database_engine. `moved` is the resource that a database cluster moves."""

    groups: t.Mapping[str, t.Sequence[str]]
    topology: str = STANDBY
    database: str = "postgresql"
    moved: str = ""

    @property
    def is_cluster(self) -> bool:
        return self.topology != STANDBY

    @property
    def candidates(self) -> list[str]:
        """The hosts that can replace a lost master, in this order."""
        if self.is_cluster:
            return list(self.groups.get("sso_cluster", ()))
        return [*self.groups.get("sso_standbys", ()), *self.groups.get("sso_master", ())]


class Asked(t.NamedTuple):
    """What was found out for a promotion. `look` is the result of server_info on the new master. `trial` is the result of master_server in
    check mode there. `cluster` is the output of crm_mon. `restore` has the reasons why the master secret could not be restored there.
    `expected_epoch` is the requested epoch, or None.
    """

    look: Fields
    trial: Fields
    cluster: str = ""
    restore: t.Sequence[str] = ()
    expected_epoch: int | None = None

    @property
    def environment(self) -> Fields:
        return self.look.get("environment") or {}

    @property
    def server(self) -> Fields:
        return self.look.get("server") or {}


def is_promoted(host: str, look: Fields) -> bool:
    """Whether the host already acts as the master."""
    master = (look.get("environment") or {}).get("master")
    return master == host and (look.get("server") or {}).get("mastership") == "active"


def needs_restore(host: str, look: Fields) -> bool:
    """Whether the host lacks the secret that the database names as current."""
    key_id = (look.get("environment") or {}).get("current_key_id")
    return bool(key_id) and not is_promoted(host, look) and key_id not in ((look.get("server") or {}).get("held_key_ids") or ())


def promotion_faults(host: str, inventory: Inventory, asked: Asked) -> list[str]:
    """Every reason against making this host the master. Empty if the promotion may start."""
    others = ", ".join(sorted(each for each in inventory.candidates if each != host)) or "none"
    if not host:
        return [f"sso_new_master is not set: name the new master with -e sso_new_master=HOST; it can be {others}"]
    if host not in inventory.groups.get("sso_servers", ()):
        return [f"sso_new_master is {host}, which is not in group sso_servers: name one of {others}"]
    faults = _cluster_faults(host, inventory, asked, others) if inventory.is_cluster else []
    if not asked.server:
        return [f"{host} does not answer: {asked.look.get('msg') or 'no reason is known'}. Others that can be the master: {others}", *faults]
    database = asked.look["database"]
    if not database["reachable"]:
        faults.append(f"the SSO database cannot be reached from {host}: {database.get('detail') or 'no detail'}")
    if needs_restore(host, asked.look):
        if not asked.server["may_become_master"]:
            faults.append(f"{host} may not become master: put it into group sso_standbys and run site.yml, or choose a standby")
        faults += asked.restore
    return [*faults, *_epoch_faults(host, asked), *_trial_faults(asked.trial)]


def _cluster_faults(host: str, inventory: Inventory, asked: Asked, others: str) -> list[str]:
    faults = []
    if host not in inventory.candidates:
        faults.append(f"{host} is not a member of the cluster, which decides about the master: choose one of {others}")
    if inventory.topology == DATABASE_CLUSTER and inventory.database == "external" and not is_promoted(host, asked.look):
        faults.append(
            "the master follows a database cluster that others run: move its primary, and the master follows"
            f" (crm_resource --move --promoted --resource {inventory.moved} --node {host})"
        )
    if asked.server.get("unfit") and not needs_restore(host, asked.look):
        faults.append(f"{host} is not fit to be the master: {'; '.join(asked.server['unfit'])}")
    if asked.server and cluster_node(asked.cluster) not in _online(asked.cluster):
        faults.append(f"{host} is not online in a cluster with quorum, so the cluster cannot move the master there: see crm_mon --one-shot on it")
    return faults


def cluster_node(printed: str) -> str:
    """The name of this host in the cluster: the last line that tasks/promote_preflight.yml has printed on the host."""
    return (printed.splitlines() or [""])[-1]


def _online(printed: str) -> list[str]:
    if 'with_quorum="true"' not in printed:
        return []
    return re.findall(r'<node name="([^"]+)"[^>]* online="true"', printed)


def _epoch_faults(host: str, asked: Asked) -> list[str]:
    epoch = asked.environment.get("epoch", asked.expected_epoch)
    if asked.expected_epoch in (None, epoch) or is_promoted(host, asked.look):
        return []
    return [
        f"this promotion was for epoch {asked.expected_epoch}, and the environment is at epoch {epoch}:"
        f" somebody has made another server the master meanwhile ({asked.environment.get('master') or 'none'})"
    ]


def _trial_faults(trial: Fields) -> list[str]:
    # An older ssod does not support this test before a restore. The test is repeated after the restore.
    if trial.get("problem", "malformed-request") == "malformed-request":
        return []
    return list(trial.get("conditions") or [trial["msg"]])


class States(t.NamedTuple):
    """The states of all servers, and the names of the servers by state. Each entry of `unproved` has a name and the reason why its self-test failed."""

    servers: list[Fields]
    answering: list[str]
    silent: list[str]
    proved: list[str]
    unproved: list[str]


def server_states(look: Fields, proof: Fields) -> States:
    """`look` is the result of server_info on one server. `proof` is a later result with a self-test, or empty."""
    servers = _states(proof) or _states(look) or [_reported(each) for each in look.get("servers") or ()]
    answering = [each for each in servers if each["answers"]]
    return States(
        servers,
        sorted(each["name"] for each in answering),
        sorted(each["name"] for each in servers if not each["answers"]),
        [each["name"] for each in servers if each["proved"]],
        [f"{each['name']}: {each['problem']}" for each in answering if each["proved"] is False],
    )


def _states(result: Fields) -> list[Fields]:
    return list((result.get("everywhere") or {}).get("servers") or ())


def _reported(server: Fields) -> Fields:
    """The state of a server according to an earlier version of ssod, which knows only the server's last report to the database."""
    state = "attached" if server["attached"] else "detached"
    problem = "ssod on the new master is too old for this: run site.yml"
    return {**server, "answers": True, "state": state, "mastership": "-", "proved": None, "problem": problem}


class Answer(t.NamedTuple):
    """`standbys` can replace the lost master, in this order. If there are any `refusals`, nothing is done."""

    refusals: list[str]
    standbys: list[str]


def master_acts(environment: Fields | None) -> bool:
    """Whether the master is active, judged by its last confirmation in the database. ssod uses the same rule (core/states.py, CONFIRMATION_WINDOW)."""
    confirmed = (environment or {}).get("master_confirmed_seconds")
    return confirmed is not None and float(confirmed) < CONFIRMED_SECONDS


def answer_lost(look: Fields, inventory: Inventory, *, mode: str, told: str, environment: str, is_asked_for: bool) -> Answer:
    """The reaction to a lost master. `look` is the answer of a server that reaches the SSO database, if there is one. `told` is the
    environment in the alert. `is_asked_for`: a person has confirmed the promotion, by entering the present epoch.
    """
    refusals = []
    if mode not in ("ask", "promote"):
        refusals.append(f"sso_event_mode is {mode}: it is ask or promote")
    if told != environment:
        refusals.append(f"the alert is of environment {told}, and this inventory of {environment}")
    if inventory.is_cluster or (look.get("server") or {}).get("managed_by") == "cluster":
        refusals.append("a cluster decides about the master here, and replaces a lost one by itself")
    found = look.get("environment")
    if not found:
        return Answer([*refusals, "no server that answers reaches the SSO database: whether the master acts cannot be known. Bring it back first"], [])
    if found["master"] is None and mode != "ask" and not is_asked_for:
        refusals.append("no server is the master, because somebody has stepped it down (see ssoctl audit). Promote one with promote_master.yml")
    candidates = {each["name"]: each for each in _candidates(look)}
    standbys = [name for name in inventory.candidates if name in candidates and candidates[name]["fit"]]
    if not standbys:
        against = ". ".join(f"{name}: {'; '.join(each['reasons'])}" for name, each in candidates.items()) or "there is none"
        refusals.append(f"no standby is fit to be the master ({against}): see docs/runbooks/no-standby.md")
    return Answer(refusals, standbys)


def _candidates(look: Fields) -> t.Sequence[Fields]:
    """The candidates, as judged by ssod. An earlier version of ssod reports only which servers are standbys. Then a later test shows
    whether the chosen standby can become the master.
    """
    everywhere = look.get("everywhere")
    if everywhere is not None:
        return everywhere["candidates"] or ()
    master = look["environment"]["master"]
    standbys = [each for each in look.get("servers") or () if each["may_become_master"] and each["name"] != master]
    return [{"name": each["name"], "fit": True, "reasons": []} for each in standbys]
