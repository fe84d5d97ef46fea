"""Whether a server may encrypt or decrypt, and its health message, for a table of situations."""

from __future__ import annotations

from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta

import pytest
from keys import make_keyring, secret

from ssod.core.crypto.keyring import Keyring
from ssod.core.ha import hints
from ssod.core.ha.events import DatabaseRead
from ssod.core.ha.health_messages import (
    attachment_changed_at,
    certificate_expiry_warning,
    encrypt_refusal,
    health_summary,
    no_keyring_error,
    revoked_by_database_message,
)
from ssod.core.ha.hints import HINT_PROMOTE_STANDBY, DetachedHintFacts
from ssod.core.ha.state import Attachment, DuplicateDaemon, Instant, Mastership, ServerHaState
from ssod.core.ha.takeover import PromotionPolicy
from ssod.core.ha.transitions import step_state_machine
from ssod.errors import MasterLost, MastershipUnconfirmed, NoKeyring, NotBackedUp, Unavailable

START_TIME = datetime(2026, 1, 2, 3, 4, 5, tzinfo=UTC)
KEY_ID = secret(1).id.hex()


def at(seconds: float) -> Instant:
    return Instant(seconds, START_TIME + timedelta(seconds=seconds))


NOW = at(174)
ATTACHED = ServerHaState("s1", 60, Attachment.ATTACHED, master="m1", epoch=3, since=at(100), last_seen=at(170), reason="refreshed")
DETACHED = replace(ATTACHED, attachment=Attachment.DETACHED, since=at(100), reason="no answer from m1")
STALE = replace(ATTACHED, last_seen=at(0))
NO_MASTER_STATE = replace(DETACHED, master=None, reason="no server is the master")
MASTER_LEFT = replace(DETACHED, reason="m1 answered 409", master_left_at=at(170))
MASTER = replace(ATTACHED, server="m1", mastership=Mastership.ACTIVE)
PAUSED = replace(MASTER, last_seen=at(100), database_error="no route")
UNCONFIRMED_MASTER = replace(PAUSED, mastership=Mastership.UNCONFIRMED, attachment=Attachment.DETACHED)
STARTING = ServerHaState("s1", 60, since=at(170))

GOOD, YOUNG = make_keyring(1), make_keyring(1, backed_up=False)


@dataclass(frozen=True)
class Row:
    says: str
    state: ServerHaState
    keyring: Keyring | None
    refusal: type[Unavailable] | None
    sentence: str
    while_detached: bool = False
    grace: float | None = None


