"""Removes a server from the environment, in a way that a restore of the database cannot undo."""

from ssod.core.ha.ledger import Ledger, server_removal_record, sign_ledger_records
from ssod.node.context import ServiceContext


async def remove_server(context: ServiceContext, name: str) -> None:
    """Revoke the server's certificates, and record the end of its enrolment. The record also covers a certificate that the server
    gets later. Raises ServerIsMaster, ServerNotFound, DatabaseUnavailable.
    """
    node, ha, executor = context.node, context.ha, context.executor
    await ha.node_sync.sync_and_wait()
    # The revocation would also reach a server that uses a newer database.
    if await ha.database_check.check_all():
        await ha.node_sync.sync_and_wait()
    enrolment_times = [each.enrolled_at for each in await executor(ha.servers.all) if each.name == name]
    # Before the first secret, nobody could sign the record, and there is nothing to protect.
    records = tuple(server_removal_record(name, at) for at in enrolment_times if at is not None and node.ledger.secrets)
    tags = sign_ledger_records(records, node.keyring, context.random)
    await executor(ha.servers.remove, name, node.clock.now().utc, tags)
    await ha.ledger_sync.add_and_sync(Ledger(node.ledger.environment, records=records))
