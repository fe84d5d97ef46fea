"""Answers about snapshots, from ssod and from the process that fetches and opens them."""

from collections.abc import Sequence
from typing import Literal

import msgspec

from ssod.core.snapshots import format_age
from ssod.schemas.base import ApiAnswer, Time

PlaceKind = Literal["server", "directory", "rclone"]


class SnapshotPlace(ApiAnswer, frozen=True, kw_only=True):
    """`snapshot` is the newest one that was read back there. `unsaved_seconds` is the age of the oldest change that it lacks.
    `removal_error` says why old snapshots were not removed after the last copy.
    """

    name: str
    kind: PlaceKind
    snapshot: str | None = None
    taken_at: Time | None = None
    unsaved_seconds: float | None = None
    overdue: bool = False
    error: str | None = None
    removal_error: str | None = None


class SnapshotLoss(ApiAnswer, frozen=True, kw_only=True):
    """Values have vanished from the SSO database. `kept` is the last snapshot from before that."""

    sentence: str
    kept: str


class SnapshotStatus(ApiAnswer, frozen=True, kw_only=True):
    """`places` is empty until a master has begun to make snapshots."""

    places: list[SnapshotPlace]
    sentence: str
    loss: SnapshotLoss | None = None


class SnapshotCreated(ApiAnswer, frozen=True, kw_only=True):
    """`missing_in` has the places that have neither this snapshot nor a later one."""

    snapshot: str
    places: list[SnapshotPlace]
    missing_in: list[str] | None = None
    loss: SnapshotLoss | None = None


class SnapshotReleased(ApiAnswer, frozen=True, kw_only=True):
    """`released` is the snapshot that was kept, and now expires like all others."""

    changed: bool
    released: str | None = None


class ListedSnapshot(ApiAnswer, frozen=True, kw_only=True):
    name: str
    taken_at: Time
    bytes: int
    complete: bool


class PlaceListing(ApiAnswer, frozen=True, kw_only=True):
    name: str
    kind: PlaceKind
    snapshots: list[ListedSnapshot] = []
    error: str | None = None


class SnapshotListing(ApiAnswer, frozen=True, kw_only=True):
    places: list[PlaceListing]


class SnapshotPartStored(ApiAnswer, frozen=True, kw_only=True):
    verified: bool


class SnapshotFiles(ApiAnswer, frozen=True, kw_only=True):
    files: dict[str, int]


class SnapshotRemoval(ApiAnswer, frozen=True, kw_only=True):
    error: str | None


def describe_errors(place: SnapshotPlace) -> str:
    return "; ".join(filter(None, (place.error, place.removal_error and f"old snapshots cannot be removed: {place.removal_error}")))


def describe_place(place: SnapshotPlace) -> str:
    """The state of a place in words, without its name."""
    saved = f"saved up to {place.taken_at}" if place.taken_at else "no snapshot yet"
    if place.unsaved_seconds is not None:
        saved += f", a change has been unsaved for {format_age(place.unsaved_seconds)}"
    elif not place.overdue:
        saved = f"all changes are saved, in the snapshot of {place.taken_at}"
    errors = describe_errors(place)
    return f"{saved} ({errors})" if errors else saved


def describe_overdue(places: Sequence[SnapshotPlace]) -> str | None:
    overdue = [
        f"{place.name} ({f'unsaved for {format_age(place.unsaved_seconds)}' if place.unsaved_seconds else 'none for a day'})"
        for place in places
        if place.overdue
    ]
    return f"snapshots are overdue in {', '.join(overdue)}" if overdue else None


def describe_failed_removals(places: Sequence[SnapshotPlace]) -> str | None:
    names = [place.name for place in places if place.removal_error]
    return f"old snapshots cannot be removed in {', '.join(names)}" if names else None


def describe_loss(loss: SnapshotLoss) -> str:
    return f"{loss.sentence}; the snapshot {loss.kept} from before is kept"


def describe_concerns(places: Sequence[SnapshotPlace], loss: SnapshotLoss | None) -> str | None:
    concerns = (describe_loss(loss) if loss else None, describe_overdue(places), describe_failed_removals(places))
    return "; ".join(filter(None, concerns)) or None


def describe_places(places: Sequence[SnapshotPlace]) -> str:
    if overdue := describe_overdue(places):
        return overdue
    if waiting := [place.name for place in places if place.unsaved_seconds is not None]:
        return f"the newest changes are not saved yet in {', '.join(waiting)}"
    return "all changes are saved in all places" if places else "no master has made a snapshot yet"


class FetchedSnapshot(msgspec.Struct, frozen=True, kw_only=True):
    file: str
    source: str
    previous: str | None
    environment: str
    environment_id: str
    taken_at: str
    protection: str
    sha256: str


class FoundSnapshot(msgspec.Struct, frozen=True, kw_only=True):
    """A greater `order` is a newer snapshot. `environment_id` is None if the file's description cannot be read."""

    source: str
    name: str
    environment_id: str | None
    taken_at: str
    order: list[int]
    complete: bool
    loss: SnapshotLoss | None


class UnreadableSource(msgspec.Struct, frozen=True, kw_only=True):
    source: str
    error: str


class FoundSnapshots(msgspec.Struct, frozen=True, kw_only=True):
    snapshots: list[FoundSnapshot]
    errors: list[UnreadableSource]


class DumpFile(msgspec.Struct, frozen=True):
    file: str
    engine: str
    sha256: str
    bytes: int
    schema_revision: str


class SecretFile(msgspec.Struct, frozen=True):
    file: str
    sha256: str
    key_ids: list[str]
    protection: str


class Manifest(msgspec.Struct, frozen=True, kw_only=True):
    """The manifest.json of a dump with its backup."""

    format: str = "holdfast environment backup 1"
    made_at: str
    environment: str
    environment_id: str
    current_key_id: str
    key_ids: list[str]
    rights_checked: bool
    database: DumpFile
    secret: SecretFile
