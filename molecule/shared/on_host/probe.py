"""Sends requests to the ssod of its host all the time, and records the results. Runs on a test host, as a Unix user.

Every PERIOD seconds it decrypts a known value, encrypts a new one, and asks which server is master. Every second it changes a
configuration. It writes one JSON line for each request, with the times of the request and of the answer (seconds since 1970; all test hosts
share one clock).
It only records: support/probes.py evaluates the lines.
    probe.py APPLICATION CONTEXT KNOWN-CIPHERTEXT-FILE OUTPUT PERIOD
"""

from __future__ import annotations

import base64
import contextlib
import json
import os
import re
import socket
import sys
import threading
import time
from collections.abc import Callable

SOCKET = "/run/ssod/ssod.sock"
TIMEOUT = 5.0


class Client:
    """One persistent connection, which is opened again after a failure. It avoids http.client, to save CPU time."""

    def __init__(self) -> None:
        self._connection: socket.socket | None = None

    def request(self, method: str, path: str, body: dict | None = None) -> tuple[int, dict]:
        """Returns (status, document). Without an answer, returns (0, {"type": reason})."""
        content = b"" if body is None else json.dumps(body).encode()
        head = f"{method} {path} HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: {len(content)}\r\n\r\n"
        try:
            return self._exchange(head.encode() + content)
        except (OSError, ValueError) as error:
            self._close()
            return 0, {"type": f"{type(error).__name__}: {error}"}

    def _exchange(self, request: bytes) -> tuple[int, dict]:
        if self._connection is None:
            self._connection = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
            self._connection.settimeout(TIMEOUT)
            self._connection.connect(SOCKET)
        self._connection.sendall(request)
        received = b""
        while chunk := self._connection.recv(65536):
            received += chunk
            head, separator, content = received.partition(b"\r\n\r\n")
            head = head.lower()
            if separator and (length := re.search(rb"\r\ncontent-length: (\d+)", head)) and len(content) >= int(length[1]):
                if b"\r\nconnection: close" in head:
                    self._close()
                return int(head.split()[1]), json.loads(content)
        raise ConnectionError("ssod closed the connection before its answer was complete")

    def _close(self) -> None:
        if self._connection is not None:
            self._connection.close()
            self._connection = None


class Probe:
    """Four threads that send requests, and one output file."""

    def __init__(self, application: str, context: str, known: str, output: str, period: str) -> None:
        self._application = application
        self._context = context
        self._known_ciphertext = known
        self._period = float(period)
        self._output = os.open(output, os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o644)
        self._output_lock = threading.Lock()
        self._unwritten = b""

    def _write(self, operation: str, sent_at: float, ok: bool, **more: object) -> None:
        line = {"op": operation, "asked": sent_at, "answered": time.time(), "ok": ok, **more}
        with self._output_lock:
            self._unwritten += json.dumps(line).encode() + b"\n"
            # Lines that do not fit on a full disk are written as soon as there is space, so that the record of a fault is complete.
            with contextlib.suppress(OSError):
                self._unwritten = self._unwritten[os.write(self._output, self._unwritten) :]

    def _context_fields(self) -> dict[str, str]:
        return {"application": self._application, "context": self._context}

    def decrypt(self, client: Client, _number: int) -> None:
        sent_at = time.time()
        status, answer = client.request("POST", "/v1/decrypt", self._context_fields() | {"ciphertext": self._known_ciphertext})
        is_correct = status == 200 and base64.b64decode(answer["plaintext"]) == b"known"
        self._write("decrypt", sent_at, is_correct, status=status, problem=answer.get("type"))

    def encrypt(self, client: Client, number: int) -> None:
        value = f"{socket.gethostname()} {number}"
        sent_at = time.time()
        body = self._context_fields() | {"plaintext": base64.b64encode(value.encode()).decode()}
        status, answer = client.request("POST", "/v1/encrypt", body)
        if status == 200:
            self._write("encrypt", sent_at, True, value=value, ciphertext=answer["ciphertext"])
        else:
            problem = {"problem": answer.get("type"), "detail": answer.get("detail"), "next": answer.get("next")}
            self._write("encrypt", sent_at, False, status=status, **problem)

    def master(self, client: Client, _number: int) -> None:
        sent_at = time.time()
        status, answer = client.request("GET", "/v1/master")
        claim = {key: answer.get(key) for key in ("mastership", "master", "epoch")}
        if answer.get("sentence", "").startswith("detached"):
            claim["detached"] = answer["sentence"]
        self._write("master", sent_at, status == 200, **claim)

    def configure(self, client: Client, number: int) -> None:
        value = f"{socket.gethostname()} {number}"
        name = f"probe-{socket.gethostname()}"
        sent_at = time.time()
        path = f"/v1/applications/{self._application}/config/{name}"
        status, answer = client.request("PUT", path, {"properties": {"password": value}})
        self._write("configure", sent_at, status == 200, status=status, value=value, problem=answer.get("type"))

    def _repeat(self, action: Callable[[Client, int], None], period: float) -> None:
        client, number, due = Client(), 0, time.monotonic()
        while True:
            action(client, number)
            number += 1
            due = max(due + period, time.monotonic())
            time.sleep(max(0.0, due - time.monotonic()))  # until the next request is due

    def run(self) -> None:
        actions = ((self.decrypt, self._period), (self.encrypt, self._period), (self.master, self._period), (self.configure, 1.0))
        threads = [threading.Thread(target=self._repeat, args=each, daemon=True) for each in actions]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()


if __name__ == "__main__":
    arguments = sys.argv[1:]
    with open(arguments[2], encoding="utf-8") as file:
        arguments[2] = file.read().strip()
    Probe(*arguments).run()
