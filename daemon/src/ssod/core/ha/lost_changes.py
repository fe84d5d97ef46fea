"""Finds the changes that the database or a disk has lost by going back in time, and decides what that means for one server."""

from collections.abc import Collection, Iterator
from datetime import datetime, timedelta
from typing import NamedTuple

from ssod.core.crypto.keyring import Keyring
from ssod.core.ha.ledger import (
    LEDGER_KIND_CANCEL_PRUNE,
    LEDGER_KIND_CANCEL_REVOCATION,
    LEDGER_KIND_PRUNE,
    LEDGER_KIND_REMOVE_SERVER,
    Ledger,
    LedgerBackup,
    LedgerRevocation,
    LedgerSecret,
)
from ssod.errors import DatabaseRolledBack, NoKeyring, Unavailable

HINT_REPAIR_DATABASE = "run `ssoctl database repair` on the master, or promote_master.yml -e sso_new_master=HOST"
HINT_ENROL_AGAIN = "the database has lost this server too: run `ssoctl servers enrol` for it, and then `ssoctl database repair`"
HINT_FIND_MISSING_SECRET = "start a server that has the secret, or restore a backup that has it (docs/runbooks/rolled-back.md)"  # noqa: S105  advice

# Earlier versions delete the row of an expired certificate, which is no rollback. The database's clock may be ahead by this much.
MAX_DATABASE_CLOCK_LEAD = timedelta(hours=1)
# A sentence names at most this many losses. `ssoctl status` has a line for each.
MAX_LISTED_LOSSES = 2

_LOST_ROTATION = "the SSO database was rolled back, and has lost a rotation"
_LEDGER_RECORD_DESCRIPTIONS = {
    LEDGER_KIND_PRUNE: "the prune of secret {}",
    LEDGER_KIND_CANCEL_PRUNE: "the restore of the pruned secret {}",
    LEDGER_KIND_REMOVE_SERVER: "the removal of server {}",
    LEDGER_KIND_CANCEL_REVOCATION: "the cancelled revocation of key {}",
}


class LostChange(NamedTuple):
    """Something that the database has lost. `required_key_id` is the secret without which it cannot be repaired, if there
    is one.
    """

    text: str
    required_key_id: bytes | None = None


class LostChanges(NamedTuple):
    """The result of comparing the database with the ledger.

    `undoes_rotation`: the database names a retired secret as the current one. `retired` are the secrets that must not encrypt, and
    `needed` those that every keyring must have. `has_lost_this_server`: it was enrolled later, so no other server listens to it.
    `has_unchecked_records`: the database has records that this server cannot authenticate.
    `lost_revocations` include those of expired certificates, which are not among the `losses`, and which a repair writes back too.
    """

    losses: tuple[LostChange, ...] = ()
    undoes_rotation: bool = False
    retired: frozenset[bytes] = frozenset()
    needed: frozenset[bytes] = frozenset()
    has_lost_this_server: bool = False
    has_unchecked_records: bool = False
    lost_revocations: tuple[LostChange, ...] = ()

    @property
    def loss_descriptions(self) -> list[str]:
        return [each.text for each in self.losses]

    def repairable_losses(self, keyring: Keyring | None) -> list[str]:
        """What a master with this keyring can write back."""
        held = keyring.keys if keyring is not None else {}
        losses = dict.fromkeys((*self.losses, *self.lost_revocations))
        return [each.text for each in losses if each.required_key_id is None or each.required_key_id in held]

    def missing_key_ids(self, keyring: Keyring | None) -> list[str]:
        """The key ids of the secrets that this keyring lacks."""
        return sorted(key.hex() for key in self.needed - keyring.keys.keys()) if keyring is not None else []

    def describe(self, keyring: Keyring | None) -> str | None:
        parts = [f"{self._describe_losses()}: {self.repair_hint(keyring)}"] if self.losses else []
        if missing := self.missing_key_ids(keyring):
            parts.append(f"this server lacks the master secret {', '.join(missing)}: {HINT_FIND_MISSING_SECRET}")
        return "; ".join(parts) or None

    def repair_hint(self, keyring: Keyring | None) -> str:
        if self.has_lost_this_server:
            return HINT_ENROL_AGAIN
        return HINT_REPAIR_DATABASE if self.repairable_losses(keyring) or keyring is None else HINT_FIND_MISSING_SECRET

    def _describe_losses(self) -> str:
        listed, rest = self.loss_descriptions[:MAX_LISTED_LOSSES], len(self.losses) - MAX_LISTED_LOSSES
        more = f", and {rest} more" if rest > 0 else ""
        return f"the SSO database was rolled back, and has lost {', '.join(listed)}{more}"

    def encrypt_refusal(self, keyring: Keyring) -> Unavailable | None:
        """Why a server with this keyring must not encrypt, or None."""
        if self.undoes_rotation:
            return DatabaseRolledBack(_LOST_ROTATION, next_step=self.repair_hint(keyring))
        return _retired_secret_error(keyring) if keyring.current.id in self.retired else None

    def raise_if_secret_retired(self, keyring: Keyring) -> None:
        if keyring.current.id in self.retired:
            raise _retired_secret_error(keyring)

    def raise_if_repair_needed(self, keyring: Keyring | None) -> None:
        """Raises DatabaseRolledBack if a repair can bring back a rotation. If the newest secret is lost, only another rotation
        helps, so nothing may prevent it.
        """
        if self.undoes_rotation and keyring is not None and keyring.current.id not in self.retired:
            raise DatabaseRolledBack(_LOST_ROTATION, next_step=HINT_REPAIR_DATABASE)


