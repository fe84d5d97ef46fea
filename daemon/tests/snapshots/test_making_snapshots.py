"""The master makes only a snapshot that could be restored, and gives it only to the places that may have it."""

from __future__ import annotations

import asyncio
import json
import stat
import time
from io import BytesIO
from pathlib import Path
from typing import Any

import msgspec
import pyrage
import pytest
import zstandard
from keys import make_keyring, secret
from rights_fixtures import put_application, put_value
from simulation import ADMIN, Host, World
from simulation_fixtures import Run
from snapshot_files import FakeDisk, names_in, snapshot_of_day
from timeline import Timeline

from ssod.config import AccessConfig, Config, DatabaseConfig, ServerConfig, SnapshotPlaceConfig, SnapshotsConfig
from ssod.core.crypto.keyring import Keyring
from ssod.core.snapshot_loss import Checkpoint
from ssod.core.snapshots import Retention
from ssod.errors import AuditUnavailable, BackupDamaged, DatabaseRolledBack, NotMaster, SnapshotFailed, StaleEpoch
from ssod.secret.backup import BackupDecryptionKey
from ssod.snapshots.content import End, Line, Rows, Start, read_content, write_content
from ssod.snapshots.file import About, SnapshotFileWriter, check_snapshot
from ssod.snapshots.jobs import Made, Make, Standby, Storage, Unfit, Unpack
from ssod.snapshots.receiver import create_receiver
from ssod.snapshots.repository import PlaceState, SnapshotRepository
from ssod.snapshots.scheduler import SnapshotScheduler
from ssod.snapshots.service import SnapshotService
from ssod.snapshots.targets import find_targets
from ssod.snapshots.unpack import unpack_snapshot
from ssod.snapshots.writer import make_snapshot

pytestmark = pytest.mark.medium

IDENTITY = pyrage.x25519.Identity.generate()


def configure(world: World, name: str = "m1", **settings: Any) -> Config:
    key_file = world.root / "key.json"
    key_file.write_text(json.dumps({"format": "holdfast snapshot key 1", "recipients": [str(IDENTITY.to_public())]}))
    server = ServerConfig(name, f"{name}:7443", may_become_master=name.startswith("m"), state_directory=str(world.root))
    return Config(server, DatabaseConfig(world.url), AccessConfig([]), snapshots=SnapshotsConfig("prod", str(key_file), **settings))


def make(world: World, keyring: Keyring, **changes: Any) -> Made | Unfit:
    own, spare, key_file = (str(world.root / name) for name in ("own", "spare", "key.json"))
    job = Make(configure(world).database, keyring.to_document(), key_file, "prod", "m1", own, spare, expected_time=time.time())
    return make_snapshot(msgspec.structs.replace(job, **changes))


def file_of(made: Made | Unfit) -> Path:
    assert isinstance(made, Made)
    return Path(made.directory, made.name)


def about_of(made: Made | Unfit) -> About:
    return check_snapshot(BytesIO(file_of(made).read_bytes())).about


async def master_with_value(world: World) -> tuple[Host, Keyring]:
    (m1,) = await world.servers("m1")
    await put_application(m1, "store", "user:ann")
    await put_value(m1, "first")
    return m1, m1.node.keyring_for_decryption()


def test_snapshot_that_could_not_be_restored_gets_no_file(run: Run) -> None:
    async def scenario(world: World) -> None:
        _, keyring = await master_with_value(world)
        for wrong in (make_keyring(9, environment=keyring.environment), Keyring("another", 1, keyring.current, [], backed_up=True)):
            with pytest.raises(SnapshotFailed, match="does not open all values"):
                make(world, wrong)
        Timeline(world).sql("DELETE FROM application WHERE name = 'store'")
        assert make(world, keyring) == Unfit(
            "the table config has a row that refers to a missing row of application", "store", None
        )
        Timeline(world).sql("UPDATE alembic_version SET version_num = '9999'")
        with pytest.raises(SnapshotFailed, match="has schema 9999"):
            make(world, keyring)
        assert names_in(world.root / "own") == set()

    run(scenario)


def test_snapshot_pauses_expiry_if_a_clock_is_in_doubt_and_counts_on_from_the_highest(run: Run) -> None:
    async def scenario(world: World) -> None:
        _, keyring = await master_with_value(world)
        doubts = [{"expiry_paused": True}, {"expected_time": time.time() + 3600}, {"expected_time": time.time() - 3600}]
        abouts = [about_of(make(world, keyring, **each)) for each in ({"highest_counter": 10**12}, *doubts)]
        assert [each.expiry_paused for each in abouts] == [False, True, True, True]
        assert [each.counter - 10**12 for each in abouts] == [1, 2, 3, 4]

    run(scenario)


