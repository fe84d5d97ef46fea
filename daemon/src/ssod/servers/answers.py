"""Converts records about servers to answers of the API."""

from __future__ import annotations

from datetime import datetime
from typing import Any

from ssod.common.ports import NoticeResult
from ssod.db.records import Revocation, ServerRecord
from ssod.schemas.base import format_timestamp
from ssod.servers.states import ServerStates


def server_document(server: ServerRecord, standings: ServerStates, read_at: datetime) -> dict[str, Any]:
    """`read_at` is when `server` was read from the database."""
    state = standings.status_of(server, read_at).state
    attached = server.attached and state == "attached"  # the last report of a dead server still says "attached"
    document = server._asdict() | {"attached": attached, "standing": state, "last_seen": format_timestamp(server.last_seen)}
    del document["enrolled_at"]
    return document


def revocation_document(revocation: Revocation) -> dict[str, Any]:
    times = {"expires_at": format_timestamp(revocation.expires_at), "revoked_at": format_timestamp(revocation.revoked_at)}
    return revocation._asdict() | times


def noticed_documents(noticed: list[NoticeResult]) -> list[dict[str, Any]]:
    return [each._asdict() | {"seconds": round(each.seconds, 3)} for each in noticed]
