"""Explains the state of this server to people: what it can do, why it refuses, and what to do next. It changes nothing."""

from collections.abc import Callable
from dataclasses import replace
from typing import Protocol

from ssod.common.ports import AuditLogStatus, Clock
from ssod.core.audit import AuditProblem
from ssod.core.crypto.keyring import Keyring, decrypt_only_error
from ssod.core.ha import health_messages as messages
from ssod.core.ha import hints
from ssod.core.ha.grace import GraceFacts, grace_seconds_left
from ssod.core.ha.state import Attachment, Instant, Mastership, ServerHaState, is_awaiting_next_master
from ssod.core.lost_rows import describe_held
from ssod.db.signing.state import RightsState
from ssod.errors import NoKeyring, Unavailable
from ssod.node.keyring_holder import KeyringHolder
from ssod.node.settings import NodeSettings
from ssod.node.status import CertificateStatus, MemoryStatus, SealedFileStatus, TakeoverStatus
from ssod.node.view import DatabaseView


class NodeFacts(Protocol):
    """What `Health` reads of this server."""

    state: ServerHaState
    settings: NodeSettings
    clock: Clock
    keyring_holder: KeyringHolder
    rights: RightsState
    view: DatabaseView
    seal: SealedFileStatus
    memory: MemoryStatus
    certificate: CertificateStatus
    takeover: TakeoverStatus

    @property
    def keyring(self) -> Keyring | None: ...

    @property
    def held_key_ids(self) -> list[str]: ...

    @property
    def mastership(self) -> Mastership: ...

    @property
    def attachment(self) -> Attachment: ...

    @property
    def is_attached(self) -> bool: ...


