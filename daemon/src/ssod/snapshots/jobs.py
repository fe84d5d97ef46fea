"""The jobs that ssod and ssoctl give to the worker (worker.py), and their results."""

from typing import Literal

import msgspec

from ssod.config import DatabaseConfig, TlsConfig
from ssod.core.snapshot_loss import Checkpoint
from ssod.core.snapshots import Retention
from ssod.schemas.snapshots import PlaceKind
from ssod.secret.backup import BackupDecryptionKey

# "missing" includes a file that is cut off.
CopyState = Literal["saved", "missing", "damaged"]

# How long the database may be silent (seconds). The limit doubles with each failure, because the database may only be slow.
MIN_SILENCE_LIMIT, MAX_SILENCE_LIMIT = 40.0, 640.0


class Make(msgspec.Struct, frozen=True, tag=True):
    """`keyring` is a keyring document. `spare_directory` is used if `directory` cannot be written. `previous` and
    `highest_counter` are what the master remembers. `accepts_loss` releases the kept snapshot. `expected_time` is what
    the database's clock should show, in seconds since 1970. `missed` is an earlier master's snapshot that this one had not known.
    The job fails if the database is silent for `silence_limit` seconds.
    """

    database: DatabaseConfig
    keyring: bytes
    key_file: str
    environment: str
    server: str
    directory: str
    spare_directory: str
    previous: Checkpoint | None = None
    highest_counter: int = 0
    accepts_loss: bool = False
    expiry_paused: bool = False
    expected_time: float = 0.0
    missed: Checkpoint | None = None
    silence_limit: float = MIN_SILENCE_LIMIT


class Made(msgspec.Struct, frozen=True, tag=True):
    """The snapshot has every change before `taken_at` (microseconds, by the database's clock), and before `began` (monotonic).
    `marks` are those that it has seen (db/snapshot_notes.py), and `rows` the number of rows in each table. `follows` is
    the counter of the snapshot that it was compared with.
    """

    directory: str
    name: str
    sha256: str
    taken_at: int
    began: float
    checkpoint: Checkpoint
    marks: dict[str, str]
    rows: dict[str, int]
    follows: int = 0


class Unfit(msgspec.Struct, frozen=True, tag=True):
    """No snapshot was made, because the row `key` could not be restored. `checkpoint` is set if values have vanished too."""

    problem: str
    key: str
    checkpoint: Checkpoint | None


class Storage(msgspec.Struct, frozen=True, tag=True):
    """A place that this host writes to. The kind `server` is its own directory. Without `retention`, nothing is removed."""

    kind: PlaceKind
    path: str
    retention: Retention | None
    rclone_config: str | None = None


class Standby(msgspec.Struct, frozen=True, tag=True):
    name: str
    address: str
    tls: TlsConfig
    revoked_keys: frozenset[str]


class Copy(msgspec.Struct, frozen=True, tag=True):
    snapshot: Made
    target: Storage | Standby


class Copied(msgspec.Struct, frozen=True):
    """`retention_problem` says why old snapshots were not removed. `is_gone`: the master no longer has the snapshot."""

    cpu_seconds: float = 0.0
    retention_problem: str | None = None
    is_gone: bool = False
    highest_counter: int = 0
    of_other_master: Checkpoint | None = None


class Check(msgspec.Struct, frozen=True, tag=True):
    """Whether a place still has a snapshot. With `reads`, the file is read too. A standby decides that by itself."""

    name: str
    target: Storage | Standby
    reads: bool


class ListFiles(msgspec.Struct, frozen=True, tag=True):
    target: Storage | Standby


class CreateKey(msgspec.Struct, frozen=True, tag=True):
    backup: str | None
    passphrase: str | None = None
    recipients: list[str] = []
    present_file: str | None = None


class Fetch(msgspec.Struct, frozen=True, tag=True):
    source: str
    output: str
    rclone_config: str | None
    environment_id: str | None


class Find(msgspec.Struct, frozen=True, tag=True):
    sources: list[str]
    rclone_config: str | None
    environment_id: str | None


class Unpack(msgspec.Struct, frozen=True, tag=True):
    file: str
    output: str
    opener: BackupDecryptionKey


Job = Make | Copy | Check | ListFiles | CreateKey | Fetch | Find | Unpack