def test_snapshot_goes_to_memory_if_the_disk_fails_but_fills_neither(run: Run, monkeypatch: pytest.MonkeyPatch) -> None:
    async def scenario(world: World) -> None:
        _, keyring = await master_with_value(world)
        (spare := world.root / "spare").mkdir()
        (spare / "earlier").touch()
        file = file_of(make(world, keyring, directory=str(world.root / "unmounted" / "own")))
        assert list(spare.iterdir()) == [file]
        disk = FakeDisk(spare, monkeypatch)
        disk.total, disk.used_by_others = 10**6, 900_000 - file.stat().st_size - 100
        with pytest.raises(SnapshotFailed, match="nearly full"):
            make(world, keyring)
        assert (names_in(world.root / "own"), list(spare.iterdir())) == (set(), [file])

    run(scenario)


def test_unpacked_snapshot_is_private_on_the_disk_and_has_a_keyring_that_fits(run: Run, monkeypatch: pytest.MonkeyPatch) -> None:
    async def scenario(world: World) -> None:
        _, keyring = await master_with_value(world)
        file, output, opener = file_of(make(world, keyring)), world.root / "out", BackupDecryptionKey(identity=str(IDENTITY))
        header, lines = check_snapshot(BytesIO(file.read_bytes())), list[Line]()
        read_content(BytesIO(file.read_bytes()[header.content_offset :]), header.about, IDENTITY, lines.append)
        other = msgspec.Raw(Keyring(keyring.environment, 1, secret(9), [], backed_up=True).to_document())
        lines[0] = Start(header.about, True, [], other)
        lines.append(End({line.table: line.count for line in lines if isinstance(line, Rows)}))
        with (world.root / "wrong").open("wb") as wrong:
            writer = SnapshotFileWriter(wrong, header.about, lambda _: None)
            write_content(iter(lines), [IDENTITY.to_public()], writer.write)
            writer.finish()
        with pytest.raises(BackupDamaged, match="its keyring does not open its data"):
            unpack_snapshot(Unpack(wrong.name, str(output), opener))
        disk = FakeDisk(world.root, monkeypatch)
        await asyncio.to_thread(unpack_snapshot, Unpack(str(file), str(output), opener))
        assert [path for path in (output, *output.iterdir()) if not disk.survives_power_cut(path)] == []
        assert stat.S_IMODE(output.stat().st_mode) == 0o700

    run(scenario)


