"""Runs the state machine of this server, and decides whether it may encrypt, decrypt or act as the master now."""

import asyncio
from collections.abc import Callable
from contextlib import suppress
from datetime import datetime

from ssod.common.ports import AuditLogStatus, Clock
from ssod.core.crypto.keyring import Keyring
from ssod.core.ha.events import (
    AnnounceMastership,
    DatabaseLost,
    LogMessage,
    MandateWithdrawn,
    RecordStepDown,
    ResumeMastership,
    StateMachineEvent,
    WakeKeyringWaiters,
)
from ssod.core.ha.health_messages import revoked_by_database_message
from ssod.core.ha.ledger import Ledger
from ssod.core.ha.state import Attachment, Mastership, ServerHaState, explain_unconfirmed, is_attached_to_master, mastership_at
from ssod.core.ha.transitions import step_state_machine
from ssod.db.signing.state import RightsState
from ssod.errors import DatabaseUnavailable, MastershipUnconfirmed, NotMaster, Unavailable
from ssod.node.clock_guard import ClockGuard
from ssod.node.health import Health
from ssod.node.keyring_holder import KeyringHolder
from ssod.node.settings import NodeSettings
from ssod.node.status import CertificateStatus, KeyRefusal, MasterLeaseStatus, MemoryStatus, SealedFileStatus, TakeoverStatus
from ssod.node.view import DatabaseView


