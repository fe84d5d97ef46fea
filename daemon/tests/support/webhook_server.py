"""A real HTTP listener that receives events. It records them, and answers as a test says."""

from __future__ import annotations

import json
import ssl
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

from waiting import wait_for


class WebhookServer:
    """`statuses` are the status codes of its next answers. After them, it answers 200. While it is `held`, it does not answer."""

    def __init__(self, server: ThreadingHTTPServer, scheme: str) -> None:
        self.url = f"{scheme}://127.0.0.1:{server.server_address[1]}/events?of=holdfast"
        self.bodies: list[bytes] = []
        self.headers: list[dict[str, str]] = []
        self.paths: list[str] = []
        self.statuses: list[int] = []
        self.released = threading.Event()
        self.released.set()

    @property
    def messages(self) -> list[Any]:
        return [json.loads(body) for body in self.bodies]

    def received(self, event: str, status: str) -> list[Any]:
        return [each for each in self.messages if (each["commonLabels"]["alertname"], each["status"]) == (event, status)]

    def wait_for(self, event: str, status: str, seconds: float = 60.0) -> Any:
        return wait_for(lambda: self.received(event, status), f"{event} is {status}", seconds)[0]


@contextmanager
def running_webhook(context: ssl.SSLContext | None = None) -> Iterator[WebhookServer]:
    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            body = self.rfile.read(int(self.headers["content-length"]))
            listener.headers.append({name.lower(): value for name, value in self.headers.items()})
            listener.paths.append(self.path)
            listener.bodies.append(body)
            listener.released.wait()
            status = listener.statuses.pop(0) if listener.statuses else 200
            try:
                self.send_response(status)
                self.send_header("Location", "/elsewhere")
                self.send_header("Content-Length", "0")
                self.end_headers()
            except OSError:  # the client has closed the connection
                self.close_connection = True

        def log_message(self, *_: object) -> None:
            """Print no log."""

    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    server.daemon_threads = True
    if context is not None:
        server.socket = context.wrap_socket(server.socket, server_side=True)
    listener = WebhookServer(server, "http" if context is None else "https")
    thread = threading.Thread(target=server.serve_forever, daemon=True)
    thread.start()
    try:
        yield listener
    finally:
        listener.released.set()
        server.shutdown()
        server.server_close()
        thread.join()
