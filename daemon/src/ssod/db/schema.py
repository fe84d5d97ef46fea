"""Describes the tables of the SSO database for SQLAlchemy. The migrations create them."""

from typing import Any

from sqlalchemy import (
    JSON,
    BigInteger,
    Boolean,
    CheckConstraint,
    Column,
    DateTime,
    Double,
    ForeignKey,
    ForeignKeyConstraint,
    Index,
    Integer,
    LargeBinary,
    MetaData,
    String,
    Table,
    Text,
    UniqueConstraint,
    text,
)

# The revision that this version of ssod uses: the newest file in migrations/versions.
REVISION = "0016"

# db/signing/tables.py says what the column `signature` of a table covers.
metadata = MetaData()

environment = Table(
    "environment",
    metadata,
    Column("one", Integer, CheckConstraint("one = 1"), primary_key=True, autoincrement=False),
    Column("id", String(36), nullable=False),
    Column("master", String(253)),
    Column("epoch", Integer, nullable=False),
    Column("current_key_id", LargeBinary(16)),
    # When a master last confirmed its mastership, by the database's clock (seconds since 1970), and in which epoch.
    Column("confirmed_at", Double),
    Column("confirmed_epoch", Integer),
    # When SSO was disabled, or NULL while it is enabled. While it is disabled, no server returns values.
    Column("disabled_at", DateTime(timezone=True)),
    # A random text that changes when a server is enrolled, removed, or gets another address. As long as it is the same, servers
    # need not read the list of servers again. A trigger writes it, so that this also works with an older ssod. NULL before the
    # first change.
    Column("roster", String(36)),
    # When this epoch began, by the database's clock. A trigger writes it. NULL before the first change of the epoch.
    Column("epoch_since", DateTime(timezone=True)),
    # `holder` is the running ssod that is the master in `holder_epoch`, and `held_from` is the address from which it connects.
    # `held_at` is when it became the master, by the database's clock. When it first confirms its mastership, `held_at` becomes
    # NULL, because `confirmed_at` is used from then on.
    Column("holder", String(253)),
    Column("holder_epoch", Integer),
    Column("held_at", Double),
    Column("held_from", String(64)),
    # Another running ssod with the master's name, for example on a copy of its machine. `rival_at` is when it last reported that it
    # is running.
    Column("rival", String(253)),
    Column("rival_at", Double),
    Column("rival_from", String(64)),
    Column("signature", LargeBinary),
)

# One row for each master secret. The secret itself is never stored here, only its key id and a canary: a known text that is
# encrypted with this secret.
master_key = Table(
    "master_key",
    metadata,
    Column("key_id", LargeBinary(16), primary_key=True),
    Column("canary", LargeBinary, nullable=False),
    Column("created_at", DateTime(timezone=True), nullable=False),
    # When this secret was retired. NULL for the current one.
    Column("retired_at", DateTime(timezone=True)),
)

# During the preparation of a rotation, this table has one row. It describes the next secret, and its verified backup if there is
# one. The next secret is not in master_key, because no value may be encrypted with it yet, and servers need not have it.
next_key = Table(
    "next_key",
    metadata,
    Column("one", Integer, CheckConstraint("one = 1"), primary_key=True, autoincrement=False),
    Column("key_id", LargeBinary(16), nullable=False),
    Column("canary", LargeBinary, nullable=False),
    Column("created_at", DateTime(timezone=True), nullable=False),
    Column("sha256", String(64)),
    Column("verified_at", DateTime(timezone=True)),
    Column("place", Text),
    Column("protection", String(20)),
)

backup = Table(
    "backup",
    metadata,
    Column("sha256", String(64), primary_key=True),
    Column("key_id", LargeBinary(16), ForeignKey("master_key.key_id"), nullable=False),
    Column("verified_at", DateTime(timezone=True), nullable=False),
    Column("place", Text, nullable=False),
    Column("protection", String(20), nullable=False),
)

