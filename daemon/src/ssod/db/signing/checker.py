"""Judges whether a stored row counts: whether a server has signed it, and whether somebody has put an older one back."""

from collections.abc import Iterable
from types import MappingProxyType

from ssod.core.crypto.envelope import cut_key_id, is_envelope
from ssod.core.crypto.keyring import Keyring
from ssod.core.crypto.signature import hash_value, open_signature
from ssod.core.rights import (
    PUT_BACK_CAUSES,
    Cause,
    RowId,
    Signature,
    Verdict,
    judge_age,
    rejected_row_error,
)
from ssod.db.signing.state import RightsState
from ssod.db.signing.tables import Columns, Envelopes, Plaintexts, SignedTable
from ssod.errors import Rejected, SsodError

NO_VALUES: Envelopes = MappingProxyType({})
NO_PLAINTEXTS: Plaintexts = MappingProxyType({})


class RowChecker:
    """Create it before the transaction reads. It judges by what the server knew at that moment. Otherwise, a change by another
    transaction would make a row that was read just before it look as if somebody had put it back.
    """

    def __init__(self, state: RightsState) -> None:
        self.state = state
        self.decisions = state.decisions
        # During a repair, older rows count despite newer ones.
        self.is_copying = False
        self._sequence = state.sequence
        self._withdrawals = state.withdrawals_by_environment
        self._only_if_seen = False
        self._own_keyring: Keyring | None = None

    def use_keyring(self, keyring: Keyring | None) -> None:
        """Use a keyring that the server does not have yet."""
        self._own_keyring = keyring

    def skip_unseen(self) -> None:
        """Call this before work on many rows, so that they do not displace the rows that programs use from the server's memory."""
        self._only_if_seen = True

    @property
    def keyring(self) -> Keyring | None:
        return self._own_keyring or self.state.host.keyring

    def decrypt_values(self, table: SignedTable, row: Columns, values: Envelopes, known: Plaintexts = NO_PLAINTEXTS) -> Plaintexts:
        """Leaves out values that cannot be decrypted. Pass the result to the other methods, so that they need not decrypt again."""
        keyring, row_id, plaintexts = self.keyring, table.row_id(row), {}
        for each in values.items():
            plaintext = known[each] if each in known else _decrypt_value(keyring, table, row_id, *each)
            if plaintext is not None:
                plaintexts[each] = plaintext
        return plaintexts

    def inspect(
        self, table: SignedTable, row: Columns, values: Envelopes = NO_VALUES, known: Plaintexts = NO_PLAINTEXTS
    ) -> Verdict:
        """Judge a row, and report nothing."""
        keyring, row_id, sealed = self.keyring, table.row_id(row), row["signature"]
        if keyring is None or sealed is None:
            return Verdict("unchecked" if keyring is None else "unsigned")
        seen, content = self.state.seen(row_id), table.hash_content(row)
        signature = self._open(keyring, row_id, sealed)
        if signature is None:
            may_be_real = self.lacks_secret_of([sealed])
            is_known = seen is not None and bool(content) and seen.content == content and table.values is None
            if seen is None or not is_known or not (may_be_real or self._is_pruned(sealed)):
                return Verdict("unchecked" if may_be_real else "altered")
            # After a missed rotation, or with a database from before a prune, go on using the rights that were checked before.
            signature = Signature(seen.signed_at, content)
        if signature.content != content:
            return Verdict("altered")
        # Values may be missing, because release 0.5.0 removed a field without signing each row again. The copy knows their number.
        if not hash_values(keyring, table, row_id, values, known) <= signature.values:
            return Verdict("unchecked" if self.lacks_secret_of(values.values()) else "altered")
        newest = seen.signed_at if seen is not None and seen.sequence <= self._sequence else 0
        withdrawals = self._withdrawals.get(keyring.environment, {})
        return judge_age(signature, table.rights_of(row), withdrawals, 0 if self.is_copying else newest)

    def read_stamp(self, table: SignedTable, row: Columns | None) -> int:
        """The time of a row's signature, or 0. This does not check that the signature fits the row."""
        if row is None or self.keyring is None or row["signature"] is None:
            return 0
        signature = self._open(self.keyring, table.row_id(row), row["signature"])
        return signature.signed_at if signature is not None else 0

    def omit_removed_fields(self, table: SignedTable, row: Columns, values: Envelopes) -> dict[str, bytes]:
        """The values of a checked row that count. A restore can bring back the value of a field that was removed since. Whoever may
        read a later field with that name must not get it.
        """
        application = row["application"]
        if not any(self.decisions.find_removal(application, each) for each in values):
            return dict(values)
        removed = self.decisions.find_removed_fields(application, values, self.read_stamp(table, row))
        return {field: each for field, each in values.items() if field not in removed}

    def _open(self, keyring: Keyring, row: RowId, sealed: bytes) -> Signature | None:
        try:
            return None if self._is_pruned(sealed) else open_signature(keyring, row, sealed)
        except Rejected:
            return None

    def _is_pruned(self, sealed: bytes | None) -> bool:
        return sealed is not None and cut_key_id(sealed) in self.state.host.pruned_key_ids

    def lacks_secret_of(self, envelopes: Iterable[bytes]) -> bool:
        key_ids = {cut_key_id(each) for each in envelopes if is_envelope(each)}
        return any(map(self.state.host.may_lack_secret, key_ids - self.state.signing_key_ids()))

    def check(self, table: SignedTable, row: Columns, values: Envelopes = NO_VALUES, known: Plaintexts = NO_PLAINTEXTS) -> Verdict:
        """Judge a row before it is used, and report it if it fails."""
        return self.report(table, row, self.inspect(table, row, values, known))

    def report(self, table: SignedTable, row: Columns, verdict: Verdict) -> Verdict:
        row_id = table.row_id(row)
        is_explained = verdict.cause in PUT_BACK_CAUSES and self.state.has_gone_back
        if verdict.cause is None or is_explained or (verdict.cause == "unchecked" and not self._is_pruned(row["signature"])):
            self.state.clear_rejections([row_id])
        else:
            self.state.reject(row_id, verdict.cause)
        if verdict.signature is not None:
            only_if_seen = self._only_if_seen and table.values is not None
            self.state.remember(row_id, verdict.signature, self._sequence, only_if_seen=only_if_seen)
        return verdict

    def check_to_replace(
        self, table: SignedTable, row: Columns, values: Envelopes, known: Plaintexts = NO_PLAINTEXTS
    ) -> Cause | None:
        """Why a row that a caller wants to replace does not count, or None. Raises NoKeyring if this server cannot check it."""
        cause = self.check(table, row, values, known).cause
        if cause == "unchecked":
            raise self.state.missing_secret_error()
        return cause

    def require(
        self, table: SignedTable, row: Columns, values: Envelopes = NO_VALUES, known: Plaintexts = NO_PLAINTEXTS
    ) -> Signature:
        """Raises an error unless the row counts: RowNotTrusted, NoKeyring, or the error of a value that cannot be decrypted."""
        (cause, signature, _unused), row_id = self.check(table, row, values, known), table.row_id(row)
        if cause is None:
            assert signature is not None  # noqa: S101  only a signed row counts
            return signature
        if (keyring := self.keyring) is not None and table.values is not None:
            for field, envelope in values.items():
                keyring.decrypt(table.values.place(row_id.key[0], row_id.key[1], field), envelope)
        raise self.refusal(row_id, cause)

    def refusal(self, row: RowId, cause: Cause) -> SsodError:
        return self.state.missing_secret_error() if cause == "unchecked" else rejected_row_error(row, cause)


def _decrypt_value(keyring: Keyring | None, table: SignedTable, row: RowId, field: str, envelope: bytes) -> bytes | None:
    if keyring is None or table.values is None:
        return None
    try:
        return keyring.decrypt(table.values.place(row.key[0], row.key[1], field), envelope)
    except Rejected:
        return None


def hash_values(
    keyring: Keyring, table: SignedTable, row: RowId, values: Envelopes, known: Plaintexts = NO_PLAINTEXTS
) -> frozenset[bytes]:
    """A hash of a plaintext stays the same in a rotation. If a value cannot be decrypted, hash its ciphertext, under a name that
    no field has. Otherwise, somebody could store a guess as the ciphertext, and see whether the row is rejected.
    """
    hashes = []
    for each in values.items():
        plaintext = known[each] if known and each in known else _decrypt_value(keyring, table, row, *each)
        hashes.append(hash_value(f"\0{each[0]}", each[1]) if plaintext is None else hash_value(each[0], plaintext))
    return frozenset(hashes)
