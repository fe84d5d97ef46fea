"""Decides whether the other servers have moved on to another database (docs/internals/adr/0015).

A rollback takes the database back for all servers. But if another server reads a higher epoch, and this one reads a lower epoch
after that, there are two databases.
"""

from collections.abc import Collection

import msgspec

from ssod.errors import DatabaseUnavailable

# A removed server learns no epoch. No database reaches this one.
UNKNOWN_EPOCH = 2**31


class DatabaseOutdated(DatabaseUnavailable):
    """The database works, but the other servers use a newer one."""


class PeerEpoch(msgspec.Struct, frozen=True, order=True):
    """The epoch that another server has read in its database. With `revoked_key`, it has refused this server's key instead,
    although this server's database has no such revocation: a restore removes the lost host, which may come back.
    """

    epoch: int
    server: str
    address: str
    revoked_key: str = ""


def find_highest_epoch(answers: Collection[PeerEpoch], known: PeerEpoch | None) -> PeerEpoch | None:
    """Return the highest epoch that another server has reported, in these answers or earlier.

    `known` is the last result. Only its own server takes it back, because the others may use the outdated database too.
    """
    if known is None or any(each.server == known.server for each in answers):
        return max(answers, default=None)
    return max([known, *answers])


def outdated_database_error(own_epoch: int, newer: PeerEpoch) -> DatabaseOutdated:
    if newer.revoked_key:
        return DatabaseOutdated(
            f"this server's SSO database is outdated: {newer.server} says that this server was removed",
            next_step="stop ssod on this host, and see docs/operations/recovery.md",
        )
    return DatabaseOutdated(
        f"this server's SSO database is outdated: it is at epoch {own_epoch}, and {newer.server} uses another one at epoch {newer.epoch}",
        next_step=f"run site.yml, which corrects its address. If {newer.server} and its database are lost, see docs/operations/recovery.md",
    )
