"""Decides what a rollback means for one server. A rollback puts the database or a disk back to an earlier moment."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from datetime import datetime, timedelta
from typing import NamedTuple

from ssod.core.crypto.keyring import Keyring
from ssod.core.ha.ledger import CANCEL_PRUNE, CANCEL_REVOCATION, PRUNE, REMOVE_SERVER, Ledger, LedgerBackup, LedgerSecret
from ssod.errors import DatabaseRolledBack, NoKeyring, Unavailable

REPAIR = "run `ssoctl database repair` on the master, or promote_master.yml -e sso_new_master=HOST"
ENROL_AGAIN = "the database has lost this server too: run `ssoctl servers enrol` for it, and then `ssoctl database repair`"
FIND_SECRET = "start a server that has the secret, or restore a backup that has it (docs/runbooks/rolled-back.md)"  # noqa: S105  advice

# The database deletes the revocation of an expired certificate. Its clock may be ahead of this host's by this much.
CLOCK_SLACK = timedelta(hours=1)
# A sentence names at most this many losses.
MOST_NAMED = 5

_RECORDS = {
    PRUNE: "the prune of secret {}",
    CANCEL_PRUNE: "the restore of the pruned secret {}",
    REMOVE_SERVER: "the removal of server {}",
    CANCEL_REVOCATION: "the cancelled revocation of key {}",
}


class Loss(NamedTuple):
    """Something that the database has lost. `needs` is the secret without which it cannot be repaired, if there is one."""

    text: str
    needs: bytes | None = None


class Rollback(NamedTuple):
    """The result of comparing the database with the ledger.

    `undoes_rotation`: the database names a retired secret as the current one. `retired` are the secrets that must not encrypt, and
    `needed` those that every keyring must have. `has_lost_this_server`: it was enrolled later, so no other server listens to it.
    `has_unchecked_records`: the database has records that this server cannot authenticate.
    """

    losses: tuple[Loss, ...] = ()
    undoes_rotation: bool = False
    retired: frozenset[bytes] = frozenset()
    needed: frozenset[bytes] = frozenset()
    has_lost_this_server: bool = False
    has_unchecked_records: bool = False

    @property
    def lost(self) -> list[str]:
        return [each.text for each in self.losses]

    def repairable(self, keyring: Keyring | None) -> list[str]:
        """What a master with this keyring can write back."""
        return [each.text for each in self.losses if each.needs is None or (keyring is not None and each.needs in keyring.keys)]

    def missing(self, keyring: Keyring | None) -> list[str]:
        """The key ids of the secrets that this keyring lacks."""
        return sorted(key.hex() for key in self.needed - keyring.keys.keys()) if keyring is not None else []

    def sentence(self, keyring: Keyring | None) -> str | None:
        parts = [f"{self._lost_text()}: {self.next_step(keyring)}"] if self.losses else []
        if missing := self.missing(keyring):
            parts.append(f"this server lacks the master secret {', '.join(missing)}: {FIND_SECRET}")
        return "; ".join(parts) or None

    def next_step(self, keyring: Keyring | None) -> str:
        if self.has_lost_this_server:
            return ENROL_AGAIN
        return REPAIR if self.repairable(keyring) or keyring is None else FIND_SECRET

    def _lost_text(self) -> str:
        more = f", and {len(self.lost) - MOST_NAMED} more" if len(self.lost) > MOST_NAMED else ""
        return f"the SSO database was rolled back, and has lost {', '.join(self.lost[:MOST_NAMED])}{more}"

    def encrypt_refusal(self, keyring: Keyring) -> Unavailable | None:
        """Why a server with this keyring must not encrypt, or None."""
        if self.undoes_rotation:
            return DatabaseRolledBack(self._lost_text(), next_step=self.next_step(keyring))
        return _retired(keyring) if keyring.current.id in self.retired else None

    def refuse_retired(self, keyring: Keyring) -> None:
        if keyring.current.id in self.retired:
            raise _retired(keyring)

    def require_repair(self, keyring: Keyring | None) -> None:
        """Raises DatabaseRolledBack if a repair can bring back a rotation. If the newest secret is lost, only another rotation
        helps, so nothing may prevent it.
        """
        if self.undoes_rotation and keyring is not None and keyring.current.id not in self.retired:
            raise DatabaseRolledBack(self._lost_text(), next_step=REPAIR)


def _retired(keyring: Keyring) -> NoKeyring:
    return NoKeyring(
        f"this server lacks the current master secret, and its secret {keyring.current.id.hex()} is retired", next_step=FIND_SECRET
    )


def compare(seen: Ledger, stored: Ledger, current: bytes | None, now: datetime) -> tuple[tuple[Loss, ...], bool]:
    """What the database has lost, and whether a rotation is among it. `stored` is what the database has, and `current` is its
    current secret. `seen` must be from before that read: a server may learn of a change from others in the meantime.
    """
    undoes_rotation = current in seen.retired if current is not None else bool(seen.secrets)
    return tuple(dict.fromkeys(_losses(seen, stored, now, undoes_rotation=undoes_rotation))), undoes_rotation


def _losses(seen: Ledger, stored: Ledger, now: datetime, *, undoes_rotation: bool) -> Iterator[Loss]:
    if stored.epoch < seen.epoch:
        yield Loss(f"the change of master in epoch {seen.epoch}")
    listed = {each.key_id for each in stored.secrets}
    once_pruned = {each.subject for each in seen.records if each.kind == PRUNE}
    undone = [
        each.key_id
        for each in sorted(seen.secrets, key=lambda each: each.created_at)
        if each.key_id not in once_pruned and (each.key_id not in listed or (undoes_rotation and each.retired_at is None))
    ]
    yield from (Loss(f"the rotation to secret {key_id}", bytes.fromhex(key_id)) for key_id in undone)
    if undoes_rotation and not undone:  # two histories have each retired the other's secret, so only a rotation helps
        yield Loss("the retirement of its current secret", b"")
    still_revoked = {each.key for each in stored.revocations}
    yield from (Loss(f"the revocation of {each.name}") for each in seen.revoked(now + CLOCK_SLACK) if each.key not in still_revoked)
    for each in sorted(set(seen.records) - set(stored.records)):
        yield Loss(_RECORDS.get(each.kind, "a record about {}").format(each.subject))


def ledger_of_keyring(keyring: Keyring, backup: LedgerBackup | None, current: bytes | None, known: Collection[bytes]) -> Ledger:
    """The rotation that a keyring from a backup or a disk shows, if it is newer than the database. `current` is the database's
    current secret, and `known` are those that it lists or has pruned.
    """
    new, old = keyring.current, keyring.keys.get(current or b"")
    if old is None or new.id in known or not keyring.backed_up or new.created_at < old.created_at:
        return Ledger(keyring.environment)
    rotated_at = datetime.fromisoformat(new.created_at)
    retired = LedgerSecret(old.id.hex(), datetime.fromisoformat(old.created_at), rotated_at)
    return Ledger(keyring.environment, secrets=(retired, LedgerSecret(new.id.hex(), rotated_at, None, backup)))


def needed_secrets(ledger: Ledger, listed: Collection[bytes]) -> frozenset[bytes]:
    """The secrets that every keyring must have. `listed` are those in the database."""
    return frozenset(bytes.fromhex(each.key_id) for each in ledger.secrets) - ledger.pruned | frozenset(listed)


def without_pruned(keyring: Keyring, ledger: Ledger, listed: Collection[bytes]) -> Keyring:
    """Drop the pruned secrets. Nothing else may drop a secret.

    `listed` are the secrets in the database. They stay even after a prune, because a restored database may have values under them.
    """
    return keyring.without(ledger.pruned.difference(listed))


def with_newest_current(keyring: Keyring, ledger: Ledger) -> Keyring:
    """If the current secret is retired, replace it by the newest one that the keyring has."""
    if keyring.current.id in ledger.retired and (newest := ledger.newest_secret(keyring)) is not None:
        return keyring.with_current(bytes.fromhex(newest.key_id)).with_backup(newest.backup is not None)
    return keyring
