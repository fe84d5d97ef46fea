"""The least that Python needs to encrypt or decrypt one value with an audit line: ``floor.py SOCKET LOG``.

It uses httptools on uvloop, and the cipher and the envelope of ssod. A thread writes the chained audit lines of several requests at
once, before their answers are sent. It identifies no caller, checks no right, has no limits, and handles no errors.
"""

from __future__ import annotations

import asyncio
import hashlib
import os
import queue
import sys
import threading
import time
from collections.abc import Callable

import httptools
import msgspec
import uvloop

from ssod.core.crypto import envelope
from ssod.core.crypto.aead import Xaes256Gcm

ANSWER = b"HTTP/1.1 200 OK\r\ncontent-type: application/json\r\ncontent-length: %d\r\n\r\n%b"


class Body(msgspec.Struct):
    application: str
    context: str
    plaintext: bytes = b""
    ciphertext: str = ""


decode, encode = msgspec.json.Decoder(Body).decode, msgspec.json.Encoder().encode
cipher, key_id = Xaes256Gcm(os.urandom(32)), os.urandom(16)


class AuditLog:
    def __init__(self, path: str) -> None:
        self._file, self._done_fd = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_APPEND), os.eventfd(0)
        self._work: queue.SimpleQueue[bytes] = queue.SimpleQueue()
        self._waiting: list[tuple[bytes, Callable[[bytes], None], bytes]] = []
        self._writing: list[tuple[bytes, Callable[[bytes], None], bytes]] = []
        self._chain, self._sequence = "0" * 64, 0
        self._loop = asyncio.get_running_loop()
        self._loop.add_reader(self._done_fd, self._on_written)
        threading.Thread(target=self._write_forever, daemon=True).start()

    def record_and_send(self, act: str, subject: str, send: Callable[[bytes], None], answer: bytes) -> None:
        self._sequence += 1
        line = encode(
            {
                "time": time.time(),
                "caller": "user:root",
                "act": act,
                "subject": subject,
                "outcome": "allowed",
                "sequence": self._sequence,
                "before": self._chain,
            }
        )
        self._chain = hashlib.sha256(line).hexdigest()
        if not self._waiting:
            self._loop.call_soon(self._write_next)
        self._waiting.append((line + b"\n", send, answer))

    def _write_next(self) -> None:
        if self._waiting and not self._writing:
            self._writing, self._waiting = self._waiting, []
            self._work.put(b"".join([each[0] for each in self._writing]))

    def _write_forever(self) -> None:
        while True:
            os.write(self._file, self._work.get())
            os.eventfd_write(self._done_fd, 1)

    def _on_written(self) -> None:
        os.eventfd_read(self._done_fd)
        written, self._writing = self._writing, []
        for _, send, answer in written:
            send(answer)
        self._write_next()


class Connection(asyncio.Protocol):
    def __init__(self, log: AuditLog) -> None:
        self._log = log
        self._parser = httptools.HttpRequestParser(self)
        self._headers: list[tuple[bytes, bytes]] = []
        self._url = self._body = b""

    def connection_made(self, transport: asyncio.Transport) -> None:
        self._send = transport.write

    def data_received(self, data: bytes) -> None:
        self._parser.feed_data(data)

    def on_url(self, url: bytes) -> None:
        self._url = url

    def on_header(self, name: bytes, value: bytes) -> None:
        self._headers.append((name.lower(), value))

    def on_body(self, body: bytes) -> None:
        self._body += body

    def on_message_complete(self) -> None:
        body, self._body, self._headers = decode(self._body), b"", []
        place = envelope.CiphertextPlace(body.application, "value", body.context, "")
        if self._url == b"/v1/encrypt":
            (sealed,) = envelope.seal_envelopes(cipher, key_id, os.urandom(24), place, (body.plaintext,))
            act, content = "encrypt", encode({"ciphertext": envelope.envelope_to_text(sealed)})
        else:
            (plaintext,) = envelope.open_envelopes(lambda _: cipher, place, (envelope.envelope_from_text(body.ciphertext),))
            act, content = "decrypt", encode({"plaintext": plaintext})
        self._log.record_and_send(act, body.application, self._send, ANSWER % (len(content), content))


async def serve(socket: str, log_path: str) -> None:
    log = AuditLog(log_path)
    await asyncio.get_running_loop().create_unix_server(lambda: Connection(log), socket)
    print("ready", flush=True)
    await asyncio.Event().wait()


if __name__ == "__main__":
    uvloop.run(serve(*sys.argv[1:]))
