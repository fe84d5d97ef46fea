# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which promotions are allowed, and which standby replaces a lost master."""

from __future__ import annotations

import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.failover import FailoverPreflight, failover_plan, master_is_active
from ansible_collections.holdfast.sso.plugins.plugin_utils._promotion.checks import PromotionPreflight, promotion_errors

from ssod.core.ha.eligibility import PLAIN_SERVER_MESSAGE

GROUPS = {"sso_master": ["m1"], "sso_standbys": ["m2", "m3"], "sso_servers": ["m1", "m2", "m3", "s1"]}
CLUSTER = {"sso_cluster": ["m1", "m2"], "sso_servers": ["m1", "m2", "s1"]}
IN_CLUSTER = {"groups": CLUSTER, "topology": "cluster"}
KEY = "a1" * 16
ONLINE = '<status with_quorum="true"/>\n<node name="m2" id="2" online="true"/>\n2026-01-01 00:00:00Z\nm2'


def server_info(
    *,
    held: t.Sequence[str] = (KEY,),
    master: str | None = "m1",
    mastership: str = "passive",
    may_become_master: bool = True,
    unfit: t.Sequence[str] = (),
    **more: t.Any,
) -> dict[str, t.Any]:
    """The status that a server returns about itself and the environment."""
    server = {
        "name": "m2",
        "mastership": mastership,
        "held_key_ids": list(held),
        "may_become_master": may_become_master,
        "unfit": list(unfit),
        "managed_by": "operator",
    }
    environment = {"master": master, "epoch": 3, "current_key_id": KEY}
    return {"server": server, "database": {"reachable": True, "detail": None}, "environment": environment} | more


def promote(info: dict[str, t.Any], host: str = "m2", **arguments: t.Any) -> list[str]:
    return promotion_errors(PromotionPreflight(host, info=info, **{"groups": GROUPS, **arguments}))


def plain(**changes: t.Any) -> dict[str, t.Any]:
    info = server_info(may_become_master=False)
    return info | {"server": info["server"] | {"name": "s1", "state": "detached", "sealing": {"cache": None}} | changes}


NO_BACKUP = {"restore": ["no backup"]}
MASTER_ANSWERS = {"everywhere": {"servers": [{"name": "m1", "answers": True, "mastership": "active"}]}}
WITH_TPM = {name: {"sso_sealing_with_key": "tpm2"} for name in ("m1", "m2", "m3")}
LOST_DATABASE = {"database": {"reachable": False, "detail": "timeout"}, "environment": None}
PROMOTIONS: dict[str, tuple[list[str], list[str]]] = {
    "a fit standby": (promote(server_info()), []),
    "no name": (promote({}, ""), ["it can be m1, m2, m3"]),
    "a wrong name": (promote({}, "m9"), ["m9, which is not in group sso_servers: name one of m1, m2, m3"]),
    "a host that does not answer": (promote({"msg": "no route"}), ["m2 does not answer: no route. Others that can be the master: m1, m3"]),
    "no database": (promote(server_info(**LOST_DATABASE)), ["cannot be reached from m2: timeout"]),
    "no keyring, and a backup": (promote(server_info(held=())), []),
    "no keyring, and no backup": (promote(server_info(held=()), restore=["there is no backup"]), ["there is no backup"]),
    "a lost database": (promote(server_info(**LOST_DATABASE)), ["If it is lost, run restore_database.yml"]),
    "a plain server, and a backup": (promote(plain(), "s1", dry_run={"problem": "activation-refused", "conditions": [PLAIN_SERVER_MESSAGE]}), []),
    "a plain server with a full disk": (promote(plain(), "s1", dry_run={"problem": "x", "conditions": [PLAIN_SERVER_MESSAGE, "full"]}), ["full"]),
    "a plain server with the keyring only in memory": (promote(plain(), "s1", **NO_BACKUP), ["no backup"]),
    "a plain server that has not noticed the loss": (promote(plain(state="attached"), "s1", **NO_BACKUP), ["no backup"]),
    "a plain server whose master answers": (promote(plain(state="attached") | MASTER_ANSWERS, "s1", **NO_BACKUP), []),
    "a plain server that its master refuses": (promote(plain() | MASTER_ANSWERS, "s1", **NO_BACKUP), ["no backup"]),
    "a plain server that has sealed its keyring": (promote(plain(sealed_key_id=KEY), "s1", **NO_BACKUP), []),
    "a plain server with a cache": (promote(plain(sealed_key_id=KEY, sealing={"cache": {"max_age_seconds": 9}}), "s1", **NO_BACKUP), ["no backup"]),
    "a removed server": (promote(plain(removed=True) | LOST_DATABASE, "s1"), ["s1 was removed"]),
    "a forbidden server": (promote(plain(), "s1", hostvars={"s1": {"sso_may_become_master": "no"}}), ["sso_may_become_master is false for s1"]),
    "a forbidden standby": (promote(server_info(), hostvars={"m2": {"sso_may_become_master": False}}), ["sso_may_become_master is false for m2"]),
    "a host with another server": (promote(plain(name="s2"), "s1"), ["the server on host s1 is s2"]),
    "a plain server of a cluster": (promote(plain(managed_by="cluster"), "s1"), ["a cluster chooses the master"]),
    "a plain server outside --limit": (promote(plain(), "s1", is_left_out=True), ["without --limit"]),
    "a weaker sealing by accident": (promote(plain(), "s1", hostvars=WITH_TPM), ["does not say how s1 seals"]),
    "a weaker sealing on purpose": (promote(plain(), "s1", hostvars=WITH_TPM | {"s1": {"sso_sealing_with_key": "auto"}}), []),
    "what ssod has against it": (promote(server_info(), dry_run={"problem": "activation-refused", "conditions": ["a", "b"]}), ["a", "b"]),
    "another epoch": (promote(server_info(), expected_epoch=2), ["for epoch 2, and the environment is at epoch 3"]),
    "another epoch, of which it is the master": (promote(server_info(master="m2", mastership="active"), expected_epoch=2), []),
    "a member of a cluster": (promote(server_info(), **IN_CLUSTER, cluster=ONLINE), []),
    "a member without quorum": (promote(server_info(), **IN_CLUSTER, cluster="m2"), ["not online in a cluster with quorum"]),
    "an online member without quorum": (
        promote(server_info(), **IN_CLUSTER, cluster=ONLINE.replace('with_quorum="true"', 'with_quorum="false"')),
        ["not online in a cluster with quorum"],
    ),
    "an unfit member": (promote(server_info(unfit=["no disk"]), **IN_CLUSTER, cluster=ONLINE), ["m2 is not fit to be the master: no disk"]),
    "no member": (promote(server_info(), "s1", **IN_CLUSTER, cluster=ONLINE), ["s1 is not a member of the cluster"]),
    "a database cluster of somebody else's": (
        promote(server_info(), groups=CLUSTER, topology="database_cluster", database="external", database_resource="pg", cluster=ONLINE),
        ["crm_resource --move --promoted --resource pg --node m2"],
    ),
}


