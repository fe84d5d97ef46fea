"""Names, retention and schedule of snapshots."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta
from itertools import accumulate

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from ssod.core.snapshot_series import newest_of_each_series, series_name
from ssod.core.snapshots import (
    KeptSnapshot,
    LastRun,
    Retention,
    SnapshotName,
    find_snapshots,
    is_overdue,
    is_rclone_path,
    next_counter,
    next_snapshot_time,
    order_snapshots,
    parse_snapshot_name,
    select_expired,
    select_for_room,
)

START = datetime(2026, 1, 1, tzinfo=UTC)
SERIES = "prod-0123abcd"


def at(hours: float, series: str = SERIES) -> SnapshotName:
    return SnapshotName(START + timedelta(hours=hours), series, 100)


@settings(derandomize=True, max_examples=50)
@given(st.text())
def test_any_environment_gives_a_name_that_can_be_read_back(environment: str) -> None:
    name = SnapshotName(START, series_name(environment, "0123abcd-0000"), 7)
    assert parse_snapshot_name(str(name)) == name
    assert not str(name).startswith(("-", "."))


@pytest.mark.parametrize(
    "text", [f"{at(0)}.keep", f"{at(0)}\n", f"a/{at(0)}", str(at(0)).replace("0101", "1301"), "notes.snapshot"]
)
def test_other_names_are_not_ours(text: str) -> None:
    assert parse_snapshot_name(text) is None


def test_file_with_another_size_than_in_its_name_is_incomplete() -> None:
    assert find_snapshots([(str(at(1)), 99), (str(at(0)), 100), ("x", 1)]) == {at(0): True, at(1): False}


def test_retention_keeps_the_newest_and_the_last_of_each_day() -> None:
    names = [at(hours) for hours in (1, 2, 25, 26, 500, 501, 502, 503)]
    assert select_expired(dict.fromkeys(names, True), at(503), Retention(last=2, daily=2)) == [
        at(1),
        at(2),
        at(25),
        at(500),
        at(501),
    ]


def test_cut_off_file_does_not_displace_a_complete_one() -> None:
    assert select_expired({at(1): True, at(2): False, at(30): True}, at(30), Retention(last=2, daily=2)) == [at(2)]


@settings(derandomize=True, max_examples=100)
@given(
    st.dictionaries(st.builds(at, st.integers(0, 200), st.sampled_from([SERIES, "test-0123abcd", "prod-ffffffff"])), st.booleans()),
    st.builds(Retention, st.integers(1, 3), st.integers(0, 3)),
)
def test_only_older_files_of_the_same_series_expire(snapshots: dict[SnapshotName, bool], retention: Retention) -> None:
    expired = select_expired(snapshots | {at(100): True}, at(100), retention)
    assert [name for name in expired if name.series != SERIES or name >= at(100)] == []
    older = [name for name, is_complete in snapshots.items() if is_complete and name.series == SERIES and name < at(100)]
    assert min(len(older), retention.last - 1) <= len(set(older) - set(expired)) < retention.last + max(1, retention.daily)


@pytest.mark.parametrize(
    ("last", "changed_at", "is_urgent", "due"),
    [
        pytest.param(None, 50, False, 52, id="the first"),
        pytest.param(LastRun(0, 1), None, False, 86400, id="daily without a change"),
        pytest.param(LastRun(0, 1), 5000, False, 5002, id="soon after a quiet time"),
        pytest.param(LastRun(0, 1), 1, False, 120, id="not more often than the interval"),
        pytest.param(LastRun(0, 1), 1, True, 10, id="a rotation does not wait for the interval"),
        pytest.param(LastRun(0, 15, 5), 1, True, 200, id="at most a tenth of the time"),
        pytest.param(LastRun(0, 50, 10), 1, False, 211, id="more, to save a change within five minutes"),
        pytest.param(LastRun(0, 500, 100), 1, False, 1200, id="never more than half of the time"),
    ],
)
def test_schedule(last: LastRun | None, changed_at: float | None, is_urgent: bool, due: float) -> None:
    assert next_snapshot_time(last, changed_at, 120, is_urgent=is_urgent) == due


def test_place_is_overdue_without_a_change_if_the_daily_snapshot_is_missing() -> None:
    cases = [(900, 900), (901, 901), (None, 87300), (None, 87301), (None, None)]
    assert [is_overdue(unsaved, age, 900) for unsaved, age in cases] == [False, True, False, True, False]


@pytest.mark.parametrize(
    "path", [":s3,secret_access_key=x:b", "s3,secret_access_key=x:b", "sftp://user:x@host/a", "user:x@host:/a", "folder", "-a:b"]
)
def test_path_that_could_hold_a_credential_or_an_option_is_refused(path: str) -> None:
    assert not is_rclone_path(path)
    assert is_rclone_path("off-site:bucket/a b")


def counted(*names: SnapshotName) -> dict[SnapshotName, int]:
    """The counters of snapshots that were made in this order."""
    counters = accumulate(names, lambda highest, name: next_counter(highest, name.taken_at), initial=0)
    return dict(zip(names, list(counters)[1:], strict=True))


@pytest.mark.parametrize("wrong", [at(40 * 24), at(-40 * 24), at(23)], ids=["ahead", "far behind", "on an earlier day"])
def test_snapshot_from_a_wrong_clock_is_not_the_newest_and_displaces_no_daily_one(wrong: SnapshotName) -> None:
    counters = counted(at(1), at(25), at(49), wrong, at(50), at(51))
    assert list(order_snapshots(counters, at(51).taken_at)) == list(counters)
    expired = select_expired(dict.fromkeys(counters, True), at(51), Retention(last=2, daily=3), counters)
    assert set(expired) <= {wrong, at(49)}


def test_clock_that_is_behind_removes_no_daily_snapshot() -> None:
    counters = counted(at(1), at(25), at(49), at(-999), at(-998))
    assert select_expired(dict.fromkeys(counters, True), at(-998), Retention(last=1, daily=3), counters) == [at(-999)]


@pytest.mark.parametrize(("present", "staying"), [((1, 2, 3, 4), 2), ((0, 1, 3, 4), 1)], ids=["has it", "has missed it"])
def test_last_snapshot_from_before_a_loss_stays(present: tuple[int, ...], staying: int) -> None:
    counters, kept = counted(*map(at, present)), KeptSnapshot(str(at(2)), next_counter(0, at(2).taken_at))
    others = [at(hour) for hour in present if hour not in (staying, 4)]
    assert select_expired(dict.fromkeys(counters, True), at(4), Retention(last=1, daily=0), counters, kept) == others
    assert select_for_room(order_snapshots(counters, at(4).taken_at), kept, is_expiry_paused=False) == others


def test_daily_snapshots_make_room_last_while_expiry_is_paused() -> None:
    order = order_snapshots(counted(at(1), at(25), at(26), at(27)), at(27).taken_at)
    assert select_for_room(order, None, is_expiry_paused=True) == [at(25), at(26), at(1)]


def test_recovery_replaces_a_series_only_if_that_has_ended() -> None:
    def file(day: int, recovered_on: int | None = None) -> str:
        recovered_at = None if recovered_on is None else START + timedelta(days=recovered_on)
        return str(SnapshotName(START + timedelta(days=day), series_name("prod", "0123abcd", recovered_at), 7))

    assert newest_of_each_series([file(1), file(3, 2), file(4, 2)]) == [file(4, 2)]
    assert newest_of_each_series([file(1), file(3, 2), file(6, 5)]) == [file(6, 5)]
    assert newest_of_each_series([file(3), file(4, 2)]) == [file(3), file(4, 2)]
