"""Documents that several routes answer with."""

from __future__ import annotations

import re
from collections.abc import Awaitable, Callable, Container
from datetime import datetime
from typing import Any

import msgspec

from ssod.api.app import Handler, Request
from ssod.api.request_body import body_too_large
from ssod.api.response import Response
from ssod.applications.ciphertexts import Ciphertexts
from ssod.applications.configs import Configuration
from ssod.common.ports import NoticeResult
from ssod.core.limits import BODY_BYTES
from ssod.db.records import Application, BackupRecord, Revocation, ServerRecord
from ssod.errors import InvalidValue
from ssod.secret.service import instant_text
from ssod.servers.states import ServerStates

# Weak tags lose their W/, because If-None-Match ignores it (RFC 9110, 13.1.2). A tag may contain a comma.
_ENTITY_TAG = re.compile(r'"[^"]*"')


async def retry_after(prerequisite: Callable[[], Awaitable[object]], handler: Handler, request: Request) -> Response:
    """Wait until `prerequisite` is done, or raise its error. Then handle the request from the beginning."""
    await prerequisite()
    outcome = handler(request)
    return outcome if isinstance(outcome, Response) else await outcome


def format_optional_time(moment: datetime | None) -> str | None:
    return instant_text(moment) if moment else None


class _AnyTag:
    """The tags that match `If-None-Match: *`."""

    def __contains__(self, tag: object) -> bool:
        return True


def entity_tags(request: Request) -> Container[str]:
    """The tags in If-None-Match, which name what the caller already has."""
    header = request.header(b"if-none-match")
    if header is None:
        return ()
    text = header.decode("latin-1")
    return _AnyTag() if text.strip() == "*" else _ENTITY_TAG.findall(text)


def server_document(server: ServerRecord, standings: ServerStates, read_at: datetime) -> dict[str, Any]:
    """`read_at` is when `server` was read from the database."""
    state = standings.status_of(server, read_at).state
    attached = server.attached and state == "attached"  # the last report of a dead server still says "attached"
    document = server._asdict() | {"attached": attached, "standing": state, "last_seen": format_optional_time(server.last_seen)}
    del document["enrolled_at"]
    return document


def revocation_document(revocation: Revocation) -> dict[str, Any]:
    times = {"expires_at": format_optional_time(revocation.expires_at), "revoked_at": format_optional_time(revocation.revoked_at)}
    return revocation._asdict() | times


def backup_document(backup: BackupRecord) -> dict[str, Any]:
    return backup._asdict() | {"key_id": backup.key_id.hex(), "verified_at": format_optional_time(backup.verified_at)}


def application_document(application: Application) -> dict[str, Any]:
    document = application._asdict()
    del document["leaving"]
    return document


def encode_config(found: Configuration) -> bytes:
    return msgspec.json.encode(
        {
            "application": found.record.application,
            "name": found.record.name,
            "version": found.record.version,
            "updated_at": format_optional_time(found.record.updated_at),
            "key_id": found.key_id,
            "properties": found.properties,
            "masked": found.masked,
            "cached_at": format_optional_time(found.cached_at),
        }
    )


def noticed_documents(noticed: list[NoticeResult]) -> list[dict[str, Any]]:
    return [each._asdict() | {"seconds": round(each.seconds, 3)} for each in noticed]


def get_ciphertexts(
    request: Request, ciphertexts: dict[str, str] | None, name: str, values: dict[str, str] | None
) -> Ciphertexts | None:
    """The ciphertexts of a body, or None if it has plain values. Refuses a body that has both. `name` is what the error message
    calls the plain values.

    Raises BodyTooLarge if the plain values are so long that their ciphertexts would not fit into a body.
    """
    if ciphertexts is None:
        if len(request.body) > BODY_BYTES:
            raise body_too_large(BODY_BYTES)
        return None
    if values is not None:
        raise InvalidValue(f"the body holds {name} and ciphertexts", next_step="give one of them")
    return Ciphertexts(ciphertexts)
