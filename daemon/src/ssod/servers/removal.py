"""Removes a server from the environment, in a way that a restore of the database cannot undo."""

from __future__ import annotations

from ssod.common.executor import Offload
from ssod.core.crypto.keyring import Random
from ssod.core.ha.ledger import Ledger, removal, sign
from ssod.db.environment import ServerRepository
from ssod.node.sync import Membership


async def remove_server(name: str, membership: Membership, servers: ServerRepository, offload: Offload, random: Random) -> None:
    """Revoke the server's certificates, and record the end of its enrolment. The record also covers a certificate that the server
    gets later. Raises ServerIsMaster, ServerNotFound.
    """
    await membership.observe_whole()
    node = membership.node
    found = [each.enrolled_at for each in await offload(servers.all) if each.name == name]
    # Before the first secret, nobody could sign the record, and there is nothing to protect.
    records = tuple(removal(name, at) for at in found if at is not None and node.ledger.secrets)
    # A server without a keyring cannot sign. The other servers then learn of the record from this server's ledger.
    tags = sign(records, node.keyring, random) if node.keyring is not None else {}
    await offload(servers.remove, name, node.clock.now().utc, tags)
    await membership.add_to_ledger(Ledger(node.ledger.environment, records=records))
