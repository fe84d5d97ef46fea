"""Converts a peer to a caller: a uid to its user and Unix groups, a certificate to its name.

Users and groups may come from a directory such as LDAP, which may be slow or down. A new caller waits until the directory answers.
A known caller waits at most half a second, and then keeps its previous groups.
"""

import asyncio
from collections.abc import Callable, Mapping
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

from ssod.api.protocol import LoopbackPeer, Peer, UnixPeer
from ssod.common.ports import Clock
from ssod.core.access import Caller
from ssod.errors import UnknownCaller
from ssod.system.nss import get_unix_group_name, get_unix_user, get_user_group_ids
from ssod.system.tls import TlsPeer

# A change of a user's groups takes effect within this many seconds.
CALLER_CACHE_SECONDS = 5.0
# How long a known caller waits for a new look-up before the previous groups are used (seconds).
GROUP_REFRESH_TIMEOUT = 0.5
# How many look-ups may run at the same time: for unknown callers, which must wait for the result, and for known callers.
MAX_USER_LOOKUP_THREADS = 16
MAX_GROUP_REFRESH_THREADS = 4
# The caller if the kernel does not name the user. Nothing can be granted to it.
ANONYMOUS_CALLER = Caller("somebody on this host", frozenset())

# The values that determine the name and groups of a caller: uid, gid and the process's other groups. Over loopback, only the uid.
CallerCacheKey = tuple[object, ...]


class UserGroups(NamedTuple):
    """A user and two tables of groups, with their numbers and names. The user is a member of the groups in `member_groups`. The
    calling process also has the groups in `process_groups`, but the user is not a member of them.
    """

    name: str
    member_groups: dict[int, str]
    process_groups: dict[int, str]


class CachedCaller(NamedTuple):
    cached_at: float
    user: UserGroups
    caller: Caller


class CallerNotCached(Exception):
    """The caller must be looked up first: use `CallerResolver.resolve`."""


def look_up_user_groups(
    uid: int, gid: int | None, process_groups: frozenset[int], previous: Mapping[int, str]
) -> UserGroups | None:
    """Return None for a uid without a name. Waits until the name service answers, and raises OSError if it fails.

    `gid` is the group of the process. If it is None, the user's own group is used. `previous` has the groups of the user at the
    last look-up. The user keeps one of these groups if the directory that defines it (such as LDAP) is down.
    """
    user = get_unix_user(uid)
    if user is None:
        return None
    members = get_user_group_ids(user.name, user.gid if gid is None else gid)
    user_groups = UserGroups(user.name, {}, {})
    for group in {*members, *process_groups, *previous}:
        try:
            name, is_member = get_unix_group_name(group), group in members
        except OSError:  # the directory with this group is down, so its last answer counts
            name, is_member = previous.get(group), group in previous
        if name is not None and (is_member or group in process_groups):  # nothing can be granted to a group without a name
            (user_groups.member_groups if is_member else user_groups.process_groups)[group] = name
    return user_groups


UserLookup = Callable[[int, int | None, frozenset[int], Mapping[int, str]], UserGroups | None]