@pytest.mark.parametrize("name", PROMOTIONS)
def test_promotion_is_refused_with_every_reason(name: str) -> None:
    assert_messages(*PROMOTIONS[name])


def assert_messages(messages: t.Sequence[str], expected: t.Sequence[str]) -> None:
    """Check that each message contains the corresponding text in `expected`, and that there are no other messages."""
    assert len(messages) == len(expected), messages
    for sentence, part in zip(messages, expected, strict=True):
        assert part in sentence


def candidates(**reasons: str) -> dict[str, t.Any]:
    """The candidates in ssod's order: m3 before m2. A candidate is fit unless `reasons` contains a reason."""
    entries = [{"name": name, "fit": name not in reasons, "reasons": [reasons[name]] if name in reasons else []} for name in ("m3", "m2")]
    return {"everywhere": {"servers": [], "candidates": entries}}


def failover(info: dict[str, t.Any], topology: str = "standby_promotion", **arguments: t.Any) -> dict[str, list[str]]:
    return failover_plan(FailoverPreflight(info, GROUPS, topology, **{"mode": "promote", **arguments}))


STEPPED_DOWN = server_info(master=None, **candidates())
FAILOVERS: dict[str, tuple[t.Any, list[str], list[str]]] = {
    "the first of the inventory": (failover(server_info(**candidates())), [], ["m2", "m3"]),
    "only those that are fit": (failover(server_info(**candidates(m2="its copy is stale"))), [], ["m3"]),
    "only those that are allowed": (failover(server_info(**candidates()), hostvars={"m2": {"sso_may_become_master": False}}), [], ["m3"]),
    "one that is listed as a plain server": (failover(server_info(everywhere={"candidates": [{"name": "s1", "fit": True}]})), [], ["s1"]),
    "nobody, and why": (failover(server_info(**candidates(m2="stale", m3="silent"))), ["(m3: silent. m2: stale)"], []),
    "nobody without the database": (failover({}), ["no server that answers reaches the SSO database"], []),
    "nobody in a cluster": (failover(server_info(**candidates()), "cluster"), ["a cluster chooses", "no standby is fit"], []),
    "nobody for another environment": (failover(server_info(**candidates()), told="test"), ["the alert is for environment test"], ["m2", "m3"]),
    "nobody in an unknown mode": (failover(server_info(**candidates()), mode="maybe"), ["use ask or promote"], ["m2", "m3"]),
    "nobody after a person stepped it down": (failover(STEPPED_DOWN), ["somebody has stepped it down"], ["m2", "m3"]),
    "somebody after that, if a person is asked": (failover(STEPPED_DOWN, mode="ask"), [], ["m2", "m3"]),
}


@pytest.mark.parametrize("name", FAILOVERS)
def test_lost_master_is_replaced_by_a_fit_standby(name: str) -> None:
    plan, refusals, standbys = FAILOVERS[name]
    assert_messages(plan["refusals"], refusals)
    assert plan["standbys"] == standbys


@pytest.mark.parametrize(("confirmed", "is_active"), [(0.0, True), (5.9, True), (6.0, False), (None, False)])
def test_master_counts_as_active_for_six_seconds_after_a_confirmation(confirmed: float | None, is_active: bool) -> None:
    assert master_is_active({"master_confirmed_seconds": confirmed}) is is_active
    assert not master_is_active(None)
