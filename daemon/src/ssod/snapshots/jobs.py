"""The jobs that ssod and ssoctl give to the worker (worker.py), and their results."""

import msgspec

from ssod.config import DatabaseConfig, TlsConfig
from ssod.core.snapshots import Retention
from ssod.schemas.snapshots import PlaceKind
from ssod.secret.backup import BackupDecryptionKey


class Make(msgspec.Struct, frozen=True, tag=True):
    """`keyring` is a keyring document. `spare_directory` is used if `directory` cannot be written."""

    database: DatabaseConfig
    keyring: bytes
    key_file: str
    environment: str
    server: str
    rights_checked: bool
    directory: str
    spare_directory: str


class Made(msgspec.Struct, frozen=True):
    """The snapshot has every change before `taken_at` (microseconds, by the database's clock), and before `began` (monotonic)."""

    directory: str
    name: str
    sha256: str
    taken_at: int
    began: float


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
    checks_rights: bool
    revoked_keys: frozenset[str]


class Copy(msgspec.Struct, frozen=True, tag=True):
    snapshot: Made
    target: Storage | Standby


class Copied(msgspec.Struct, frozen=True):
    """`retention_problem` says why old snapshots were not removed. `is_gone`: the master no longer has the snapshot."""

    cpu_seconds: float = 0.0
    retention_problem: str | None = None
    is_gone: bool = False


class ListFiles(msgspec.Struct, frozen=True, tag=True):
    target: Storage | Standby


class CreateKey(msgspec.Struct, frozen=True, tag=True):
    backup: str | None
    passphrase: str | None = None
    recipients: list[str] = []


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


Job = Make | Copy | ListFiles | CreateKey | Fetch | Find | Unpack
