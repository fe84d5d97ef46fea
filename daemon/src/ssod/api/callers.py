"""Converts a peer to a caller: a uid to its user and Unix groups, a certificate to its name.

Users and groups may come from a directory such as LDAP, which may be slow or down. A new caller waits until the directory answers.
A known caller waits at most half a second, and then keeps its previous groups.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Mapping
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

from ssod.api.protocol import LoopbackPeer, Peer, TlsPeer, UnixPeer
from ssod.common.ports import Clock
from ssod.core.access import Caller
from ssod.errors import UnknownCaller
from ssod.system.nss import groups_of, name_of_group, user_of

# A change of a user's groups takes effect within this many seconds.
FRESH_SECONDS = 5.0
# How long a known caller waits for a new look-up before the previous groups are used (seconds).
PATIENCE = 0.5
# How many look-ups may run at the same time: for unknown callers, which must wait for the result, and for known callers.
THREADS = 16
THREADS_FOR_KNOWN = 4
# The caller if the kernel does not name the user. Nothing can be granted to it.
NOBODY = Caller("somebody on this host", frozenset())

# The values that determine the name and groups of a caller: uid, gid and the process's other groups. Over loopback, only the uid.
Key = tuple[object, ...]


class Found(NamedTuple):
    """A user and two tables of groups, with their numbers and names. The user is a member of the groups in `listed`. The calling
    process also has the groups in `held`, but the user is not a member of them.
    """

    name: str
    listed: dict[int, str]
    held: dict[int, str]


class Known(NamedTuple):
    at: float
    found: Found
    caller: Caller


class NotAtHand(Exception):
    """The caller must be looked up first: use `Callers.ask`."""


def look_up(uid: int, gid: int | None, held: frozenset[int], before: Mapping[int, str]) -> Found | None:
    """Return None for a uid without a name. Waits until the name service answers, and raises OSError if it fails.

    `gid` is the group of the process. If it is None, the user's own group is used. `before` has the groups of the user at the last
    look-up. The user keeps one of these groups if the directory that defines it (such as LDAP) is down.
    """
    user = user_of(uid)
    if user is None:
        return None
    members = groups_of(user.name, user.gid if gid is None else gid)
    found = Found(user.name, {}, {})
    for group in {*members, *held, *before}:
        try:
            name, lists = name_of_group(group), group in members
        except OSError:  # the directory with this group is down, so its last answer counts
            name, lists = before.get(group), group in before
        if name is not None and (lists or group in held):  # nothing can be granted to a group without a name
            (found.listed if lists else found.held)[group] = name
    return found


LookUp = Callable[[int, int | None, frozenset[int], Mapping[int, str]], Found | None]


class Callers:
    def __init__(self, clock: Clock, refuse_revoked: Callable[[str], None], look_up: LookUp = look_up) -> None:
        """Each request with a certificate calls `refuse_revoked`, with the hash of the certificate's public key."""
        self._clock = clock
        self._refuse_revoked = refuse_revoked
        self._look_up = look_up
        self._threads = ThreadPoolExecutor(THREADS, "ssod-directory")
        self._threads_for_known = ThreadPoolExecutor(THREADS_FOR_KNOWN, "ssod-directory-again")
        self._known: dict[Key, Known] = {}
        # The running look-ups, and when each one began.
        self._asking: dict[Key, tuple[asyncio.Task[None], float]] = {}
        # For each user: the present groups, and the former groups with the time when ssod noticed the change.
        self._members: dict[int, dict[int, str]] = {}
        self._left: dict[int, dict[int, float]] = {}

    def of(self, peer: Peer) -> Caller:
        """Identify the peer without waiting. Raises NotAtHand if the user must be looked up first, UnknownCaller for a certificate
        without a name, and CertificateRevoked.
        """
        if isinstance(peer, TlsPeer):
            self._refuse_revoked(peer.key)
            if peer.name is None:
                raise UnknownCaller(
                    "the certificate has no DNS name as subject alternative name",
                    next_step="issue one with a DNS name; a common name, IP address, e-mail address or URI does not count",
                )
            # DNS names ignore case: a grant may have the name as in the certificate, or in lower case.
            return Caller(f"certificate:{peer.name}", frozenset({f"certificate:{peer.name}", f"certificate:{peer.name.lower()}"}))
        if peer.uid is None:
            return NOBODY
        key = peer[:3]
        known = self._known.get(key)
        if known is None:
            raise NotAtHand
        now = self._clock.monotonic()
        if now - known.at >= FRESH_SECONDS:
            _, since = self._asking.get(key, (None, now))
            if now - since < PATIENCE:
                raise NotAtHand
        return self._seen(peer, known)

    async def ask(self, peer: Peer) -> Caller:
        """Like `of`, but looks up a user that is not known yet. Raises UnknownCaller for a uid without a name."""
        try:
            return self.of(peer)
        except NotAtHand:
            pass
        assert isinstance(peer, UnixPeer | LoopbackPeer)  # noqa: S101  a certificate needs no look-up
        assert peer.uid is not None  # noqa: S101  the same
        key = peer[:3]
        if key not in self._asking:
            task = asyncio.create_task(self._find(key, peer.uid, peer))
            task.add_done_callback(lambda done: done.cancelled() or done.exception())  # asyncio reports errors that nobody reads
            self._asking[key] = task, self._clock.monotonic()
        asking, _ = self._asking[key]
        known = self._known.get(key)
        await asyncio.wait({asking}, timeout=PATIENCE if known is not None else None)
        if asking.done():
            asking.result()
            known = self._known[key]
        assert known is not None  # noqa: S101  if it is None, the wait has no time limit
        return self._seen(peer, known)

    async def _find(self, key: Key, uid: int, peer: UnixPeer | LoopbackPeer) -> None:
        gid, held = (peer.gid, peer.groups) if isinstance(peer, UnixPeer) else (None, frozenset[int]())
        loop, known = asyncio.get_running_loop(), self._known.get(key)
        threads = self._threads if known is None else self._threads_for_known
        try:
            found = await loop.run_in_executor(threads, self._look_up, uid, gid, held, self._members.get(uid, {}))
        except OSError:  # the directory with this user is down
            found = known.found if known is not None else None
        finally:
            del self._asking[key]
        if found is None:
            self._known.pop(key, None)
            raise UnknownCaller(
                f"uid {uid} has no name on this host",
                next_step="call as a user that this host knows; where they come from a directory such as LDAP, see that it answers",
            )
        self._note_members(uid, gid, found.listed)
        principals = {f"user:{found.name}", *(f"group:{name}" for name in {*found.listed.values(), *found.held.values()})}
        self._known[key] = Known(self._clock.monotonic(), found, Caller(f"user:{found.name}", frozenset(principals)))

    def _note_members(self, uid: int, gid: int | None, listed: Mapping[int, str]) -> None:
        """Note which groups list the user, and which no longer do. `listed` always contains `gid`, the group of the process, even
        if the user is not a member. So this group counts only if an earlier look-up with another `gid` has found it.
        """
        before, left, now = self._members.get(uid, {}), self._left.setdefault(uid, {}), self._clock.monotonic()
        for group in before.keys() - listed.keys():
            left[group] = now
        self._members[uid] = {group: name for group, name in listed.items() if group != gid or group in before}
        for group in self._members[uid].keys() & left.keys():
            del left[group]

    def _seen(self, peer: UnixPeer | LoopbackPeer, known: Known) -> Caller:
        """The caller, without the groups that the user has left since the process began. The kernel still reports those groups."""
        left = self._left.get(peer.uid or 0)
        if not left or not isinstance(peer, UnixPeer):
            return known.caller
        gone = {f"group:{name}" for group, name in known.found.held.items() if peer.began <= left.get(group, float("-inf"))}
        return Caller(known.caller.name, known.caller.principals - gone) if gone else known.caller
