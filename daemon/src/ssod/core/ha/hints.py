"""Decides what a person must do if this server cannot encrypt. That depends on the cause, and on who replaces a lost master."""

from __future__ import annotations

from typing import NamedTuple

from ssod.core.ha.state import Attachment, Mastership, State
from ssod.core.ha.takeover import Promotion

RENEW = "run site.yml, or renew_certificates.yml"
RENEW_CA = "run rotate_ca.yml; a CA of your own you renew yourself (docs/servers.md)"
RETURN = "stop it, or add it again with add_server.yml -e sso_new_server=HOST"
SEPARATE = "stop ssod on the machine that is the copy, or give it its own name and certificate (docs/servers.md)"
# The next step after somebody has restored an older copy of the database. Servers ignore the master in this copy, because they know
# of a later change of the master (a higher epoch). The promotion sets an epoch that is higher than all earlier ones.
PROMOTE_RESTORED = "make one server the master of the restored database: run promote_master.yml -e sso_new_master=HOST"
DATABASE_BACK = "bring the database back; this server recovers by itself within seconds"
RENEW_MASTER = "the master's certificate, or its CA, has expired: run renew_certificates.yml (docs/runbooks/certificate-expired.md)"
REACH_MASTER = "the master is running: see `ssoctl status` there, and check the network to it (docs/runbooks/server-detached.md)"
STARTS = "wait a few seconds: this server is starting"
SET_UP = "this server is not set up completely: run site.yml"
RESTORE = "this server lacks the master secret: see docs/runbooks/sealed-copy-missing.md"
BEGINS = "wait a few seconds: this server is becoming the master. If it does not, `journalctl -u ssod` says why"
CLUSTER = "the cluster promotes another server by itself; if it does not, `crm_mon --one-shot` says why (docs/runbooks/cluster.md)"
NO_STANDBY = "bring the master back: there is no standby that could replace it (docs/runbooks/master-lost.md)"
TAKEOVER = "a standby takes over by itself within seconds; if none does, `ssoctl master candidates` says why"
NO_TAKEOVER = "no standby has taken over: `ssoctl master candidates` says why. Repair that, or bring the master back"
PAUSED = "takeovers are paused: bring the master back, or run `ssoctl master resume`"
ACTIVATE = "make a server the master: run promote_master.yml -e sso_new_master=HOST"
PROMOTE = "bring the master back, or run promote_master.yml -e sso_new_master=HOST"
# The steps in which a person chooses the next master.
PROMOTIONS = frozenset({PROMOTE, PROMOTE_RESTORED, ACTIVATE})

# If the master's certificate or its CA has expired, OpenSSL's error message contains this text.
_EXPIRED = "certificate has expired"
# A takeover is overdue this long after `takeover_after`. This leaves time for several standbys to try (seconds).
OVERDUE = 20.0


class Context(NamedTuple):
    """What a server knows apart from its state. `renewal` is how to renew its certificate, if that has expired. `database_step` is
    what to do about the last error of the database. `master_runs`: the master has confirmed its mastership in the database since
    this server lost it. `lost_seconds` is how long ago this server lost the master.
    """

    is_removed: bool = False
    is_enrolled: bool = True
    renewal: str | None = None
    database_step: str | None = None
    lacks_secret: bool = False
    master_runs: bool = False
    is_cluster: bool = False
    has_standby: bool = True
    promotion: Promotion = Promotion()
    is_paused: bool = False
    lost_seconds: float = 0.0


def next_step(state: State, context: Context) -> str:
    """What to do about a server that is not attached. The first cause wins, because the later steps cannot help while it lasts."""
    is_named = state.master == state.server
    takes_over = state.master is not None and context.promotion.is_automatic and not context.is_paused
    takes_over = takes_over and context.lost_seconds <= context.promotion.after + OVERDUE
    causes = (
        (context.is_removed, RETURN),
        (state.elsewhere is not None and state.elsewhere.is_copy, SEPARATE),
        (context.renewal is not None, context.renewal or ""),
        (state.database_lost is not None, context.database_step or DATABASE_BACK),
        (state.older_epoch is not None, TAKEOVER if takes_over else PROMOTE_RESTORED),
        (state.mastership is not Mastership.PASSIVE, DATABASE_BACK),  # its confirmation is late, and no error has arrived yet
        (state.epoch == 0 and state.attachment is Attachment.STARTING, STARTS),
        (state.epoch == 0 or not context.is_enrolled, SET_UP),
        (is_named and context.lacks_secret, RESTORE),
        (is_named and not context.is_cluster, BEGINS),
        (_EXPIRED in state.reason, RENEW_MASTER),
        (context.master_runs and not is_named, REACH_MASTER),
    )
    return next((step for applies, step in causes if applies), None) or _replace_master(state, context)


def _replace_master(state: State, context: Context) -> str:
    if context.is_cluster:
        return CLUSTER
    if state.master is None:  # somebody has deactivated the master, so no standby takes over
        return ACTIVATE
    if not context.has_standby:
        return NO_STANDBY
    if not context.promotion.is_automatic:
        return PROMOTE
    if context.is_paused:
        return PAUSED
    return NO_TAKEOVER if context.lost_seconds > context.promotion.after + OVERDUE else TAKEOVER
