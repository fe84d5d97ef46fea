"""Finds the other versions that have the masked values of the versions that somebody destroys."""

from collections.abc import Collection, Mapping
from typing import NamedTuple


class VersionDigests(NamedTuple):
    """The digests of the masked values of each version of an entry. `current` is 0 if the entry is deleted."""

    by_version: Mapping[int, frozenset[bytes]]
    current: int

    def of(self, versions: Collection[int]) -> frozenset[bytes]:
        return frozenset[bytes]().union(*(self.by_version.get(number, ()) for number in versions))

    def versions_with(self, digests: frozenset[bytes]) -> set[int]:
        return {number for number, each in self.by_version.items() if each & digests}


class Copies(NamedTuple):
    """Versions of the entry, and versions of NAME.next."""

    own: list[int]
    pending: list[int]


def find_copies(own: VersionDigests, pending: VersionDigests, destroyed: Collection[int]) -> Copies:
    """All versions that have a value of `destroyed`, including the current ones."""
    digests = own.of(destroyed)
    return Copies(sorted(own.versions_with(digests).difference(destroyed)), sorted(pending.versions_with(digests)))


def find_old_copies(own: VersionDigests, pending: VersionDigests, destroyed: Collection[int]) -> Copies:
    """The old versions that must go too, so that no destroyed value stays. A value that is still current does not count."""
    versions, in_use = set(destroyed), own.of([own.current])
    while more := own.versions_with(own.of(versions) - in_use) - versions:
        versions |= more
    staged = pending.versions_with(own.of(versions) - in_use - pending.of([pending.current]))
    return Copies(sorted(versions.difference(destroyed)), sorted(staged))