class Health:
    def __init__(self, node: NodeFacts, audit: AuditLogStatus, is_policy_loaded: Callable[[], bool]) -> None:
        self._node = node
        self._audit = audit
        self._is_policy_loaded = is_policy_loaded

    @property
    def can_encrypt(self) -> bool:
        return self.encrypt_refusal() is None and self.can_decrypt

    @property
    def can_decrypt(self) -> bool:
        has_keyring = self._node.keyring is not None and self.removal_error() is None
        return has_keyring and not self.is_audit_down and not self._lacks_access_policy

    @property
    def audit_problem(self) -> AuditProblem | None:
        return self._audit.problem

    @property
    def is_audit_down(self) -> bool:
        """Whether the audit log cannot be written. This server then refuses every request that must be audited."""
        return self._audit.problem is not None and self._audit.problem.blocks_requests

    @property
    def _lacks_access_policy(self) -> bool:
        """Whether this server cannot find out who may use an application. It then refuses every request for an application."""
        return self._node.state.database_error is not None and not self._is_policy_loaded()

    def is_starting(self) -> bool:
        """Whether this server still waits for the keyring, or for its first read of the applications."""
        node = self._node
        if node.certificate.removal_message is not None:
            return False
        return not self._is_policy_loaded() or (node.keyring is None and not node.is_attached)

    @property
    def server_removed_message(self) -> str | None:
        """Set if this server knows that its certificate is revoked, or if others have refused it for that reason."""
        certificate, refusal = self._node.certificate, self._node.certificate.refusal
        if message := certificate.removal_message or messages.revoked_by_database_message(self._node.state):
            return message
        if refusal is None or refusal.key != certificate.key:
            return None
        is_cancelled = self._node.view.ledger.count_cancelled_revocations(refusal.key) > refusal.cancellations
        return None if is_cancelled else messages.refused_as_revoked_message(refusal.by)

    def removal_error(self) -> Unavailable | None:
        """A removed server learns of no withdrawn right. So it gives no value, and neither encrypts nor decrypts."""
        name, view = self._node.state.server, self._node.view
        # A removal cannot revoke a key that the server has got while it was cut off.
        is_unlisted = name not in view.enrolled and bool(view.listed) and view.ledger.has_removal_of(name)
        if self.server_removed_message is None and not (is_unlisted and self._node.keyring is not None):
            return None
        return NoKeyring(f"{name} was removed from the environment, and gives no values", next_step=hints.HINT_ADD_SERVER_AGAIN)

    @property
    def has_removed_master(self) -> bool:
        """Whether a restored database names a master that was removed since. That master does not know it, and may act."""
        master, view = self._node.state.master, self._node.view
        return bool(view.lost_changes.losses) and master is not None and master not in view.enrolled

    @property
    def is_master_unconfirmed(self) -> bool:
        """Whether the database shows that the master does not act. That counts only if the master has not answered since."""
        last_seen, view = self._node.state.last_seen, self._node.view
        has_answered = last_seen is not None and last_seen.monotonic >= view.read_started_at
        return view.environment is not None and not view.environment.holder.is_live and not has_answered

    @property
    def attachment_since(self) -> Instant:
        """When this server became attached or detached."""
        node, view = self._node, self._node.view
        holder = view.environment.holder if view.environment is not None and self.is_master_unconfirmed else None
        silent_since = view.read_started_at - holder.age if holder is not None and holder.confirmed_at is not None else None
        return messages.attachment_changed_at(node.state, node.clock.now(), silent_since)

    @property
    def _state_for_messages(self) -> ServerHaState:
        return replace(self._node.state, since=self.attachment_since)

    @property
    def _has_standby(self) -> bool:
        node = self._node
        return any(each.may_become_master and name != node.state.master for name, each in node.view.enrolled.items())

    @property
    def could_borrow_keyring(self) -> bool:
        """Whether this plain server has started from its local copy, and lacks only the keyring."""
        node = self._node
        is_offline = node.view.last_known is None and bool(node.view.enrolled)
        return is_offline and node.keyring is None and not node.settings.may_become_master

    def _grace_seconds_left(self) -> float | None:
        """For how many more seconds this server may encrypt without a master. None if its configuration sets no limit."""
        node, keyring, known, now = self._node, self._node.keyring, self._node.view.last_known, self._node.clock.now()
        if node.settings.encrypt_while_detached:
            return None
        is_enrolled = node.state.server in node.view.enrolled and self.server_removed_message is None
        facts = GraceFacts(
            promotion=node.settings.promotion,
            is_cluster=node.settings.mandate.managed_by == "cluster",
            has_current_secret=keyring is not None and known is not None and known.current_key_id == keyring.current.id,
            is_member=is_enrolled and not node.certificate.has_expired(now.utc),
            has_standby=self._has_standby,
            ruled_out_at=node.takeover.ruled_out_at,
        )
        return grace_seconds_left(node.state, facts, now.monotonic)

    @property
    def is_waiting_for_takeover(self) -> bool:
        """Whether this server encrypts only because a takeover is due."""
        node = self._node
        has_master = node.is_attached or is_awaiting_next_master(node.state, node.clock.monotonic())
        return not has_master and bool(self._grace_seconds_left())

    def encrypt_refusal(self) -> Unavailable | None:
        node, keyring = self._node, self._node.keyring
        if (removal := self.removal_error()) is not None:
            return removal
        if keyring is None:
            return self.no_keyring_error()
        grace = self._grace_seconds_left()
        while_detached = (grace is None or grace > 0) and node.keyring_holder.expiry is None and not keyring.decrypt_only
        refusal = node.view.lost_changes.encrypt_refusal(keyring) or messages.encrypt_refusal(
            self._state_for_messages,
            keyring,
            node.clock.now(),
            self._hint_facts(),
            while_detached=while_detached,
            decrypts=self.can_decrypt,
        )
        return refusal or (decrypt_only_error() if keyring.decrypt_only else None)

    def no_keyring_error(self) -> Unavailable:
        node = self._node
        return messages.no_keyring_error(
            self._state_for_messages, node.clock.now(), self._hint_facts(), node.keyring_holder.cache_problem
        )

    def _hint_facts(self) -> hints.DetachedHintFacts:
        node, view, settings, takeovers = self._node, self._node.view, self._node.settings, self._node.takeover.state
        now, environment, since = node.clock.now(), view.environment, self.attachment_since.monotonic
        current = environment.current_key_id if environment is not None else None
        holder = environment.holder if environment is not None else None
        renewal = hints.HINT_RENEW_CERTIFICATE if node.certificate.expiring_ca is None else hints.HINT_RENEW_CA
        # A plain server reads the pauses regularly only while it is detached, so older ones may have ended long ago.
        are_pauses_fresh = settings.may_become_master or (node.takeover.ruled_out_at or float("-inf")) >= since
        return hints.DetachedHintFacts(
            is_removed=self.server_removed_message is not None,
            is_enrolled=environment is None or node.state.server in view.enrolled,
            renewal_hint=renewal if node.certificate.has_expired(now.utc) else None,
            lacks_secret=current is not None and current.hex() not in node.held_key_ids,
            is_master_running=holder is not None and holder.is_live and view.read_started_at - holder.age > since,
            is_cluster=settings.mandate.managed_by == "cluster",
            has_standby=self._has_standby,
            promotion=settings.promotion,
            is_paused=are_pauses_fresh and takeovers is not None and bool(takeovers.pauses),
            lost_seconds=now.monotonic - since,
            could_borrow_keyring=self.could_borrow_keyring,
            may_become_master=settings.may_become_master,
        )

    @property
    def detached_hint(self) -> str:
        """What a person must do if this server is not attached, or cannot use the database."""
        return hints.hint_for_detached_server(self._node.state, self._hint_facts())

    @property
    def next_step(self) -> str | None:
        """What a person must do so that this server is attached and can encrypt. None if there is nothing to do."""
        node = self._node
        if self.is_audit_down:
            return messages.HINT_FIX_AUDIT_LOG
        if (refusal := self.encrypt_refusal()) is not None:
            return refusal.next_step
        if node.view.lost_changes.describe(node.keyring) is not None:
            return node.view.lost_changes.repair_hint(node.keyring)
        has_master = node.is_attached or is_awaiting_next_master(node.state, node.clock.monotonic())
        return None if has_master and node.state.database_error is None and not self.server_removed_message else self.detached_hint

    def certificate_warning(self) -> str | None:
        certificate = self._node.certificate
        return messages.certificate_expiry_warning(certificate.expires_at, self._node.clock.now(), certificate.expiring_ca)

    def duplicate_master_warning(self) -> str | None:
        node, environment = self._node, self._node.view.environment
        rival = environment.rival if environment is not None and node.mastership is Mastership.ACTIVE else None
        return messages.duplicate_server_warning(rival, node.state.server)

    def _rotation_warning(self) -> str | None:
        """Every server knows of a next secret, but only the master counts the values. After a rollback, the repair comes first."""
        node, view = self._node, self._node.view
        if view.environment is None or view.lost_changes.undoes_rotation:
            return None
        if view.environment.next_key is not None:
            return messages.unfinished_rotation_warning("the next secret is not in use yet")
        if node.mastership is Mastership.ACTIVE and view.values_to_re_encrypt:
            return messages.unfinished_rotation_warning("some values are still under a retired secret")
        return None

    def summary(self) -> str:
        node, keyring, now = self._node, self._node.keyring, self._node.clock.now()
        main = messages.health_summary(
            self._state_for_messages,
            keyring,
            now,
            self.encrypt_refusal(),
            node.keyring_holder.cached_until,
            self._grace_seconds_left(),
        )
        if keyring is not None and self._lacks_access_policy:
            main = messages.no_access_policy_summary(node.attachment, node.state)
        if (removal := self.removal_error()) is not None:
            main = f"{node.attachment}: {removal.detail}"
        if (problem := self.audit_problem) is not None:
            main = (
                messages.audit_failure_summary(node.attachment, problem)
                if problem.blocks_requests
                else f"{main}; {problem.message}"
            )
        problems = [
            self.duplicate_master_warning(),
            node.view.lost_changes.describe(keyring) or describe_held(node.rights.holds),
            node.rights.describe(),
            node.seal.problem,
            node.certificate.renewal_problem,
            node.view.ledger_problem,
            node.view.snapshot_key_problem,
        ]
        warnings = [
            self.certificate_warning(),
            messages.secret_age_warning(keyring, now),
            self._rotation_warning(),
            node.memory.problem,
            node.view.response_times.describe_slowness(),
        ]
        if node.settings.is_development:
            warnings.insert(0, "this is a development server, and not for real secrets")
        return "; ".join(filter(None, [self.server_removed_message, main, *problems, *warnings]))
