"""Decides what a person must do if this server cannot encrypt. That depends on the cause, and on who replaces a lost master."""

from typing import NamedTuple

from ssod.core.ha.state import Attachment, Mastership, ServerHaState, is_from_before_restore
from ssod.core.ha.takeover import TAKEOVER_OVERDUE_SECONDS, PromotionPolicy

HINT_RENEW_CERTIFICATE = "run site.yml, or renew_certificates.yml"
HINT_RENEW_CA = "run rotate_ca.yml; if you use your own CA, renew it yourself (docs/operations/certificates.md)"
HINT_ADD_SERVER_AGAIN = "stop it, or add it again with add_server.yml -e sso_new_server=HOST"
HINT_STOP_DUPLICATE_SERVER = (
    "stop ssod on the machine that is the copy, or give it its own name and certificate (docs/operations/servers.md)"
)
# The next step after somebody has restored an older copy of the database. Servers ignore the master in this copy, because they know
# of a later change of the master (a higher epoch). The promotion sets an epoch that is higher than all earlier ones.
HINT_PROMOTE_AFTER_RESTORE = "make one server the master of the restored database: run promote_master.yml -e sso_new_master=HOST"
HINT_MISSED_RESTORE = (
    "this database is from before a restore. If the restore has moved it, run site.yml. If you went back on purpose, run"
    " promote_master.yml -e sso_new_master=HOST"
)
HINT_FIX_DATABASE = "bring the database back; this server recovers by itself within seconds"
HINT_DATABASE_NOT_LISTENING = (
    f"{HINT_FIX_DATABASE}. If PostgreSQL runs, it may have lost its settings, as after pg_upgradecluster: run site.yml"
)
HINT_FINISH_DELETION = "unless it still runs, repeat the command or task that began the deletion"
HINT_LATE_CONFIRMATION = "check the load of this host, and then of the database (docs/runbooks/database-unreachable.md)"
HINT_SLOW_DATABASE = "find out why the database is slow or frozen (docs/runbooks/database-unreachable.md)"
HINT_START_STANDBY = "start a standby or the master: this server then gets the keyring, and serves from its local copy"
DATABASE_LOST_RUNBOOK = "docs/runbooks/database-lost.md"
HINT_RESTORE_DATABASE = f"correct the URL of the database, or run restore_database.yml ({DATABASE_LOST_RUNBOOK})"
HINT_RESTORE_OR_REMOVE = f"{HINT_RESTORE_DATABASE}. To give up all values and begin again, see docs/operations/removal.md"
HINT_RENEW_MASTER_CERTIFICATE = (
    "the master's certificate, or its CA, has expired: run renew_certificates.yml (docs/runbooks/certificate-expired.md)"
)
HINT_CHECK_NETWORK = (
    "the master is running: see `ssoctl status` there, and check the network to it (docs/runbooks/server-detached.md)"
)
HINT_WAIT_FOR_STARTUP = "wait a few seconds: this server is starting"
HINT_FINISH_SETUP = "this server is not set up completely: run site.yml"
HINT_RESTORE_BACKUP = "this server lacks the master secret: see docs/runbooks/sealed-copy-missing.md"
HINT_BECOMING_MASTER = "wait a few seconds: this server is becoming the master. If it does not, `journalctl -u ssod` says why"
HINT_WAIT_FOR_CLUSTER = (
    "the cluster promotes another server by itself; if it does not, `crm_mon --one-shot` says why (docs/runbooks/cluster.md)"
)
HINT_NO_STANDBY = (
    "there is no standby: bring the master back, or promote a plain server with promote_master.yml (docs/runbooks/master-lost.md)"
)
HINT_MASTER_IS_PLAIN = (
    "run site.yml, or set may_become_master = true in ssod.toml and restart ssod; or promote another server with promote_master.yml"
)
HINT_WAIT_FOR_TAKEOVER = "a standby takes over by itself within seconds; if none does, `ssoctl master candidates` says why"
HINT_TAKEOVER_OVERDUE = (
    "no standby has taken over: `ssoctl master candidates` says why. Repair that, bring the master back, or run promote_master.yml"
)
HINT_TAKEOVERS_PAUSED = "takeovers are paused: bring the master back, or run `ssoctl master resume`"
HINT_ACTIVATE_MASTER = "make a server the master: run promote_master.yml -e sso_new_master=HOST"
HINT_PROMOTE_STANDBY = "bring the master back, or run promote_master.yml -e sso_new_master=HOST"
# The steps in which a person chooses the next master.
PROMOTION_HINTS = frozenset({HINT_PROMOTE_STANDBY, HINT_PROMOTE_AFTER_RESTORE, HINT_ACTIVATE_MASTER})

