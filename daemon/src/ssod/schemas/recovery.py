"""What the recovery process answers to `ssoctl secret prove` and `ssoctl database recover`."""

import msgspec


class ApplicationDecryptionReport(msgspec.Struct, frozen=True):
    """How many values an application has in the database, and how many of them were decrypted for this check."""

    name: str
    values: int
    opened: int


class OldVersionReport(msgspec.Struct, frozen=True):
    """Of the `stored` old versions, `unreadable` ones have a pruned secret or were marked as damaged. Of a sample of the others,
    `opened` were decrypted, and `damaged` could not be.
    """

    stored: int
    opened: int
    unreadable: int
    damaged: int


class DumpContent(msgspec.Struct, frozen=True):
    """`last_change_at` is the newest change in the history."""

    configurations: int
    mappings: int
    servers: list[str]
    last_change_at: str | None


class VerificationReport(msgspec.Struct, frozen=True):
    """The result of the check. It contains no stored value. `epoch` is the epoch of the database or of the backup, whichever is
    higher. `unsigned`: the servers of this database did not sign their rows, so a recovery must adopt them.
    """

    environment_id: str
    epoch: int
    schema_revision: str
    current_key_id: str
    key_ids: list[str]
    backup_key_ids: list[str]
    canaries: int
    values: int
    opened: int
    applications: list[ApplicationDecryptionReport]
    servers: int
    principals: list[str]
    old_versions: OldVersionReport
    content: DumpContent
    unsigned: bool


class TakeOverReport(msgspec.Struct, frozen=True):
    """`adopted` describes the rows that were signed, for people."""

    environment_id: str
    epoch: int
    removed_servers: list[str]
    moved_mappings: int
    adopted: list[str]
