"""Reads a database that was restored from a dump and is not in use yet, and prepares it for other servers."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Mapping, Sequence
from datetime import datetime
from typing import Any, NamedTuple

from sqlalchemy import Connection, delete, func, insert, select, update

from ssod.core.crypto.keyring import Keyring
from ssod.core.durations import format_timestamp
from ssod.core.rights import RowId
from ssod.db import schema as t
from ssod.db.clock import from_microseconds
from ssod.db.database import Repository
from ssod.db.environment import lock_and_read_environment, read_environment
from ssod.db.records import Environment
from ssod.db.refill import epoch_after_restore
from ssod.db.revocations import revoke_certificates
from ssod.db.signing.connection import SigningConnection
from ssod.db.signing.tables import APPLICATIONS, MAPPINGS, REVOCATIONS, ROLE_MEMBERS, SERVERS, SIGNED_TABLES
from ssod.db.snapshot_notes import put_mark, put_recovery
from ssod.errors import RestoreRefused
from ssod.recovery.old_versions import check_old_versions
from ssod.recovery.renamed_history import rename_in_history
from ssod.rotation.repository import ENCRYPTED_VALUE_TABLES, StoredCiphertext, ValueOwnerKind, ValuePlace
from ssod.schemas.recovery import DumpContent, OldVersionReport

# A function that encrypts a value again for its new place. A value can be decrypted only in the place for which it was encrypted.
ReEncryptForNewPlace = Callable[[ValuePlace, ValuePlace, bytes], bytes]


class ValueCountByAppAndKey(NamedTuple):
    kind: ValueOwnerKind
    application: str
    key_id: bytes
    values: int


class RestoredDatabaseTakeover(NamedTuple):
    """The result of `reset_for_new_servers`. `moved` is the number of mappings whose principal has a new name."""

    epoch: int
    removed_servers: list[str]
    moved: int


class RecoveryRepository(Repository):
    def read_environment(self) -> Environment:
        with self._database.read_only_connection() as connection:
            return read_environment(connection)

    def list_application_names(self) -> list[str]:
        with self._database.read_only_connection() as connection:
            return sorted(connection.execute(select(t.application.c.name)).scalars())

    def describe_content(self) -> DumpContent:
        with self._database.read_only_connection() as connection:
            configs, mappings = (connection.scalar(select(func.count()).select_from(each)) or 0 for each in (t.config, t.mapping))
            servers = sorted(connection.execute(select(t.server.c.name)).scalars())
            changed_at = connection.scalar(select(func.max(t.history.c.at)))
        return DumpContent(configs, mappings, servers, format_timestamp(from_microseconds(changed_at)) if changed_at else None)

    def is_unsigned(self) -> bool:
        """Whether the data is from servers that did not sign their rows: most rows lack a signature. Single rows do not decide."""
        # A recovery deletes the servers, and a revocation needs no signature.
        tables = [each.table for each in SIGNED_TABLES.values() if each not in (SERVERS, REVOCATIONS)]
        with self._database.read_only_connection() as connection:
            counts = [connection.execute(select(func.count(), func.count(each.c.signature))).one() for each in tables]
        return sum(rows - signed for rows, signed in counts) > sum(signed for _rows, signed in counts)

    def count_values_by_app_and_key(self) -> list[ValueCountByAppAndKey]:
        result: list[ValueCountByAppAndKey] = []
        with self._database.read_only_connection() as connection:
            for kind, (table, _unused) in ENCRYPTED_VALUE_TABLES.items():
                columns = (table.c.application, table.c.key_id)
                statement = select(*columns, func.count()).group_by(*columns).order_by(*columns)
                result += [ValueCountByAppAndKey(kind, *row) for row in connection.execute(statement)]
        return result

    def sample_values(self, group: ValueCountByAppAndKey, limit: int) -> list[StoredCiphertext]:
        """Up to `limit` values of a group. They are chosen at random, so that each restore test checks other values."""
        table, owner = ENCRYPTED_VALUE_TABLES[group.kind]
        statement = (
            select(table.c.application, table.c[owner], table.c.field, table.c.envelope)
            .where(table.c.application == group.application, table.c.key_id == group.key_id)
            .order_by(func.random())
            .limit(limit)
        )
        with self._database.read_only_connection() as connection:
            return [StoredCiphertext(ValuePlace(group.kind, *row[:3]), row[3]) for row in connection.execute(statement)]

    def check_old_versions(self, keyring: Keyring, sample: int) -> OldVersionReport:
        with self._database.read_only_connection() as connection:
            return check_old_versions(connection, keyring, sample)

    def list_principals(self) -> list[str]:
        """All principals that have a role, and all groups that have a mapping. Leaves out users that only have a mapping, because
        there may be many.
        """
        with self._database.read_only_connection() as connection:
            result = set(connection.execute(select(t.role_member.c.principal)).scalars())
            for administrators, users in connection.execute(select(t.application.c.administrators, t.application.c.users)):
                result.update(administrators, users)
            groups = select(t.mapping.c.principal).where(t.mapping.c.principal.like("group:%")).distinct()
            result.update(connection.execute(groups).scalars())
        return sorted(result)

    def reset_for_new_servers(
        self, keyring: Keyring, renamed: Mapping[str, str], reseal: ReEncryptForNewPlace, now: datetime
    ) -> RestoredDatabaseTakeover:
        """Remove the master and all servers, revoke the certificates of the old servers, and give principals their new names.

        The new epoch is much higher than those of the keyring and of the database. This runs in one transaction. Raises
        RestoreRefused.
        """
        with self._database.transaction() as connection:
            connection.signer.use_keyring(keyring)
            environment = lock_and_read_environment(connection)
            epoch = epoch_after_restore(environment.epoch, keyring.epoch)
            servers = sorted(connection.execute(select(t.server.c.name)).scalars())
            for server in servers:
                revoke_certificates(connection, server, now)
            connection.execute(delete(t.server))
            connection.execute(delete(t.next_key))  # the old servers have it, and no ledger records their removal
            connection.execute(update(t.environment).values(master=None, epoch=epoch, confirmed_at=None, confirmed_epoch=None))
            put_mark(connection, "restored")
            put_recovery(connection, now)  # the old environment may still run, so its snapshots must stay
            rename_in_history(connection, keyring, renamed)
            if renamed:  # under an old name, a record would stand for a row that is lost
                connection.execute(delete(t.latest_change).where(t.latest_change.c.kind.in_(["mapping", "role_member"])))
            _rename_role_members(connection, renamed)
            _rename_application_principals(connection, renamed)
            return RestoredDatabaseTakeover(
                epoch, servers, _rename_mapping_principals(connection, renamed, environment.current_key_id, reseal)
            )


def _rename_role_members(connection: SigningConnection, renamed: Mapping[str, str]) -> None:
    before = connection.execute(select(t.role_member)).mappings().all()
    rows = [
        connection.signer.carry_over(ROLE_MEMBERS, row, {**row, "principal": renamed.get(row["principal"], row["principal"])})
        for row in before
    ]
    # If two members get the same name, keep the one that is signed.
    after = {(row["role"], row["principal"]): row for row in sorted(rows, key=lambda row: row["signature"] is not None)}
    connection.execute(delete(t.role_member))
    if after:
        connection.execute(insert(t.role_member), list(after.values()))


def _rename_application_principals(connection: SigningConnection, renamed: Mapping[str, str]) -> None:
    def named_anew(principals: Sequence[str]) -> list[str]:
        return list(dict.fromkeys(renamed.get(principal, principal) for principal in principals))

    for row in connection.execute(select(t.application)).all():
        administrators, users = named_anew(row.administrators), named_anew(row.users)
        if (administrators, users) != (row.administrators, row.users):
            new = row._asdict() | {"administrators": administrators, "users": users, "version": row.version + 1}
            signed = connection.signer.carry_over(APPLICATIONS, row._mapping, new)
            connection.execute(update(t.application).where(t.application.c.name == row.name).values(signed))


def _rename_mapping_principals(
    connection: SigningConnection, renamed: Mapping[str, str], key_id: bytes | None, reseal: ReEncryptForNewPlace
) -> int:
    """Give the principals their new names. A value can be decrypted only for its principal's name, so encrypt it again."""
    m, v = t.mapping, t.mapping_value
    mappings = [row._asdict() for row in connection.execute(select(m).where(m.c.principal.in_(list(renamed))))]
    if not mappings:
        return 0
    values = [row._asdict() for row in connection.execute(select(v).where(v.c.principal.in_(list(renamed))))]
    # First delete all old rows and then insert the new ones, because two principals may exchange their names.
    connection.execute(delete(v).where(v.c.principal.in_(list(renamed))))
    connection.execute(delete(m).where(m.c.principal.in_(list(renamed))))
    moved = [row | {"principal": renamed[row["principal"]]} for row in mappings]
    _reject_principal_collisions(connection, moved)
    moved_values = [_re_encrypt_for_new_principal(row, renamed, key_id, reseal) for row in values]
    before, after = _envelopes_by_owner(values), _envelopes_by_owner(moved_values)
    signed = [
        connection.signer.carry_over(MAPPINGS, old, new, (before[MAPPINGS.row_id(old)], after[MAPPINGS.row_id(new)]))
        for old, new in zip(mappings, moved, strict=True)
    ]
    connection.execute(insert(m), signed)
    if values:
        connection.execute(insert(v), moved_values)
    return len(moved)


