"""A damaged, cut-off or foreign snapshot is refused with its cause, and the one before it is offered."""

from __future__ import annotations

import base64
import fcntl
import json
import os
import shutil
import struct
import subprocess
from collections.abc import Callable, Iterator
from datetime import UTC, datetime
from io import BytesIO
from pathlib import Path

import msgspec
import pyrage
import pytest
from hypothesis import given, settings
from mutations import mutated
from snapshot_fixtures import private_file, ssoctl
from sqlalchemy import create_engine, text

from ssod.core.crypto.shares import split_into_shares
from ssod.core.snapshot_loss import Loss
from ssod.core.snapshots import SnapshotName, parse_snapshot_name
from ssod.errors import BackupDamaged, BackupOfAnotherEnvironment, InvalidValue, WrongPassphrase
from ssod.secret.backup import BackupDecryptionKey
from ssod.snapshots.census import take_census
from ssod.snapshots.content import End, Line, Rows, Start, read_content, write_content
from ssod.snapshots.fetch import fetch_snapshot
from ssod.snapshots.file import About, SnapshotFileWriter, check_snapshot
from ssod.snapshots.jobs import Fetch, Unpack
from ssod.snapshots.unpack import unpack_snapshot

pytestmark = pytest.mark.medium

# A real snapshot of format 1 and schema 0014, with the identity that opens it. Later versions must still open it.
VECTOR = json.loads((Path(__file__).parents[1] / "vectors" / "snapshot-1.json").read_text())
CONTENT, IDENTITY = base64.b64decode(VECTOR["file"]), pyrage.x25519.Identity.from_str(VECTOR["identity"])
HEADER = check_snapshot(BytesIO(CONTENT))
ABOUT = HEADER.about
EXT4_IOC_SHUTDOWN, WITHOUT_LOG_FLUSH = 0x8004587D, 2


def read_lines() -> list[Line]:
    lines: list[Line] = []
    read_content(BytesIO(CONTENT[HEADER.content_offset :]), ABOUT, IDENTITY, lines.append)
    return [*lines, End({line.table: line.count for line in lines if isinstance(line, Rows)})]


def rewritten(directory: Path, lines: list[Line], about: About = ABOUT) -> bytes:
    """A file with a correct checksum."""
    with (directory / "rewritten").open("wb+") as file:
        writer = SnapshotFileWriter(file, about, lambda _: None)
        write_content(iter(lines), [IDENTITY.to_public()], writer.write)
        writer.finish()
    return (directory / "rewritten").read_bytes()


def name_of_day(day: int, size: int = len(CONTENT)) -> str:
    name = parse_snapshot_name(VECTOR["name"])
    assert name is not None
    return str(SnapshotName(datetime(2020, 1, day, tzinfo=UTC), name.series, size))


def flipped(offset: int) -> bytes:
    return CONTENT[:offset] + bytes([CONTENT[offset] ^ 1]) + CONTENT[offset + 1 :]


@pytest.fixture
def place(tmp_path: Path) -> Iterator[Path]:
    """The snapshots of the days 1 and 2 are good. That of day 3 is damaged, and that of day 4 cut off."""
    directory = tmp_path / "place"
    directory.mkdir()
    for day, content in enumerate((CONTENT, CONTENT, flipped(2000), CONTENT[:2000]), 1):
        (directory / name_of_day(day)).write_bytes(content)
    yield directory
    assert [path.name for path in tmp_path.rglob("*.part")] == []


def unpack(file: Path, opener: BackupDecryptionKey | None = None) -> Path:
    output = file.parents[1] / "unpacked"
    unpack_snapshot(Unpack(str(file), str(output), opener or BackupDecryptionKey(identity=str(IDENTITY))))
    return output


def test_snapshot_of_format_1_opens_with_shares_and_decrypts(place: Path) -> None:
    shares = [each.decode() for each in split_into_shares(str(IDENTITY).encode(), 2, ["ann", "bob"])]
    output = unpack(place / name_of_day(1), BackupDecryptionKey(shares=shares))
    url, identity = f"sqlite:///{output}/database.sqlite", private_file(place / "identity", IDENTITY)
    assert (
        "it decrypts 1 of 1 values"
        in ssoctl("secret", "prove", output / "secret.age", "--database", url, "--identity-file", identity).stdout
    )
    with create_engine(url).connect() as connection:
        assert connection.scalar(text("SELECT count(*) FROM old_version")) == 1