class CallerResolver:
    def __init__(
        self,
        clock: Clock,
        refuse_revoked: Callable[[str], None],
        look_up: UserLookup = look_up_user_groups,
        borrows_server_name: Callable[[TlsPeer], bool] = lambda _: False,
    ) -> None:
        """Each request with a certificate calls `refuse_revoked`, with the hash of the certificate's public key."""
        self._clock = clock
        self._refuse_revoked = refuse_revoked
        self._borrows_server_name = borrows_server_name
        self._look_up_user = look_up
        self._lookup_threads = ThreadPoolExecutor(MAX_USER_LOOKUP_THREADS, "ssod-directory")
        self._refresh_threads = ThreadPoolExecutor(MAX_GROUP_REFRESH_THREADS, "ssod-directory-again")
        self._cache: dict[CallerCacheKey, CachedCaller] = {}
        # The running look-ups, and when each one began.
        self._pending: dict[CallerCacheKey, tuple[asyncio.Task[None], float]] = {}
        # For each user: the present groups, and the former groups with the time when ssod noticed the change.
        self._memberships: dict[int, dict[int, str]] = {}
        self._left_groups: dict[int, dict[int, float]] = {}

    def resolve_cached(self, peer: Peer) -> Caller:
        """Identify the peer without waiting. Raises CallerNotCached if the user must be looked up first, UnknownCaller for a
        certificate without a name, and CertificateRevoked.
        """
        if isinstance(peer, TlsPeer):
            self._refuse_revoked(peer.key)
            if peer.name is None:
                raise UnknownCaller(
                    "the certificate has no DNS name as subject alternative name",
                    next_step="issue one with a DNS name; a common name, IP address, e-mail address or URI does not count",
                )
            if self._borrows_server_name(peer):  # it may still use what needs no role: Prometheus reads the metrics
                return Caller(f"certificate:{peer.name} (not ssod)", frozenset())
            # DNS names ignore case: a grant may have the name as in the certificate, or in lower case.
            return Caller(f"certificate:{peer.name}", frozenset({f"certificate:{peer.name}", f"certificate:{peer.name.lower()}"}))
        if peer.uid is None:
            return ANONYMOUS_CALLER
        key = peer[:3]
        entry = self._cache.get(key)
        if entry is None:
            raise CallerNotCached
        now = self._clock.monotonic()
        if now - entry.cached_at >= CALLER_CACHE_SECONDS:
            _, since = self._pending.get(key, (None, now))
            if now - since < GROUP_REFRESH_TIMEOUT:
                raise CallerNotCached
        return self._without_left_groups(peer, entry)

    async def resolve(self, peer: Peer) -> Caller:
        """Like `resolve_cached`, but looks up a user that is not known yet. Raises UnknownCaller for a uid without a name."""
        try:
            return self.resolve_cached(peer)
        except CallerNotCached:
            pass
        assert isinstance(peer, UnixPeer | LoopbackPeer)  # noqa: S101  a certificate needs no look-up
        assert peer.uid is not None  # noqa: S101  the same
        key = peer[:3]
        if key not in self._pending:
            task = asyncio.create_task(self._load_user(key, peer.uid, peer))
            task.add_done_callback(lambda done: done.cancelled() or done.exception())  # asyncio reports errors that nobody reads
            self._pending[key] = task, self._clock.monotonic()
        lookup, _ = self._pending[key]
        entry = self._cache.get(key)
        await asyncio.wait({lookup}, timeout=GROUP_REFRESH_TIMEOUT if entry is not None else None)
        if lookup.done():
            lookup.result()
            entry = self._cache[key]
        assert entry is not None  # noqa: S101  if it is None, the wait has no time limit
        return self._without_left_groups(peer, entry)

    async def _load_user(self, key: CallerCacheKey, uid: int, peer: UnixPeer | LoopbackPeer) -> None:
        gid, process_groups = (peer.gid, peer.groups) if isinstance(peer, UnixPeer) else (None, frozenset[int]())
        loop, entry = asyncio.get_running_loop(), self._cache.get(key)
        threads = self._lookup_threads if entry is None else self._refresh_threads
        try:
            user_groups = await loop.run_in_executor(
                threads, self._look_up_user, uid, gid, process_groups, self._memberships.get(uid, {})
            )
        except OSError:  # the directory with this user is down
            user_groups = entry.user if entry is not None else None
        finally:
            del self._pending[key]
        if user_groups is None:
            self._cache.pop(key, None)
            raise UnknownCaller(
                f"uid {uid} has no name on this host",
                next_step="call as a user that this host knows; if users come from a directory such as LDAP, check that it answers",
            )
        self._update_memberships(uid, gid, user_groups.member_groups)
        principals = {
            f"user:{user_groups.name}",
            *(f"group:{name}" for name in {*user_groups.member_groups.values(), *user_groups.process_groups.values()}),
        }
        self._cache[key] = CachedCaller(
            self._clock.monotonic(), user_groups, Caller(f"user:{user_groups.name}", frozenset(principals))
        )

    def _update_memberships(self, uid: int, gid: int | None, member_groups: Mapping[int, str]) -> None:
        """Note which groups list the user, and which no longer do. `member_groups` always contains `gid`, the group of the process,
        even if the user is not a member. So this group counts only if an earlier look-up with another `gid` has found it.
        """
        previous, left, now = self._memberships.get(uid, {}), self._left_groups.setdefault(uid, {}), self._clock.monotonic()
        for group in previous.keys() - member_groups.keys():
            left[group] = now
        self._memberships[uid] = {group: name for group, name in member_groups.items() if group != gid or group in previous}
        for group in self._memberships[uid].keys() & left.keys():
            del left[group]

    def _without_left_groups(self, peer: UnixPeer | LoopbackPeer, entry: CachedCaller) -> Caller:
        """The caller, without the groups that the user has left since the process began. The kernel still reports those groups."""
        left = self._left_groups.get(peer.uid or 0)
        if not left or not isinstance(peer, UnixPeer):
            return entry.caller
        former = {
            f"group:{name}"
            for group, name in entry.user.process_groups.items()
            if peer.started_at <= left.get(group, float("-inf"))
        }
        return Caller(entry.caller.name, entry.caller.principals - former) if former else entry.caller
