"""Takes a snapshot from a place, and checks it without a key. If it is refused, names the newest good one before it."""

import os
import shutil
from collections.abc import Iterator
from contextlib import suppress
from datetime import UTC, datetime
from pathlib import Path
from typing import NamedTuple

from ssod.core.snapshots import SnapshotName, find_snapshots, is_in_future, is_rclone_path, parse_snapshot_name
from ssod.errors import BackupDamaged, BackupOfAnotherEnvironment, InvalidValue, Rejected, SnapshotFailed
from ssod.schemas.snapshots import FetchedSnapshot
from ssod.snapshots.directory import Directory
from ssod.snapshots.file import Header, check_snapshot
from ssod.snapshots.jobs import Fetch
from ssod.snapshots.places import Place, describe_error
from ssod.snapshots.rclone import RclonePlace, join_path


class Source(NamedTuple):
    """A place, and the name of a file in it. `path` is the place as the user writes it."""

    place: Place
    path: str
    name: str
    environment_id: str | None = None

    def __str__(self) -> str:
        return join_path(self.path, self.name)


def local_source(file: Path, environment_id: str | None = None) -> Source:
    return Source(Directory(file.parent), str(file.parent), file.name, environment_id)


def fetch_snapshot(job: Fetch) -> FetchedSnapshot:
    """Raises InvalidValue, BackupDamaged, BackupOfAnotherEnvironment, SnapshotFailed."""
    source = _find_source(job)
    target = Path(job.output) / source.name
    draft = target.with_name(f".{target.name}.part")
    try:
        target.parent.mkdir(0o700, exist_ok=True)
        with source.place.open(source.name) as stream, draft.open("wb") as copy:
            shutil.copyfileobj(stream, copy)
        with draft.open("rb") as copy:
            header = require_wanted(check_snapshot(copy), source)
        draft.replace(target)
    except Rejected as error:
        raise refusal(source, error) from None
    finally:
        draft.unlink(missing_ok=True)
    previous, about = next(_earlier_sources(source), None), header.about
    return FetchedSnapshot(
        file=str(target),
        source=str(source),
        previous=previous and str(previous),
        environment=about.environment,
        environment_id=about.environment_id,
        taken_at=about.taken_at,
        protection=about.protection,
        sha256=header.sha256,
    )


def _find_source(job: Fetch) -> Source:
    path, name = job.source, ""
    place: Place
    if os.path.exists(path) or not is_rclone_path(path):
        if not os.path.exists(path) and ":" in path.partition("/")[0]:  # do not quote it, because it may have a password
            raise InvalidValue("URLs and connection strings are refused", next_step="write REMOTE:PATH with a remote of rclone")
        if not os.path.isdir(path):
            path, name = os.path.split(os.path.abspath(path))
        place = Directory(Path(path))
    else:
        if path.endswith(".snapshot"):
            end = max(path.rfind("/"), path.index(":")) + 1
            path, name = path[:end], path[end:]
        place = RclonePlace(path, job.rclone_config)
    source = Source(place, path, name, job.environment_id)
    try:
        files = place.list_files()
    except OSError as error:
        raise InvalidValue(f"{path} cannot be read: {describe_error(error)}", next_step="name a snapshot or its place") from None
    if name and name not in dict(files):
        raise refusal(source, InvalidValue("there is no such file"))
    return source if name else source._replace(name=str(_newest(source, files)))


def _newest(source: Source, files: list[tuple[str, int]]) -> SnapshotName:
    wanted = source.environment_id
    newest = {name.series: name for name in find_snapshots(files) if wanted is None or name.belongs_to(wanted)}
    if not newest:
        whose = f" of environment {wanted}" if wanted else ""
        raise InvalidValue(f"{source.path} has no snapshot{whose}", next_step="name the folder that has the files *.snapshot")
    if len(newest) > 1:
        raise InvalidValue(
            f"{source.path} has snapshots of several environments",
            next_step="name one of these, which are the newest of each",
            conditions=[join_path(source.path, str(name)) for name in newest.values()],
        )
    (name,) = newest.values()
    if is_in_future(name, now := datetime.now(UTC)):  # later snapshots may have earlier names
        past = [each for each in find_snapshots(files) if each.series == name.series and not is_in_future(each, now)]
        raise InvalidValue(
            f"the newest snapshot in {source.path} is dated in the future, so a clock was wrong, or is wrong here",
            next_step="name the snapshot that you want",
            conditions=[join_path(source.path, str(each)) for each in (*past[-1:], name)],
        )
    return name


def require_wanted(header: Header, source: Source) -> Header:
    """Refuse a snapshot of another environment than the one that the caller or the file's name says."""
    about, name, wanted = header.about, parse_snapshot_name(source.name), source.environment_id
    if wanted not in (None, about.environment_id) or (name is not None and not name.belongs_to(about.environment_id)):
        raise BackupOfAnotherEnvironment(f"it belongs to another environment: {about.environment} ({about.environment_id})")
    return header


def refusal(source: Source, error: Rejected) -> Rejected:
    """The same error, with the name of the snapshot, and with the one before it as the next step."""
    previous = next(filter(_is_good, _earlier_sources(source)), None)
    offer = f"use the one before it: {previous}" if previous else f"{source.path} has no good snapshot before it; try another place"
    next_step = f"{error.next_step}, or {offer}" if error.next_step else offer
    return type(error)(f"the snapshot {source} is refused: {error.detail}", next_step=next_step, conditions=error.conditions)


def _earlier_sources(source: Source) -> Iterator[Source]:
    """The complete snapshots of the wanted environment before this one, the newest first."""
    own, wanted = parse_snapshot_name(source.name), source.environment_id
    is_named_right = own is not None and (wanted is None or own.belongs_to(wanted))
    with suppress(OSError, SnapshotFailed):  # the offer is optional
        for name, is_complete in reversed(find_snapshots(source.place.list_files()).items()):
            is_wanted = name.series == own.series if own and is_named_right else wanted is None or name.belongs_to(wanted)
            if is_complete and is_wanted and (own is None or name < own):
                yield source._replace(name=str(name))


def _is_good(source: Source) -> bool:
    try:
        with source.place.open(source.name) as stream:
            require_wanted(check_snapshot(stream), source)
    except (BackupDamaged, BackupOfAnotherEnvironment, OSError, SnapshotFailed):
        return False
    return True
