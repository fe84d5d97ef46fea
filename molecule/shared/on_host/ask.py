"""Sends one request to ssod over its unix socket, as the calling user. Reads the body from standard input, and prints the answer with its
headers. Scenarios start this program thousands of times, so it does not use http.client, whose import takes 0.1 s.
"""

import _socket
import sys

method, path = sys.argv[1:]
body = sys.stdin.buffer.read()
lines = [f"{method} {path} HTTP/1.1", "Host: localhost", "Connection: close", f"Content-Length: {len(body)}"]
if body:
    lines.append("Content-Type: application/json")
connection = _socket.socket(_socket.AF_UNIX, _socket.SOCK_STREAM)
connection.settimeout(30)
connection.connect("/run/ssod/ssod.sock")
connection.sendall("\r\n".join([*lines, "", ""]).encode() + body)
while received := connection.recv(65536):
    sys.stdout.buffer.write(received)
