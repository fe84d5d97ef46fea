"""The directory with the playbooks' encrypted state. A snapshot has its files, but ssod cannot open them."""

from pathlib import Path

import msgspec

from ssod.errors import SnapshotFailed

EXPORT_FILE = "admin.json"
# The backup may have secrets that were pruned since, and the snapshot has the keyring anyway.
_LEFT_OUT = "backup"


def find_directory(key_file: str) -> Path:
    """It is beside the key for snapshots."""
    return Path(key_file).with_name("admin")


def read_directory(directory: Path) -> dict[str, str]:
    """Return the content of each file. Raises SnapshotFailed."""
    try:
        paths = sorted(directory.iterdir()) if directory.exists() else []
        wanted = [path for path in paths if path.is_file() and path.name != _LEFT_OUT and not path.name.startswith(".")]
        return {path.name: path.read_text(encoding="utf-8", errors="replace") for path in wanted}
    except OSError as error:
        raise SnapshotFailed(f"{error.filename} cannot be read: {error.strerror}", next_step="let the user ssod read it") from None


def format_export(files: dict[str, str]) -> bytes:
    return msgspec.json.format(msgspec.json.encode({"format": "holdfast admin directory 1", "files": files})) + b"\n"
