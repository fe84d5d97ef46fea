"""Stores a new configuration through ssod five times a second. Prints a JSON line for each: when it was asked and answered, its name, and
whether it was acknowledged.
"""

import json
import socket
import sys
import time

BODY = json.dumps({"properties": {"password": "written"}})


def store(application: str, name: str) -> bool:
    headers = f"Host: localhost\r\nConnection: close\r\nContent-Type: application/json\r\nContent-Length: {len(BODY)}"
    try:
        with socket.socket(socket.AF_UNIX) as connection:
            connection.settimeout(5)
            connection.connect("/run/ssod/ssod.sock")
            connection.sendall(f"PUT /v1/applications/{application}/config/{name} HTTP/1.1\r\n{headers}\r\n\r\n{BODY}".encode())
            return connection.recv(65536).startswith(b"HTTP/1.1 200")
    except OSError:
        return False


while True:
    asked = time.time()
    name = f"w{asked * 1000:.0f}"
    is_acknowledged = store(sys.argv[1], name)
    print(json.dumps([asked, time.time(), name, is_acknowledged]), flush=True)
    time.sleep(0.2)  # between two writes
