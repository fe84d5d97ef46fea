"""Restarts ssod again and again, while programs use each of its local sockets. They connect anew for each request, and never retry.

Runs on a test host, as root. The configuration APPLICATION/restart must have the password `known`, and grant it to restart-job.service.
Prints the results by kind of request as JSON: the number of requests, the failures, and the longest wait in seconds.
    restart_probe.py APPLICATION USER RESTARTS
"""

from __future__ import annotations

import base64
import http.client
import json
import os
import pwd
import socket
import subprocess
import sys
import time
from collections.abc import Callable
from concurrent.futures import ProcessPoolExecutor
from multiprocessing import get_context
from typing import Any

TIMEOUT = 60
PAUSE = 0.02  # between two requests of a program
APPLICATION, USER, RESTARTS = sys.argv[1:]
JOB = ["systemd-run", "--quiet", "--wait", "--pipe", "--collect", "--unit=restart-job", "--property=LoadCredential=password:/run/ssod/credentials.sock"]
FORK = get_context("fork")
is_over = FORK.Event()


class UnixConnection(http.client.HTTPConnection):
    def connect(self) -> None:
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.settimeout(TIMEOUT)
        self.sock.connect("/run/ssod/ssod.sock")


def request(path: str, body: dict[str, str] | None = None, port: int | None = None) -> Any:
    connection = http.client.HTTPConnection("127.0.0.1", port, TIMEOUT) if port else UnixConnection("localhost")
    try:
        content = body and json.dumps(body | {"application": APPLICATION, "context": "restart"})
        connection.request("POST" if body else "GET", path, content, {"Content-Type": "application/json", "X-Vault-Request": "true"})
        response = connection.getresponse()
        answer = response.read()
    finally:
        connection.close()
    if response.status != 200:
        raise ValueError(f"{response.status} {answer.decode()}")
    return json.loads(answer)


def encrypt_and_decrypt() -> str:
    ciphertext = request("/v1/encrypt", {"plaintext": base64.b64encode(b"known").decode()})["ciphertext"]
    return base64.b64decode(request("/v1/decrypt", {"ciphertext": ciphertext})["plaintext"]).decode()


def load_credential() -> str:
    return subprocess.run([*JOB, "systemd-creds", "cat", "password"], stdin=subprocess.DEVNULL, capture_output=True, text=True, check=True).stdout


ACTIONS: dict[str, Callable[[], str]] = {
    "read": lambda: request(f"/v1/applications/{APPLICATION}/config/restart?reveal=true")["properties"]["password"],
    "read on the local port": lambda: request(f"/v1/secret/data/{APPLICATION}/restart", port=8200)["data"]["data"]["password"],
    "encrypt and decrypt": encrypt_and_decrypt,
    "credential of a unit": load_credential,
}


def repeat(name: str) -> dict[str, Any]:
    if ACTIONS[name] is not load_credential:
        os.setgid(pwd.getpwnam(USER).pw_gid)
        os.setuid(pwd.getpwnam(USER).pw_uid)
    waits, failures = [], []
    while not is_over.wait(PAUSE):
        began = time.monotonic()
        try:
            if (value := ACTIONS[name]()) != "known":
                failures.append(f"got {value!r}")
        except (OSError, ValueError, http.client.HTTPException, subprocess.CalledProcessError) as error:
            failures.append(repr(error))
        waits.append(time.monotonic() - began)
    return {"requests": len(waits), "failures": failures, "longest_wait": round(max(waits), 2)}


def main() -> None:
    with ProcessPoolExecutor(len(ACTIONS), mp_context=FORK) as pool:
        results = {name: pool.submit(repeat, name) for name in ACTIONS}
        try:
            for _ in range(int(RESTARTS)):
                time.sleep(0.5)  # so that each ssod gets requests while it runs, and when it stops
                subprocess.run(["systemctl", "restart", "ssod"], check=True)
        finally:
            is_over.set()
        print(json.dumps({name: result.result() for name, result in results.items()}))


if __name__ == "__main__":
    main()
