"""Signs and checks the rows of one transaction. Never sign a row that was read from the database without checking it first."""

import os
from collections.abc import Iterable
from typing import Any

from sqlalchemy import Connection

from ssod.core.crypto.envelope import ENVELOPE_HEADER_BYTES
from ssod.core.crypto.keyring import Keyring
from ssod.core.crypto.signature import hash_value, open_signature, seal_signature
from ssod.core.rights import (
    CAUSE_DESCRIPTIONS,
    HINT_REJECTED_ROWS,
    Cause,
    RowId,
    Signature,
    Verdict,
    judge_age,
    merge_withdrawals,
    row_right,
)
from ssod.db.signing.state import RightsState
from ssod.db.signing.tables import Columns, Envelopes, SignedTable
from ssod.errors import Rejected, RowNotTrusted, SsodError, UnknownKeyId

_SIGNER_INFO_KEY = "ssod signer"
_TRUSTED = Verdict()
_NO_VALUES: Envelopes = {}


class RowSigner:
    """Create it before the transaction reads. It judges by what the server knew at that moment. Otherwise, a change by another
    transaction would make a row that was read just before it look as if somebody had put it back.
    """

    def __init__(self, state: RightsState) -> None:
        self.state = state
        self._sequence = state.sequence
        self._withdrawals = state.withdrawals
        self._new_withdrawals: dict[str, int] = {}
        self._written: dict[RowId, Signature] = {}
        self._only_if_seen = False
        self._own_keyring: Keyring | None = None
        self.is_checked = state.is_checked

    def attach(self, connection: Connection) -> None:
        connection.info[_SIGNER_INFO_KEY] = self

    def use_keyring(self, keyring: Keyring | None) -> None:
        """Use a keyring that the server does not have yet."""
        self._own_keyring = keyring

    def skip_unseen(self) -> None:
        """Call this before work on many rows, so that they do not displace the rows that programs use from the server's memory."""
        self._only_if_seen = True

    @property
    def keyring(self) -> Keyring | None:
        return self._own_keyring or self.state.host.keyring

    def inspect(self, table: SignedTable, row: Columns, values: Envelopes = _NO_VALUES) -> Verdict:
        """Judge a row, even if the server does not check rights. This reports nothing."""
        keyring, row_id, sealed = self.keyring, table.row_id(row), row["signature"]
        if keyring is None or sealed is None:
            return Verdict("unchecked" if keyring is None else "unsigned")
        seen, content = self.state.seen(row_id), table.hash_content(row)
        try:
            signature = open_signature(keyring, row_id, sealed)
        except Rejected as error:
            may_be_real = isinstance(error, UnknownKeyId) and self._lacks_secret_of(keyring, [sealed])
            if not may_be_real or seen is None or seen.content != content or table.values is not None:
                return Verdict("unchecked" if may_be_real else "altered")
            # A server that has missed a rotation goes on using the rights that it has checked before.
            signature = Signature(seen.signed_at, content)
        if signature.content != content:
            return Verdict("altered")
        # Values may be missing, because removing a field deletes them without signing each row again.
        if not _hash_values(keyring, table, row_id, values) <= signature.values:
            return Verdict("unchecked" if self._lacks_secret_of(keyring, values.values()) else "altered")
        newest = seen.signed_at if seen is not None and seen.sequence <= self._sequence else 0
        return judge_age(signature, table.rights_of(row), self._withdrawals, newest)

    def _lacks_secret_of(self, keyring: Keyring, envelopes: Iterable[bytes]) -> bool:
        key_ids = {each[1:ENVELOPE_HEADER_BYTES] for each in envelopes}
        return any(map(self.state.host.may_lack_secret, key_ids - keyring.keys.keys()))

    def check(self, table: SignedTable, row: Columns, values: Envelopes = _NO_VALUES) -> Verdict:
        """Judge a row before it is used, and report it if it fails. If the server does not check rights, every row counts."""
        return self.report(table, row, self.inspect(table, row, values)) if self.is_checked else _TRUSTED

    def report(self, table: SignedTable, row: Columns, verdict: Verdict) -> Verdict:
        row_id = table.row_id(row)
        if verdict.cause is None or verdict.cause == "unchecked":
            self.state.clear_rejections([row_id])
        elif self.is_checked:
            self.state.reject(row_id, verdict.cause)
        if verdict.signature is not None:
            only_if_seen = self._only_if_seen and table.values is not None
            self.state.remember(row_id, verdict.signature, self._sequence, only_if_seen=only_if_seen)
        return verdict

    def is_rejected(self, table: SignedTable, row: Columns, values: Envelopes = _NO_VALUES) -> bool:
        """Like `check`, for a row that a caller wants to replace. Raises NoKeyring if this server cannot check it."""
        cause = self.check(table, row, values).cause
        if cause == "unchecked":
            raise self.state.missing_secret_error()
        return cause is not None

    def require(self, table: SignedTable, row: Columns, values: Envelopes = _NO_VALUES) -> None:
        """Raises an error unless the row counts: RowNotTrusted, NoKeyring, or the error of a value that cannot be decrypted."""
        cause, row_id = self.check(table, row, values).cause, table.row_id(row)
        if cause is None:
            return
        if (keyring := self.keyring) is not None and table.values is not None:
            for field, envelope in values.items():
                keyring.decrypt(table.values.place(row_id.key[0], row_id.key[1], field), envelope)
        raise self.refusal(row_id, cause)

    def refusal(self, row: RowId, cause: Cause) -> SsodError:
        if cause == "unchecked":
            return self.state.missing_secret_error()
        return RowNotTrusted(
            f"{row} is refused: {CAUSE_DESCRIPTIONS[cause]}", next_step=f"write it again, or delete it; {HINT_REJECTED_ROWS}"
        )

    def require_keyring(self) -> None:
        """Raises NoKeyring if the server checks rights, but cannot check or sign a row."""
        if self.is_checked and self.keyring is None:
            raise self.state.host.no_keyring_error()

    def sign(self, table: SignedTable, row: Columns, old: Columns | None = None, values: Envelopes = _NO_VALUES) -> dict[str, Any]:
        """Return the row with its signature, which is None without a keyring. Withdraws the rights that only `old` has."""
        row_id, rights, keyring = table.row_id(row), table.rights_of(row), self.keyring
        replaced_at = self._replace(table, old, rights) if old is not None else 0
        if keyring is None:
            return {**row, "signature": None}
        seen = self.state.seen(row_id)
        withdrawn_at = [each.get(right, 0) for each in (self.state.withdrawals, self._new_withdrawals) for right in rights]
        # The clocks of the servers may differ, but a signature must be newer than those that it replaces.
        signed_at = max(self._now(), 1 + max(replaced_at, seen.signed_at if seen else 0, *withdrawn_at))
        signature = Signature(signed_at, table.hash_content(row), _hash_values(keyring, table, row_id, values))
        self._written[row_id] = signature
        return {**row, "signature": seal_signature(keyring, row_id, signature, os.urandom)}

    def delete(self, table: SignedTable, old: Columns) -> None:
        """Call this for each row that the transaction deletes, so that nobody can put it back."""
        self._written[table.row_id(old)] = Signature(self._replace(table, old, None) + 1, b"")

    def _replace(self, table: SignedTable, old: Columns, kept: frozenset[str] | None) -> int:
        """Withdraw the rights of `old` that are not `kept`. None means that the row is deleted. Returns its time of signing."""
        verdict, row_id = self.inspect(table, old), table.row_id(old)
        if verdict.signature is not None and verdict.cause != "outdated":
            signed_at, rights = verdict.signature.signed_at, table.rights_of(old)
            lost = rights & {row_right(row_id)} if kept is None else rights - kept
        else:
            # Somebody may hide the real row now, to put it back later. So withdraw all earlier versions.
            seen = self.state.seen(row_id)
            signed_at = max(self._now(), seen.signed_at if seen else 0)
            has_been_signed = self.is_checked or old["signature"] is not None
            lost = frozenset({row_right(row_id)} if table.rights is not None and has_been_signed else ())
        self._new_withdrawals = merge_withdrawals(self._new_withdrawals, dict.fromkeys(lost, signed_at))
        return signed_at

    def _now(self) -> int:
        return int(self.state.host.utc_now().timestamp() * 1_000_000)

    def commit(self) -> None:
        """Call this after the transaction has succeeded."""
        if self._written:
            for row, signature in self._written.items():
                self.state.remember(row, signature, self.state.sequence, only_if_seen=self._only_if_seen)
            self.state.clear_rejections(self._written)
        if self._new_withdrawals:
            self.state.withdraw(self._new_withdrawals)


def signer_of(connection: Connection) -> RowSigner:
    signer: RowSigner = connection.info[_SIGNER_INFO_KEY]
    return signer


def _hash_values(keyring: Keyring, table: SignedTable, row: RowId, values: Envelopes) -> frozenset[bytes]:
    """A hash of a plaintext stays the same in a rotation. If a value cannot be decrypted, hash its ciphertext."""
    hashes = set()
    for field, envelope in values.items():
        assert table.values is not None  # noqa: S101  for the type checker: only such a table has values
        try:
            hashes.add(hash_value(field, keyring.decrypt(table.values.place(row.key[0], row.key[1], field), envelope)))
        except Rejected:
            hashes.add(hash_value(field, envelope))
    return frozenset(hashes)