# If the master's certificate or its CA has expired, OpenSSL's error message contains this text.
_OPENSSL_EXPIRED_TEXT = "certificate has expired"


class DetachedHintFacts(NamedTuple):
    """What a server knows apart from its state. `renewal_hint` is how to renew its certificate, if that has expired.

    `is_master_running`: the master has confirmed its mastership
    in the database since this server lost it. `lost_seconds` is how long ago this server lost the master.
    """

    is_removed: bool = False
    is_enrolled: bool = True
    renewal_hint: str | None = None
    lacks_secret: bool = False
    is_master_running: bool = False
    is_cluster: bool = False
    has_standby: bool = True
    promotion: PromotionPolicy = PromotionPolicy()
    is_paused: bool = False
    lost_seconds: float = 0.0
    could_borrow_keyring: bool = False
    may_become_master: bool = True


def hint_for_detached_server(state: ServerHaState, facts: DetachedHintFacts) -> str:
    """What to do about a server that is not attached. The first cause wins, because the later steps cannot help while it lasts."""
    is_named = state.master == state.server
    takes_over = state.master is not None and facts.promotion.is_automatic and not facts.is_paused
    takes_over = takes_over and facts.lost_seconds <= facts.promotion.after + TAKEOVER_OVERDUE_SECONDS
    causes = (
        (facts.is_removed, HINT_ADD_SERVER_AGAIN),
        (state.duplicate is not None and state.duplicate.is_copy, HINT_STOP_DUPLICATE_SERVER),
        (facts.renewal_hint is not None, facts.renewal_hint or ""),
        (facts.could_borrow_keyring, HINT_START_STANDBY),
        (state.database_error is not None, state.database_hint or HINT_FIX_DATABASE),
        (state.older_epoch is not None and is_from_before_restore(state.older_epoch, state.epoch), HINT_MISSED_RESTORE),
        (state.older_epoch is not None, HINT_WAIT_FOR_TAKEOVER if takes_over else HINT_PROMOTE_AFTER_RESTORE),
        (state.mastership is not Mastership.PASSIVE, HINT_LATE_CONFIRMATION),  # no error has arrived yet
        (state.epoch == 0 and state.attachment is Attachment.STARTING, HINT_WAIT_FOR_STARTUP),
        (state.epoch == 0 or not facts.is_enrolled, HINT_FINISH_SETUP),
        (is_named and not (facts.may_become_master or facts.is_cluster), HINT_MASTER_IS_PLAIN),
        (is_named and facts.lacks_secret, HINT_RESTORE_BACKUP),
        (is_named and not facts.is_cluster, HINT_BECOMING_MASTER),
        (_OPENSSL_EXPIRED_TEXT in state.reason, HINT_RENEW_MASTER_CERTIFICATE),
        (facts.is_master_running and not is_named, HINT_CHECK_NETWORK),
    )
    return next((step for applies, step in causes if applies), None) or _lost_master_hint(state, facts)


def _lost_master_hint(state: ServerHaState, facts: DetachedHintFacts) -> str:
    if facts.is_cluster:
        return HINT_WAIT_FOR_CLUSTER
    if state.master is None:  # somebody has deactivated the master, so no standby takes over
        return HINT_ACTIVATE_MASTER
    if not facts.has_standby:
        return HINT_NO_STANDBY
    if not facts.promotion.is_automatic:
        return HINT_PROMOTE_STANDBY
    if facts.is_paused:
        return HINT_TAKEOVERS_PAUSED
    return (
        HINT_TAKEOVER_OVERDUE if facts.lost_seconds > facts.promotion.after + TAKEOVER_OVERDUE_SECONDS else HINT_WAIT_FOR_TAKEOVER
    )
