"""Removes a server from the environment, in a way that a restore of the database cannot undo."""

from ssod.common.ports import PeerFailed
from ssod.core.ha.ledger import Ledger, server_removal_record, sign_ledger_records
from ssod.core.newest import HINT_DECIDE
from ssod.errors import RowNotTrusted
from ssod.node.context import ServiceContext


async def remove_server(context: ServiceContext, name: str) -> None:
    """Revoke the server's certificates, and record the end of its enrolment. The record also covers a certificate that the server
    gets later. Raises ServerIsMaster, ServerNotFound, RowNotTrusted.
    """
    node, ha, executor = context.node, context.ha, context.executor
    await ha.node_sync.sync_and_wait()
    if node.rights.decisions.has_undecided_loss() and await _is_running(context, name):
        raise RowNotTrusted(
            f"{name} would destroy its local copy, which may have the only copy of a value that the database has lost",
            next_step=f"{HINT_DECIDE}. To remove {name} at once, stop its ssod first",
        )
    enrolment_times = [each.enrolled_at for each in await executor(ha.servers.all) if each.name == name]
    # Before the first secret, nobody could sign the record, and there is nothing to protect.
    records = tuple(server_removal_record(name, at) for at in enrolment_times if at is not None and node.ledger.secrets)
    tags = sign_ledger_records(records, node.keyring, context.random)
    await executor(ha.servers.remove, name, node.clock.now().utc, tags)
    await ha.ledger_sync.add_and_sync(Ledger(node.ledger.environment, records=records))


async def _is_running(context: ServiceContext, name: str) -> bool:
    if name == context.node.state.server:
        return True
    if (server := context.node.view.enrolled.get(name)) is None:
        return False
    try:
        await context.ha.ledger_sync.pull(server)  # a server answers this even without its database
    except PeerFailed:
        return False
    return True
