"""Decides whether this server may encrypt now, and describes its state in one sentence."""

import math
from datetime import datetime, timedelta

from ssod.core.audit import AuditProblem
from ssod.core.crypto.keyring import Keyring
from ssod.core.durations import format_timestamp
from ssod.core.ha.hints import (
    HINT_ADD_SERVER_AGAIN,
    HINT_RENEW_CA,
    HINT_RENEW_CERTIFICATE,
    HINT_STOP_DUPLICATE_SERVER,
    DetachedHintFacts,
    hint_for_detached_server,
)
from ssod.core.ha.lease import RivalMasterInstance
from ssod.core.ha.state import (
    NO_MASTER_MESSAGE,
    Attachment,
    Instant,
    Mastership,
    ServerHaState,
    explain_unconfirmed,
    is_attached_to_master,
    is_awaiting_next_master,
    mastership_at,
)
from ssod.errors import MasterLost, MastershipUnconfirmed, NoKeyring, NotBackedUp, Unavailable

# site.yml renews a certificate within its last 30 days (sso_certificate_renew_days). So if fewer than 21 days are left, site.yml
# was not run in time.
CERTIFICATE_WARNING_DAYS = 21
# A master secret counts as old after this many days: eleven months.
SECRET_AGE_WARNING_DAYS = 335
HINT_ROTATE_KEY = "run rotate_secret.yml"
# If PostgreSQL refuses a revoked certificate, OpenSSL's error message contains this text.
OPENSSL_REVOKED_TEXT = "certificate revoked"

HINT_FIX_AUDIT_LOG = "free space for the audit log, or repair its disk; no restart is necessary"


def describe_lost_master(state: ServerHaState, now: Instant) -> str:
    if state.duplicate is not None or state.older_epoch is not None:
        return state.reason
    if state.master is None and state.database_error is not None:
        return f"the master is unknown, as the SSO database cannot be reached ({state.database_error})"
    if state.master is None:
        return NO_MASTER_MESSAGE if state.reason == NO_MASTER_MESSAGE else f"{NO_MASTER_MESSAGE} ({state.reason})"
    if state.master == state.server:
        return f"the master is this server, but it does not act ({state.database_error or state.reason})"
    seconds = max(0, round(now.monotonic - state.since.monotonic))
    return f"master {state.master} not seen for {seconds} s, since {format_timestamp(state.since.utc)} ({state.reason})"


def attachment_changed_at(state: ServerHaState, now: Instant, silent_since: float | None = None) -> Instant:
    """When this server became attached or detached. `silent_since` is the last confirmation of a master that the database shows as
    lost (monotonic seconds). That is more exact, because this server notices a frozen master only after up to a minute.
    """
    if is_attached_to_master(state, now.monotonic):
        return state.since
    has_lapsed = state.attachment is Attachment.ATTACHED
    began = state.last_seen if has_lapsed and state.last_seen is not None else state.since
    if silent_since is None or (silent_since >= began.monotonic and not has_lapsed):
        return began
    return Instant(silent_since, now.utc - timedelta(seconds=now.monotonic - silent_since))


def encrypt_refusal(
    state: ServerHaState,
    keyring: Keyring | None,
    now: Instant,
    facts: DetachedHintFacts,
    *,
    while_detached: bool,
    decrypts: bool = True,
) -> Unavailable | None:
    """Why this server must not encrypt now, or None. `while_detached`: the configuration or the grace period allows encryption
    without the master. `decrypts`: nothing prevents decryption with the keyring.
    """
    if keyring is None:
        return no_keyring_error(state, now, facts)
    if not keyring.backed_up:
        return not_backed_up_error(keyring)
    if is_attached_to_master(state, now.monotonic) or while_detached:
        return None
    if mastership_at(state, now.monotonic) is Mastership.UNCONFIRMED:
        return MastershipUnconfirmed(
            f"this server is the master and cannot confirm it: {explain_unconfirmed(state)}",
            next_step=hint_for_detached_server(state, facts),
        )
    decryption = "decryption continues from the cache" if decrypts else "this server cannot decrypt either"
    return MasterLost(f"{describe_lost_master(state, now)}; {decryption}", next_step=hint_for_detached_server(state, facts))


def not_backed_up_error(keyring: Keyring) -> NotBackedUp:
    return NotBackedUp(
        f"the master secret {keyring.current.id.hex()} has never been backed up; nothing is encrypted under it",
        next_step="run backup_secret.yml, or `ssoctl secret backup` on the master",
    )


def no_keyring_error(state: ServerHaState, now: Instant, facts: DetachedHintFacts, cache: str | None = None) -> NoKeyring:
    """The error of a server without a keyring. `cache` says why its sealed cache is not used."""
    if is_attached_to_master(state, now.monotonic):
        return NoKeyring("the environment has no master secret yet", next_step="run site.yml, or `ssoctl secret generate`")
    why = f"; {cache}" if cache is not None else ""
    return NoKeyring(
        f"this server holds no keyring: {describe_lost_master(state, now)}{why}", next_step=hint_for_detached_server(state, facts)
    )


