"""The table of cases that every reader passes, and servers that give its answers. The collection's tests use this file too."""

from __future__ import annotations

import http.server
import json
import ssl
import threading
from contextlib import ExitStack
from pathlib import Path
from typing import Any

# Each case is a list of reads by one reader. A read has the answer of each server, and the value or the refusal that it gets.
CASES: dict[str, list[dict[str, Any]]] = json.loads(Path(__file__).with_suffix(".json").read_text())


def _document(answer: dict[str, Any]) -> dict[str, Any]:
    if "status" in answer:
        return {"type": f"urn:holdfast:problem:{answer.get('problem', 'any')}", "title": "refused", "detail": "refused"}
    cached_at = "2026-01-01T00:00:00Z" if answer.get("offline") or answer.get("cached") else None
    members = {"version": int(answer["value"]), "properties": {"password": answer["value"]}, "cached_at": cached_at}
    common = {"application": "app", "name": "db", "masked": [], "key_id": "", "updated_at": "2026-01-01T00:00:00Z", "expires": {}}
    return common | members | ({"rank": answer["rank"]} if "rank" in answer else {})


def serve_answers(stack: ExitStack, context: ssl.SSLContext, answers: list[dict[str, Any]], number: int) -> int:
    """Start a server that gives `answers[number]`, which may change. Returns its port."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            answer = answers[number]
            body = json.dumps(_document(answer)).encode()
            head = f"HTTP/1.1 {answer.get('status', 200)} X\r\ncontent-length: {len(body)}\r\nconnection: close\r\n"
            head += f"etag: {hash(body)}\r\n" + "holdfast-provisional: true\r\n" * answer.get("offline", False)
            self.wfile.write(f"{head}\r\n".encode() + body)

    server = stack.enter_context(http.server.HTTPServer(("127.0.0.1", 0), Handler))
    server.socket = context.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.01}).start()
    stack.callback(server.shutdown)
    return server.server_port
