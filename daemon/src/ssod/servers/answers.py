"""Converts records about servers to answers of the API."""

from datetime import datetime

from ssod.common.ports import MasterNoticeResult
from ssod.core.durations import format_timestamp
from ssod.db.records import Revocation, ServerRecord
from ssod.schemas import servers as schemas
from ssod.servers.states import ServerStates


def server_answer(server: ServerRecord, states: ServerStates, read_at: datetime) -> schemas.Server:
    """`read_at` is when `server` was read from the database."""
    state = states.status_of(server, read_at).state
    return schemas.Server(
        name=server.name,
        address=server.address,
        may_become_master=server.may_become_master,
        attached=server.attached and state == "attached",  # the last report of a dead server still says "attached"
        standing=state,
        key_id=server.key_id,
        sealed_key_id=server.sealed_key_id,
        epoch=server.epoch,
        version=server.version,
        last_seen=format_timestamp(server.last_seen),
        audit_sequence=server.audit_sequence,
        audit_head=server.audit_head,
        signed=server.is_signed,
    )


def revocation_answer(revocation: Revocation) -> schemas.Revocation:
    return schemas.Revocation(
        name=revocation.name,
        key=revocation.key,
        serial=revocation.serial,
        expires_at=format_timestamp(revocation.expires_at),
        revoked_at=format_timestamp(revocation.revoked_at),
    )


def notice_answer(result: MasterNoticeResult) -> schemas.Noticed:
    return schemas.Noticed(
        name=result.name,
        reachable=result.reachable,
        attached=result.attached,
        key_id=result.key_id,
        epoch=result.epoch,
        seconds=round(result.seconds, 3),
        detail=result.detail,
        held_key_ids=result.held_key_ids,
        sealed_key_id=result.sealed_key_id,
    )
