"""A server with ssod's HTTP stack that does nothing else. ``empty.py SOCKET`` gives the same answer to every request."""

from __future__ import annotations

import asyncio
import signal
import sys
from functools import partial
from typing import Any

import uvloop
from uvicorn.config import Config
from uvicorn.protocols.http.httptools_impl import HttpToolsProtocol
from uvicorn.server import ServerState

# This answer is as long as that of ssod when it encrypts 64 bytes.
CONSTANT = b'{"name":"erp-production","caller":"uid 1000","value":"%s"}' % (b"x" * 64)
HEADERS = [(b"content-type", b"application/json"), (b"content-length", b"%d" % len(CONSTANT))]


async def application(_scope: Any, receive: Any, send: Any) -> None:
    message = await receive()
    while message.get("more_body", False):
        message = await receive()
    await send({"type": "http.response.start", "status": 200, "headers": HEADERS})
    await send({"type": "http.response.body", "body": CONSTANT})


def apply_settings() -> Config:
    """The same settings as ssod's."""
    config = Config(
        application,
        interface="asgi3",
        http=HttpToolsProtocol,
        ws="none",
        lifespan="off",
        log_config=None,
        access_log=False,
        proxy_headers=False,
        server_header=False,
        date_header=False,
    )
    config.load()
    return config


async def serve(path: str) -> None:
    loop = asyncio.get_running_loop()
    stopping = asyncio.Event()
    loop.add_signal_handler(signal.SIGTERM, stopping.set)
    factory = partial(HttpToolsProtocol, config=apply_settings(), server_state=ServerState(), app_state={})
    server = await loop.create_unix_server(factory, path)
    print("ready", flush=True)
    await stopping.wait()
    server.close()


if __name__ == "__main__":
    uvloop.run(serve(sys.argv[1]))