# The enrolled servers, one row for each. Most columns are from the server's last report.
server = Table(
    "server",
    metadata,
    Column("name", String(253), primary_key=True),
    Column("address", String(300), nullable=False),
    Column("may_become_master", Boolean, nullable=False),
    Column("enrolled_at", DateTime(timezone=True), nullable=False),
    Column("attached", Boolean),
    Column("key_id", String(32)),
    Column("sealed_key_id", String(32)),
    Column("epoch", Integer),
    Column("version", String(40)),
    Column("last_seen", DateTime(timezone=True)),
    # The number and hash of the last line in the server's audit log, when it last reported. If the log later ends before this line,
    # somebody has removed lines.
    Column("audit_sequence", BigInteger),
    Column("audit_head", String(64)),
    Column("signature", LargeBinary),
)

# The certificates that enrolled servers use, by the SHA-256 of their public key and their serial number, both in hex. Revoked
# certificates are also here, including those of programs. A row stays until its certificate has expired.
certificate = Table(
    "certificate",
    metadata,
    Column("key", String(64), primary_key=True),
    Column("serial", String(40), primary_key=True),
    Column("name", String(253), nullable=False, index=True),
    Column("expires_at", DateTime(timezone=True), nullable=False),
    Column("revoked_at", DateTime(timezone=True)),
    Column("signature", LargeBinary),
)

# Decisions that a restore must not undo, and that only a server with the keyring can make: core/ha/ledger.py describes the columns.
signed_record = Table(
    "signed_record",
    metadata,
    Column("kind", String(40), primary_key=True),
    Column("subject", String(300), primary_key=True),
    Column("at", String(40), primary_key=True),
    Column("tag", LargeBinary, nullable=False),
)

# The members of the environment-wide roles. A server's configuration file can name more members, for that server only.
role_member = Table(
    "role_member",
    metadata,
    Column("role", String(40), primary_key=True),
    Column("principal", String(300), primary_key=True),
    Column("signature", LargeBinary),
)

application = Table(
    "application",
    metadata,
    Column("name", String(128), primary_key=True),
    Column("description", Text, nullable=False),
    Column("contact", Text, nullable=False),
    Column("enabled", Boolean, nullable=False),
    Column("administrators", JSON, nullable=False),
    Column("users", JSON, nullable=False),
    Column("fields", JSON, nullable=False),
    Column("version", Integer, nullable=False),
    Column("type", String(20), nullable=False),
    Column("flags", JSON, nullable=False),
    # The limits of the history. NULL means the default.
    Column("history_versions", Integer),
    Column("history_days", Integer),
    # When this one was created, in microseconds since 1970. Negative or NULL unless an earlier application had this name.
    Column("created_at", BigInteger),
    Column("signature", LargeBinary),
)

# A server before 0.3.0 has written these rows, and their notes are missing or old.
UNNOTED_CONFIGS = "noted_version IS NULL OR noted_version <> version"
_DUE_CONFIGS = "due_at IS NOT NULL"

config = Table(
    "config",
    metadata,
    Column("application", String(128), ForeignKey("application.name"), primary_key=True),
    Column("name", String(256), primary_key=True),
    Column("version", Integer, nullable=False),
    Column("updated_at", DateTime(timezone=True), nullable=False),
    Column("signature", LargeBinary),
    # core/config_notes.py describes `notes` (JSON) and `due_at`. They were written for the version `noted_version`.
    Column("notes", Text),
    Column("noted_version", Integer),
    Column("due_at", BigInteger),
    Index("ix_config_due", "due_at", postgresql_where=text(_DUE_CONFIGS), sqlite_where=text(_DUE_CONFIGS)),
    Index("ix_config_unnoted", "version", postgresql_where=text(UNNOTED_CONFIGS), sqlite_where=text(UNNOTED_CONFIGS)),
)

config_value = Table(
    "config_value",
    metadata,
    Column("application", String(128), primary_key=True),
    Column("name", String(256), primary_key=True),
    Column("field", String(128), primary_key=True),
    Column("key_id", LargeBinary(16), ForeignKey("master_key.key_id"), nullable=False, index=True),
    Column("envelope", LargeBinary, nullable=False),
    ForeignKeyConstraint(["application", "name"], ["config.application", "config.name"]),
)

