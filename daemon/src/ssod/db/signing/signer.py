"""Signs the rows of one transaction. Never sign a row that was read from the database without checking it first."""

import os
from collections.abc import Iterable, Mapping
from datetime import datetime
from typing import Any, NamedTuple

from ssod.core.crypto.keyring import decrypt_only_error
from ssod.core.crypto.signature import seal_signature
from ssod.core.history import UNKNOWN_AUTHOR, Author
from ssod.core.rights import (
    NEVER_WITHDRAWN,
    RowId,
    Signature,
    Withdrawal,
    identity_right,
    row_right,
)
from ssod.core.row_states import ChangeNumber, Counts, RowState, SignedRow
from ssod.core.withdrawal_keys import DestroyedVersion, RemovedField, to_key
from ssod.db.clock import as_utc
from ssod.db.signing.checker import NO_PLAINTEXTS, NO_VALUES, RowChecker, hash_values
from ssod.db.signing.state import RightsState
from ssod.db.signing.tables import RECORDED_TABLES, Columns, Envelopes, Plaintexts, SignedTable


class RowOrigin(NamedTuple):
    """What the writer of a row knows besides its columns. Without `is_cached`, no local copy may keep its values."""

    author: Author = UNKNOWN_AUTHOR
    identity: int | None = None
    is_cached: bool = False


