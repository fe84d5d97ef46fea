"""The people of the scenario `store`, and their requests. Each is a Unix user of the hosts, and a program with a certificate."""

from __future__ import annotations

import hashlib
import http.client
import json
import secrets
import ssl
from typing import Any, NamedTuple

from .hosts import TOOLS, Hosts, as_user

# The person for each role. Each person has the Unix user and group hf-NAME, and a certificate for NAME.
PEOPLE = {
    "SSO Administrator": "adam",
    "SSO Affiliate Administrator": "affi",
    "Application Administrator": "anna",
    "Application User": "alice",
    "SSO Auditor": "audi",
}
EVERYBODY = [*PEOPLE.values(), "mallory"]  # the last one has no role

Request = tuple[str, str, Any]  # method, path, body


class Response(NamedTuple):
    """`at` is the time of the response on the host, in seconds since 1970."""

    status: int
    body: Any
    at: float = 0.0

    @property
    def problem(self) -> str:
        """The last part of the problem's type, such as `forbidden`. Empty if the request succeeded."""
        return "" if self.status < 400 else str(self.body["type"]).rpartition(":")[2]


def random_value() -> str:
    return f"value-{secrets.token_hex(16)}"


def digest(value: str) -> str:
    """Tests compare digests on hosts, because the search for leaks would find a value in a command line."""
    return hashlib.sha256(value.encode()).hexdigest()


class Person:
    """`prefix` is the beginning of a command that runs as this person."""

    def __init__(self, hosts: Hosts, name: str) -> None:
        self._hosts = hosts
        self.name = name
        self.prefix = as_user(f"hf-{name}")

    def send(self, host: str, method: str, path: str, body: object = None) -> Response:
        return self.send_all(host, [(method, path, body)])[0]

    def send_all(self, host: str, requests: list[Request]) -> list[Response]:
        """Send requests to a host's unix socket."""
        out = self._hosts.ssh(host, f"{self.prefix} python3 {TOOLS}/ask_each.py", stdin=json.dumps(requests).encode())
        return [Response(*response) for response in json.loads(out)]

    def send_all_over_tls(self, host: str, requests: list[Request]) -> list[Response]:
        """Send requests as a program on another host. store/authority.py has made its certificate."""
        files = self._hosts.state / "authority" / self.name
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)  # like Holdfast's own clients, it accepts a CA without a key usage
        context.load_verify_locations(files / "ca.pem")
        context.load_cert_chain(files / "host.pem", files / "host.key")
        connection = http.client.HTTPSConnection(self._hosts.address(host), 7443, context=context, timeout=30)
        responses = []
        for method, path, body in requests:
            headers = {} if body is None else {"Content-Type": "application/json"}
            connection.request(method, path, None if body is None else json.dumps(body), headers)
            response = connection.getresponse()
            responses.append(Response(response.status, json.loads(response.read())))
        connection.close()
        return responses
