"""Converts a peer to a caller: a uid to its user and Unix groups, a certificate to its name.

A process keeps its groups and passes them to its children, even if its user has left them. So the kernel's list alone grants
nothing. A group counts if the name service lists the user in it, or if the process has it and its systemd unit names it.
"""

from collections.abc import Callable
from typing import NamedTuple

from ssod.api.connection_peer import LoopbackPeer, Peer, UnixPeer
from ssod.api.lookup_cache import MAX_CACHED_LOOKUPS, LookupCache
from ssod.common.ports import Clock
from ssod.core.access import Caller
from ssod.core.units import SYSTEMD_UNIT_PATTERN
from ssod.errors import UnknownCaller
from ssod.system import log
from ssod.system.nss import UnixUser, get_unix_group_id, get_unix_group_name, get_unix_user, get_user_group_ids
from ssod.system.tls import TlsPeer
from ssod.system.unit_groups import read_unit_groups

# The caller if the kernel does not name the user. Nothing can be granted to it.
ANONYMOUS_CALLER = Caller("somebody on this host", frozenset())

# The number and the name of each group.
UnitGroups = frozenset[tuple[int, str]]


class CallerNotCached(Exception):
    """The caller must be looked up first: use `CallerResolver.resolve`."""


class UserGroups(NamedTuple):
    """A user, and the groups in which the name service lists the user."""

    user: UnixUser
    groups: dict[int, str]


def look_up_user_groups(uid: int, previous: UserGroups | None) -> UserGroups:
    """Waits until the name service answers. Raises UnknownCaller for a uid without a name.

    `previous` is the last result for this uid. It counts for the user and for each group whose directory (such as LDAP) is down.
    """
    try:
        user = get_unix_user(uid)
    except OSError:
        user = previous.user if previous is not None else None
    if user is None:
        raise UnknownCaller(
            f"uid {uid} has no name on this host",
            next_step="call as a user that this host knows; if users come from a directory such as LDAP, check that it answers",
        )
    listed, known, groups = get_user_group_ids(user.name, user.gid), previous.groups if previous is not None else {}, {}
    for gid in {*listed, *known}:
        try:
            name = get_unix_group_name(gid)
            if name is not None and gid in listed:  # nothing can be granted to a group without a name
                groups[gid] = name
        except OSError:
            if gid in known:
                groups[gid] = known[gid]
    return UserGroups(user, groups)


def look_up_unit_groups(unit: str, previous: UnitGroups | None) -> UnitGroups:
    """The groups that a system unit names. Waits for systemd and the name service. If one of them fails, `previous` counts."""
    if not SYSTEMD_UNIT_PATTERN.fullmatch(unit):  # a scope, such as a login or a container, names no groups
        return frozenset()
    try:
        gids = {int(group) if group.isdecimal() else get_unix_group_id(group) for group in read_unit_groups(unit)}
        return frozenset((gid, name) for gid in gids if gid is not None and (name := get_unix_group_name(gid)) is not None)
    except OSError as error:
        log.warning(
            f"the groups of the unit {unit} cannot be read: {error}",
            next="check that dbus.service runs, and that the directory of these groups answers",
        )
        return previous or frozenset()


class CallerResolver:
    def __init__(
        self,
        clock: Clock,
        refuse_revoked: Callable[[str], None],
        look_up_user: Callable[[int, UserGroups | None], UserGroups] = look_up_user_groups,
        look_up_unit: Callable[[str, UnitGroups | None], UnitGroups] = look_up_unit_groups,
        borrows_server_name: Callable[[TlsPeer], bool] = lambda _: False,
    ) -> None:
        """Each request with a certificate calls `refuse_revoked`, with the hash of the certificate's public key."""
        self._clock = clock
        self._refuse_revoked = refuse_revoked
        self._borrows_server_name = borrows_server_name
        # The caller of each peer, and until when it is valid.
        self._callers: dict[Peer, tuple[Caller, float]] = {}
        self._users = LookupCache(clock, look_up_user, "ssod-directory")
        self._units = LookupCache(clock, look_up_unit, "ssod-units")

    def resolve_cached(self, peer: Peer) -> Caller:
        """Identify the peer without waiting. Raises CallerNotCached if the user or the unit must be looked up first, UnknownCaller
        for a certificate without a name, and CertificateRevoked.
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
            name = f"certificate:{peer.name}"
            return Caller(name, frozenset({name, name.lower()}), peer.key)
        if peer.uid is None:
            return ANONYMOUS_CALLER
        known = self._callers.get(peer)
        if known is None or self._clock.monotonic() >= known[1]:
            raise CallerNotCached
        return known[0]

    async def resolve(self, peer: Peer) -> Caller:
        """Like `resolve_cached`, but looks up what is not known yet. Raises UnknownCaller for a uid without a name."""
        try:
            return self.resolve_cached(peer)
        except CallerNotCached:
            pass
        assert isinstance(peer, UnixPeer | LoopbackPeer)  # noqa: S101  a certificate needs no look-up
        assert peer.uid is not None  # noqa: S101  the same
        # A new login or a restarted unit often follows a change of groups, and should have the new groups at once.
        is_new = peer not in self._callers
        (user, groups), valid_until = await self._users.get(peer.uid, refresh=is_new)
        if isinstance(peer, UnixPeer) and peer.unit is not None and not peer.groups <= groups.keys():
            unit_groups, unit_valid_until = await self._units.get(peer.unit, refresh=is_new)
            groups = groups | {gid: group for gid, group in unit_groups if gid in peer.groups}
            valid_until = min(valid_until, unit_valid_until)
        name = f"user:{user.name}"
        caller = Caller(name, frozenset({name, *(f"group:{group}" for group in groups.values())}))
        if len(self._callers) >= MAX_CACHED_LOOKUPS:
            self._callers.clear()
        self._callers[peer] = caller, valid_until
        return caller
