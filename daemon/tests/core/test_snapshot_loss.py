"""Which changes between two snapshots are a loss, and when a loss ends."""

from __future__ import annotations

import pytest

from ssod.core.snapshot_loss import CensusTaker, Checkpoint, judge_census

Entries = dict[tuple[str, str, str], list[tuple[str, int, int]]]
APP, ONE = ("app", "application", "app"), ("app", "config", "c0")
CREATED, ROW, VALUE = ("create", 1, 0), ("entry", 1, 2), ("value", 0, 0)


def configs(count: int, prefix: str = "c") -> Entries:
    return {("app", "config", f"{prefix}{number}"): [CREATED, ROW, VALUE, VALUE] for number in range(count)}


FULL: Entries = {APP: [CREATED, ("entry", 1, 0)]} | configs(20)
WIPED: Entries = {APP: FULL[APP]}
NEW_DEFINITION: Entries = {APP: [CREATED, ("change", 2, 0), ("entry", 2, 0)]}


def follow(previous: Checkpoint | None, entries: Entries, *marks: str, stored: Checkpoint | None = None) -> Checkpoint:
    taker, counter = CensusTaker(), previous.counter + 1 if previous else 1
    for key, facts in entries.items():
        taker.count(*key, facts)
    census, loss = judge_census(taker.finish(), f"T{counter}", previous=previous, stored=stored or previous, marks=marks)
    return Checkpoint(f"snapshot {counter}", counter, census, loss)


FIRST = follow(None, FULL)


@pytest.mark.parametrize(
    "change",
    [
        pytest.param(configs(50), id="more entries"),
        pytest.param({ONE: [CREATED, ("delete", 1, 0), ("destroy", 1, 0)]}, id="deleted"),
        pytest.param({ONE: [("delete", 1, 0), ("undelete", 1, 0), CREATED, ("delete", 1, 0)]}, id="deleted again"),
        pytest.param({APP: [("undelete", 2, 0), ("delete", 2, 0)]}, id="application deleted again"),
        pytest.param(NEW_DEFINITION | {ONE: [("change", 2, 0), ("entry", 2, 1), VALUE]}, id="field removed"),
    ],
)
def test_change_through_ssod_is_no_loss(change: Entries) -> None:
    assert follow(FIRST, FULL | change).loss is None


@pytest.mark.parametrize(
    ("entries", "lacks"),
    [
        (FULL | {ONE: [CREATED]} | configs(500, "new"), "1 configuration"),
        (FULL | {ONE: [CREATED, ("delete", 1, 0), ("undelete", 1, 0)]}, "1 configuration"),
        (FULL | {APP: [CREATED]}, "1 application"),
        (FULL | {ONE: [CREATED, ROW, VALUE]} | configs(500, "new"), "1 value of"),
        (WIPED, "at least 20 entries"),
        (WIPED | configs(25, "new"), "at least"),
    ],
)
def test_loss_lasts_until_the_values_are_back(entries: Entries, lacks: str) -> None:
    lost = follow(follow(FIRST, entries), entries | configs(2000, "later"), "repaired")
    assert lost.loss is not None
    assert (lost.loss.kept, f"(noticed at T2): it lacks {lacks}" in lost.loss.sentence) == (FIRST.snapshot, True)
    assert follow(lost, FULL).loss is None


def test_later_change_of_the_application_does_not_excuse_lost_values() -> None:
    entries = FULL | {ONE: [CREATED, ROW]}
    assert follow(follow(FIRST, entries), entries | NEW_DEFINITION).loss is not None


def test_database_that_went_back_is_a_loss_until_a_person_accepts_it() -> None:
    newer = follow(FIRST, FULL | configs(30))
    lost = follow(follow(newer, FULL, stored=FIRST), FULL)
    assert lost.loss is not None
    assert ("gone back in time" in lost.loss.sentence, lost.loss.kept) == (True, newer.snapshot)
    assert follow(lost, FULL, "repaired").loss is None
    assert follow(newer, FULL, "restored", stored=FIRST).loss is None


def test_restore_of_a_snapshot_that_lacks_values_does_not_release_the_kept_one() -> None:
    lost = follow(FIRST, WIPED)
    assert follow(follow(lost, WIPED), WIPED, "restored", stored=lost).loss == lost.loss


def test_database_that_went_back_has_lost_changes_that_later_ones_do_not_make_up_for() -> None:
    changed = FULL | {ONE: [CREATED, ("change", 2, 0), ("entry", 2, 2), VALUE, VALUE]}
    newer = follow(FIRST, changed)
    lost = follow(follow(newer, FULL, stored=FIRST), FULL | {ONE: [CREATED, ("change", 3, 0), ("entry", 3, 2), VALUE, VALUE]})
    assert lost.loss is not None
    assert (lost.loss.sentence.endswith("it lacks at least 1 change"), lost.loss.kept) == (True, newer.snapshot)
    assert follow(lost, changed).loss is None
    assert follow(newer, changed, stored=FIRST).loss is None  # the master has died before it stored the checkpoint