def _retired_secret_error(keyring: Keyring) -> NoKeyring:
    return NoKeyring(
        f"this server lacks the current master secret, and its secret {keyring.current.id.hex()} is retired",
        next_step=HINT_FIND_MISSING_SECRET,
    )


def find_lost_changes(local: Ledger, stored: Ledger, current: bytes | None, now: datetime) -> tuple[tuple[LostChange, ...], bool]:
    """What the database has lost, and whether a rotation is among it. `stored` is what the database has, and `current` is its
    current secret. `local` must be from before that read: a server may learn of a change from others in the meantime.
    """
    undoes_rotation = current in local.retired_key_ids if current is not None else bool(local.secrets)
    return tuple(dict.fromkeys(_iter_lost_changes(local, stored, now, undoes_rotation=undoes_rotation))), undoes_rotation


def _iter_lost_changes(local: Ledger, stored: Ledger, now: datetime, *, undoes_rotation: bool) -> Iterator[LostChange]:
    if stored.epoch < local.epoch:
        yield LostChange(f"the change of master in epoch {local.epoch}")
    listed = {each.key_id for each in stored.secrets}
    once_pruned = {each.subject for each in local.records if each.kind == LEDGER_KIND_PRUNE}
    undone = [
        each.key_id
        for each in sorted(local.secrets, key=lambda each: each.created_at)
        if each.key_id not in once_pruned and (each.key_id not in listed or (undoes_rotation and each.retired_at is None))
    ]
    yield from (LostChange(f"the rotation to secret {key_id}", bytes.fromhex(key_id)) for key_id in undone)
    if undoes_rotation and not undone:  # two histories have each retired the other's secret, so only a rotation helps
        yield LostChange("the retirement of its current secret", b"")
    revoked = [each for each in local.active_revocations if each.expires_at > now + MAX_DATABASE_CLOCK_LEAD]
    yield from find_lost_revocations(revoked, stored)
    for each in sorted(set(local.records) - set(stored.records)):
        yield LostChange(_LEDGER_RECORD_DESCRIPTIONS.get(each.kind, "a record about {}").format(each.subject))


def find_lost_revocations(revocations: Collection[LedgerRevocation], stored: Ledger) -> tuple[LostChange, ...]:
    still_revoked = {each.key for each in stored.revocations}
    return tuple(LostChange(f"the revocation of {each.name}") for each in revocations if each.key not in still_revoked)


def ledger_from_keyring(keyring: Keyring, backup: LedgerBackup | None, current: bytes | None, known: Collection[bytes]) -> Ledger:
    """The rotation that a keyring from a backup or a disk shows, if it is newer than the database. `current` is the database's
    current secret, and `known` are those that it lists or has pruned.
    """
    new, old = keyring.current, keyring.keys.get(current or b"")
    if old is None or new.id in known or not keyring.backed_up or new.created_at < old.created_at:
        return Ledger(keyring.environment)
    rotated_at = datetime.fromisoformat(new.created_at)
    retired = LedgerSecret(old.id.hex(), datetime.fromisoformat(old.created_at), rotated_at)
    return Ledger(keyring.environment, secrets=(retired, LedgerSecret(new.id.hex(), rotated_at, None, backup)))


def required_key_ids(ledger: Ledger, listed: Collection[bytes]) -> frozenset[bytes]:
    """The secrets that every keyring must have. `listed` are those in the database."""
    return frozenset(bytes.fromhex(each.key_id) for each in ledger.secrets) - ledger.pruned_key_ids | frozenset(listed)


def without_pruned_secrets(keyring: Keyring, ledger: Ledger, listed: Collection[bytes]) -> Keyring:
    """Drop the pruned secrets. Nothing else may drop a secret.

    `listed` are the secrets in the database. They stay even after a prune, because a restored database may have values under them.
    """
    return keyring.without_secrets(ledger.pruned_key_ids.difference(listed))


def replace_retired_current_secret(keyring: Keyring, ledger: Ledger) -> Keyring:
    """If the current secret is retired, replace it by the newest one that the keyring has."""
    if keyring.current.id in ledger.retired_key_ids and (newest := ledger.newest_usable_secret(keyring)) is not None:
        return keyring.with_current_secret(bytes.fromhex(newest.key_id)).with_backed_up_flag(newest.backup is not None)
    return keyring
