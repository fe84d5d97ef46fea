"""A copy counts only after it was read back, and only then may older ones go."""

from __future__ import annotations

import asyncio
import errno
import stat
from contextlib import nullcontext
from io import BytesIO
from pathlib import Path
from typing import IO

import pytest
from simulation import FakeClock
from snapshot_files import SERIES, SIZE, FakeDisk, SnapshotFile, names_in, names_of, snapshot_of_day
from timeline import drain

from ssod.core.snapshot_loss import Checkpoint, Loss
from ssod.core.snapshots import Retention, SnapshotName
from ssod.errors import InvalidValue, SnapshotFailed
from ssod.snapshots.copier import Copier
from ssod.snapshots.directory import MAX_RESERVED_BYTES, Directory, OwnDirectory, require_mounted
from ssod.snapshots.fetch import fetch_snapshot
from ssod.snapshots.jobs import Check, Copied, Copy, Fetch, Made, Storage
from ssod.snapshots.places import MAX_DELETIONS, save_copy
from ssod.snapshots.receiver import SnapshotReceiver
from ssod.snapshots.repository import PlaceState
from ssod.snapshots.worker import run_job

OLD, NEW = snapshot_of_day(1), snapshot_of_day(50)
ONLY_THE_NEWEST = Retention(last=1, daily=0)


@pytest.fixture
def place(tmp_path: Path) -> Path:
    """It has the snapshot OLD."""
    return OLD.write_to(tmp_path / "place").parent