class Node:
    """This server. Only `apply_event` changes `state`, and each part changes only through its own methods. Reading a property
    changes nothing. Use it only from the event loop's thread, except for what `SigningHost` lists.
    """

    def __init__(
        self,
        state: ServerHaState,
        settings: NodeSettings,
        clock: Clock,
        log: Callable[[LogMessage], None],
        audit: AuditLogStatus,
        is_policy_loaded: Callable[[], bool],
    ) -> None:
        """`is_policy_loaded`: whether this server has read who may use the applications."""
        self.state = state
        self.settings = settings
        self.clock = clock
        self.clock_guard = ClockGuard(clock)
        self.keyring_holder = KeyringHolder(clock, self._on_keyring_change)
        self.rights = RightsState(self)
        self.view = DatabaseView(self.rights, self.wake_waiters)  # a removed server may be waiting for a keyring
        self.seal = SealedFileStatus()
        self.memory = MemoryStatus()
        self.certificate = CertificateStatus()
        self.lease = MasterLeaseStatus()
        self.takeover = TakeoverStatus()
        # The last report of this server could not be written. A read that succeeds ends `state.database_error`, but not this.
        self.cannot_write = False
        self.health = Health(self, audit, is_policy_loaded)
        self.is_stopping = False
        self._log = log
        self._changed = asyncio.Event()

    def configure(self, settings: NodeSettings) -> None:
        self.settings = settings

    def mark_stopping(self) -> None:
        """Answer all waiting requests, and let no request wait from now on."""
        self.is_stopping = True
        self.wake_waiters()

    def apply_event(self, event: StateMachineEvent) -> ResumeMastership | AnnounceMastership | None:
        """Apply one event to the state, and carry out its effects. If one effect needs I/O, return it to the caller."""
        before = self.state.attachment
        self.state, effects = step_state_machine(self.state, event)
        if self.state.attachment is Attachment.ATTACHED and before is not Attachment.ATTACHED:
            self.certificate.set_refusal(None)
            self.wake_waiters()  # requests to encrypt that wait for the master can continue now
        io_effect: ResumeMastership | AnnounceMastership | None = None
        for effect in effects:
            match effect:
                case LogMessage():
                    self._log(effect)
                case WakeKeyringWaiters():
                    self.wake_waiters()
                case RecordStepDown():
                    self.lease.queue_step_down(effect.epoch, self.lease.confirmed_at)
                case ResumeMastership() | AnnounceMastership():
                    io_effect = effect
        return io_effect

    def record_write(self, *, has_failed: bool) -> None:
        self.cannot_write = has_failed

    def record_database_error(self, error: DatabaseUnavailable) -> None:
        self.apply_event(DatabaseLost(error.detail, self.clock.now(), error.next_step))
        if revoked_by_database_message(self.state):
            self.record_refusal("the SSO database")

    def record_refusal(self, by: str) -> None:
        """The server `by`, or the database, has refused this server's certificate as revoked. Only the master cannot have missed
        that the revocation was cancelled.
        """
        key = self.certificate.key
        cancellations = self.ledger.count_cancelled_revocations(key)
        if not self.is_attached and (by == self.state.master or not cancellations):
            self.certificate.set_refusal(KeyRefusal(by, key, cancellations))

    def require_not_removed(self) -> None:
        if (error := self.health.removal_error()) is not None:
            raise error

    def step_down_if_unmandated(self) -> bool:
        """If this server acts as the master and its mandate is gone, step down at once. Returns whether it did."""
        if self.state.mastership is Mastership.PASSIVE or self.settings.mandate.is_granted():
            return False
        self.apply_event(MandateWithdrawn(self.clock.now()))
        return True

    def recheck_mastership(self) -> Mastership:
        """Like `mastership`, for a caller that acts on the answer: if the mandate is gone, this server steps down first."""
        self.step_down_if_unmandated()
        return mastership_at(self.state, self.clock.monotonic())

    def _on_keyring_change(self) -> None:
        self.wake_waiters()
        self.rights.note_secrets_changed()

    def wake_waiters(self) -> None:
        self._changed.set()
        self._changed = asyncio.Event()

    async def wait_for_change(self, seconds: float) -> None:
        """Return after a change of the keyring or of the mastership, or after `seconds`."""
        with suppress(TimeoutError):
            async with asyncio.timeout(seconds):
                await self._changed.wait()

    def keyring_for_encryption(self) -> Keyring:
        """Return the keyring if this server may encrypt now. Otherwise, raise an error that says why not."""
        self.step_down_if_unmandated()
        keyring = self.keyring_holder.keyring
        if keyring is None or self.certificate.removal_message is not None:
            raise self.health.removal_error() or self.health.no_keyring_error()
        is_usable = keyring.backed_up and not keyring.decrypt_only and self.view.lost_changes.encrypt_refusal(keyring) is None
        if is_usable and self.keyring_holder.expiry is None and is_attached_to_master(self.state, self.clock.monotonic()):
            return keyring
        if (refusal := self.health.encrypt_refusal()) is not None:
            raise refusal
        return keyring

    def keyring_for_decryption(self) -> Keyring:
        """Every value passes this. The master lets no removed server attach, so the usual request needs no further check."""
        if self.state.attachment is not Attachment.ATTACHED or self.certificate.removal_message or self.state.database_error:
            self.require_not_removed()
        keyring = self.keyring_holder.keyring
        if keyring is None:
            raise self.health.no_keyring_error()
        return keyring

    def utc_now(self) -> datetime:
        return self.clock.now().utc

    def no_keyring_error(self) -> Unavailable:
        return self.health.no_keyring_error()

    def may_lack_secret(self, key_id: bytes) -> bool:
        """Another server may have missed a rotation. Only the master knows every secret that exists."""
        may_be_newer = self.state.mastership is Mastership.PASSIVE and key_id not in self.pruned_key_ids
        return may_be_newer or key_id in self.view.lost_changes.needed

    def require_master(self) -> None:
        mastership, state = self.recheck_mastership(), self.state
        if mastership is Mastership.ACTIVE:
            return
        if mastership is Mastership.UNCONFIRMED:
            raise MastershipUnconfirmed(
                f"{state.server} is the master and cannot confirm it: {explain_unconfirmed(state)}",
                next_step=self.health.detached_hint,
            )
        if state.master == state.server:
            raise NotMaster(
                f"the database names {state.server} as master, and it does not act as one: {state.reason}",
                next_step="see `ssoctl status` there",
            )
        raise NotMaster(
            f"{state.server} is not the active master; that is {state.master or 'none'}",
            next_step=f"do it on {state.master}" if state.master else self.health.detached_hint,
        )

    @property
    def is_expiry_paused(self) -> bool:
        return self.clock_guard.is_expiry_paused

    @property
    def earliest_database_time(self) -> float:
        return self.clock_guard.earliest_database_time()

    @property
    def has_mandate(self) -> bool:
        return self.settings.mandate.is_granted()

    @property
    def mastership(self) -> Mastership:
        """The mastership now. Without its mandate a master is passive, even before `step_down_if_unmandated` has run."""
        if self.state.mastership is Mastership.PASSIVE or not self.has_mandate:
            return Mastership.PASSIVE
        return mastership_at(self.state, self.clock.monotonic())

    @property
    def is_attached(self) -> bool:
        return is_attached_to_master(self.state, self.clock.monotonic())

    @property
    def attachment(self) -> Attachment:
        """Whether this server is attached. If the master has been silent for too long, it counts as detached."""
        has_lapsed = self.state.attachment is Attachment.ATTACHED and not self.is_attached
        return Attachment.DETACHED if has_lapsed else self.state.attachment

    @property
    def keyring(self) -> Keyring | None:
        return self.keyring_holder.keyring

    @property
    def ledger(self) -> Ledger:
        return self.view.ledger

    @property
    def pruned_key_ids(self) -> frozenset[bytes]:
        return self.ledger.pruned_key_ids

    @property
    def environment_id(self) -> str:
        return (self.keyring or self.ledger).environment

    @property
    def key_id(self) -> str | None:
        keyring = self.keyring
        return keyring.current.id.hex() if keyring else None

    @property
    def held_key_ids(self) -> list[str]:
        keyring = self.keyring
        return sorted(key.hex() for key in keyring.keys) if keyring else []