ROWS = [
    Row("attached", ATTACHED, GOOD, None, f"attached: master m1, epoch 3, key id {KEY_ID}"),
    Row("master", MASTER, GOOD, None, f"attached: this server is the master, epoch 3, key id {KEY_ID}"),
    Row(
        "detached",
        DETACHED,
        GOOD,
        MasterLost,
        "detached: master m1 not seen for 74 s, since 2026-01-02T03:05:45Z (no answer from m1); "
        "decrypting from cache, refusing to encrypt",
    ),
    Row(
        "detached, encrypting as configured",
        DETACHED,
        GOOD,
        None,
        "detached: master m1 not seen for 74 s, since 2026-01-02T03:05:45Z (no answer from m1); "
        "decrypting and, as configured, encrypting from cache",
        True,
    ),
    Row(
        "the master has left, and nobody has followed yet",
        MASTER_LEFT,
        GOOD,
        None,
        "detached: m1 answered 409; decrypting, and encrypting for up to 6 s more while waiting for a master",
        True,
        6,
    ),
    Row(
        "a takeover is due",
        DETACHED,
        GOOD,
        None,
        "detached: master m1 not seen for 74 s, since 2026-01-02T03:05:45Z (no answer from m1); "
        "decrypting, and encrypting for up to 1 s more while waiting for a master",
        True,
        0.2,
    ),
    Row(
        "the master has left a secret that was never backed up",
        MASTER_LEFT,
        YOUNG,
        NotBackedUp,
        f"detached: master m1, epoch 3; the master secret {KEY_ID} has never been backed up; nothing is encrypted under it",
    ),
    Row(
        "no master at all",
        NO_MASTER_STATE,
        GOOD,
        MasterLost,
        "detached: no server is the master; decrypting from cache, refusing to encrypt",
    ),
    Row(
        "an attachment that has grown old",
        STALE,
        GOOD,
        MasterLost,
        "detached: master m1 not seen for 74 s, since 2026-01-02T03:05:45Z (refreshed); decrypting from cache, refusing to encrypt",
    ),
    Row(
        "not backed up",
        ATTACHED,
        YOUNG,
        NotBackedUp,
        f"attached: master m1, epoch 3; the master secret {KEY_ID} has never been backed up; nothing is encrypted under it",
    ),
    Row(
        "not backed up, whatever is configured",
        DETACHED,
        YOUNG,
        NotBackedUp,
        f"detached: master m1, epoch 3; the master secret {KEY_ID} has never been backed up; nothing is encrypted under it",
        True,
    ),
    Row(
        "a master in doubt",
        UNCONFIRMED_MASTER,
        GOOD,
        MastershipUnconfirmed,
        "detached: this server is the master and cannot confirm it: no route; decrypting from cache, refusing to encrypt",
    ),
    Row(
        "a master whose confirmation is late",
        replace(PAUSED, database_error=None),
        GOOD,
        MastershipUnconfirmed,
        "detached: this server is the master and cannot confirm it: the SSO database or this host is too slow;"
        " decrypting from cache, refusing to encrypt",
    ),
    Row(
        "a master after a pause",
        PAUSED,
        GOOD,
        MastershipUnconfirmed,
        "detached: this server is the master and cannot confirm it: no route; decrypting from cache, refusing to encrypt",
    ),
    Row(
        "restarted while the master is lost",
        DETACHED,
        None,
        NoKeyring,
        "detached: this server holds no keyring: master m1 not seen for 74 s, since 2026-01-02T03:05:45Z (no answer from m1); "
        "cannot encrypt or decrypt",
    ),
    Row(
        "an environment without a secret",
        ATTACHED,
        None,
        NoKeyring,
        "attached: the environment has no master secret yet; cannot encrypt or decrypt",
    ),
    Row(
        "starting",
        STARTING,
        None,
        NoKeyring,
        "starting: this server holds no keyring: no server is the master (starting); cannot encrypt or decrypt",
        True,
    ),
]


@pytest.mark.parametrize("row", ROWS, ids=lambda row: row.says)
def test_situation_gives_the_expected_error_and_health_message(row: Row) -> None:
    """Encryption is refused with this error, or allowed. The health endpoint returns this message."""
    refusal = encrypt_refusal(row.state, row.keyring, NOW, DetachedHintFacts(), while_detached=row.while_detached)
    assert type(refusal) is (row.refusal or type(None))
    assert health_summary(row.state, row.keyring, NOW, refusal, grace=row.grace) == row.sentence
    if refusal is not None:
        assert refusal.status == 503
        assert refusal.next_step


def test_error_about_a_lost_master_says_what_to_do() -> None:
    """The error contains the server, the time, the reason, and the playbook."""
    refusal = encrypt_refusal(DETACHED, GOOD, NOW, DetachedHintFacts(), while_detached=False)
    assert isinstance(refusal, MasterLost)
    assert refusal.detail.startswith("master m1 not seen for 74 s, since 2026-01-02T03:05:45Z (no answer from m1)")
    assert refusal.next_step == HINT_PROMOTE_STANDBY
    assert "promote_master.yml" in HINT_PROMOTE_STANDBY


def test_duration_is_zero_if_the_clock_was_set_back() -> None:
    """If the time of the last contact seems to be in the future, the duration is 0 s."""
    assert "not seen for 0 s" in str(encrypt_refusal(DETACHED, GOOD, at(0), DetachedHintFacts(), while_detached=False))


def test_server_without_a_keyring_reports_the_matching_next_step() -> None:
    """Either there is no secret yet, or the server cannot get it. The next steps are different."""
    assert "generate" in (no_keyring_error(ATTACHED, NOW, DetachedHintFacts()).next_step or "")
    assert no_keyring_error(DETACHED, NOW, DetachedHintFacts()).next_step == HINT_PROMOTE_STANDBY


