"""Decides whether the other servers have moved on to another database (docs/internals/adr/0015).

A rollback takes the database back for all servers. But if another server reads a higher epoch, and this one reads a lower epoch
after that, there are two databases.
"""

from collections.abc import Collection
from typing import NamedTuple

from ssod.core.ha.state import EPOCH_INCREASE_AFTER_RESTORE, is_from_before_restore
from ssod.errors import DatabaseUnavailable


class DatabaseOutdated(DatabaseUnavailable):
    """The database works, but the other servers use a newer one."""


class PeerEpoch(NamedTuple):
    """The epoch that another server has just read in its database. `is_guessed` if it tells a removed server nothing."""

    epoch: int
    server: str
    is_guessed: bool = False


def guess_after_removal(own_epoch: int, server: str) -> PeerEpoch:
    """For a server that has refused this one as revoked, although this database has no such revocation. A restore removes the
    lost host, which may come back with its database.
    """
    return PeerEpoch(own_epoch + EPOCH_INCREASE_AFTER_RESTORE, server, is_guessed=True)


def find_newer_database(own_epoch: int, answers: Collection[PeerEpoch], known: PeerEpoch | None) -> PeerEpoch | None:
    """`known` is the last result. If nobody answers, it lasts only after a restore: a failover may have lost that epoch."""
    if not answers:
        return known if known is not None and is_from_before_restore(own_epoch, known.epoch) else None
    return newest if (newest := max(answers)).epoch > own_epoch else None


def outdated_database_error(own_epoch: int, newer: PeerEpoch) -> DatabaseOutdated:
    if newer.is_guessed:
        return DatabaseOutdated(
            f"this server's SSO database is outdated: {newer.server} says that this server was removed",
            next_step="stop ssod on this host, and see docs/operations/removal.md",
        )
    return DatabaseOutdated(
        f"this server's SSO database is outdated: it is at epoch {own_epoch}, and {newer.server} uses another one at epoch {newer.epoch}",
        next_step="run site.yml, which gives every server the address of the right database (docs/operations/recovery.md)",
    )
