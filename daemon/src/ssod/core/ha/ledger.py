"""The ledger: everything that a server has seen and that a restore must not undo (docs/internals/adr/0015). It contains no secret.

A ledger only grows. So the ledgers of the database and of all servers can be merged in any order.
"""

import hashlib
from collections.abc import Iterable
from datetime import UTC, datetime
from functools import cached_property
from typing import Annotated, Final

import msgspec

from ssod.core.crypto import envelope
from ssod.core.crypto.envelope import CiphertextPlace
from ssod.core.crypto.keyring import Keyring, RandomBytesSource
from ssod.core.durations import format_precise_timestamp
from ssod.core.rights import Withdrawal, merge_withdrawals
from ssod.errors import Rejected

LEDGER_KIND_PRUNE: Final = "prune"
LEDGER_KIND_CANCEL_PRUNE: Final = "cancel prune"
LEDGER_KIND_CANCEL_REVOCATION: Final = "cancel revocation"
LEDGER_KIND_REMOVE_SERVER: Final = "remove server"

KeyId = Annotated[str, msgspec.Meta(pattern="^[0-9a-f]{32}$")]
AwareDatetime = Annotated[datetime, msgspec.Meta(tz=True)]


class LedgerBackup(msgspec.Struct, frozen=True, order=True):
    verified_at: AwareDatetime
    sha256: str
    place: str
    protection: str


class LedgerSecret(msgspec.Struct, frozen=True):
    """A master secret that is or was the current one, and its newest verified backup."""

    key_id: KeyId
    created_at: AwareDatetime
    retired_at: AwareDatetime | None = None
    backup: LedgerBackup | None = None


class LedgerRevocation(msgspec.Struct, frozen=True, order=True):
    name: str
    key: str
    serial: str
    expires_at: AwareDatetime
    revoked_at: AwareDatetime


class LedgerRecord(msgspec.Struct, frozen=True, order=True):
    """A decision that takes something away. `subject` is a key id, the key of a certificate, or a server's name.
    `at` is the time of the prune, revocation or enrolment, so a record does not apply to a later one.
    """

    kind: str
    subject: str
    at: str


class Ledger(msgspec.Struct, frozen=True, dict=True):
    """What a server has seen of one environment. `epoch` is the highest one, and `master` is the master of that epoch.

    The last four fields never pass through the database. `withdrawals` are the rights that were taken away (core/rights.py).
    `repairs` is the generation (core/decisions.py): it rises with each `keep` or `discard` after a restore. `discards` rises with
    the latter. It is not in the digest, which must agree with that of 0.5.0.
    """

    environment: str = ""
    epoch: int = 0
    master: str | None = None
    secrets: tuple[LedgerSecret, ...] = ()
    revocations: tuple[LedgerRevocation, ...] = ()
    records: tuple[LedgerRecord, ...] = ()
    withdrawals: dict[str, Withdrawal] = {}
    repairs: int = 0
    has_checked_rights: bool = False
    discards: int = 0

    @property
    def active_prunes(self) -> list[LedgerRecord]:
        """The prunes that nobody has cancelled."""
        cancelled = {(each.subject, each.at) for each in self.records if each.kind == LEDGER_KIND_CANCEL_PRUNE}
        return [each for each in self.records if each.kind == LEDGER_KIND_PRUNE and (each.subject, each.at) not in cancelled]

    @cached_property
    def pruned_key_ids(self) -> frozenset[bytes]:
        return frozenset(bytes.fromhex(each.subject) for each in self.active_prunes)

    @property
    def retired_key_ids(self) -> frozenset[bytes]:
        """The secrets that must never encrypt again."""
        replaced = [each.key_id for each in self.secrets if each.retired_at is not None]
        return frozenset(map(bytes.fromhex, replaced + [each.subject for each in self.records if each.kind == LEDGER_KIND_PRUNE]))

    @cached_property
    def digest(self) -> str:
        """Two servers with the same digest have nothing to tell each other."""
        secrets = [(each.key_id, each.retired_at is None, each.backup is None) for each in self.secrets]
        revocations = sorted({cancel_revocation_record(each) for each in self.revocations})
        content = (self.environment, self.epoch, secrets, revocations, self.records)
        rights = (self.withdrawals, self.repairs, self.has_checked_rights)
        return hashlib.sha256(msgspec.json.encode((content, rights), order="deterministic")).hexdigest()

    @property
    def active_revocations(self) -> list[LedgerRevocation]:
        """The revocations that nobody has cancelled. They do not expire, because a later certificate may have the same key."""
        records = set(self.records)
        return [each for each in self.revocations if cancel_revocation_record(each) not in records]

    @property
    def rotation_times(self) -> list[datetime | None]:
        return [time for each in self.secrets for time in (each.created_at, each.retired_at)]

    @property
    def backup_times(self) -> list[datetime]:
        return [each.backup.verified_at for each in self.secrets if each.backup is not None]

    def count_cancelled_revocations(self, key: str) -> int:
        return sum(each.kind == LEDGER_KIND_CANCEL_REVOCATION and each.subject == key for each in self.records)

    def has_removal_of(self, server: str) -> bool:
        """Whether a server with this name was ever removed."""
        return any(each.kind == LEDGER_KIND_REMOVE_SERVER and each.subject == server for each in self.records)

    def has_removed_server(self, server: str, enrolled_at: datetime | None) -> bool:
        return enrolled_at is not None and server_removal_record(server, enrolled_at) in self.records

    def newest_usable_secret(self, keyring: Keyring) -> LedgerSecret | None:
        """The newest secret in the keyring that has been the current one, and is not retired."""
        usable = keyring.keys.keys() - self.retired_key_ids
        candidates = [each for each in self.secrets if bytes.fromhex(each.key_id) in usable]
        return max(candidates, key=lambda each: (each.created_at, each.key_id), default=None)


