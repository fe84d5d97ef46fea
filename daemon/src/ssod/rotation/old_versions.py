"""Counts, reads and replaces the old versions in the history by the secrets that encrypt them.

Callers name only secrets that are not pruned. A pruned secret may be stolen, so a version under it may be forged.
"""

from collections.abc import Collection, Sequence
from typing import NamedTuple

from sqlalchemy import Connection, bindparam, func, select, tuple_, update

from ssod.core.history import EntryKind
from ssod.db import schema as t
from ssod.db.bulk import bulk_update_sql
from ssod.db.database import Repository
from ssod.db.entries import take_batch
from ssod.db.environment import require_master_with_secret
from ssod.db.pagination import index_scan_read, index_scan_transaction, is_key_between

_OLD = t.old_version.c
_KEY = (_OLD.application, _OLD.kind, _OLD.name, _OLD.version)
_COLUMNS = ("application", "kind", "name", "version", "before", "key_id", "envelope")
_UPDATE_ONE = (
    update(t.old_version)
    .where(*(column == bindparam(f"new_{column.name}") for column in _KEY), _OLD.envelope == bindparam("new_before"))
    .values(key_id=bindparam("new_key_id"), envelope=bindparam("new_envelope"))
)
_UPDATE_MANY_SQL = bulk_update_sql(
    "old_version",
    {name: f"%b::{kind}[]" for name, kind in zip(_COLUMNS, ("text",) * 3 + ("integer",) + ("bytea",) * 3, strict=True)},
    "".join(f"r.{column.name} = n.{column.name} AND " for column in _KEY) + "r.envelope = n.before",
    "key_id = n.key_id, envelope = n.envelope",
    skips_locked=True,
)


class OldVersionKey(NamedTuple):
    application: str
    kind: EntryKind
    name: str
    version: int


class OldVersionUpdate(NamedTuple):
    """Replaces the envelope `before`. A `key_id` of None marks the version as unreadable."""

    key: OldVersionKey
    before: bytes
    key_id: bytes | None
    envelope: bytes


def count_old_versions(connection: Connection, key_ids: Collection[bytes]) -> dict[bytes, int]:
    """How many old versions each of these secrets encrypts. Leaves out secrets without any."""
    query = select(_OLD.key_id, func.count()).where(_OLD.key_id.in_(key_ids), _OLD.envelope.is_not(None)).group_by(_OLD.key_id)
    return {row[0]: row[1] for row in connection.execute(query)}


class OldVersionRepository(Repository):
    def read_batch(
        self, key_ids: Collection[bytes], after: OldVersionKey | None, limit: int
    ) -> tuple[dict[OldVersionKey, bytes], OldVersionKey | None]:
        """The envelopes of up to `limit` versions under these secrets, or of fewer if they are large. Also returns where to
        continue, or None at the end.
        """
        query = select(*_KEY).where(_OLD.key_id.in_(key_ids), _OLD.envelope.is_not(None)).order_by(*_KEY).limit(limit)
        page = query if after is None else query.where(tuple_(*_KEY) > tuple_(*after))
        with index_scan_read(self._database) as connection:
            sizes = {OldVersionKey(*row[:4]): row[4] for row in connection.execute(page.add_columns(func.length(_OLD.envelope)))}
            if not sizes:
                return {}, None
            batch = take_batch(sizes)
            rows = connection.execute(query.add_columns(_OLD.envelope).where(is_key_between(_KEY, batch[0], batch[-1])))
            envelopes = {OldVersionKey(*row[:4]): row[4] for row in rows}
        return envelopes, None if len(batch) == len(sizes) < limit else batch[-1]

    def store(self, server: str, epoch: int, current: bytes, updates: Sequence[OldVersionUpdate]) -> int:
        """Returns the number of replaced envelopes. A version that was removed meanwhile does not come back. `current` must be the
        current secret. Raises StaleEpoch, VersionConflict.
        """
        if not updates:
            return 0
        rows = [(*each.key, *each[1:]) for each in updates]
        with index_scan_transaction(self._database) as connection:
            require_master_with_secret(connection, server, epoch, current)
            if connection.dialect.name == "postgresql":
                return connection.exec_driver_sql(_UPDATE_MANY_SQL, tuple(map(list, zip(*rows, strict=True)))).rowcount
            names = [f"new_{name}" for name in _COLUMNS]
            return connection.execute(_UPDATE_ONE, [dict(zip(names, row, strict=True)) for row in rows]).rowcount