@pytest.mark.parametrize(
    ("left", "says"),
    [
        (timedelta(days=400), None),
        (timedelta(days=21), None),
        (timedelta(days=21, seconds=-1), "its certificate expires in 20 days (2026-01-23T03:06:58Z): run site.yml"),
        (timedelta(seconds=1), "its certificate expires in 0 days (2026-01-02T03:07:00Z)"),
        (timedelta(seconds=-1), "its certificate HAS EXPIRED (2026-01-02T03:06:58Z)"),
    ],
)
def test_overdue_certificate_renewal_causes_a_warning(left: timedelta, says: str | None) -> None:
    """site.yml renews it when 30 days are left. With fewer than 21 days, site.yml has not run for a long time."""
    result = certificate_expiry_warning(NOW.utc + left, NOW)
    assert (result is None) if says is None else str(result).startswith(says)
    assert certificate_expiry_warning(None, NOW) is None


def test_server_reports_its_removal_if_its_certificate_was_revoked() -> None:
    """The database refuses the certificate with a text that depends on the OpenSSL version. Other errors do not mean removal."""
    for alert in ("sslv3 alert certificate revoked", "ssl/tls alert certificate revoked"):
        assert str(revoked_by_database_message(replace(DETACHED, database_error=f"SSL error: {alert}"))).startswith("REMOVED")
    for other in (None, "SSL error: ssl/tls alert certificate expired", "no route"):
        assert revoked_by_database_message(replace(DETACHED, database_error=other)) is None


AUTOMATIC = DetachedHintFacts(promotion=PromotionPolicy(is_automatic=True))
CLUSTER = DetachedHintFacts(is_cluster=True)
NO_DATABASE = replace(DETACHED, database_error="no route")
NAMED_MASTER = replace(DETACHED, server="m1")
STEPS = {
    "the master is lost": (DETACHED, DetachedHintFacts(), HINT_PROMOTE_STANDBY),
    "a standby takes over": (DETACHED, AUTOMATIC._replace(lost_seconds=15), hints.HINT_WAIT_FOR_TAKEOVER),
    "the takeover is overdue": (DETACHED, AUTOMATIC._replace(lost_seconds=31), hints.HINT_TAKEOVER_OVERDUE),
    "takeovers are paused": (DETACHED, AUTOMATIC._replace(is_paused=True), hints.HINT_TAKEOVERS_PAUSED),
    "nobody takes over from a deactivated master": (NO_MASTER_STATE, AUTOMATIC, hints.HINT_ACTIVATE_MASTER),
    "a cluster replaces the master": (DETACHED, CLUSTER, hints.HINT_WAIT_FOR_CLUSTER),
    "a cluster has withdrawn the mandate": (NAMED_MASTER, CLUSTER, hints.HINT_WAIT_FOR_CLUSTER),
    "there is no standby": (DETACHED, AUTOMATIC._replace(has_standby=False), hints.HINT_NO_STANDBY),
    "only this server has lost the master": (DETACHED, CLUSTER._replace(is_master_running=True), hints.HINT_CHECK_NETWORK),
    "no promotion works without the database": (NO_DATABASE, DetachedHintFacts(), hints.HINT_FIX_DATABASE),
    "the database refuses the password": (replace(NO_DATABASE, database_hint="correct it"), DetachedHintFacts(), "correct it"),
    "the error of the database is over": (replace(DETACHED, database_hint="correct it"), DetachedHintFacts(), HINT_PROMOTE_STANDBY),
    "a master lacks the database": (replace(UNCONFIRMED_MASTER, database_hint="correct it"), DetachedHintFacts(), "correct it"),
    "a master's confirmation is late": (replace(PAUSED, database_error=None), DetachedHintFacts(), hints.HINT_LATE_CONFIRMATION),
    "its own certificate has expired": (
        NO_DATABASE,
        DetachedHintFacts(renewal_hint=hints.HINT_RENEW_CERTIFICATE),
        hints.HINT_RENEW_CERTIFICATE,
    ),
    "the master's certificate has expired": (
        replace(DETACHED, reason="certificate verify failed: certificate has expired"),
        DetachedHintFacts(is_master_running=True),
        hints.HINT_RENEW_MASTER_CERTIFICATE,
    ),
    "it was removed": (NO_DATABASE, DetachedHintFacts(is_removed=True), hints.HINT_ADD_SERVER_AGAIN),
    "it is not enrolled": (DETACHED, DetachedHintFacts(is_enrolled=False, is_master_running=True), hints.HINT_FINISH_SETUP),
    "there has never been a master": (replace(NO_MASTER_STATE, epoch=0), DetachedHintFacts(), hints.HINT_FINISH_SETUP),
    "it has not asked the database yet": (STARTING, DetachedHintFacts(), hints.HINT_WAIT_FOR_STARTUP),
    "the master has lost its secret": (NAMED_MASTER, DetachedHintFacts(lacks_secret=True), hints.HINT_RESTORE_BACKUP),
    "the master has rebooted": (
        replace(NAMED_MASTER, duplicate=DuplicateDaemon(None, is_copy=False)),
        DetachedHintFacts(),
        hints.HINT_BECOMING_MASTER,
    ),
    "this machine is a clone": (
        replace(NAMED_MASTER, duplicate=DuplicateDaemon(None, is_copy=True)),
        DetachedHintFacts(),
        hints.HINT_STOP_DUPLICATE_SERVER,
    ),
    "an older database was restored": (replace(DETACHED, older_epoch=1), DetachedHintFacts(), hints.HINT_PROMOTE_AFTER_RESTORE),
    "a master's database was restored": (
        replace(UNCONFIRMED_MASTER, older_epoch=1, database_error=None),
        DetachedHintFacts(),
        hints.HINT_PROMOTE_AFTER_RESTORE,
    ),
}