def format_ledger_time(moment: datetime) -> str:
    return format_precise_timestamp(moment.astimezone(UTC))


def cancel_revocation_record(revocation: LedgerRevocation) -> LedgerRecord:
    return LedgerRecord(LEDGER_KIND_CANCEL_REVOCATION, revocation.key, format_ledger_time(revocation.revoked_at))


def server_removal_record(server: str, enrolled_at: datetime) -> LedgerRecord:
    return LedgerRecord(LEDGER_KIND_REMOVE_SERVER, server, format_ledger_time(enrolled_at))


def merge_ledgers(ours: Ledger, theirs: Ledger) -> Ledger:
    """Everything that is in one of two ledgers of the same environment."""
    secrets: dict[str, LedgerSecret] = {}
    for each in (*ours.secrets, *theirs.secrets):
        secrets[each.key_id] = _merge_ledger_secret(secrets.get(each.key_id, each), each)
    newer = theirs if theirs.epoch > ours.epoch else ours
    return Ledger(
        ours.environment,
        newer.epoch,
        newer.master,
        tuple(secrets[key_id] for key_id in sorted(secrets)),
        tuple(sorted({*ours.revocations, *theirs.revocations})),
        tuple(sorted({*ours.records, *theirs.records})),
        merge_withdrawals(ours.withdrawals, theirs.withdrawals),
        max(ours.repairs, theirs.repairs),
        ours.has_checked_rights or theirs.has_checked_rights,
        max(ours.discards, theirs.discards),
    )


def _merge_ledger_secret(one: LedgerSecret, other: LedgerSecret) -> LedgerSecret:
    return LedgerSecret(
        one.key_id,
        min(one.created_at, other.created_at),
        min((each.retired_at for each in (one, other) if each.retired_at is not None), default=None),
        max((each.backup for each in (one, other) if each.backup is not None), default=None),
    )


def _ledger_record_place(record: LedgerRecord) -> CiphertextPlace:
    return CiphertextPlace("", f"record {record.kind}", record.subject, record.at)


def sign_ledger_records(
    records: Iterable[LedgerRecord], keyring: Keyring | None, random: RandomBytesSource
) -> dict[LedgerRecord, bytes]:
    """Authenticate records with the current secret. The tag is the envelope of an empty text, with the record as its place.

    A server without its own keyring cannot sign. The other servers then learn of the records from its ledger.
    """
    if keyring is None or keyring.decrypt_only:
        return {}
    return {record: keyring.encrypt(_ledger_record_place(record), b"", random) for record in records}


def is_authentic_ledger_record(record: LedgerRecord, tag: bytes, keyring: Keyring, retired: frozenset[bytes]) -> bool:
    """Whether a server with the keyring has written this record. A retired secret proves nothing: a removed server has it too."""
    try:
        return envelope.read_envelope_key_id(tag) not in retired and keyring.decrypt(_ledger_record_place(record), tag) == b""
    except Rejected:
        return False