def duplicate_server_warning(rival: RivalMasterInstance | None, server: str) -> str | None:
    if rival is None:
        return None
    where = f", which connects to the SSO database from {rival.address}," if rival.address is not None else ""
    return f"another running ssod{where} calls itself {server} too: {HINT_STOP_DUPLICATE_SERVER}"


def certificate_expiry_warning(expires: datetime | None, now: Instant, authority: str | None = None) -> str | None:
    """A warning if this server's certificate expires soon or has expired. If `authority` is set, the warning is about the CA of
    this name.
    """
    if expires is None:
        return None
    left = days_until_expiry(expires, now)
    if left >= CERTIFICATE_WARNING_DAYS:
        return None
    when = f"expires in {left} days" if left >= 0 else "HAS EXPIRED"
    which = "its certificate" if authority is None else f"the CA {authority} of its certificate"
    return f"{which} {when} ({format_timestamp(expires)}): {HINT_RENEW_CERTIFICATE if authority is None else HINT_RENEW_CA}"


def secret_age_warning(keyring: Keyring | None, now: Instant) -> str | None:
    if keyring is None:
        return None
    age = (now.utc - datetime.fromisoformat(keyring.current.created_at)).days
    return f"the master secret is {age} days old: {HINT_ROTATE_KEY}" if age >= SECRET_AGE_WARNING_DAYS else None


def unfinished_rotation_warning(reason: str) -> str:
    return f"a rotation is unfinished, because {reason}: run rotate_secret.yml, or `ssoctl secret rotate` on the master"


def audit_failure_summary(attachment: Attachment, problem: AuditProblem) -> str:
    """The status of a server that cannot write its audit log. For all other servers, use `health_summary`."""
    return f"{attachment}: refusing to encrypt and decrypt, because nothing can be audited: {problem.message}"


def days_until_expiry(expires: datetime, now: Instant) -> int:
    """The number of whole days until `expires`. Negative as soon as that time has passed."""
    return (expires - now.utc).days


def server_removed_message(since: datetime) -> str:
    return f"REMOVED: this server's certificate has been revoked since {format_timestamp(since)}; {HINT_ADD_SERVER_AGAIN}"


def refused_as_revoked_message(by: str) -> str:
    return f"REMOVED: {by} refuses this server's certificate as revoked; {HINT_ADD_SERVER_AGAIN}"


def revoked_by_database_message(state: ServerHaState) -> str | None:
    """The status of a server if the database refuses its certificate as revoked. Otherwise None."""
    is_revoked = state.database_error is not None and OPENSSL_REVOKED_TEXT in state.database_error
    return refused_as_revoked_message("the SSO database") if is_revoked else None


def no_access_policy_summary(attachment: Attachment, state: ServerHaState) -> str:
    """The health of a server that has a keyring, but has not reached the database since its start."""
    unknown = "this server has not yet read who may use the applications"
    return f"{attachment}: {state.database_error}; {unknown}, so it cannot encrypt or decrypt"


def _detached_encrypting_summary(state: ServerHaState, now: Instant, grace: float | None) -> str:
    cause = state.reason if is_awaiting_next_master(state, now.monotonic) else describe_lost_master(state, now)
    if grace is None:
        return f"detached: {cause}; decrypting and, as configured, encrypting from cache"
    return f"detached: {cause}; decrypting, and encrypting for up to {math.ceil(grace)} s more while waiting for a master"


def health_summary(
    state: ServerHaState,
    keyring: Keyring | None,
    now: Instant,
    refusal: Unavailable | None,
    until: datetime | None = None,
    grace: float | None = None,
) -> str:
    """One sentence about the health of this server. `refusal` is why it does not encrypt. `until` is when a keyring from the sealed
    cache expires. `grace` is for how many more seconds it encrypts without a master, or None if there is no limit.
    """
    if keyring is None:
        return f"{state.attachment}: {refusal.detail if refusal else state.reason}; cannot encrypt or decrypt"
    who = "this server is the master" if state.master == state.server else f"master {state.master}"
    if refusal is None and is_attached_to_master(state, now.monotonic):
        return f"attached: {who}, epoch {state.epoch}, key id {keyring.current.id.hex()}"
    if refusal is None:
        return _detached_encrypting_summary(state, now, grace)
    if isinstance(refusal, NotBackedUp) or is_attached_to_master(state, now.monotonic):
        # After a rollback, core/ha/lost_changes.py adds the reason.
        why = refusal.detail if isinstance(refusal, NotBackedUp) else "decrypting, refusing to encrypt"
        return f"{state.attachment}: {who}, epoch {state.epoch}; {why}"
    if isinstance(refusal, MastershipUnconfirmed):
        return f"detached: {refusal.detail}; decrypting from cache, refusing to encrypt"
    cache = f"the sealed cache until {format_timestamp(until)}" if until is not None else "cache"
    return f"detached: {describe_lost_master(state, now)}; decrypting from {cache}, refusing to encrypt"
