# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which server a playbook asks, which one it may add or remove, and which one it restarts first."""

from __future__ import annotations

import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.servers import (
    addition_errors,
    environment_summary,
    left_out_of_rotation,
    removal_errors,
    server_states,
)

GROUPS = {"sso_servers": ["m1", "m2", "s1", "new"], "sso_master": ["m1"], "sso_standbys": ["m2"]}
ENROLLED = ("m1", "m2", "s1")
DOWN = {"unreachable": True, "msg": "no route"}
NO_SSOD = {"msg": "ssod does not answer"}


def server_info(name: str, master: str | None = "m1", state: str = "attached", **more: t.Any) -> dict[str, t.Any]:
    """The answer of a server that reaches the SSO database."""
    servers = [{"name": each, "version": "1.0" if each == "s1" else "1.1"} for each in ENROLLED]
    return {"server": {"name": name, "state": state}, "environment": {"master": master, "id": "e1"}, "servers": servers} | more


def environment(**changed: dict[str, t.Any]) -> dict[str, t.Any]:
    return {name: server_info(name) for name in ENROLLED} | changed


def only_error(variables: list[str]) -> str:
    assert len(variables) == 1, variables
    return variables[0]


def test_another_server_is_asked_if_the_master_does_not_answer() -> None:
    assert environment_summary(environment())["asked"] == "m1"
    assert environment_summary(environment(m1=DOWN))["asked"] == "m2"
    assert environment_summary(environment(m1=DOWN), removed="m2")["asked"] == "s1"
    assert environment_summary(environment(m1=server_info("m1", environment=None), m2=DOWN))["asked"] == "s1"
    assert environment_summary({"m1": DOWN, "m2": NO_SSOD})["asked"] == ""
    assert environment_summary({})["asked"] == ""


def test_added_server_is_asked_only_if_it_is_already_attached() -> None:
    assert environment_summary({"new": server_info("new", state="detached")}, added="new")["asked"] == ""
    assert environment_summary({"new": server_info("new")}, added="new")["asked"] == "new"


def test_summary_lists_answering_and_enrolled_servers() -> None:
    summary = environment_summary(environment(m1=DOWN, m2=server_info("m2", environment=None, servers=None), new=NO_SSOD))
    assert summary["answering"] == ["m2", "s1"]
    assert summary["enrolled"] == list(ENROLLED)
    assert summary["environment"]["id"] == "e1"


def test_only_the_rotation_after_a_removal_leaves_silent_servers_out() -> None:
    infos = environment(s1=DOWN, removed=DOWN)
    assert left_out_of_rotation(infos, ["m2"], follows_removal=True) == ["m2", "s1"]
    assert left_out_of_rotation(infos, ["m2"], follows_removal=False) == ["m2"]


def test_absent_host_with_another_version_counts_as_left_behind() -> None:
    infos = environment(s1=DOWN, m2=DOWN)
    assert environment_summary(infos, present=["m1"], versions=["1.1"])["left_behind"] == ["s1"]
    assert environment_summary(infos, present=["m1", "s1"], versions=["1.1"])["left_behind"] == []
    assert environment_summary(infos, present=["m1"], versions=["1.1", "1.0"])["left_behind"] == []
    # --limit excludes s1, so it is unknown whether s1 answers.
    assert environment_summary({"m1": server_info("m1")}, present=["m1"], versions=["1.1"])["left_behind"] == []


def remove(
    host: str, infos: dict[str, t.Any] | None = None, groups: t.Mapping[str, t.Sequence[str]] | None = None, rotate: t.Any = "yes", is_gone: bool = False
) -> list[str]:
    return removal_errors(host, groups or GROUPS, infos or environment(), rotate=rotate, is_gone=is_gone)


@pytest.mark.parametrize("rotate", ["yes", "No", True, False, "true"])
def test_removal_is_allowed_if_sso_rotate_is_set(rotate: t.Any) -> None:
    assert remove("s1", rotate=rotate) == []