@pytest.fixture
def disk(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> FakeDisk:
    return FakeDisk(tmp_path, monkeypatch)


def save(directory: Directory, snapshot: SnapshotFile, retention: Retention | None = ONLY_THE_NEWEST) -> None:
    save_copy(directory, snapshot.open(), snapshot.name, snapshot.sha256, retention)


def made_in(directory: Path, snapshot: SnapshotFile, began: float = 0) -> Made:
    snapshot.write_to(directory)
    return Made(str(directory), str(snapshot.name), snapshot.sha256, 1, began, Checkpoint(str(snapshot.name), 0), {}, {})


class FaultyDirectory(Directory):
    """Stores `content`, whatever it is given."""

    def __init__(self, path: Path, content: bytes) -> None:
        super().__init__(path)
        self._content = content

    def put(self, _source: IO[bytes], name: SnapshotName) -> None:
        super().put(BytesIO(self._content), name)


@pytest.mark.parametrize("retention", [ONLY_THE_NEWEST, None], ids=["may delete", "must not delete"])
@pytest.mark.parametrize(
    ("stored", "cause"),
    [(NEW.damaged().content, "it is damaged"), (NEW.content[:-1], "it is cut off"), (OLD.content, "it is another snapshot")],
    ids=["damaged", "cut off", "another"],
)
def test_wrong_copy_fails_and_displaces_nothing(place: Path, stored: bytes, cause: str, retention: Retention | None) -> None:
    with pytest.raises(SnapshotFailed, match=f"read back, and {cause}"):
        save(FaultyDirectory(place, stored), NEW, retention)
    assert names_in(place) == (names_of(OLD) if retention else names_of(OLD, NEW))


def test_second_attempt_replaces_a_cut_off_copy_and_checks_a_complete_one(place: Path) -> None:
    NEW.damaged().write_to(place)
    with pytest.raises(SnapshotFailed, match="damaged"):
        save(Directory(place), NEW)
    (path := NEW.write_to(place)).write_bytes(NEW.content[:10])
    save(Directory(place), NEW)
    assert path.read_bytes() == NEW.content


@pytest.mark.parametrize(
    ("new", "retention", "stays"),
    [
        pytest.param(NEW, ONLY_THE_NEWEST, False, id="expired"),
        pytest.param(NEW, None, True, id="nothing may be deleted"),
        pytest.param(snapshot_of_day(50, expiry_paused=True), ONLY_THE_NEWEST, True, id="a clock has jumped"),
        pytest.param(snapshot_of_day(50, loss=Loss("gone", str(OLD.name))), ONLY_THE_NEWEST, True, id="values have vanished"),
        pytest.param(snapshot_of_day(50, "test-ffffffff"), ONLY_THE_NEWEST, True, id="another environment"),
    ],
)
def test_old_snapshot_stays_unless_it_has_expired(place: Path, new: SnapshotFile, retention: Retention | None, stays: bool) -> None:
    save(Directory(place), new, retention)
    assert names_in(place) == (names_of(OLD, new) if stays else names_of(new))


def test_one_copy_removes_only_a_few_snapshots(place: Path) -> None:
    for day in range(2, MAX_DELETIONS + 2):
        snapshot_of_day(day).write_to(place)
    save(Directory(place), NEW)
    assert len(names_in(place) - names_of(NEW)) == 1


@pytest.mark.parametrize(
    ("content", "reads", "retention", "state", "stays"),
    [
        pytest.param(OLD.content, True, ONLY_THE_NEWEST, "saved", True, id="good"),
        pytest.param(OLD.content[:-1], False, ONLY_THE_NEWEST, "missing", True, id="cut off"),
        pytest.param(OLD.damaged().content, False, ONLY_THE_NEWEST, "saved", True, id="damaged and not read"),
        pytest.param(OLD.damaged().content, True, ONLY_THE_NEWEST, "damaged", False, id="damaged"),
        pytest.param(OLD.damaged().content, True, None, "damaged", True, id="damaged where nothing may be deleted"),
    ],
)
def test_later_check_finds_a_bad_copy(
    place: Path, content: bytes, reads: bool, retention: Retention | None, state: str, stays: bool
) -> None:
    path = OLD._replace(content=content).write_to(place)
    assert (run_job(Check(path.name, Storage("directory", str(place), retention), reads)), path.exists()) == (state, stays)


def test_snapshot_that_the_master_has_lost_is_not_copied(place: Path, tmp_path: Path) -> None:
    made = made_in(tmp_path / "own", NEW._replace(content=NEW.content[:-1]))
    job = Copy(made, Storage("directory", str(place), ONLY_THE_NEWEST))
    assert run_job(job) == Copied(is_gone=True)
    Path(made.directory, made.name).unlink()
    assert (run_job(job), names_in(place)) == (Copied(is_gone=True), names_of(OLD))


def test_place_counts_as_saved_only_while_it_has_a_good_copy(place: Path, tmp_path: Path) -> None:
    async def scenario() -> None:
        clock, target = FakeClock(), Storage("directory", str(place), None)
        copier = Copier(PlaceState("place", "directory"), clock, lambda _: None, lambda *_: None, int)
        copier.note_change(7)
        made, later = made_in(tmp_path / "own", NEW), made_in(tmp_path / "own", snapshot_of_day(51), began=1)

        async def copy(snapshot: Made) -> tuple[bool, str | None, int | None]:
            clock.seconds += 10
            copier.copy_if_due(snapshot, target)
            await drain()
            return copier.has_saved(snapshot), copier.state.snapshot, copier.state.unsaved_since

        in_the_way = NEW.damaged().write_to(place)
        assert await copy(made) == (False, None, 7)
        in_the_way.unlink()
        assert await copy(made) == (True, made.name, None)
        assert (copier.has_saved(later), copier.has_finished(later)) == (False, False)
        NEW.damaged().write_to(place)
        clock.seconds += 10
        copier.check_if_due(target, 10)
        await drain()
        assert (copier.has_saved(made), copier.state.snapshot, copier.state.unsaved_since) == (False, None, clock.seconds)
        (tmp_path / "own" / later.name).unlink()
        assert (*await copy(later), copier.lost_snapshot) == (False, None, clock.seconds - 10, later)

    asyncio.run(scenario())


@pytest.mark.parametrize(("total", "reserved"), [(100 * SIZE, 10 * SIZE), (1 << 40, MAX_RESERVED_BYTES)])
def test_copy_leaves_a_reserve_on_the_disk(place: Path, disk: FakeDisk, total: int, reserved: int) -> None:
    disk.total, disk.used_by_others = total, total - reserved - 2 * SIZE + 1
    with pytest.raises(OSError, match="nearly full"):
        save(Directory(place), NEW)
    assert names_in(place) == names_of(OLD)
    disk.used_by_others -= 1
    save(Directory(place), NEW)
    assert disk.survives_power_cut(place / str(NEW.name))


def test_copy_that_fails_halfway_leaves_no_file(place: Path) -> None:
    class Unreadable(BytesIO):
        def read(self, _size: int | None = -1) -> bytes:
            raise OSError(errno.EIO, "bad sector")

    with pytest.raises(OSError, match="bad sector"):
        Directory(place).put(Unreadable(), NEW.name)
    assert names_in(place) == names_of(OLD)


@pytest.mark.parametrize(
    ("free", "kept", "days"),
    [
        pytest.param(6, None, [1, 2, 3, 4], id="enough room"),
        pytest.param(4, None, [2, 3, 4], id="half of the room"),
        pytest.param(-2, None, [4], id="the newest stays"),
        pytest.param(-1, 2, [2, 4], id="the one from before a loss stays"),
        pytest.param(-3, None, [1, 2, 3, 4], id="it would not fit anyway"),
    ],
)
def test_server_makes_room_only_with_its_own_old_snapshots(
    place: Path, disk: FakeDisk, free: int, kept: int | None, days: list[int]
) -> None:
    """`free` is how many more snapshots fit beside the reserve. The `others` do not count as the newest one."""
    loss = None if kept is None else Loss("gone", str(snapshot_of_day(kept).name))
    others = [snapshot_of_day(0, "test-ffffffff"), snapshot_of_day(5)._replace(content=b""), snapshot_of_day(99_999, counter=0)]
    for each in (snapshot_of_day(2), snapshot_of_day(3), snapshot_of_day(4, loss=loss), *others):
        each.write_to(place)
    disk.total, disk.used_by_others = 100 * SIZE, (90 - 6 - free) * SIZE
    with pytest.raises(OSError, match="nearly full") if free == -3 else nullcontext():
        OwnDirectory(place).put(NEW.open(), NEW.name)
    assert names_in(place) - names_of(NEW) == names_of(*map(snapshot_of_day, days), *others)


def test_draft_is_private_and_leaves_nothing_behind(tmp_path: Path, disk: FakeDisk) -> None:
    directory = OwnDirectory(tmp_path / "own")
    with directory.draft(SERIES) as draft:
        draft.write(NEW.content)
        directory.publish(draft, NEW.name)
        assert disk.survives_power_cut(directory.path / str(NEW.name))
    assert (stat.S_IMODE(directory.path.stat().st_mode), disk.survives_power_cut(directory.path)) == (0o700, True)
    (directory.path / ".abandoned.part").touch()
    with directory.draft(SERIES):
        pass
    assert names_in(directory.path) == names_of(NEW)


def test_standby_takes_only_the_next_part_and_reports_only_a_good_copy(place: Path, disk: FakeDisk) -> None:
    async def scenario() -> None:
        receiver = SnapshotReceiver(OwnDirectory(place), ONLY_THE_NEWEST, lambda _: None)

        async def send(snapshot: SnapshotFile, start: int, end: int) -> bool:
            return await receiver.store_part(snapshot.name, snapshot.sha256, start, snapshot.content[start:end])

        for wrong, start, cause in (
            (NEW, 11, "missed a part"),
            (snapshot_of_day(51), 10, "missed a part"),
            (NEW._replace(sha256=OLD.sha256), 10, "another snapshot"),
            (NEW.damaged(), 10, "damaged"),
        ):
            assert not await send(NEW, 0, 10)
            with pytest.raises(SnapshotFailed, match=cause):
                await send(wrong, start, SIZE)
        assert not await send(NEW, 0, 10)
        disk.used_by_others = disk.total
        with pytest.raises(SnapshotFailed, match="nearly full"):
            await send(NEW, 10, SIZE)
        assert names_in(place) == names_of(OLD)
        disk.used_by_others = 0
        assert [await send(NEW, 0, SIZE - 1), await send(NEW, SIZE - 1, SIZE)] == [False, True]
        assert await receiver.list_files() == {str(NEW.name): SIZE}

    asyncio.run(scenario())


def test_standby_does_not_list_a_copy_that_was_damaged_while_it_was_stopped(place: Path) -> None:
    NEW.damaged().write_to(place)
    receiver = SnapshotReceiver(OwnDirectory(place), ONLY_THE_NEWEST, lambda _: None)
    assert asyncio.run(receiver.list_files()) == {str(OLD.name): SIZE}


def test_fetched_snapshot_is_private_and_on_the_disk(place: Path, tmp_path: Path, disk: FakeDisk) -> None:
    file = Path(fetch_snapshot(Fetch(str(place), str(tmp_path / "got"), None, None)).file)
    assert (disk.survives_power_cut(file), disk.survives_power_cut(file.parent)) == (True, True)
    assert stat.S_IMODE(file.parent.stat().st_mode) == 0o700


def test_fetch_offers_only_an_earlier_snapshot_of_the_same_environment(place: Path, tmp_path: Path) -> None:
    snapshot_of_day(2, "test-ffffffff", environment_id="ffffffff-1").write_to(place)
    NEW.write_to(place)
    with pytest.raises(InvalidValue, match="no such file") as refused:
        fetch_snapshot(Fetch(str(place / str(snapshot_of_day(3).name)), str(tmp_path / "got"), None, None))
    assert refused.value.next_step == f"use the one before it: {place / str(OLD.name)}"
    with pytest.raises(InvalidValue, match="has no snapshot of environment eeeeeeee"):
        fetch_snapshot(Fetch(str(place), str(tmp_path / "got"), None, "eeeeeeee"))


def test_directory_is_refused_while_its_file_system_is_not_mounted(tmp_path: Path) -> None:
    (tmp_path / "fstab").write_text(f"# nas:/ {tmp_path} nfs\nproc /proc proc\nnas:/ {tmp_path}/my\\040nas nfs\n/swap none swap\n")
    require_mounted(tmp_path / "other", tmp_path)
    require_mounted(Path("/proc/snapshots"), tmp_path)
    with pytest.raises(OSError, match="my nas is not mounted"):
        require_mounted(tmp_path / "my nas" / "snapshots", tmp_path)


@pytest.mark.parametrize("kind", ["mount", "automount"])
def test_directory_is_refused_while_its_enabled_mount_unit_is_not_active(tmp_path: Path, kind: str) -> None:
    (wanted := tmp_path / "systemd/system/remote-fs.target.wants").mkdir(parents=True)
    (unit := wanted.parent / rf"holdfast\x2dtest-b\xc3\xbcro.{kind}").touch()
    require_mounted(place := Path("/holdfast-test/büro/snapshots"), tmp_path)
    (wanted / unit.name).symlink_to(unit)
    with pytest.raises(OSError, match="/holdfast-test/büro is not mounted"):
        require_mounted(place, tmp_path)
    unit.unlink()
    require_mounted(place, tmp_path)
    unit.symlink_to("/dev/null")
    require_mounted(place, tmp_path)


def test_line_of_fstab_does_not_count_if_its_unit_is_masked(tmp_path: Path) -> None:
    (tmp_path / "fstab").write_text("nas:/ /holdfast/nas nfs\n")
    (tmp_path / "systemd/system").mkdir(parents=True)
    with pytest.raises(OSError, match="/holdfast/nas is not mounted"):
        require_mounted(Path("/holdfast/nas/snapshots"), tmp_path)
    (tmp_path / "systemd/system/holdfast-nas.mount").symlink_to("/dev/null")
    require_mounted(Path("/holdfast/nas/snapshots"), tmp_path)


def test_mount_unit_stays_enabled_when_its_file_has_moved(tmp_path: Path) -> None:
    (wanted := tmp_path / "systemd/system/remote-fs.target.wants").mkdir(parents=True)
    (unit := wanted.parent / "holdfast-nas.mount").touch()
    (wanted / unit.name).symlink_to(tmp_path / "former" / unit.name)
    with pytest.raises(OSError, match="/holdfast/nas is not mounted"):
        require_mounted(Path("/holdfast/nas/snapshots"), tmp_path)


def test_mount_point_in_fstab_may_be_a_link(tmp_path: Path) -> None:
    (tmp_path / "fstab").write_text(f"nas:/ {tmp_path}/nas nfs\nproc {tmp_path}/proc proc\n")
    (tmp_path / "nas").symlink_to("real")
    (tmp_path / "proc").symlink_to("/proc")
    require_mounted(tmp_path / "proc/snapshots", tmp_path)
    with pytest.raises(OSError, match="real is not mounted"):
        require_mounted(tmp_path / "nas/snapshots", tmp_path)


def test_file_system_without_a_size_is_not_full(place: Path, disk: FakeDisk) -> None:
    disk.total = 0
    save(Directory(place), NEW)
    assert names_in(place) == names_of(NEW)
