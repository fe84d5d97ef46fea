"""Decides which SSO database a server may use. A server that has an environment never begins another one (promise 15)."""

from collections.abc import Collection, Iterable

from ssod.core.ha.hints import HINT_RESTORE_OR_REMOVE
from ssod.core.ha.ledger import Ledger, merge_ledgers
from ssod.errors import BackupOfAnotherEnvironment, DatabaseUnavailable


def own_environments(ledgers: Iterable[Ledger]) -> frozenset[str]:
    """The environments of which a server has seen a master secret. Earlier versions could leave a server with several."""
    return frozenset(each.environment for each in ledgers if each.secrets)


def foreign_database_error(own: Collection[str], found: str | None) -> DatabaseUnavailable | None:
    """Why a server with these environments must not use a database that has the environment `found`, or none."""
    if not own or found in own:
        return None
    content = "is empty" if found is None else f"has another environment, {found}"
    return DatabaseUnavailable(
        f"this server belongs to environment {', '.join(sorted(own))}, and its SSO database {content}",
        next_step=HINT_RESTORE_OR_REMOVE,
    )


def match_ledgers(ledgers: Iterable[Ledger], environment: str, key_ids: Collection[bytes]) -> Ledger:
    """Return all that these ledgers know of the environment of a dump. `key_ids` are the master secrets of the dump.

    Whoever knows the recipient of snapshots can forge one. But a forged one has a secret that no server has ever seen. Raises
    BackupOfAnotherEnvironment.
    """
    ledgers, merged = list(ledgers), Ledger(environment)
    if environment not in (own := own_environments(ledgers)):
        theirs = f"environment {', '.join(sorted(own))}" if own else "no environment"
        raise BackupOfAnotherEnvironment(f"it has environment {environment}, and the servers have {theirs}")
    for each in ledgers:
        merged = merge_ledgers(merged, each) if each.environment == environment else merged
    seen = {bytes.fromhex(each.key_id) for each in merged.secrets} | merged.retired_key_ids
    if unknown := sorted(key.hex() for key in key_ids if key not in seen):
        raise BackupOfAnotherEnvironment(
            f"it has a master secret that no server has seen: {', '.join(unknown)}",
            next_step="start the servers that ran during the last rotation. If all did, somebody has forged this file",
        )
    return merged
