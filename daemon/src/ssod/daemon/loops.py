"""Lists the checks that a server repeats in the background, with their intervals."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Iterator
from contextlib import suppress

from ssod.daemon.endpoints import Endpoints
from ssod.daemon.local_server import LocalServer
from ssod.daemon.pollers import POLL_INTERVAL_MASTER
from ssod.daemon.resources import Resources
from ssod.errors import DatabaseUnavailable
from ssod.node.ha.services import HaServices
from ssod.node.sealed_cache import WRITE_INTERVAL
from ssod.rotation.progress import ReEncryptionCounter
from ssod.system.tasks import Loop, every

# Seconds between two checks whether this server must ask others for their ledgers.
LEDGER_SYNC_INTERVAL = 1.0
# Seconds between two checks whether the cluster lets this server act as the master. Without a cluster, the checks are rare.
# They still run, because a reload of the configuration may add a cluster.
MANDATE_INTERVAL = 0.25
MANDATE_INTERVAL_NO_CLUSTER = 5.0
# Every CHECKPOINT_INTERVAL seconds, ssod records which line of the audit log is the last. If somebody removes lines that are newer
# than the recorded line, there is no warning.
CHECKPOINT_INTERVAL = 30.0
# Seconds between two checks whether the log can be written. Each request for the status also checks this.
AUDIT_CHECK_INTERVAL = 5.0
# Seconds between two checks whether the unix sockets are still there.
SOCKET_CHECK_INTERVAL = 5.0
# Seconds between two counts of the values that a rotation must still re-encrypt.
RECOUNT_INTERVAL = 60.0
# Seconds between two checks of the sealed copy. Without a copy, a standby would have no keyring after a restart.
SEAL_CHECK_INTERVAL = 15.0


def periodic_checks(resources: Resources, server: LocalServer, endpoints: Endpoints) -> Iterator[Loop]:
    ha, auto_takeover = server.context.ha, server.services.auto_takeover

    async def checkpoint_audit_log() -> None:
        await resources.checkpoint_audit_log()
        await ha.heartbeat.report_audit_head()

    if (cache := ha.keyring_store.cache) is not None:
        yield every(min(WRITE_INTERVAL, cache.max_age / 10), cache.record_age)
    yield _watch_mandate(ha)
    yield every(CHECKPOINT_INTERVAL, checkpoint_audit_log)
    yield every(SEAL_CHECK_INTERVAL, ha.keyring_store.check_sealed_copy)
    yield _count_outdated_values(server.services.re_encryption_counter)
    yield every(lambda: auto_takeover.check_interval, auto_takeover.check_master)
    yield every(SOCKET_CHECK_INTERVAL, endpoints.reopen_sockets)
    yield every(LEDGER_SYNC_INTERVAL, ha.ledger_sync.retry_if_incomplete)
    yield every(AUDIT_CHECK_INTERVAL, resources.audit.check)


def _watch_mandate(ha: HaServices) -> Loop:
    """Check whether the cluster still lets this server act as the master. The cluster creates and removes a file for that."""
    handling: asyncio.Task[None] | None = None

    async def check() -> None:
        nonlocal handling
        ha.node.step_down_if_unmandated()
        # Handling a change reads the database, which may take long. So run it in the background, and continue to check the file.
        if handling is not None and handling.done():
            finished, handling = handling, None
            finished.result()  # if the task failed with an unexpected exception, raise it here
        if handling is None:
            handling = asyncio.create_task(ha.node_sync.handle_mandate_change())

    return every(
        lambda: MANDATE_INTERVAL if ha.node.settings.mandate.managed_by == "cluster" else MANDATE_INTERVAL_NO_CLUSTER, check
    )


def _count_outdated_values(counter: ReEncryptionCounter) -> Loop:
    """On the master, count the values that a rotation must still re-encrypt."""
    due = 0.0

    async def count() -> None:
        nonlocal due
        if counter.needs_count or time.monotonic() >= due:
            due = time.monotonic() + RECOUNT_INTERVAL
            with suppress(DatabaseUnavailable):  # DatabasePoller reports this
                await counter.recount()

    # Check more often than RECOUNT_INTERVAL, because a new master does not know the number yet, and should have it soon.
    return every(POLL_INTERVAL_MASTER, count)