@pytest.mark.parametrize("rotate", ["", "maybe", None])
def test_removal_without_sso_rotate_is_refused(rotate: t.Any) -> None:
    assert "-e sso_rotate=yes rotates it" in only_error(remove("s1", rotate=rotate))


def test_removal_of_an_invalid_host_is_refused() -> None:
    assert "enrolled are m1, m2, s1" in only_error(remove(""))
    assert "x9 is neither enrolled nor in group sso_servers" in only_error(remove("x9"))
    assert "m1 is the master: make another server the master first" in only_error(remove("m1"))
    assert "ask them to take it off the cluster" in only_error(remove("s1", groups={**GROUPS, "sso_cluster": ["s1"]}))
    # A server that is no longer in the inventory is still enrolled.
    assert remove("s1", groups={"sso_servers": ["m1", "m2"]}) == []


def test_server_can_be_removed_while_an_application_is_held() -> None:
    undecided = environment(m2=server_info("m2", local_copy={"newer_rows": 1}))
    assert removal_errors("s1", GROUPS, undecided, rotate="no", leaving={"errors": [], "steps": [{"moved": []}]}) == []


def test_unreachable_server_is_removed_only_if_it_is_declared_gone() -> None:
    assert "-e sso_server_is_gone=true" in only_error(remove("s1", environment(s1=DOWN)))
    assert remove("s1", environment(s1=DOWN), is_gone=True) == []


def test_removal_needs_another_server_that_answers() -> None:
    assert "no other server answers" in only_error(remove("s1", {"m1": NO_SSOD, "s1": server_info("s1")}))


def test_removal_reports_every_reason_against_it() -> None:
    assert len(remove("m1", {"m1": server_info("m1")}, rotate="")) == 3


def test_host_in_the_inventory_can_be_added() -> None:
    assert addition_errors("new", GROUPS, environment(new=NO_SSOD)) == []
    assert addition_errors("s1", GROUPS, environment()) == []


def test_impossible_addition_is_refused() -> None:
    assert "name the host with -e sso_new_server=HOST" in only_error(addition_errors("", GROUPS, environment()))
    assert "x9 is not in group sso_servers" in only_error(addition_errors("x9", GROUPS, environment()))
    assert "a member is added with site.yml" in only_error(addition_errors("new", {**GROUPS, "sso_cluster": ["new"]}, environment()))
    assert "new cannot be reached: no route" in only_error(addition_errors("new", GROUPS, environment(new=DOWN)))
    assert "or make the environment with site.yml" in only_error(addition_errors("new", GROUPS, {"m1": NO_SSOD, "new": NO_SSOD}))
    assert "no server is the master" in only_error(addition_errors("new", GROUPS, {"m2": server_info("m2", master=None), "new": NO_SSOD}))


def state(name: str, *, answers: bool = True, proved: bool | None = None, problem: str = "") -> dict[str, t.Any]:
    return {"name": name, "answers": answers, "proved": proved, "problem": problem}


def test_self_test_replaces_earlier_server_states() -> None:
    """Before a self-test, the result has only the servers that answer and those that do not."""
    first = {"everywhere": {"servers": [state("m2"), state("s1", answers=False, problem="no answer")]}}
    states = server_states(first, {})
    assert (states["answering"], states["silent"], states["proved"], states["unproved"]) == (["m2"], ["s1"], [], [])
    proof = {"everywhere": {"servers": [state("m2", proved=True), state("s1", proved=False, problem="no secret")]}}
    states = server_states(first, proof)
    assert (states["answering"], states["silent"], states["proved"], states["unproved"]) == (["m2", "s1"], [], ["m2"], ["s1: no secret"])


def test_server_states_are_empty_without_an_answer() -> None:
    assert server_states({}, {})["servers"] == []


def test_changes_go_to_a_server_with_the_keyring() -> None:
    """Only such a server can sign them."""
    assert environment_summary(environment(s1=server_info("s1", server={"name": "s1", "key_id": "k1"})))["asked"] == "s1"
