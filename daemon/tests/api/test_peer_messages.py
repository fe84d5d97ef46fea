"""Servers of two versions can work together, because the messages between them do not change."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import msgspec
from openapi_spec import description

from ssod.core.crypto.keyring import KEYRING_DOCUMENT_FORMAT, _KeyringDocument
from ssod.node.peer_client import NoticeAnswer

# This file records the message formats that all releases have used. An older server refuses a keyring or a notification with an
# additional field, and does not send fields that only newer servers have. So a new message needs its own URL path. Its sender must
# still work if an older server does not know this path (CONTRIBUTING.md). Only the ledger may gain a member, because every
# release ignores those that it does not know.
RECORDED_FORMATS = Path(__file__).parents[1] / "vectors" / "peer-messages.json"


def resolve_references(schema: Any) -> Any:
    """Returns a schema with all references replaced, and without the texts for people."""
    if isinstance(schema, list | tuple):
        return [resolve_references(each) for each in schema]
    if not isinstance(schema, dict):
        return schema
    if "$ref" in schema:
        return resolve_references(description()["components"]["schemas"][schema["$ref"].rpartition("/")[2]])
    return {name: resolve_references(each) for name, each in schema.items() if name not in ("summary", "description", "title")}


def message_formats() -> dict[str, Any]:
    """Returns the format of all messages between servers: request and answer of each path, and the keyring document."""
    formats: dict[str, Any] = {}
    for path, methods in description()["paths"].items():
        if path.startswith("/v1/peer/"):
            for method, operation in methods.items():
                body = operation.get("requestBody", {}).get("content", {})
                formats[f"{method.upper()} {path}"] = {
                    "query": resolve_references(operation.get("parameters", [])),
                    "body": resolve_references(body),
                    "answer": resolve_references(operation["responses"]["200"].get("content", {})),
                }
    _, parts = msgspec.json.schema_components([_KeyringDocument, NoticeAnswer], ref_template="{name}")
    formats["format of the keyring"] = KEYRING_DOCUMENT_FORMAT
    formats["as it is read"] = {name: {key: each for key, each in part.items() if key != "title"} for name, part in parts.items()}
    return formats


def test_messages_between_servers_have_not_changed() -> None:
    """No message gains or loses a field, or changes a field's type. There is no new path that an older server would not have."""
    assert message_formats() == json.loads(RECORDED_FORMATS.read_text(encoding="utf-8"))