def _envelopes_by_owner(values: Sequence[dict[str, Any]]) -> dict[RowId, dict[str, bytes]]:
    envelopes: dict[RowId, dict[str, bytes]] = defaultdict(dict)
    for row in values:
        envelopes[MAPPINGS.row_id(row)][row["field"]] = row["envelope"]
    return envelopes


def _re_encrypt_for_new_principal(
    row: dict[str, Any], renamed: Mapping[str, str], key_id: bytes | None, reseal: ReEncryptForNewPlace
) -> dict[str, Any]:
    before = ValuePlace("mapping", row["application"], row["principal"], row["field"])
    after = before._replace(owner=renamed[row["principal"]])
    return row | {"principal": after.owner, "key_id": key_id, "envelope": reseal(before, after, row["envelope"])}


def _reject_principal_collisions(connection: Connection, moved: Sequence[dict[str, Any]]) -> None:
    keys = [(row["application"], row["principal"]) for row in moved]
    rows = connection.execute(select(t.mapping.c.application, t.mapping.c.principal)).all() if keys else []
    existing = {(row.application, row.principal) for row in rows if row.principal in {key[1] for key in keys}}
    collisions = sorted({key for key in keys if keys.count(key) > 1} | existing.intersection(keys))
    if collisions:
        raise RestoreRefused(
            "two principals would have one name, and each has a mapping",
            next_step="give each its own name",
            conditions=[f"application {application}: {principal}" for application, principal in collisions],
        )