def test_no_snapshot_is_made_without_an_audit_line_or_before_a_repair_or_after_the_mastership(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline, config = Timeline(world), configure(world)
        (m1,) = await timeline.begin("m1")
        assert config.snapshots is not None
        scheduler = SnapshotScheduler(
            m1.context, config, config.snapshots, SnapshotRepository(m1.database), m1.snapshots.monitor, []
        )
        m1.audit.full = True
        with pytest.raises(AuditUnavailable):
            await scheduler.make_now()
        m1.audit.full = False
        before = timeline.snapshot()
        await timeline.rotate(m1)
        timeline.restore_database(before)
        await timeline.settle()
        with pytest.raises(DatabaseRolledBack):
            await scheduler.make_now()
        scheduler.stop()
        with pytest.raises(SnapshotFailed, match="no longer the master"):
            await scheduler.make_now()

    run(scenario)


def test_only_the_master_makes_snapshots_and_says_what_is_saved(run: Run) -> None:
    async def scenario(world: World) -> None:
        m1, m2 = await world.servers("m1", "m2")
        service = SnapshotService(m2.context, configure(world, "m2"), m2.re_encryption_counter)
        for request in (service.create, service.release, service.list_snapshots):
            with pytest.raises(NotMaster):
                await request(ADMIN)
        repository, epoch = SnapshotRepository(m1.database), m1.node.state.epoch
        for writer in (("m2", epoch), ("m1", epoch - 1)):
            with pytest.raises((NotMaster, StaleEpoch)):
                repository.replace(*writer, [PlaceState("place", "directory")])
            with pytest.raises((NotMaster, StaleEpoch)):
                repository.store_checkpoint(*writer, Checkpoint("name", 1), {})
        assert [create_receiver(configure(world, name), print) is not None for name in ("m2", "s1")] == [True, False]

    run(scenario)


def test_snapshots_go_only_to_signed_standbys_and_each_place_has_its_own_retention(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        m1, *_ = await timeline.begin("m1", "m2", "m3", "m4", "s1")
        await timeline.remove("m4", by=m1)
        # This is how a server lists an enrolment whose signature it cannot check.
        m1.node.view.enrolled["m3"] = m1.node.view.enrolled["m3"]._replace(is_signed=None)
        places = [
            SnapshotPlaceConfig("/usual"),
            SnapshotPlaceConfig("/own", keep_last=2, keep_daily=0),
            SnapshotPlaceConfig("/locked", delete=False),
        ]
        config = configure(world, keep_last=5, keep_daily=3, places=places)
        assert config.snapshots is not None
        targets = find_targets(config, config.snapshots, m1.context)
        assert {name: each.retention for name, each in targets.items() if isinstance(each, Storage)} == {
            "server m1": Retention(5, 3),
            "/usual": Retention(5, 3),
            "/own": Retention(2, 0),
            "/locked": None,
        }
        assert [each for each in targets.values() if isinstance(each, Standby)] == [
            Standby("m2", "m2:7443", config.tls, revoked_keys=frozenset({"m4"}))
        ]

    run(scenario)


def test_snapshot_in_memory_has_a_limit(run: Run, monkeypatch: pytest.MonkeyPatch) -> None:
    async def scenario(world: World) -> None:
        _, keyring = await master_with_value(world)
        unmounted = str(world.root / "unmounted" / "own")
        file = file_of(make(world, keyring, directory=unmounted))
        monkeypatch.setattr("ssod.snapshots.writer.MAX_BYTES_IN_MEMORY", file.stat().st_size // 2)
        with pytest.raises(SnapshotFailed, match="unmounted"):
            make(world, keyring, directory=unmounted)
        assert list(file.parent.iterdir()) == [file]

    run(scenario)


@pytest.mark.parametrize(("is_after_the_end", "length"), [(False, 10_001), (True, 1)], ids=["too long", "after the end"])
def test_line_that_does_not_end_is_damage(is_after_the_end: bool, length: int, monkeypatch: pytest.MonkeyPatch) -> None:
    """Anybody can encrypt for a recipient, and a small file can hold gigabytes of compressed text."""
    monkeypatch.setattr("ssod.snapshots.content.MAX_LINE_BYTES", 10_000)
    about = check_snapshot(snapshot_of_day(0).open()).about
    lines = [Start(about, True, [], msgspec.Raw(b"{}")), End({})] if is_after_the_end else []
    text = b"".join(msgspec.json.encode(line) + b"\n" for line in lines) + b"x" * length
    with pytest.raises(BackupDamaged, match="a line that does not end"):
        read_content(BytesIO(pyrage.encrypt(zstandard.compress(text), [IDENTITY.to_public()])), about, IDENTITY, lambda _: None)


def test_snapshot_has_the_admin_directory_without_the_backup(run: Run) -> None:
    async def scenario(world: World) -> None:
        _, keyring = await master_with_value(world)

        async def unpack_new_snapshot(output: Path) -> Path:
            job = Unpack(str(file_of(make(world, keyring))), str(output), BackupDecryptionKey(identity=str(IDENTITY)))
            await asyncio.to_thread(unpack_snapshot, job)
            return output / "admin.json"

        assert not (await unpack_new_snapshot(world.root / "without")).exists()
        wanted = {"state": "a header\nciphertext\n", "host-1.pem": "a certificate\n", "stored-1": ""}
        (world.root / "admin/.new").mkdir(parents=True)
        for name, text in (wanted | {"backup": "pruned secrets", ".new/state": "half written", ".hidden": ""}).items():
            (world.root / "admin" / name).write_text(text)
        export = await unpack_new_snapshot(world.root / "with")
        assert json.loads(export.read_bytes()) == {"format": "holdfast admin directory 1", "files": wanted}

    run(scenario)


def test_admin_directory_that_cannot_be_read_fails_the_snapshot(run: Run) -> None:
    async def scenario(world: World) -> None:
        _, keyring = await master_with_value(world)
        (world.root / "admin").touch()  # root could read any directory
        with pytest.raises(SnapshotFailed, match="admin cannot be read"):
            make(world, keyring)

    run(scenario)
