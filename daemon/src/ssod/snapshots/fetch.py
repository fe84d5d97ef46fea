"""Takes a snapshot from a place, and checks it without a key. If it is refused, names the newest good one before it."""

import shutil
from collections.abc import Iterator
from contextlib import suppress
from datetime import UTC, datetime
from itertools import chain
from pathlib import Path

from ssod.core.snapshot_series import newest_of_each_series
from ssod.core.snapshots import is_in_future, parse_snapshot_name
from ssod.errors import BackupDamaged, BackupOfAnotherEnvironment, InvalidValue, Rejected, SnapshotFailed
from ssod.schemas.snapshots import FetchedSnapshot
from ssod.snapshots.directory import Directory
from ssod.snapshots.file import Header, check_snapshot
from ssod.snapshots.find import Listed, Source, list_place, parse_source, sort_listed
from ssod.snapshots.jobs import Fetch
from ssod.snapshots.places import describe_error
from ssod.system.disk import sync_name, sync_path


def local_source(file: Path, environment_id: str | None = None) -> Source:
    return Source(Directory(file.parent), str(file.parent), file.name, environment_id)


def fetch_snapshot(job: Fetch) -> FetchedSnapshot:
    """Raises InvalidValue, BackupDamaged, BackupOfAnotherEnvironment, SnapshotFailed."""
    source, listed = parse_source(job.source, job.rclone_config, job.environment_id), None
    if not source.name:
        listed = _list_in_order(source)
        source = _newest(source, listed)
    elif source.name not in dict(_list_files(source)):
        raise refusal(source, InvalidValue("there is no such file"))
    target = Path(job.output) / source.name
    draft = target.with_name(f".{target.name}.part")
    try:
        target.parent.mkdir(0o700, exist_ok=True)
        with source.place.open(source.name) as stream, draft.open("wb") as copy:
            shutil.copyfileobj(stream, copy)
        with draft.open("rb") as copy:
            header = require_wanted(check_snapshot(copy), source)
    except Rejected as error:
        raise refusal(source, error) from None
    else:
        if listed is not None:
            _require_no_loss(header, source)
        sync_path(draft)
        draft.replace(target)
        sync_name(target)
        sync_name(target.parent)
    finally:
        draft.unlink(missing_ok=True)
    previous, about = next(_earlier_sources(source, listed), None), header.about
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


def _list_files(source: Source) -> list[tuple[str, int]]:
    try:
        return source.place.list_files()
    except OSError as error:
        raise InvalidValue(
            f"{source.path} cannot be read: {describe_error(error)}", next_step="name a snapshot or its place"
        ) from None


def _list_in_order(source: Source) -> list[Listed]:
    return [each for _unused, each in sort_listed(list_place(source, _list_files(source)))]


def _newest(source: Source, listed: list[Listed]) -> Source:
    by_name = {str(each.name): each for each in listed}
    newest = [by_name[name] for name in newest_of_each_series(by_name)]
    if not newest:
        whose = f" of environment {source.environment_id}" if source.environment_id else ""
        raise InvalidValue(f"{source.path} has no snapshot{whose}", next_step="name the folder that has the files *.snapshot")
    if len(newest) > 1:
        raise InvalidValue(
            f"{source.path} has snapshots of several environments",
            next_step="name one of these, which are the newest of each",
            conditions=[str(each.source) for each in newest],
        )
    last, now = newest[0], datetime.now(UTC)
    if (last.about is None or not last.about.counter) and is_in_future(last.name, now):  # later ones may have earlier names
        past = [each for each in listed if not is_in_future(each.name, now)]
        raise InvalidValue(
            f"the newest snapshot in {source.path} is dated in the future, so a clock was wrong, or is wrong here",
            next_step="name the snapshot that you want",
            conditions=[str(each.source) for each in (*past[-1:], last)],
        )
    return last.source


def _require_no_loss(header: Header, source: Source) -> None:
    if (loss := header.about.loss) is not None:
        kept = next(filter(_is_good, chain([source._replace(name=loss.kept)], _earlier_sources(source))), None)
        raise InvalidValue(
            f"the newest snapshot in {source.path} lacks values, because {loss.sentence}; the last one from before is {loss.kept}",
            next_step="name the snapshot that you want" + ("" if kept else ", or try another place"),
            conditions=[str(each) for each in (kept, source) if each],
        )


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


def _earlier_sources(source: Source, listed: list[Listed] | None = None) -> Iterator[Source]:
    """The complete snapshots of the wanted environment before this one, the newest first. Leaves out those that lack values."""
    own, wanted = parse_snapshot_name(source.name), source.environment_id
    is_named_right = own is not None and (wanted is None or own.belongs_to(wanted))
    with suppress(InvalidValue, SnapshotFailed):  # the offer is optional
        listed = listed or _list_in_order(source)
        names = [each.name for each in listed]
        earlier = listed[: names.index(own)] if own in names else [each for each in listed if own is None or each.name < own]
        for each in reversed(earlier):
            is_wanted = not (own and is_named_right) or each.name.series == own.series
            if each.is_complete and is_wanted and not (each.about and each.about.loss):
                yield each.source


def _is_good(source: Source) -> bool:
    try:
        with source.place.open(source.name) as stream:
            require_wanted(check_snapshot(stream), source)
    except (BackupDamaged, BackupOfAnotherEnvironment, OSError, SnapshotFailed):
        return False
    return True
