"""Signs and checks the rows of one transaction. Never sign a row that was read from the database without checking it first."""

import os
from collections.abc import Iterable
from typing import Any

from ssod.core.crypto.envelope import cut_key_id, is_envelope
from ssod.core.crypto.keyring import Keyring, decrypt_only_error
from ssod.core.crypto.signature import hash_value, open_signature, seal_signature
from ssod.core.rights import (
    NEVER_WITHDRAWN,
    Cause,
    RowId,
    Signature,
    Verdict,
    Withdrawal,
    judge_age,
    rejected_row_error,
    row_right,
)
from ssod.db.signing.state import RightsState
from ssod.db.signing.tables import Columns, Envelopes, Plaintexts, SignedTable
from ssod.errors import Rejected, SsodError

_TRUSTED = Verdict()
_NO_VALUES: Envelopes = {}
_NO_PLAINTEXTS: Plaintexts = {}


class RowSigner:
    """Create it before the transaction reads. It judges by what the server knew at that moment. Otherwise, a change by another
    transaction would make a row that was read just before it look as if somebody had put it back.
    """

    def __init__(self, state: RightsState) -> None:
        self.state = state
        self._sequence = state.sequence
        self._withdrawals = state.withdrawals_by_environment
        self._new_withdrawals: dict[str, Withdrawal] = {}
        self._database_time: float | None = None
        self._written: dict[RowId, Signature] = {}
        self._only_if_seen = False
        self._accepts_older = False
        self._own_keyring: Keyring | None = None
        self.is_checked = state.is_checked

    def use_keyring(self, keyring: Keyring | None) -> None:
        """Use a keyring that the server does not have yet."""
        self._own_keyring = keyring

    def skip_unseen(self) -> None:
        """Call this before work on many rows, so that they do not displace the rows that programs use from the server's memory."""
        self._only_if_seen = True

    def accept_older(self) -> None:
        """Call this if an administrator has said that the database went back. Its rows then count, despite newer ones."""
        self._accepts_older = True

    @property
    def keyring(self) -> Keyring | None:
        return self._own_keyring or self.state.host.keyring

    @property
    def can_sign(self) -> bool:
        return self.keyring is not None and not self.keyring.decrypt_only

    def decrypt_values(self, table: SignedTable, row: Columns, values: Envelopes, known: Plaintexts = _NO_PLAINTEXTS) -> Plaintexts:
        """Leaves out values that cannot be decrypted. Pass the result to the other methods, so that they need not decrypt again."""
        return _decrypt_values(self.keyring, table, table.row_id(row), values, known)

    def inspect(
        self, table: SignedTable, row: Columns, values: Envelopes = _NO_VALUES, known: Plaintexts = _NO_PLAINTEXTS
    ) -> Verdict:
        """Judge a row, even if the server does not check rights. This reports nothing."""
        keyring, row_id, sealed = self.keyring, table.row_id(row), row["signature"]
        if keyring is None or sealed is None:
            return Verdict("unchecked" if keyring is None else "unsigned")
        seen, content = self.state.seen(row_id), table.hash_content(row)
        signature = self._open(keyring, row_id, sealed)
        if signature is None:
            may_be_real = self._lacks_secret_of([sealed])
            is_known = seen is not None and bool(content) and seen.content == content and table.values is None
            if seen is None or not is_known or not (may_be_real or self._is_pruned(sealed)):
                return Verdict("unchecked" if may_be_real else "altered")
            # After a missed rotation, or with a database from before a prune, go on using the rights that were checked before.
            signature = Signature(seen.signed_at, content)
        if signature.content != content:
            return Verdict("altered")
        # Values may be missing, because removing a field deletes them without signing each row again.
        if not _hash_values(keyring, table, row_id, values, known) <= signature.values:
            return Verdict("unchecked" if self._lacks_secret_of(values.values()) else "altered")
        newest = seen.signed_at if seen is not None and seen.sequence <= self._sequence and not self._accepts_older else 0
        return judge_age(signature, table.rights_of(row), self._withdrawals.get(keyring.environment, {}), newest)

    def _open(self, keyring: Keyring, row: RowId, sealed: bytes) -> Signature | None:
        try:
            return None if self._is_pruned(sealed) else open_signature(keyring, row, sealed)
        except Rejected:
            return None

    def _is_pruned(self, sealed: bytes | None) -> bool:
        return sealed is not None and cut_key_id(sealed) in self.state.host.pruned_key_ids

    def _lacks_secret_of(self, envelopes: Iterable[bytes]) -> bool:
        key_ids = {cut_key_id(each) for each in envelopes if is_envelope(each)}
        return any(map(self.state.host.may_lack_secret, key_ids - self.state.signing_key_ids()))

    def check(
        self, table: SignedTable, row: Columns, values: Envelopes = _NO_VALUES, known: Plaintexts = _NO_PLAINTEXTS
    ) -> Verdict:
        """Judge a row before it is used, and report it if it fails. If the server does not check rights, every row counts."""
        return self.report(table, row, self.inspect(table, row, values, known)) if self.is_checked else _TRUSTED

    def report(self, table: SignedTable, row: Columns, verdict: Verdict) -> Verdict:
        row_id = table.row_id(row)
        if verdict.cause is None or (verdict.cause == "unchecked" and not self._is_pruned(row["signature"])):
            self.state.clear_rejections([row_id])
        elif self.is_checked:
            self.state.reject(row_id, verdict.cause)
        if verdict.signature is not None:
            only_if_seen = self._only_if_seen and table.values is not None
            self.state.remember(row_id, verdict.signature, self._sequence, only_if_seen=only_if_seen)
        return verdict

    def check_to_replace(
        self, table: SignedTable, row: Columns, values: Envelopes, known: Plaintexts = _NO_PLAINTEXTS
    ) -> Cause | None:
        """Why a row that a caller wants to replace does not count, or None. Raises NoKeyring if this server cannot check it."""
        cause = self.check(table, row, values, known).cause
        if cause == "unchecked":
            raise self.state.missing_secret_error()
        return cause

    def require(self, table: SignedTable, row: Columns, values: Envelopes = _NO_VALUES, known: Plaintexts = _NO_PLAINTEXTS) -> None:
        """Raises an error unless the row counts: RowNotTrusted, NoKeyring, or the error of a value that cannot be decrypted."""
        cause, row_id = self.check(table, row, values, known).cause, table.row_id(row)
        if cause is None:
            return
        if (keyring := self.keyring) is not None and table.values is not None:
            for field, envelope in values.items():
                keyring.decrypt(table.values.place(row_id.key[0], row_id.key[1], field), envelope)
        raise self.refusal(row_id, cause)

    def refusal(self, row: RowId, cause: Cause) -> SsodError:
        return self.state.missing_secret_error() if cause == "unchecked" else rejected_row_error(row, cause)

    def require_keyring(self) -> None:
        """Raises NoKeyring if the server checks rights, but cannot check or sign a row."""
        if self.is_checked and self.keyring is None:
            raise self.state.host.no_keyring_error()
        if self.keyring is not None and self.keyring.decrypt_only:
            raise decrypt_only_error()

    def sign(
        self,
        table: SignedTable,
        row: Columns,
        old: Columns | None = None,
        values: Envelopes = _NO_VALUES,
        known: Plaintexts = _NO_PLAINTEXTS,
    ) -> dict[str, Any]:
        """Return the row with its signature, which is None without a keyring. Withdraws the rights that only `old` has."""
        row_id, rights, keyring = table.row_id(row), table.rights_of(row), self.keyring
        replaced_at = self._replace(table, old, rights) if old is not None else 0
        if keyring is None or not (self.can_sign or rights or table.rights is None):  # `sso disable` needs no signature
            return {**row, "signature": None}
        # A signature must be newer than all that it replaces, even if a clock has gone back.
        signed_at = max(self._now(), 1 + max(replaced_at, self._newest_known(row_id, rights)))
        renewed = [right for right in table.renewable_rights(row) if self._withdrawal(right).is_active]
        self._new_withdrawals |= dict.fromkeys(renewed, Withdrawal(signed_at, False))
        signature = Signature(signed_at, table.hash_content(row), _hash_values(keyring, table, row_id, values, known))
        self._written[row_id] = signature
        return {**row, "signature": seal_signature(keyring, row_id, signature, os.urandom)}

    def carry_over(
        self, table: SignedTable, old: Columns, new: Columns, values: tuple[Envelopes, Envelopes] = ({}, {})
    ) -> dict[str, Any]:
        """Return `new`, signed only if `old` is. It keeps the time of signing, so that withdrawals still apply. `values` are those
        of both rows.
        """
        keyring, row_id, valid = self.keyring, table.row_id(new), self.inspect(table, old, values[0]).signature
        if keyring is None or valid is None:
            return {**new, "signature": None}
        signature = Signature(valid.signed_at, table.hash_content(new), _hash_values(keyring, table, row_id, values[1]))
        return {**new, "signature": seal_signature(keyring, row_id, signature, os.urandom)}

    def delete(self, table: SignedTable, old: Columns) -> None:
        """Call this for each row that the transaction deletes, so that nobody can put it back."""
        self._written[table.row_id(old)] = Signature(self._replace(table, old, None) + 1, b"")

    def _replace(self, table: SignedTable, old: Columns, kept: frozenset[str] | None) -> int:
        """Withdraw the rights of `old` that are not `kept`. None means that the row is deleted. Returns its time of signing."""
        verdict, row_id = self.inspect(table, old), table.row_id(old)
        if verdict.signature is not None and verdict.signature.signed_at >= self._newest_known(row_id, ()):
            signed_at, rights = verdict.signature.signed_at, table.rights_of(old)
            lost = rights & {row_right(row_id)} if kept is None else rights - kept
        else:
            # Somebody may hide the real row now, to put it back later. So withdraw all earlier versions.
            signed_at, has_been_signed = self._now(), self.is_checked or old["signature"] is not None
            lost = frozenset({row_right(row_id)} if table.rights is not None and has_been_signed else ())
        signed_at = max(signed_at, self._newest_known(row_id, lost))
        self._new_withdrawals |= dict.fromkeys(lost, Withdrawal(signed_at, True))
        return signed_at

    def was_deleted(self, row: RowId) -> bool:
        """Whether the ledger knows of an earlier row with this key."""
        return self._withdrawal(row_right(row)).is_active

    def _withdrawal(self, right: str) -> Withdrawal:
        return self._new_withdrawals.get(right) or self.state.withdrawals.get(right, NEVER_WITHDRAWN)

    def _newest_known(self, row: RowId, rights: Iterable[str]) -> int:
        seen = self.state.seen(row)
        return max([seen.signed_at if seen is not None else 0, *(self._withdrawal(right).at for right in rights)])

    def use_database_clock(self, seconds: float) -> None:
        """The clocks of the servers may differ. A false time gains nothing, because a withdrawal has the time of the row itself."""
        self._database_time = seconds

    def _now(self) -> int:
        return int((self._database_time or self.state.host.utc_now().timestamp()) * 1_000_000)

    def commit(self) -> None:
        """Call this after the transaction has succeeded."""
        if self._written:
            for row, signature in self._written.items():
                self.state.remember(row, signature, self.state.sequence, only_if_seen=self._only_if_seen)
            self.state.clear_rejections(self._written)
        if self._new_withdrawals:
            self.state.withdraw(self.state.host.environment_id, self._new_withdrawals)

    def commit_withdrawals(self) -> None:
        """Call this if nobody knows whether the transaction has succeeded. A second attempt would find nothing to withdraw."""
        if active := {right: each for right, each in self._new_withdrawals.items() if each.is_active}:
            self.state.withdraw(self.state.host.environment_id, active)


def _decrypt_values(keyring: Keyring | None, table: SignedTable, row: RowId, values: Envelopes, known: Plaintexts) -> Plaintexts:
    plaintexts = {}
    for each in values.items():
        if each in known:
            plaintexts[each] = known[each]
        elif keyring is not None and table.values is not None:
            try:
                plaintexts[each] = keyring.decrypt(table.values.place(row.key[0], row.key[1], each[0]), each[1])
            except Rejected:
                continue
    return plaintexts


def _hash_values(
    keyring: Keyring, table: SignedTable, row: RowId, values: Envelopes, known: Plaintexts = _NO_PLAINTEXTS
) -> frozenset[bytes]:
    """A hash of a plaintext stays the same in a rotation. If a value cannot be decrypted, hash its ciphertext, under a name that
    no field has. Otherwise, somebody could store a guess as the ciphertext, and see whether the row is rejected.
    """
    plaintexts = _decrypt_values(keyring, table, row, values, known)
    return frozenset(
        hash_value(each[0], plaintexts[each]) if each in plaintexts else hash_value(f"\0{each[0]}", each[1])
        for each in values.items()
    )