class RowSigner(RowChecker):
    def __init__(self, state: RightsState) -> None:
        super().__init__(state)
        self._new_withdrawals: dict[str, Withdrawal] = {}
        self._new_removals: dict[str, Withdrawal] = {}
        self._database_time: float | None = None
        self._written: dict[RowId, Signature] = {}
        self._copied_stamps: dict[RowId, int] = {}
        self._floors: dict[RowId, int] = {}
        # What this transaction has signed or deleted. db/change_records.py gives it a number, and records it.
        self.changes: dict[RowId, RowState] = {}
        self._origins: dict[RowId, RowOrigin] = {}
        self._unsent: set[RowId] = set()
        self.number: ChangeNumber | None = None
        self.is_number_sent = False
        # The transaction has found that these applications are not held, and that the database has these counts.
        self.checked_applications: set[str] = set()
        self.checked_counts: Counts = {}
        # Set this in a transaction that only takes access away.
        self.may_change_held = False

    def copy_rows(self, stamps: Mapping[RowId, int]) -> None:
        """From now on, this transaction repairs what the database has lost. These rows keep their stamps, older rows count
        despite newer ones, and nothing is withdrawn.
        """
        self._copied_stamps, self.is_copying, self.may_change_held = dict(stamps), True, True

    def note_checked(self, application: str, counts: Counts) -> None:
        self.checked_applications.add(application)
        self.checked_counts = counts

    def set_origin(self, row: RowId, origin: RowOrigin) -> None:
        """Call this before the row is signed or deleted."""
        self._origins[row] = origin

    def sign_after(self, row: RowId, stamp: int) -> None:
        """The next change of this row gets a later stamp than this one."""
        self._floors[row] = max(stamp, self._floors.get(row, 0))

    @property
    def can_sign(self) -> bool:
        return self.keyring is not None and not self.keyring.decrypt_only

    def require_keyring(self) -> None:
        """Raises NoKeyring if the server cannot check or sign a row."""
        if self.keyring is None:
            raise self.state.host.no_keyring_error()
        if self.keyring.decrypt_only:
            raise decrypt_only_error()

    def sign(
        self,
        table: SignedTable,
        row: Columns,
        old: Columns | None = None,
        values: Envelopes = NO_VALUES,
        known: Plaintexts = NO_PLAINTEXTS,
        *,
        is_partial: bool = False,
    ) -> dict[str, Any]:
        """Return the row with its signature, which is None without a keyring. Withdraws the rights that only `old` has.

        `is_partial`: the row has values that the caller has not given.
        """
        row_id, rights, keyring = table.row_id(row), table.rights_of(row), self.keyring
        replaced_at = self._replace(table, old, rights) if old is not None else 0
        if keyring is None or not (self.can_sign or rights or table.rights is None):
            if row.get("disabled_at") is not None:  # `sso disable` needs no signature
                self.record(table, row_id, RowState(replaced_at + 1, "disabled"))
            return {**row, "signature": None}
        if row_id in self._copied_stamps:
            signed_at = self._copied_stamps[row_id]
        else:
            # A signature must be newer than all that it replaces, even if a clock has gone back.
            removals = [self.decisions.find_removal(row_id.key[0], each) for each in values]
            signed_at = max(self._now(), 1 + max(replaced_at, self._newest_known(row_id, rights), *removals))
            renewed = [right for right in table.renewable_rights(row) if self._withdrawal(right).is_active]
            self._new_withdrawals |= dict.fromkeys(renewed, Withdrawal(signed_at, False))
        signature = Signature(signed_at, table.hash_content(row), hash_values(keyring, table, row_id, values, known))
        self._written[row_id] = signature
        signed = {**row, "signature": seal_signature(keyring, row_id, signature, os.urandom)}
        origin = self._origins.get(row_id, RowOrigin())
        is_kept = table.values is None or (origin.is_cached and not self._only_if_seen)
        columns = {str(name): as_utc(each) if isinstance(each, datetime) else each for name, each in signed.items() if is_kept}
        state = RowState(
            stamp=signed_at,
            effect=table.effect_of(row, "partial" if is_partial else "whole"),
            application=table.application_of(row),
            version=row.get("version") or 0,
            value_count=len(values),
            author=origin.author._replace(origin=None),
            identity=origin.identity,
            row=SignedRow(columns, dict(values)) if is_kept else None,
        )
        self.record(table, row_id, state)
        return signed

    def record(self, table: SignedTable, row: RowId, state: RowState) -> None:
        """Make this the record of the row's last change."""
        if table in RECORDED_TABLES:
            self.changes[row] = state
            self._unsent.add(row)

    def take_over(self, other: "RowSigner") -> None:
        """Move the rows that `other` has signed into this transaction."""
        self._written |= other._written
        self._new_withdrawals |= other._new_withdrawals
        self._unsent |= other._unsent
        self.changes |= other.changes
        self._only_if_seen |= other._only_if_seen
        other._written, other._new_withdrawals, other._unsent, other.changes = {}, {}, set(), {}

    def take_unsent(self) -> dict[RowId, RowState]:
        unsent, self._unsent = self._unsent, set()
        return {row: self.changes[row] for row in unsent if row in self.changes}

    def carry_over(
        self, table: SignedTable, old: Columns, new: Columns, values: tuple[Envelopes, Envelopes] = ({}, {})
    ) -> dict[str, Any]:
        """Return `new`, signed only if `old` is. It keeps the time of signing, so that withdrawals still apply. `values` are those
        of both rows.
        """
        keyring, row_id, valid = self.keyring, table.row_id(new), self.inspect(table, old, values[0]).signature
        if keyring is None or valid is None:
            return {**new, "signature": None}
        signature = Signature(valid.signed_at, table.hash_content(new), hash_values(keyring, table, row_id, values[1]))
        return {**new, "signature": seal_signature(keyring, row_id, signature, os.urandom)}

    def delete(self, table: SignedTable, old: Columns) -> None:
        """Call this for each row that the transaction deletes, so that nobody can put it back."""
        row, stamp = table.row_id(old), self._replace(table, old, None) + 1
        self._written[row] = Signature(stamp, b"")
        author = self._origins.get(row, RowOrigin()).author._replace(origin=None)
        self.record(
            table, row, RowState(stamp, "deleted", table.application_of(old), version=old.get("version") or 0, author=author)
        )

    def _replace(self, table: SignedTable, old: Columns, kept: frozenset[str] | None) -> int:
        """Withdraw the rights of `old` that are not `kept`. None means that the row is deleted. Returns the time that a new
        signature must exceed.
        """
        signature, row_id = self.inspect(table, old).signature, table.row_id(old)
        seen = self.state.seen(row_id)
        signed_at = signature.signed_at if signature is not None else self._now()
        if table.rights is None or self.is_copying:
            return max(signed_at, self._newest_known(row_id, ()))
        if signature is not None and (seen is None or seen.signed_at <= signed_at):
            lost = table.rights_of(old) & {row_right(row_id)} if kept is None else table.rights_of(old) - kept
        else:
            # Somebody may hide the real row now, to put it back later. So withdraw all earlier versions.
            lost = frozenset({row_right(row_id)})
        if kept is None and signature is not None and row_id.table == "application":
            lost |= {identity_right(row_id, old["created_at"] or 0)}
        return self.withdraw(lost, max(signed_at, self._newest_known(row_id, ())))

    def withdraw(self, rights: Iterable[str], newest: int = 0) -> int:
        """Withdraw these rights from all rows that were signed until now, or until `newest`. Returns that time. Such a row may be
        in a dump that this server has never seen.
        """
        if rights := list(rights):
            host_time = int(self.state.host.utc_now().timestamp() * 1_000_000)
            newest = max(newest, self._now(), host_time, *(self._withdrawal(right).at for right in rights))
            self._new_withdrawals |= dict.fromkeys(rights, Withdrawal(newest, True))
        return newest

    def remove_fields(self, application: str, fields: Iterable[str], time: int) -> None:
        """The values that were written to these fields until `time` no longer count. Unlike `withdraw`, this ignores the host's
        clock. If that were ahead, the next value of a new field with the same name would not count either.
        """
        for each in () if self.is_copying else fields:
            key = to_key(RemovedField(application, each))
            self._new_removals[key] = Withdrawal(max(time, self._withdrawal(key).at), True)

    def destroy_entry(self, note: DestroyedVersion, stamp: int) -> None:
        """No row of this entry up to this stamp counts again. Like `remove_fields`, this ignores the host's clock."""
        self._new_removals[to_key(note)] = Withdrawal(max(stamp, self._withdrawal(to_key(note)).at), True)

    def was_deleted(self, row: RowId) -> bool:
        """Whether the ledger knows of an earlier row with this key."""
        return self._withdrawal(row_right(row)).is_active

    def _withdrawal(self, right: str) -> Withdrawal:
        return self._new_withdrawals.get(right) or self.state.withdrawals.get(right, NEVER_WITHDRAWN)

    def _newest_known(self, row: RowId, rights: Iterable[str]) -> int:
        seen = None if self.is_copying else self.state.seen(row)
        return max([seen.signed_at if seen else 0, self._floors.get(row, 0), *(self._withdrawal(right).at for right in rights)])

    def use_database_clock(self, seconds: float) -> None:
        """The clocks of the servers may differ. A false time gains nothing, because a withdrawal is never before the row itself."""
        self._database_time = seconds

    def _now(self) -> int:
        return int((self._database_time or self.state.host.utc_now().timestamp()) * 1_000_000)

    def commit(self) -> None:
        """Call this after the transaction has succeeded."""
        if self._written:
            for row, signature in self._written.items():
                self.state.remember(row, signature, self.state.sequence, only_if_seen=self._only_if_seen)
            self.state.clear_rejections(self._written)
        if (number := self.number) is not None:
            self.state.known_rows.remember({row: each._replace(number=number) for row, each in self.changes.items()})
            self.state.numbers.give_back(number)
        if self._new_withdrawals or self._new_removals:
            self.state.withdraw(self.state.host.environment_id, self._new_withdrawals | self._new_removals)

    def roll_back(self) -> None:
        """Call this if the transaction has certainly not been committed."""
        if self.number is not None:
            self.state.numbers.give_back(self.number._replace(commit=self.number.commit - 1))

    def commit_withdrawals(self) -> None:
        """Call this if nobody knows whether the transaction has succeeded. A second attempt would find nothing to withdraw.
        This removes no field, because programs would lose the values of a field that may still exist.
        """
        if active := {right: each for right, each in self._new_withdrawals.items() if each.is_active}:
            self.state.withdraw(self.state.host.environment_id, active)