# The external accounts of principals. If an account may belong to only one principal, `exclusive_id` is the same as `external_id`.
# Otherwise, it is NULL.
mapping = Table(
    "mapping",
    metadata,
    Column("application", String(128), ForeignKey("application.name"), primary_key=True),
    Column("principal", String(300), primary_key=True),
    Column("external_id", String(512), nullable=False),
    Column("exclusive_id", String(512)),
    Column("position", Integer, nullable=False),
    Column("disabled_by_user", Boolean, nullable=False),
    Column("disabled_by_administrator", Boolean, nullable=False),
    Column("version", Integer, nullable=False),
    Column("updated_at", DateTime(timezone=True), nullable=False),
    Column("signature", LargeBinary),
    UniqueConstraint("exclusive_id", "application"),
)

mapping_value = Table(
    "mapping_value",
    metadata,
    Column("application", String(128), primary_key=True),
    Column("principal", String(300), primary_key=True),
    Column("field", String(128), primary_key=True),
    Column("key_id", LargeBinary(16), ForeignKey("master_key.key_id"), nullable=False, index=True),
    Column("envelope", LargeBinary, nullable=False),
    ForeignKeyConstraint(["application", "principal"], ["mapping.application", "mapping.principal"]),
)

# One row for each change of an application, a configuration or a mapping. core/history.py describes the columns (ChangeRecord). The
# rows of an entry's newest version stay for ever, so that its number is never used again.
history = Table(
    "history",
    metadata,
    Column("application", String(128), primary_key=True),
    Column("kind", String(20), primary_key=True),
    Column("name", String(300), primary_key=True),
    Column("version", Integer, primary_key=True, autoincrement=False),
    Column("at", BigInteger, primary_key=True, autoincrement=False, index=True),
    Column("action", String(20), nullable=False),
    Column("replaced", Integer),
    Column("restored", Integer),
    Column("caller", Text, nullable=False),
    Column("server", String(253), nullable=False),
    Column("fields", Text, nullable=False),
    Index("ix_history_application_at", "application", "at"),
)

# The versions that were replaced or deleted (core/crypto/old_version.py). `key_id` is NULL if the version was unreadable.
# `key_id` has no foreign key, because a server without history must be able to prune a secret.
old_version = Table(
    "old_version",
    metadata,
    Column("application", String(128), primary_key=True),
    Column("kind", String(20), primary_key=True),
    Column("name", String(300), primary_key=True),
    Column("version", Integer, primary_key=True, autoincrement=False),
    Column("key_id", LargeBinary(16), index=True),
    Column("envelope", LargeBinary),
)

# Each running ssod writes under random ids. `commits` counts the transactions of one id (db/signing/numbers.py).
writer = Table("writer", metadata, Column("id", String(32), primary_key=True), Column("commits", BigInteger, nullable=False))


def _change_columns(name: str, *, is_stamp_in_key: bool) -> list[Column[Any] | Index]:
    """The table of a signed row, its key, and the fields of a RowState (core/row_states.py). `key2` may be empty."""
    return [
        Column("kind", String(20), primary_key=True),
        Column("key1", String(300), primary_key=True),
        Column("key2", String(300), primary_key=True),
        Column("stamp", BigInteger, primary_key=is_stamp_in_key, nullable=False, autoincrement=False),
        Column("effect", String(20), nullable=False),
        Column("application", String(128), nullable=False),
        Column("writer", String(32), nullable=False),
        Column("commit_number", BigInteger, nullable=False),
        Column("version", Integer, nullable=False),
        Column("value_count", Integer, nullable=False),
        Column("caller", Text, nullable=False),
        Column("server", String(253), nullable=False),
        Index(f"ix_{name}_number", "writer", "commit_number", "kind", "key1", "key2"),
    ]


# The record of the last change of each signed row, also of a deleted one. The local copies follow these by their numbers.
latest_change = Table("latest_change", metadata, *_change_columns("latest_change", is_stamp_in_key=False))