@pytest.mark.parametrize(("state", "context", "step"), STEPS.values(), ids=STEPS)
def test_next_step_depends_on_the_cause_and_on_who_replaces_the_master(
    state: ServerHaState, context: DetachedHintFacts, step: str
) -> None:
    """Promoting a server is recommended only where that helps."""
    for keyring in (GOOD, None):
        refusal = encrypt_refusal(state, keyring, NOW, context, while_detached=False)
        assert refusal is not None
        assert refusal.next_step == step


@pytest.mark.parametrize(
    ("state", "silent_since", "expected"),
    [
        pytest.param(ATTACHED, 160, 100, id="attached"),
        pytest.param(DETACHED, None, 100, id="the open request failed"),
        pytest.param(DETACHED, 60, 60, id="the master froze before the request timed out"),
        pytest.param(DETACHED, 150, 100, id="the master died after this server had lost it"),
        pytest.param(replace(STALE, since=at(-500)), None, 0, id="the last answer has become too old"),
    ],
)
def test_time_of_a_loss_is_the_best_one_that_is_known(state: ServerHaState, silent_since: float | None, expected: float) -> None:
    assert attachment_changed_at(state, NOW, silent_since) == at(expected)


def test_server_reports_why_the_master_is_unknown() -> None:
    """An example is a reboot while the database is still unavailable."""
    refusal = no_keyring_error(replace(STARTING, database_error="no route"), NOW, DetachedHintFacts())
    assert "the master is unknown, as the SSO database cannot be reached (no route)" in refusal.detail


@pytest.mark.parametrize("state", [ATTACHED, MASTER], ids=["attached", "master"])
def test_server_detaches_if_the_database_is_older_and_reports_it_once(state: ServerHaState) -> None:
    """No server encrypts for a master that cannot confirm itself any more."""
    older = DatabaseRead("m9", state.epoch - 1, NOW)
    once, result = step_state_machine(state, older)
    again, nothing = step_state_machine(once, older)
    assert once.attachment is again.attachment is Attachment.DETACHED
    assert (once.epoch, once.master) == (state.epoch, state.master)
    assert result
    assert nothing == ()
