"""Holds the present state of this server, such as its keyring, and whether it may encrypt. `core` makes the decisions."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from dataclasses import replace
from datetime import datetime

from ssod.common.ports import Audit, Clock, Mandate
from ssod.core.audit import AuditProblem
from ssod.core.crypto.keyring import Keyring
from ssod.core.ha import health_messages, hints
from ssod.core.ha.events import (
    DatabaseLost,
    Event,
    LogMessage,
    MandateWithdrawn,
    NotifyPeers,
    ResumeMastership,
    SteppedDown,
    WakeWaiters,
)
from ssod.core.ha.ledger import Ledger
from ssod.core.ha.rollback import Rollback
from ssod.core.ha.state import (
    Attachment,
    Instant,
    Mastership,
    State,
    is_attached,
    is_awaiting_successor,
    mastership_at,
    may_act_as_master,
)
from ssod.core.ha.takeover import PromotionPolicy, TakeoverState
from ssod.core.ha.transitions import step
from ssod.db.records import Environment
from ssod.errors import DatabaseUnavailable, MastershipUnconfirmed, NotMaster, Unavailable


class Node:
    """The present state of this server. Use it only from the event loop's thread."""

    def __init__(
        self,
        state: State,
        clock: Clock,
        announce: Callable[[LogMessage], None],
        mandate: Mandate,
        audit: Audit,
        *,
        may_become_master: bool,
        encrypt_while_detached: bool,
    ) -> None:
        self.state = state
        self.clock = clock
        self._keyring: Keyring | None = None
        # If the keyring is from the sealed cache: when it expires (monotonic seconds, and UTC). `cache_refusal` is why the cache is
        # not used.
        self._borrowed: tuple[float, datetime] | None = None
        self.cache_refusal: str | None = None
        self.sealed_key_id: str | None = None
        # The name of the key that encrypts the sealed copy on this host's disk, and what is wrong with this copy.
        self.sealed_under: str | None = None
        self.seal_problem: str | None = None
        self.environment: Environment | None = None
        # When this server began the read that gave it `environment` (monotonic seconds).
        self.read_at = float("-inf")
        # What this server has seen, why it cannot store that, and what the database has lost of it (node/ledger_store.py).
        self.ledger = Ledger()
        self.ledger_problem: str | None = None
        self.rollback = Rollback()
        self.mandate = mandate
        self._audit = audit
        self.confirmation: float | None = None
        # If this server has stepped down, but has not yet recorded that in the database: the epoch of its mastership, and when the
        # database last confirmed it.
        self.pending_step_down: tuple[int, float | None] | None = None
        self.may_become_master = may_become_master
        self.encrypt_while_detached = encrypt_while_detached
        # Whether this server replaces a lost master automatically, and what it last read in the database about takeovers
        # (failover/auto_takeover.py).
        self.promotion = PromotionPolicy()
        self.situation: TakeoverState | None = None
        # Why this server could not be the master, according to its last check of itself.
        self.unfit: list[str] = ["it has not been checked yet"]
        self._announce = announce
        self._changed = asyncio.Event()
        self.is_stopping = False
        # The expiry of this server's certificate, or of a CA above it if the CA expires earlier. `expiring_authority` is the name
        # of this CA.
        self.certificate_expires: datetime | None = None
        self.expiring_authority: str | None = None
        # The message that this server was removed from the environment. None if it was not removed.
        self.removed: str | None = None
        self.has_read_applications: Callable[[], bool] = lambda: True
        # For each enrolled server, whether it may become the master.
        self.roster: dict[str, bool] = {}
        # What to do about the last error of the database.
        self._database_step: str | None = None

    def stop(self) -> None:
        """Answer all waiting requests, and let no request wait from now on."""
        self.is_stopping = True
        self.wake_waiters()

    def apply(self, event: Event) -> ResumeMastership | NotifyPeers | None:
        """Apply one event to the state, and carry out its effects. If one effect needs I/O, return it to the caller."""
        before = self.state.attachment
        self.state, effects = step(self.state, event)
        if self.state.attachment is Attachment.ATTACHED and before is not Attachment.ATTACHED:
            self.wake_waiters()  # requests to encrypt that wait for the master can continue now
        outside: ResumeMastership | NotifyPeers | None = None
        for effect in effects:
            match effect:
                case LogMessage():
                    self._announce(effect)
                case WakeWaiters():
                    self.wake_waiters()
                case SteppedDown():
                    self.pending_step_down = (effect.epoch, self.confirmation)
                case ResumeMastership() | NotifyPeers():
                    outside = effect
        return outside

    def record_database_error(self, error: DatabaseUnavailable) -> None:
        self._database_step = error.next_step
        self.apply(DatabaseLost(error.detail, self.clock.now()))

    def set_refresh_interval(self, seconds: float) -> None:
        self.state = replace(self.state, refresh_interval=seconds)

    @property
    def keyring(self) -> Keyring | None:
        if self._borrowed is not None and self.clock.monotonic() >= self._borrowed[0]:
            self.give_back(f"the sealed cache was of use until {self._borrowed[1]:%Y-%m-%dT%H:%M:%SZ} (sealing.cache_max_age)")
        return self._keyring

    def adopt(self, keyring: Keyring | None) -> None:
        self._keyring = keyring
        self.wake_waiters()

    def borrow(self, keyring: Keyring, monotonic: float, until: datetime) -> None:
        """Use a keyring from the sealed cache until it expires. `monotonic` and `until` are the same time on two clocks. This
        server can decrypt with such a keyring, but not encrypt.
        """
        self._borrowed, self.cache_refusal = (monotonic, until), None
        self.adopt(keyring)

    def keep_borrowed(self) -> None:
        """The master has confirmed the keyring, so it no longer expires."""
        self._borrowed = self.cache_refusal = None

    def give_back(self, reason: str) -> None:
        self.cache_refusal = reason
        if self._borrowed is not None:
            self._borrowed = None
            self.adopt(None)

    @property
    def borrowed_until(self) -> datetime | None:
        return self._borrowed[1] if self._borrowed is not None else None

    def _encrypt_refusal(self) -> Unavailable | None:
        keyring = self.keyring
        if keyring is None:
            return self._no_keyring()
        if (refusal := self.rollback.encrypt_refusal(keyring)) is not None:
            return refusal
        while_detached = self.encrypt_while_detached and self._borrowed is None
        return health_messages.encrypt_refusal(
            self._shown_state, keyring, self.clock.now(), self._context(), while_detached=while_detached, decrypts=self.can_decrypt
        )

    def _no_keyring(self) -> Unavailable:
        return health_messages.no_keyring_error(self._shown_state, self.clock.now(), self._context(), self.cache_refusal)

    @property
    def since(self) -> Instant:
        """When this server became attached or detached."""
        holder = self.environment.holder if self.environment is not None and self.is_master_unconfirmed else None
        silent_since = self.read_at - holder.age if holder is not None and holder.confirmed_at is not None else None
        return health_messages.state_since(self.state, self.clock.now(), silent_since)

    @property
    def is_master_unconfirmed(self) -> bool:
        """Whether the database shows that the master does not act. That counts only if the master has not answered since."""
        has_answered = self.state.last_seen is not None and self.state.last_seen.monotonic >= self.read_at
        return self.environment is not None and not self.environment.holder.is_live and not has_answered

    @property
    def _shown_state(self) -> State:
        return replace(self.state, since=self.since)

    def _context(self) -> hints.HintFacts:
        now, environment, since = self.clock.now(), self.environment, self.since.monotonic
        current = environment.current_key_id if environment is not None else None
        has_expired = self.certificate_expires is not None and self.certificate_expires < now.utc
        return hints.HintFacts(
            is_removed=self.removed is not None or health_messages.database_revocation_message(self.state) is not None,
            is_enrolled=environment is None or self.state.server in self.roster,
            renewal_hint=(hints.HINT_RENEW if self.expiring_authority is None else hints.HINT_RENEW_CA) if has_expired else None,
            database_hint=self._database_step,
            lacks_secret=current is not None and current.hex() not in self.held_key_ids,
            is_master_running=environment is not None
            and environment.holder.is_live
            and self.read_at - environment.holder.age > since,
            is_cluster=self.mandate.managed_by == "cluster",
            has_standby=any(may and name != self.state.master for name, may in self.roster.items()),
            promotion=self.promotion,
            # Other servers do not read the pauses regularly, so theirs may have ended long ago.
            is_paused=self.may_become_master and self.situation is not None and bool(self.situation.pauses),
            lost_seconds=now.monotonic - since,
        )

    @property
    def detached_hint(self) -> str:
        """What a person must do if this server is not attached, or cannot use the database."""
        return hints.next_step(self.state, self._context())

    def wake_waiters(self) -> None:
        self._changed.set()
        self._changed = asyncio.Event()

    async def wait_for_change(self, seconds: float) -> None:
        """Return after a change of the keyring or of the mastership, or after `seconds`."""
        try:
            async with asyncio.timeout(seconds):
                await self._changed.wait()
        except TimeoutError:
            pass

    def step_down_if_unmandated(self) -> bool:
        """If this server acts as the master and its mandate is gone, step down at once. Returns whether it did."""
        if self.state.mastership is Mastership.PASSIVE or self.mandate.is_granted():
            return False
        self.apply(MandateWithdrawn(self.clock.now()))
        return True

    def keyring_for_encryption(self) -> Keyring:
        """Return the keyring if this server may encrypt now. Otherwise, raise an error that says why not."""
        self.step_down_if_unmandated()
        keyring = self.keyring
        is_usable = keyring is not None and keyring.backed_up and self.rollback.encrypt_refusal(keyring) is None
        if keyring is not None and is_usable and self._borrowed is None and is_attached(self.state, self.clock.monotonic()):
            return keyring
        refusal = self._encrypt_refusal()
        if refusal is not None:
            raise refusal
        assert keyring is not None  # noqa: S101  encrypt_refusal has checked this
        return keyring

    def keyring_for_decryption(self) -> Keyring:
        keyring = self.keyring
        if keyring is None:
            raise self._no_keyring()
        return keyring

    def require_master(self) -> None:
        self.step_down_if_unmandated()
        now = self.clock.monotonic()
        if may_act_as_master(self.state, now):
            return
        if mastership_at(self.state, now) is Mastership.UNCONFIRMED:
            raise MastershipUnconfirmed(
                f"{self.state.server} is the master and cannot confirm it: {self.state.database_error or self.state.reason}",
                next_step=self.detached_hint,
            )
        if self.state.master == self.state.server:
            raise NotMaster(
                f"the database names {self.state.server} as master, and it does not act as one: {self.state.reason}",
                next_step="see `ssoctl status` there",
            )
        raise NotMaster(
            f"{self.state.server} is not the active master; that is {self.state.master or 'none'}",
            next_step=f"do it on {self.state.master}" if self.state.master else self.detached_hint,
        )

    @property
    def mastership(self) -> Mastership:
        self.step_down_if_unmandated()
        return mastership_at(self.state, self.clock.monotonic())

    @property
    def has_removed_master(self) -> bool:
        """Whether a restored database names a master that was removed since. That master does not know it, and may act."""
        return bool(self.rollback.losses) and self.state.master is not None and self.state.master not in self.roster

    @property
    def is_attached(self) -> bool:
        return is_attached(self.state, self.clock.monotonic())

    @property
    def attachment(self) -> Attachment:
        """Whether this server is attached. If the master has been silent for too long, it counts as detached."""
        lapsed = self.state.attachment is Attachment.ATTACHED and not self.is_attached
        return Attachment.DETACHED if lapsed else self.state.attachment

    @property
    def next_step(self) -> str | None:
        """What a person must do so that this server is attached and can encrypt. None if there is nothing to do."""
        if self.is_audit_down:
            return health_messages.HINT_FIX_AUDIT_LOG
        refusal = self._encrypt_refusal()
        if refusal is not None:
            return refusal.next_step
        if self.rollback.describe(self.keyring) is not None:
            return self.rollback.next_step(self.keyring)
        is_well = self.is_attached or is_awaiting_successor(self.state, self.clock.monotonic())
        return None if is_well and self.state.database_error is None and self.removed is None else self.detached_hint

    @property
    def audit_problem(self) -> AuditProblem | None:
        return self._audit.problem

    @property
    def is_audit_down(self) -> bool:
        """Whether the audit log cannot be written. This server then refuses every request that must be audited."""
        return self.audit_problem is not None and self.audit_problem.blocks_requests

    @property
    def _lacks_applications(self) -> bool:
        """Whether this server cannot find out who may use an application. It then refuses every request for an application."""
        return self.state.database_error is not None and not self.has_read_applications()

    def is_starting(self) -> bool:
        """Whether this server still waits for the keyring, or for its first read of the applications."""
        if self.removed is not None:
            return False
        return not self.has_read_applications() or (self.keyring is None and not self.is_attached)

    @property
    def can_encrypt(self) -> bool:
        return self._encrypt_refusal() is None and self.can_decrypt

    @property
    def can_decrypt(self) -> bool:
        return self.keyring is not None and not self.is_audit_down and not self._lacks_applications

    @property
    def key_id(self) -> str | None:
        keyring = self.keyring
        return keyring.current.id.hex() if keyring else None

    @property
    def held_key_ids(self) -> list[str]:
        keyring = self.keyring
        return sorted(key.hex() for key in keyring.keys) if keyring else []

    def certificate_warning(self) -> str | None:
        return health_messages.certificate_warning(self.certificate_expires, self.clock.now(), self.expiring_authority)

    def health_summary(self) -> str:
        said = health_messages.health_summary(
            self._shown_state, self.keyring, self.clock.now(), self._encrypt_refusal(), self.borrowed_until
        )
        if self.keyring is not None and self._lacks_applications:
            said = health_messages.no_access_policy_summary(self.attachment, self.state)
        trouble = self.audit_problem
        if trouble is not None:
            said = (
                health_messages.audit_failure_summary(self.attachment, trouble)
                if trouble.blocks_requests
                else f"{said}; {trouble.message}"
            )
        removed = self.removed or health_messages.database_revocation_message(self.state)
        old = health_messages.secret_age_warning(self.keyring, self.clock.now())
        problems = [self.rollback.describe(self.keyring), self.seal_problem, self.ledger_problem]
        return "; ".join(filter(None, [removed, said, self.rival_warning(), *problems, self.certificate_warning(), old]))

    def rival_warning(self) -> str | None:
        rival = self.environment.rival if self.environment is not None and self.mastership is Mastership.ACTIVE else None
        return health_messages.rival_warning(rival, self.state.server)