# The changes that the database has lost, as servers have handed them in. core/lost_rows.py describes the columns (Loss). `content`
# is the signed row with its encrypted values. The number is that of the transaction which has last written this row.
lost_change = Table(
    "lost_change",
    metadata,
    *_change_columns("lost_change", is_stamp_in_key=True),
    Column("identity", BigInteger),
    Column("content", LargeBinary),
    Column("status", String(20), nullable=False),
    Column("rank", BigInteger, nullable=False),
    Column("tag", LargeBinary),
    Column("went_back", Boolean, nullable=False),
    Column("decided_at", BigInteger),
    Index("ix_lost_change_status", "status", "application"),
)

# Single-use tickets that were redeemed, so that no server accepts them again.
redeemed_ticket = Table(
    "redeemed_ticket",
    metadata,
    Column("id", LargeBinary(16), primary_key=True),
    Column("expires_at", DateTime(timezone=True), nullable=False, index=True),
)

unit_credential = Table(
    "unit_credential",
    metadata,
    Column("unit", String(256), primary_key=True),
    Column("credential", String(256), primary_key=True),
    Column("application", String(128), ForeignKey("application.name"), nullable=False, index=True),
    Column("config", String(256), nullable=False),
    Column("field", String(128), nullable=False),
    Column("signature", LargeBinary),
)

# The events that were sent to people. `subject` is the server that an event is about, or "" for the whole environment. Times are by
# the database's clock (seconds since 1970). `ended_at` is NULL while the event is active.
told_event = Table(
    "told_event",
    metadata,
    Column("event", String(64), primary_key=True),
    Column("subject", String(253), primary_key=True),
    Column("value", String(40), nullable=False),
    Column("began_at", Double, nullable=False),
    Column("ended_at", Double),
)

# Automatic takeovers. core/ha/takeover.py describes the columns (Takeover).
takeover = Table(
    "takeover",
    metadata,
    Column("epoch", Integer, primary_key=True, autoincrement=False),
    Column("server", String(253), nullable=False),
    Column("earlier", String(253), nullable=False),
    Column("reason", Text, nullable=False),
    Column("lost_at", Double, nullable=False),
    Column("at", Double, nullable=False),
    Column("acted_at", Double),
)

# Pauses of automatic takeovers, one for each reason. No standby takes over while there is a row whose `until` is in the future or
# NULL. Times are by the database's clock.
takeover_pause = Table(
    "takeover_pause",
    metadata,
    Column("reason", String(200), primary_key=True),
    Column("by", String(300), nullable=False),
    Column("since", Double, nullable=False),
    Column("until", Double),
)

# The last report of each standby about itself. `unfit` has the reasons why it could not be the master. `at` is the time of the
# report, by the database's clock.
takeover_standby = Table(
    "takeover_standby",
    metadata,
    Column("server", String(253), primary_key=True),
    Column("rank", Integer, nullable=False),
    Column("after", Double),
    Column("unfit", JSON, nullable=False),
    Column("at", Double, nullable=False),
)

# What each place for snapshots has saved. snapshots/repository.py describes the columns (PlaceState). The master takes its places
# from its configuration, never from here. db/snapshot_notes.py keeps rows here too.
snapshot_place = Table(
    "snapshot_place",
    metadata,
    Column("name", String(300), primary_key=True),
    Column("kind", String(20), nullable=False),
    Column("snapshot", String(200)),
    Column("taken_at", BigInteger),
    Column("unsaved_since", BigInteger),
    Column("error", Text),
)

# From this table, an older ssod learns whether it can use a newer schema. An ssod can use the newer schema if its own REVISION is
# at least `oldest`. `version` is the version of the ssod that last updated the schema. This table must never change
# (db/schema_version.py).
tolerance = Table(
    "tolerance",
    metadata,
    Column("one", Integer, CheckConstraint("one = 1"), primary_key=True, autoincrement=False),
    Column("oldest", String(20), nullable=False),
    Column("version", String(40), nullable=False),
)
