"""Which version a rollback brings back, and when it must not."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from ssod.core.crypto.old_version import VersionContent
from ssod.core.history import (
    MICROSECONDS_PER_DAY,
    Action,
    ChangeRecord,
    HistoryLimits,
    Version,
    oldest_kept_version,
    split_page,
    summarize_versions,
)
from ssod.core.namesakes import ALL_TIMES, select_own_versions
from ssod.core.restore import (
    GAP_IN_HISTORY,
    Candidate,
    ChangesSince,
    Destination,
    Target,
    plan_step,
    target_at_time,
    target_of_undelete,
    was_disabled_by_user_since,
)
from ssod.errors import VersionConflict

TIME = 100
OLD = VersionContent("individual", 1, TIME, {"disabled_by_user": False}, {"password": "old"})
CURRENT = replace(OLD, values={"password": "new"})
STORED = Candidate(current=2, current_content=CURRENT, newest=2, is_kept=True, content=OLD)
DESTINATION = Destination("individual", 1, {"password"}, accepts_earlier=False, keeps_deleted=True)


def record(action: Action, version: int, replaced: int | None, at: int = TIME + 1) -> ChangeRecord:
    return ChangeRecord("app", "mapping", "user:ann", version, at, action, replaced, None, "user:owner", "m1", ())


@pytest.mark.parametrize(
    ("first", "before", "expected"),
    [
        pytest.param(record("change", 3, 2), ("change", 2), Target("user:ann", 2), id="recorded"),
        pytest.param(record("change", 3, 2), ("create", 1), Target("user:ann", 2, written_before=TIME), id="unrecorded change"),
        pytest.param(record("change", 3, 2), ("delete", 2), Target("user:ann", 2, written_before=TIME), id="unrecorded creation"),
        pytest.param(record("create", 1, 0), (None, None), Target("user:ann", 0), id="created later"),
        pytest.param(record("create", 3, 0), ("delete", 2), Target("user:ann", 0), id="created again later"),
        pytest.param(record("create", 1, 0), ("create", 1), Target("user:ann", 0, GAP_IN_HISTORY), id="unrecorded deletion"),
        pytest.param(record("create", 3, 0), (None, None), Target("user:ann", 0, GAP_IN_HISTORY), id="expired records"),
    ],
)
def test_target_is_certain_only_if_the_records_have_no_gap(
    first: ChangeRecord, before: tuple[Action | None, int | None], expected: Target
) -> None:
    target = target_at_time(ChangesSince(first, first, *before, has_change_by_own_user=False), TIME)
    assert target._replace(spares_pending=False) == expected


@pytest.mark.parametrize(("written_before", "action"), [(TIME, "rollback"), (TIME - 1, "skip")])
def test_version_that_is_younger_than_the_time_does_not_come_back(written_before: int, action: str) -> None:
    assert plan_step(Target("user:ann", 1, written_before=written_before), STORED, DESTINATION).action == action


def test_rollback_that_expects_another_current_version_conflicts() -> None:
    with pytest.raises(VersionConflict):
        plan_step(Target("user:ann", 1, expected=1), STORED, DESTINATION)


def test_rollback_does_not_enable_a_mapping_that_its_user_has_disabled() -> None:
    stored = STORED._replace(current_content=replace(CURRENT, attributes={"disabled_by_user": True}))
    assert plan_step(Target("user:ann", 1), stored, DESTINATION).content == replace(OLD, attributes={"disabled_by_user": True})


def test_only_a_later_switch_by_the_user_disables_the_version_that_comes_back() -> None:
    switch = record("change", 2, 1)._replace(caller="user:ann", fields=("disabled_by_user",))
    versions = [Version(2, "kept", switch, None, None)]
    assert [was_disabled_by_user_since(versions, number, "user:ann") for number in (1, 2)] == [True, False]
    assert not was_disabled_by_user_since(versions, 1, "user:bob")


@pytest.mark.parametrize(("was_restored", "action"), [(True, "none"), (False, "skip")])
def test_version_that_is_gone_is_skipped_unless_it_has_just_come_back(was_restored: bool, action: str) -> None:
    stored = STORED._replace(is_kept=False, content=None)
    assert plan_step(Target("user:ann", 1, was_restored=was_restored), stored, DESTINATION).action == action


def test_undelete_of_an_application_leaves_an_entry_that_was_written_since() -> None:
    created = record("create", 2, 0)
    assert target_of_undelete(ChangesSince(created, created, "delete", 1, has_change_by_own_user=False)) is None


@pytest.mark.parametrize(("deleted_for", "oldest"), [(None, 3), (2 * MICROSECONDS_PER_DAY - 1, 3), (2 * MICROSECONDS_PER_DAY, 6)])
def test_deleted_entry_keeps_its_versions_for_exactly_its_days(deleted_for: int | None, oldest: int) -> None:
    assert oldest_kept_version(HistoryLimits(versions=3, days=2), 5, deleted_for) == oldest


def test_destruction_does_not_make_an_earlier_version_recent() -> None:
    """Otherwise, the administrators of an application would see the versions of an earlier one with the same name."""
    records = [record("create", 1, 0, TIME - 1), record("change", 5, 4, TIME), record("destroy", 1, None)]
    assert select_own_versions(records, ALL_TIMES.since(TIME)) == {4, 5}


@pytest.mark.parametrize("later", [record("delete", 1, 1), record("destroy", 1, None)], ids=["deleted", "destroyed"])
def test_reused_number_is_not_attributed_to_the_author_of_the_first_one(later: ChangeRecord) -> None:
    (current,) = summarize_versions([record("create", 1, 0, TIME), later], {}, 1, range(1, 2))
    assert current.written is None


def test_pages_of_changes_end_and_do_not_repeat() -> None:
    same_time = [record("create", 1, 0, TIME)] * 2
    assert split_page(same_time, 2) == (same_time, None)
    assert split_page(same_time, 1) == (same_time, TIME - 1)
