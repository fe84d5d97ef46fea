"""Lists the snapshots in several places, in the order in which they were made. It reads only the first lines of each file."""

import os
from collections.abc import Iterator
from contextlib import suppress
from datetime import UTC, datetime
from pathlib import Path
from typing import NamedTuple

from ssod.core.durations import format_timestamp
from ssod.core.snapshot_series import series_name
from ssod.core.snapshots import Order, SnapshotName, find_snapshots, is_rclone_path, parse_snapshot_name
from ssod.errors import InvalidValue, SnapshotFailed
from ssod.schemas.snapshots import FoundSnapshot, FoundSnapshots, SnapshotLoss, UnreadableSource
from ssod.snapshots.directory import Directory
from ssod.snapshots.file import HEAD_BYTES, About, order_by_abouts, read_heads
from ssod.snapshots.jobs import Find
from ssod.snapshots.places import Place, describe_error
from ssod.snapshots.rclone import RclonePlace, join_path


class Source(NamedTuple):
    """A place, and the name of a file in it, or "" for all files. `path` is the place as the user writes it."""

    place: Place
    path: str
    name: str
    environment_id: str | None = None

    def __str__(self) -> str:
        return join_path(self.path, self.name)


class Listed(NamedTuple):
    """A file in a place. For a file that was renamed, `name` is the one that it had. `about` is None if it cannot be read."""

    source: Source
    name: SnapshotName
    is_complete: bool
    about: About | None


def parse_source(text: str, rclone_config: str | None, environment_id: str | None) -> Source:
    """Raises InvalidValue."""
    path, name = text, ""
    if os.path.exists(path) or not is_rclone_path(path):
        if not os.path.exists(path) and ":" in path.partition("/")[0]:  # do not quote it, because it may have a password
            raise InvalidValue("URLs and connection strings are refused", next_step="write REMOTE:PATH with a remote of rclone")
        if not os.path.isdir(path):
            path, name = os.path.split(os.path.abspath(path))
        return Source(Directory(Path(path)), path, name, environment_id)
    if path.endswith(".snapshot"):
        end = max(path.rfind("/"), path.index(":")) + 1
        path, name = path[:end], path[end:]
    return Source(RclonePlace(path, rclone_config), path, name, environment_id)


def list_place(source: Source, files: list[tuple[str, int]]) -> list[Listed]:
    """The snapshots of the wanted environment among these files."""
    wanted = source.environment_id
    snapshots = {name: is_complete for name, is_complete in find_snapshots(files).items() if not wanted or name.belongs_to(wanted)}
    abouts = source.place.read_abouts(list(snapshots))
    return [Listed(source._replace(name=str(name)), name, snapshots[name], abouts.get(name)) for name in snapshots]


def sort_listed(listed: list[Listed]) -> list[tuple[Order, Listed]]:
    """The oldest first. If a file's description is damaged, another copy of the file supplies it."""
    abouts = {each.name: each.about for each in listed if each.about is not None}
    order = order_by_abouts({each.name for each in listed}, abouts, datetime.now(UTC))
    described = ((order[each.name], each._replace(about=abouts.get(each.name))) for each in listed)
    return sorted(described, key=lambda pair: (pair[0], pair[1].is_complete))


def find_in_sources(job: Find) -> FoundSnapshots:
    listed, errors = list[Listed](), []
    for number, text in enumerate(job.sources, 1):
        try:
            listed += _list_source(parse_source(text, job.rclone_config, job.environment_id))
        except InvalidValue as error:
            errors.append(UnreadableSource(source=f"source {number}", error=error.detail))
        except (OSError, SnapshotFailed) as error:
            errors.append(UnreadableSource(source=text, error=describe_error(error)))
    return FoundSnapshots(snapshots=[_describe(*each) for each in sort_listed(listed)], errors=errors)


def _list_source(source: Source) -> Iterator[Listed]:
    files = [each for each in source.place.list_files() if source.name in ("", each[0])]
    if source.name and not files:
        raise SnapshotFailed("there is no such file")
    if not source.name or parse_snapshot_name(source.name):
        yield from list_place(source, files)
        return
    with source.place.open(source.name) as stream:
        head = next(read_heads(stream.read(HEAD_BYTES)), None)
    with suppress(ValueError):  # the time is damaged
        if head is not None:
            size, about = head
            name = SnapshotName(datetime.fromisoformat(about.taken_at), series_name(about.environment, about.environment_id), size)
            if source.environment_id in (None, about.environment_id):
                yield Listed(source, name, files[0][1] == size, about)
            return
    raise SnapshotFailed("it is not a snapshot of Holdfast, or its beginning is damaged")


def _describe(order: Order, listed: Listed) -> FoundSnapshot:
    about, loss = listed.about, listed.about.loss if listed.about else None
    return FoundSnapshot(
        source=str(listed.source),
        name=listed.source.name,
        environment_id=about.environment_id if about else listed.source.environment_id,
        taken_at=format_timestamp(listed.name.taken_at),
        order=list(order),
        complete=listed.is_complete,
        loss=None if loss is None else SnapshotLoss(sentence=loss.sentence, kept=loss.kept),
    )
