"""Removes a server from the environment, in a way that a restore of the database cannot undo."""

from __future__ import annotations

from ssod.common.executor import BlockingExecutor
from ssod.core.crypto.keyring import RandomBytes
from ssod.core.ha.ledger import Ledger, removal_record, sign_records
from ssod.db.environment import ServerRepository
from ssod.node.ha.services import HaServices


async def remove_server(
    name: str, ha: HaServices, servers: ServerRepository, executor: BlockingExecutor, random: RandomBytes
) -> None:
    """Revoke the server's certificates, and record the end of its enrolment. The record also covers a certificate that the server
    gets later. Raises ServerIsMaster, ServerNotFound.
    """
    await ha.node_sync.sync_and_wait()
    node = ha.node
    enrolment_times = [each.enrolled_at for each in await executor(servers.all) if each.name == name]
    # Before the first secret, nobody could sign the record, and there is nothing to protect.
    records = tuple(removal_record(name, at) for at in enrolment_times if at is not None and node.ledger.secrets)
    tags = sign_records(records, node.keyring, random)
    await executor(servers.remove, name, node.clock.now().utc, tags)
    await ha.ledger_sync.add(Ledger(node.ledger.environment, records=records))
