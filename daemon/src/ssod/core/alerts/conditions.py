"""Decides which events are active, from what one server sees: its own state, and the environment in the database.

Each server decides about its own state. Every server can decide whether there is a master: it reads from the database when the
master last confirmed its mastership, and what time it is now. Only the master decides about the other events.
"""

from __future__ import annotations

from collections.abc import Iterator
from datetime import UTC, datetime
from typing import NamedTuple

from ssod.core.alerts.kinds import (
    AUDIT_UNAVAILABLE,
    CERTIFICATE_EXPIRES,
    KEY_IDS_DIFFER,
    KINDS,
    MASTER_LOST,
    MASTER_REPLACED,
    NO_KEYRING,
    NO_STANDBY,
    NOT_BACKED_UP,
    ROLLED_BACK,
    SECRET_OLD,
    SERVER_DETACHED,
    SERVER_DOWN,
    TAKEOVERS_PAUSED,
    TAKEOVERS_STOPPED,
    Finding,
    SentEvent,
    Thresholds,
)
from ssod.core.ha.staleness import SILENT_SECONDS, is_silent
from ssod.core.ha.state import CONFIRMATION_WINDOW
from ssod.core.ha.takeover import News, Said

NO_COPY = "it has not said that it holds a sealed copy of the current keyring"


class Own(NamedTuple):
    """What a server knows about itself. `acts`: the server acts as the master. `lacks_keyring`: the environment has a keyring, but
    this server does not. `is_unaudited`: the server cannot write its audit log.

    `certificate_days` says in how many days the server's certificate expires. If a CA above it expires earlier, the days
    are for this CA, and `expiring_authority` is its name. `rollback` says what the database or this server has lost.
    """

    server: str
    is_enrolled: bool
    attached: bool
    acts: bool
    lacks_keyring: bool
    certificate_days: int
    is_unaudited: bool = False
    expiring_authority: str | None = None
    takeovers: News = News()
    rollback: str | None = None


class Reported(NamedTuple):
    """The last report of an enrolled server about itself. `epoch` is the newest epoch that the server had seen."""

    name: str
    may_become_master: bool
    key_id: str | None
    sealed_key_id: str | None
    last_seen: datetime | None
    epoch: int | None = None


class Seen(NamedTuple):
    """The environment as the database shows it, at `now` by the database's clock (seconds since 1970).

    `confirmed_at` is when the master last confirmed that it is active, or None if it has not done so since its promotion. `servers`
    is None if the servers were not read. `created_at` is when the current secret was created. `said` has the last report of each
    standby about itself.
    """

    now: float
    master: str | None
    epoch: int
    confirmed_at: float | None
    key_id: str | None
    created_at: datetime | None
    backed_up: bool
    servers: tuple[Reported, ...] | None
    sent: tuple[SentEvent, ...]
    said: tuple[Said, ...] = ()


def against(standby: Reported, said: Said | None, key_id: str | None, epoch: int) -> tuple[str, ...]:
    """Why this standby cannot become the master. `said` is its own report of the reasons. Without this report, only the standby's
    sealed copy of the keyring is checked.
    """
    if standby.epoch is not None and standby.epoch < epoch:
        # A working server would have reported the present epoch. This one has not, so it is probably the lost master.
        return (f"it has said nothing since epoch {epoch} began",)
    if said is not None:
        return said.unfit
    return (NO_COPY,) if key_id is not None and standby.sealed_key_id != key_id else ()


def findings(own: Own, seen: Seen | None, thresholds: Thresholds) -> list[Finding]:
    """For each event that this server can judge now, return whether it is active. `seen` is None if the server did not read the
    database.
    """
    found = list(_of_itself(own, seen, thresholds)) if own.is_enrolled else []
    if seen is not None:
        found += _of_the_master(seen)
        if own.acts and seen.servers is not None:
            found += _by_the_master(own.server, seen, seen.servers, thresholds)
            found += _of_takeovers(own.takeovers, seen.servers)
            found.append(Finding(ROLLED_BACK, "", own.rollback is not None, detail=f"{own.rollback}." if own.rollback else ""))
    return found