@pytest.mark.parametrize(
    ("content", "cause"),
    [
        (b"", "it is cut off: it has only 0 bytes"),
        (CONTENT[:50], "it is cut off: it has only 50 bytes"),
        (CONTENT[:150], f"it is cut off: it has 150 of {len(CONTENT):,} bytes"),
        (CONTENT[:-1], "it is cut off"),
        (CONTENT + b"\n", "it is damaged"),
        (flipped(25), "it is damaged"),
        (flipped(150), "it is damaged"),
        (flipped(len(CONTENT) - 1), "it is damaged"),
        (CONTENT.replace(b"\n", b"\r\n"), "it is damaged"),
        (CONTENT.replace(b"snapshot 1", b"snapshot 2", 1), "it has format 2"),
        (b"age-encryption.org/v1\n" + bytes(200), "it is not a snapshot"),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_bad_file_is_refused_with_its_cause_and_the_good_one_before_it(place: Path, content: bytes, cause: str) -> None:
    (file := place / name_of_day(5)).write_bytes(content)
    for attempt in (lambda: fetch_snapshot(Fetch(str(place), str(place.parent / "got"), None, None)), lambda: unpack(file)):
        with pytest.raises(BackupDamaged, match=f"{file} is refused: {cause}") as refused:
            attempt()
        assert refused.value.next_step == f"use the one before it: {place / name_of_day(2)}"
    assert list(place.parent.glob("got/*")) + list(place.parent.glob("unpacked")) == []


def test_foreign_snapshot_is_refused_by_its_content_whatever_its_name(place: Path) -> None:
    foreign = rewritten(place.parent, [], msgspec.structs.replace(ABOUT, environment="test", environment_id="ffffffff-1"))
    for name, wanted in ((name_of_day(5, len(foreign)), None), ("renamed", ABOUT.environment_id)):
        (place / name).write_bytes(foreign)
        with pytest.raises(BackupOfAnotherEnvironment, match=r"another environment: test \(ffffffff-1\)") as refused:
            fetch_snapshot(Fetch(str(place / name), str(place.parent / "got"), None, wanted))
        assert refused.value.next_step == f"use the one before it: {place / name_of_day(2)}"


def test_place_with_two_environments_needs_a_choice(place: Path) -> None:
    for day in (3, 4):
        (place / name_of_day(day)).unlink()
    other = shutil.copy(place / name_of_day(1), place / "test-ffffffff-20210101T000000Z-9.snapshot")
    with pytest.raises(InvalidValue, match="several environments") as refused:
        fetch_snapshot(Fetch(str(place), str(place.parent / "got"), None, None))
    assert refused.value.conditions == (str(place / name_of_day(2)), str(other))
    fetched = fetch_snapshot(Fetch(str(place), str(place.parent / "got"), None, ABOUT.environment_id))
    assert (Path(fetched.file).read_bytes(), fetched.previous) == (CONTENT, str(place / name_of_day(1)))


def test_snapshot_from_a_wrong_clock_is_not_taken_for_the_newest(place: Path) -> None:
    future = shutil.copy(place / name_of_day(1), place / name_of_day(1).replace("-2020", "-2920"))
    with pytest.raises(InvalidValue, match="dated in the future") as refused:
        fetch_snapshot(Fetch(str(place), str(place.parent / "got"), None, None))
    assert refused.value.conditions == (str(place / name_of_day(4)), str(future))


def test_census_of_the_same_rows_never_changes(place: Path) -> None:
    """Otherwise, an upgrade would look like a loss."""
    vector = json.loads((Path(__file__).parents[1] / "vectors" / "snapshot-1-census.json").read_text())
    (file := place / vector["name"]).write_bytes(base64.b64decode(vector["file"]))
    output = unpack(file, BackupDecryptionKey(identity=vector["identity"]))
    with create_engine(f"sqlite:///{output}/database.sqlite").connect() as connection:
        census = take_census(connection)
    recorded = check_snapshot(BytesIO(file.read_bytes())).about.census
    assert msgspec.structs.replace(census, versions=None, definitions=recorded.definitions) == recorded  # no rule reads these
    assert (sum(census.known), census.missing["config"], sum(census.lacking)) == (8, 1, 1)


def put_counted(directory: Path, taken_at: str, counter: int, loss: Loss | None = None) -> Path:
    about = msgspec.structs.replace(ABOUT, taken_at=f"{taken_at}T00:00:00Z", counter=counter, loss=loss)
    content = rewritten(directory.parent, [], about)
    name = SnapshotName(datetime.fromisoformat(about.taken_at), f"acme-prod-{ABOUT.environment_id[:8]}", len(content))
    (directory / str(name)).write_bytes(content)
    return directory / str(name)


@pytest.mark.parametrize("remote", ["", pytest.param("disk:", marks=pytest.mark.needs("rclone"))])
def test_counter_decides_which_snapshot_is_the_newest(tmp_path: Path, remote: str) -> None:
    (place := tmp_path / "place").mkdir()
    uncounted = put_counted(place, "2020-01-01", 0)
    os.truncate(uncounted, uncounted.stat().st_size - 1)
    config, year_2920 = private_file(place.parent / "rclone.conf", "[disk]\ntype = local"), 30_000_000_000
    made = [put_counted(place, day, year_2920 + number) for number, day in enumerate(("2920-01-01", "2021-01-01", "2019-01-01"))]
    assert fetch_snapshot(Fetch(f"{remote}{place}", str(place.parent / "got"), str(config), None)).source == f"{remote}{made[-1]}"

    damaged = put_counted(place, "2022-01-01", year_2920 + 3)
    damaged.write_bytes(bytes(200) + damaged.read_bytes()[200:])
    done = ssoctl("snapshot", "find", f"{remote}{place}", place / "gone", "ftp://a:secret@b", "--rclone-config", config, "--json")
    found = json.loads(done.stdout)
    assert [each["name"] for each in found["snapshots"]] == [file.name for file in (uncounted, *made, damaged)]
    assert [each["name"] for each in found["snapshots"] if not each["complete"]] == [uncounted.name]
    assert (done.returncode, len(found["errors"]), "secret" in done.stdout) == (0, 2, False)


def test_find_describes_a_renamed_file_by_its_content(place: Path) -> None:
    file = put_counted(place, "2021-01-01", 2_000_000_000).rename(place / "for ever")
    (found,) = json.loads(ssoctl("snapshot", "find", file, "--json").stdout)["snapshots"]
    assert (found["source"], found["taken_at"], found["order"][0]) == (str(file), "2021-01-01T00:00:00Z", 2_000_000_000)


def test_snapshot_that_lacks_values_is_taken_only_by_its_name(place: Path) -> None:
    loss, output = Loss("2 configurations have vanished", name_of_day(2)), str(place.parent / "got")
    _, emptied = (put_counted(place, day, 0, loss) for day in ("2021-01-01", "2021-01-02"))
    with pytest.raises(InvalidValue, match="lacks values, because 2 configurations have vanished") as refused:
        fetch_snapshot(Fetch(str(place), output, None, None))
    assert refused.value.conditions == (str(place / name_of_day(2)), str(emptied))
    assert fetch_snapshot(Fetch(str(emptied), output, None, None)).previous == str(place / name_of_day(3))
    found = json.loads(ssoctl("snapshot", "find", place, "--json").stdout)["snapshots"]
    assert found[-1]["loss"] == {"sentence": loss.sentence, "kept": loss.kept}


@pytest.mark.parametrize(
    ("opener", "cause"),
    [
        (BackupDecryptionKey(identity=str(pyrage.x25519.Identity.generate())), "it is encrypted for other recipients"),
        (BackupDecryptionKey(passphrase="any passphrase"), "it has no passphrase"),
    ],
)
def test_wrong_key_names_the_environment(place: Path, opener: BackupDecryptionKey, cause: str) -> None:
    with pytest.raises(WrongPassphrase, match=f"{cause}.* belongs to environment acme/prod"):
        unpack(place / name_of_day(2), opener)


def without_table(table: str) -> Callable[[list[Line]], list[Line]]:
    return lambda lines: [line for line in lines if not isinstance(line, Rows) or line.table != table]


@pytest.mark.parametrize(
    ("change", "cause"),
    [
        (lambda lines: lines[:-1], "has no end"),
        (lambda lines: lines[1:], "wrong order"),
        (lambda lines: [*lines, lines[1]], "wrong order|does not end"),
        (without_table("history"), "lacks rows"),
        (lambda lines: [lines[0], End({})], "lacks a valid keyring or the environment"),
        (lambda lines: [lines[0], Rows("other", ["a"], 1, msgspec.Raw(b"[[1]]"))], "do not fit the schema"),
        (lambda lines: [lines[0], Rows("config", ["name"], 1, msgspec.Raw(b"[[1]]"))], "do not fit the schema"),
        (lambda lines: [Start(msgspec.structs.replace(ABOUT, taken_at="1999"), True, [], lines[0].keyring)], "description differs"),
    ],
)
def test_wrong_content_with_a_correct_checksum_is_refused(
    place: Path, change: Callable[[list[Line]], list[Line]], cause: str
) -> None:
    (file := place / "file").write_bytes(rewritten(place.parent, change(read_lines())))
    with pytest.raises(BackupDamaged, match=cause):
        unpack(file)


def test_snapshot_of_a_newer_schema_names_the_version_that_opens_it(place: Path) -> None:
    about = msgspec.structs.replace(ABOUT, schema_revision="9999", version="7.0.0")
    (file := place / "file").write_bytes(rewritten(place.parent, [], about))
    with pytest.raises(InvalidValue) as refused:
        unpack(file)
    assert refused.value.next_step == "use Holdfast 7.0.0 or later"


def test_error_while_writing_is_not_lost_in_the_age_library() -> None:
    def write(_data: bytes) -> None:
        raise OSError(28, "full")

    with pytest.raises(OSError, match="full"):
        write_content(iter(read_lines()), [IDENTITY.to_public()], write)


@settings(derandomize=True, max_examples=100, deadline=None)
@given(mutated(CONTENT), mutated(CONTENT[HEADER.content_offset :]))
def test_any_change_is_refused_by_the_checksum_and_by_the_encryption(file: bytes, encrypted: bytes) -> None:
    if file != CONTENT:
        with pytest.raises(BackupDamaged):
            check_snapshot(BytesIO(file))
    if encrypted != CONTENT[HEADER.content_offset :]:
        with pytest.raises((BackupDamaged, WrongPassphrase)):
            read_content(BytesIO(encrypted), ABOUT, IDENTITY, lambda _: None)


@pytest.mark.slow
@pytest.mark.needs("root")
def test_fetched_and_unpacked_files_survive_a_power_cut(place: Path) -> None:
    image, disk = place.parent / "image", place.parent / "disk"
    disk.mkdir()
    image.touch()
    os.truncate(image, 64 << 20)
    mount = ["/bin/mount", "-o", "loop,commit=600", str(image), str(disk)]
    subprocess.run(["/sbin/mkfs.ext4", "-q", image], check=True)
    if subprocess.run(mount, check=False).returncode != 0:
        pytest.skip("this host has no loop device")

    def cut_power() -> None:
        descriptor = os.open(disk, os.O_RDONLY)
        fcntl.ioctl(descriptor, EXT4_IOC_SHUTDOWN, struct.pack("I", WITHOUT_LOG_FLUSH))
        os.close(descriptor)
        subprocess.run(["/bin/umount", disk], check=True)
        subprocess.run(mount, check=True)

    try:
        fetched = Path(fetch_snapshot(Fetch(str(place / name_of_day(1)), str(disk / "got"), None, None)).file)
        cut_power()
        assert fetched.read_bytes() == CONTENT
        output = unpack(fetched)
        cut_power()
        assert (
            json.loads((output / "manifest.json").read_text())["database"]["bytes"] == (output / "database.sqlite").stat().st_size
        )
    finally:
        subprocess.run(["/bin/umount", disk], check=True)
