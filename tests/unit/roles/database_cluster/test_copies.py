"""A member that rejoins the database cluster keeps, rewinds or replaces its copy. An error here would lose acknowledged writes."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest
from sso_database.copies import Copy, Primary, Repair, choose_repair, require_usable_alone
from sso_database.errors import Refusal
from sso_database.timelines import SKIPPED, Fork, Lineage, parse_history

FORK, ROOM = 0x5000000, 1 << 30
# The timeline 2 was abandoned.
PRIMARY = Primary("c1", "the cluster", Lineage(3, (Fork(1, FORK),)), position=0x7000000, oldest=0x2000000, size=ROOM, has_enough_standbys=True)
COPY = Copy("the cluster", PRIMARY.lineage, end=0x6000000)
OLDER = {"lineage": Lineage(1), "end": FORK}


@pytest.mark.parametrize(
    ("copy", "repair"),
    [
        ({}, Repair.NOTHING),
        ({"is_consistent": False}, Repair.NOTHING),
        ({"end": PRIMARY.oldest - 1}, Repair.CLONE),  # the next WAL is not available any more
        ({"is_broken": True}, Repair.CLONE),
        ({"mark": "", "is_fresh": True}, Repair.CLONE),
        (OLDER, Repair.NOTHING),
        ({**OLDER, "is_consistent": False}, Repair.CLONE),
        ({**OLDER, "end": FORK + 1}, Repair.REWIND),
        ({**OLDER, "end": FORK + 1, "is_clean": False}, Repair.CLONE),
        ({**OLDER, "was_primary": True, "is_clean": False}, Repair.REWIND),
        ({"lineage": Lineage(2, (Fork(1, FORK),))}, Repair.SET_ASIDE),
        ({"was_primary": True}, Repair.SET_ASIDE),  # a person has used the number of its timeline again
        ({"lineage": Lineage(3, (Fork(1, FORK - 8),))}, Repair.SET_ASIDE),
    ],
)
def test_member_keeps_rewinds_or_replaces_its_copy(copy: dict[str, Any], repair: Repair) -> None:
    assert choose_repair(replace(COPY, **copy), PRIMARY, ROOM) is repair


@pytest.mark.parametrize(("free", "repair"), [(ROOM, Repair.CLONE), (ROOM - 1, Repair.REWIND)])
def test_copy_that_the_next_election_may_need_is_rewound_only_without_room_for_a_new_one(free: int, repair: Repair) -> None:
    assert choose_repair(replace(COPY, **OLDER, was_primary=True), replace(PRIMARY, has_enough_standbys=False), free) is repair


@pytest.mark.parametrize(
    ("copy", "reason"),
    [
        ({"mark": "another"}, "no copy of what the primary c1 has"),
        ({"lineage": Lineage(4)}, "may hold writes that the primary lacks"),
        ({"end": PRIMARY.position + 1}, "is ahead of the primary"),
        ({"is_broken": True}, "a new copy takes 1024 MiB beside the old one, and 512 MiB are free"),
    ],
)
def test_copy_stays_if_it_may_have_unique_writes_or_there_is_no_room(copy: dict[str, Any], reason: str) -> None:
    with pytest.raises(Refusal, match=reason):
        choose_repair(replace(COPY, **copy), PRIMARY, ROOM // 2)


@pytest.mark.parametrize("copy", [{"is_broken": True}, {"mark": ""}])
def test_member_without_a_primary_starts_only_with_an_intact_copy(copy: dict[str, Any]) -> None:
    require_usable_alone(COPY)
    with pytest.raises(Refusal, match="no primary is there"):
        require_usable_alone(replace(COPY, **copy))


def test_history_files_lead_past_skipped_timelines() -> None:
    lineage = parse_history(5, "1\t0/5000000\tno recovery target specified\n\n3\t1/A0\tno recovery target specified\n")
    files = lineage.history_files(after=1)
    assert (files[2], files[4]) == (SKIPPED, SKIPPED)
    assert (parse_history(3, files[3]), parse_history(5, files[5])) == (PRIMARY.lineage, lineage)


def test_timeline_that_was_never_reached_does_not_extend_its_parent() -> None:
    lineage = Lineage(3, (Fork(1, 200), Fork(2, 100)))
    assert (lineage.contains(Lineage(1), 100), lineage.contains(Lineage(1), 150)) == (True, False)