def has_master(seen: Seen) -> bool:
    """Whether there is an active master. A master without a recent confirmation in the database must not act."""
    # If the database's clock was set back, the last confirmation is in the future. So compare the absolute difference.
    return seen.master is not None and seen.confirmed_at is not None and abs(seen.now - seen.confirmed_at) <= CONFIRMATION_WINDOW


def _of_itself(own: Own, seen: Seen | None, thresholds: Thresholds) -> Iterator[Finding]:
    yield Finding(NO_KEYRING, own.server, own.lacks_keyring)
    yield Finding(AUDIT_UNAVAILABLE, own.server, own.is_unaudited)
    days = own.certificate_days
    authority = own.expiring_authority
    detail = f"What expires is the CA {authority} of its certificate." if authority is not None else ""
    yield Finding(CERTIFICATE_EXPIRES, own.server, days < thresholds.certificate_days, value=str(days), detail=detail)
    if own.attached:
        yield Finding(SERVER_DETACHED, own.server, holds=False)
    elif seen is not None and has_master(seen):  # if the master is lost, MASTER_LOST reports it once for all servers
        yield Finding(SERVER_DETACHED, own.server, holds=True)


def _of_the_master(seen: Seen) -> Iterator[Finding]:
    # In epoch 0, the environment has never had a master, so none is lost.
    lost = seen.epoch > 0 and not has_master(seen)
    held = max(0.0, seen.now - seen.confirmed_at) if lost and seen.confirmed_at is not None else 0.0
    yield Finding(MASTER_LOST, "", lost, held)


def _of_takeovers(news: News, servers: tuple[Reported, ...]) -> Iterator[Finding]:
    yield Finding(TAKEOVERS_PAUSED, "", news.paused)
    yield Finding(TAKEOVERS_STOPPED, "", news.stopped)
    replaced = news.replaced
    for each in servers:
        if each.may_become_master:
            holds = replaced is not None and replaced.server == each.name
            said = f"{replaced.sentence()}." if replaced is not None and holds else ""
            yield Finding(MASTER_REPLACED, each.name, holds, detail=said)


def _by_the_master(name: str, seen: Seen, servers: tuple[Reported, ...], thresholds: Thresholds) -> Iterator[Finding]:
    now = datetime.fromtimestamp(seen.now, UTC)
    silent = {each.name for each in servers if each.name != name and is_silent(each.last_seen, now)}
    for each in servers:
        if each.last_seen is not None:
            yield Finding(SERVER_DOWN, each.name, each.name in silent)
    if seen.key_id is not None:
        yield Finding(NOT_BACKED_UP, "", not seen.backed_up)
        heard = [each for each in servers if each.name not in silent]
        yield Finding(KEY_IDS_DIFFER, "", any(each.key_id not in {None, seen.key_id} for each in heard))
        standbys = [each for each in servers if each.may_become_master and each.name != name]
        said = {each.server: each for each in seen.said if seen.now - each.at <= SILENT_SECONDS}
        ready = [each for each in standbys if each.name not in silent]
        ready = [each for each in ready if not against(each, said.get(each.name), seen.key_id, seen.epoch)]
        yield Finding(NO_STANDBY, "", bool(standbys) and not ready)
    if seen.created_at is not None:
        old = (now - seen.created_at).total_seconds() > thresholds.secret_days * 86400
        yield Finding(SECRET_OLD, "", old, value=str(thresholds.secret_days))
    enrolled = {"", *(each.name for each in servers)}
    for sent in seen.sent:
        # A removed server cannot report the end of its events, so end them here. Do not end events that only a newer version of
        # ssod knows.
        if sent.subject not in enrolled and sent.event in KINDS:
            yield Finding(sent.event, sent.subject, holds=False)
