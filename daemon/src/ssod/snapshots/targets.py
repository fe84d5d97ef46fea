"""Lists the places to which the master copies a snapshot: itself, the standbys, and the places of its configuration."""

import os
from pathlib import Path

from ssod.config import Config, SnapshotsConfig
from ssod.core.snapshots import Retention
from ssod.node.context import ServiceContext
from ssod.schemas.snapshots import PlaceKind
from ssod.snapshots.jobs import Standby, Storage

# A place is the subject of an event, and the database limits that.
MAX_PLACE_NAME_LENGTH = 253


def own_directory(config: Config) -> Path:
    return Path(config.server.state_directory, "snapshots")


def own_retention(settings: SnapshotsConfig) -> Retention:
    return Retention(settings.keep_last, settings.keep_daily)


def server_place(name: str) -> str:
    return f"server {name}"[:MAX_PLACE_NAME_LENGTH]


def place_kind(target: Storage | Standby) -> PlaceKind:
    return "server" if isinstance(target, Standby) else target.kind


def find_targets(config: Config, settings: SnapshotsConfig, context: ServiceContext) -> dict[str, Storage | Standby]:
    """The places by their names."""
    node, revoked = context.node, frozenset(context.revocation_list.revoked_keys)
    targets: dict[str, Storage | Standby] = {
        server_place(name): Standby(name, server.address, config.tls, revoked)
        for name, server in node.view.enrolled.items()
        if server.may_become_master and node.view.may_get_keyring(name)
    }
    targets[server_place(config.server.name)] = Storage("server", str(own_directory(config)), own_retention(settings))
    for place in settings.places:
        daily = settings.keep_daily if place.keep_daily is None else place.keep_daily
        retention = Retention(place.keep_last or settings.keep_last, daily) if place.delete else None
        kind: PlaceKind = "directory" if os.path.isabs(place.path) else "rclone"
        targets[place.path] = Storage(kind, place.path, retention, settings.rclone_config)
    return targets
