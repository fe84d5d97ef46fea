"""Callers with a certificate, and what they leave in the audit log."""

from __future__ import annotations

import json
import tempfile
from pathlib import Path
from typing import Any

from servers import Server


class Program:
    """A caller of one server, with a new certificate for `name` from the environment's CA."""

    def __init__(self, server: Server, name: str) -> None:
        self.server = server
        self.principal = f"certificate:{name}"
        self.files = server.authority.issue(Path(tempfile.mkdtemp(dir=server.root.parent)), name)

    def call(self, method: str, path: str, body: Any = None) -> tuple[int, Any]:
        return self.server.call(method, path, body, files=self.files)

    def ok(self, method: str, path: str, body: Any = None) -> Any:
        status, document = self.call(method, path, body)
        assert status == 200, (self.principal, method, path, status, document)
        return document

    def refused(self, method: str, path: str, body: Any = None) -> str:
        """The name of the problem."""
        status, document = self.call(method, path, body)
        assert status >= 400, (self.principal, method, path, status, document)
        return str(document["type"]).removeprefix("urn:holdfast:problem:")


def audit_lines(server: Server, action: str) -> list[dict[str, Any]]:
    return [line for line in map(json.loads, server.audit.read_text().splitlines()) if line["act"] == action]
