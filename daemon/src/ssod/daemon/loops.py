"""Lists the checks that a server repeats in the background, with their intervals."""

import asyncio
import gc
import time
from collections.abc import Iterator
from contextlib import suppress

from ssod.daemon.endpoints import ServerEndpoints
from ssod.daemon.local_server import LocalServer
from ssod.daemon.pollers import DB_POLL_INTERVAL_MASTER
from ssod.daemon.resources import DaemonResources
from ssod.db.engine.pool import WRITING_SECONDS
from ssod.errors import DatabaseUnavailable
from ssod.node.ha.services import HaServices
from ssod.node.sealed_cache import SEALED_CACHE_WRITE_INTERVAL
from ssod.rotation.progress import ReEncryptionCounter
from ssod.system import log
from ssod.system.memory import find_memory_problem
from ssod.system.tasks import BackgroundLoop, repeat_every, repeat_forever

# Seconds between two checks whether this server must ask others for their ledgers.
LEDGER_SYNC_INTERVAL = 1.0
# Seconds between two checks whether the other servers use a newer database.
DATABASE_CHECK_INTERVAL = 5.0
# Seconds between two checks whether the cluster lets this server act as the master. Without a cluster, the checks are rare.
# They still run, because a reload of the configuration may add a cluster.
MANDATE_CHECK_INTERVAL = 0.25
MANDATE_CHECK_INTERVAL_NO_CLUSTER = 5.0
# Every AUDIT_CHECKPOINT_INTERVAL seconds, ssod records which line of the audit log is the last. If somebody removes lines that are
# newer than the recorded line, there is no warning.
AUDIT_CHECKPOINT_INTERVAL = 30.0
# Seconds between two checks whether the log can be written. Each request for the status also checks this.
AUDIT_CHECK_INTERVAL = 5.0
# Seconds between two checks whether the unix sockets are still there.
SOCKET_CHECK_INTERVAL = 5.0
# Seconds between two counts of the values that a rotation must still re-encrypt.
RE_ENCRYPTION_RECOUNT_INTERVAL = 60.0
# Seconds between two checks of the sealed copy. Without a copy, a standby would have no keyring after a restart.
SEALED_COPY_CHECK_INTERVAL = 15.0
# Seconds between two checks whether keys can reach swap. Somebody may turn swap on while ssod runs.
MEMORY_CHECK_INTERVAL = 5.0
# Seconds between two full garbage collections. Lost connections leave cycles of objects, which Python would keep until there are
# very many.
GARBAGE_COLLECTION_INTERVAL = 60.0
# Seconds between two searches for rows that no server has signed.
RIGHTS_CHECK_INTERVAL = 15.0
# Seconds between two reads of what the places for snapshots have saved. Each request for the status also reads this.
SNAPSHOT_STATUS_INTERVAL = 15.0
# Seconds between two checks whether a renewed certificate was refused.
RENEWAL_CHECK_INTERVAL = 10.0
# Seconds between two checks whether this server needs its local copy, or the keyring of a standby.
OFFLINE_CHECK_INTERVAL = 1.0
# Seconds between two checks of some lost changes, whether the database has them again.
RETURNED_ROWS_INTERVAL = 2.0
# Seconds between two checks whether a clock has jumped.
CLOCK_CHECK_INTERVAL = 2.0


def create_periodic_checks(resources: DaemonResources, server: LocalServer, endpoints: ServerEndpoints) -> Iterator[BackgroundLoop]:
    ha, auto_takeover, rights = server.context.ha, server.services.auto_takeover, server.services.rights_monitor
    expiry, snapshots = server.services.history_expiry, server.services.snapshots

    async def checkpoint_audit_log() -> None:
        await resources.checkpoint_audit_log()
        await ha.heartbeat.report_audit_head()

    async def check_memory() -> None:
        ha.node.memory.set_problem(find_memory_problem(), log.warning)

    async def collect_garbage() -> None:
        gc.collect()

    async def close_spare_connections() -> None:
        resources.database.close_spare_connections()

    if (cache := ha.keyring_store.cache) is not None:
        yield repeat_every(min(SEALED_CACHE_WRITE_INTERVAL, cache.max_age / 10), cache.record_age)
    yield repeat_every(CLOCK_CHECK_INTERVAL, server.clock_monitor.check)
    yield _watch_mandate(ha)
    yield repeat_every(AUDIT_CHECKPOINT_INTERVAL, checkpoint_audit_log)
    yield repeat_every(SEALED_COPY_CHECK_INTERVAL, ha.keyring_store.refresh_sealed_copy)
    yield _re_encryption_count_loop(server.services.re_encryption_counter)
    yield repeat_every(lambda: auto_takeover.check_interval, auto_takeover.check_master)
    yield repeat_every(SOCKET_CHECK_INTERVAL, endpoints.reopen_sockets)
    yield repeat_every(LEDGER_SYNC_INTERVAL, ha.ledger_sync.retry_if_incomplete)
    yield repeat_every(DATABASE_CHECK_INTERVAL, ha.node_sync.check_database)
    yield repeat_every(LEDGER_SYNC_INTERVAL, server.refusals.save)
    yield repeat_every(RIGHTS_CHECK_INTERVAL, rights.check_in_background)
    yield repeat_every(lambda: expiry.pause, expiry.expire_batch)
    yield repeat_every(CLOCK_CHECK_INTERVAL, server.services.future_times.move_back)
    yield repeat_every(lambda: server.services.expiring.pause, server.services.expiring.check)
    yield repeat_forever(snapshots.run)
    yield repeat_every(SNAPSHOT_STATUS_INTERVAL, snapshots.monitor.try_refresh)
    yield repeat_forever(server.services.copy_follower.run)
    yield repeat_every(OFFLINE_CHECK_INTERVAL, server.services.offline.step)
    yield repeat_every(OFFLINE_CHECK_INTERVAL, server.services.offline.follow_master)
    yield repeat_every(RETURNED_ROWS_INTERVAL, server.services.write_back.close_returned)
    yield repeat_every(RENEWAL_CHECK_INTERVAL, lambda: server.renewal_watch.check(log.warning))
    yield repeat_every(AUDIT_CHECK_INTERVAL, resources.audit.check_writable)
    yield repeat_every(MEMORY_CHECK_INTERVAL, check_memory)
    yield repeat_every(GARBAGE_COLLECTION_INTERVAL, collect_garbage)
    yield repeat_every(WRITING_SECONDS, close_spare_connections)


def _watch_mandate(ha: HaServices) -> BackgroundLoop:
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

    return repeat_every(
        lambda: MANDATE_CHECK_INTERVAL if ha.node.settings.mandate.managed_by == "cluster" else MANDATE_CHECK_INTERVAL_NO_CLUSTER,
        check,
    )


def _re_encryption_count_loop(counter: ReEncryptionCounter) -> BackgroundLoop:
    """On the master, count the values that a rotation must still re-encrypt."""
    due = 0.0

    async def count() -> None:
        nonlocal due
        if counter.needs_recount or time.monotonic() >= due:
            due = time.monotonic() + RE_ENCRYPTION_RECOUNT_INTERVAL
            with suppress(DatabaseUnavailable):  # DatabasePoller reports this
                await counter.recount()

    # Check more often than RE_ENCRYPTION_RECOUNT_INTERVAL, because a new master does not know the number yet, and should have it
    # soon.
    return repeat_every(DB_POLL_INTERVAL_MASTER, count)
