"""Decisions of a database cluster with two members when one of them is lost. test_election_model.py has sequences of them."""

from __future__ import annotations

from xml.etree import ElementTree

import pytest
from sso_database.election import State
from sso_database.errors import Refusal
from sso_database.pair import has_stopped, next_step, plan_pair_promotion

STANDBY = State(timeline=2, end=100, replayed=100, highest_timeline=2)
ALONE, BOTH = {"c1": STANDBY}, {"c1": STANDBY, "c2": STANDBY}


@pytest.mark.parametrize(
    ("mine", "theirs", "answers", "needed"),
    [
        ("yes", "", ALONE, 1),  # its primary was lost
        ("alone", "", ALONE, 1),  # it comes back, and the other member has not run since
        ("unknown", "unknown", BOTH, 2),  # both were off, so their data is compared
        ("unknown", "yes", BOTH, 2),
        ("alone", "unknown", {"c1": STANDBY, "c2": State(timeline=3, end=200, replayed=200, highest_timeline=3)}, 1),
    ],
)
def test_member_is_promoted_alone_only_with_every_write(mine: str, theirs: str, answers: dict[str, State], needed: int) -> None:
    assert plan_pair_promotion("c1", answers, other="c2", mine=mine, theirs=theirs, again=False).needed == needed


@pytest.mark.parametrize(
    ("mine", "theirs", "answers", "reason"),
    [
        ("unknown", "", ALONE, "this member was away, and is promoted when c2 is back"),
        ("", "", ALONE, "this member was away"),
        ("unknown", "alone", BOTH, "c2 has acknowledged writes that are not here"),
        ("yes", "alone", BOTH, "c2 has acknowledged writes that are not here"),
        ("alone", "alone", BOTH, "c2 has acknowledged writes that are not here"),
    ],
)
def test_promotion_is_refused_if_the_other_member_may_have_more_writes(mine: str, theirs: str, answers: dict[str, State], reason: str) -> None:
    with pytest.raises(Refusal, match=reason):
        plan_pair_promotion("c1", answers, other="c2", mine=mine, theirs=theirs, again=False)


@pytest.mark.parametrize(
    ("is_alone", "theirs", "streams", "is_stopped", "step"),
    [
        (False, "yes", True, False, "nothing"),
        (False, "yes", False, False, "nothing"),  # the other member may be away only for a moment, so wait
        (False, "yes", False, True, "go alone"),
        (False, "yes", True, True, "go alone"),  # its host is off, but Pacemaker sent no notification
        (True, "unknown", False, True, "nothing"),
        (True, "unknown", False, False, "nothing"),
        (True, "unknown", True, False, "take back"),
        (False, "unknown", True, False, "take back"),  # interrupted half-way, or both were started
        (False, "", True, False, "take back"),
    ],
)
def test_primary_reacts_when_the_standby_stops_or_returns(is_alone: bool, theirs: str, streams: bool, is_stopped: bool, step: str) -> None:
    assert next_step(is_alone=is_alone, theirs=theirs, streams=streams, has_stopped=is_stopped) == step


def crm_mon(*, quorum: str = "true", online: str = "true", unclean: str = "false", active: str = "true") -> ElementTree.Element:
    return ElementTree.fromstring(
        f"""<pacemaker-result><summary><current_dc present="true" with_quorum="{quorum}"/></summary>
        <nodes><node name="c1" online="true" unclean="false"/><node name="c2" online="{online}" unclean="{unclean}"/></nodes>
        <resources><clone id="sso-database-clone">
        <resource id="sso-database" role="Promoted" active="true"><node name="c1"/></resource>
        <resource id="sso-database" role="Unpromoted" active="{active}"><node name="c2"/></resource>
        </clone></resources></pacemaker-result>"""
    )


@pytest.mark.parametrize(
    ("cluster", "streams", "stopped"),
    [
        ({}, False, False),
        ({"active": "false"}, False, True),
        ({"active": "false"}, True, False),  # after a cleanup, Pacemaker has not yet noticed that it runs
        ({"active": "false", "quorum": "false"}, False, False),
        ({"online": "false", "unclean": "true"}, False, False),  # not fenced yet
        ({"online": "false"}, True, True),
        ({"online": "false", "quorum": "false"}, False, False),
    ],
)
def test_standby_counts_as_stopped_only_if_pacemaker_confirms_it(cluster: dict[str, str], streams: bool, stopped: bool) -> None:
    assert has_stopped(crm_mon(**cluster), "c2", streams=streams) is stopped
