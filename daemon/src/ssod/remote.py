"""Connects a host to the SSO servers that its client.toml lists, with the host's certificate."""

import socket
import ssl
import tomllib
from pathlib import Path
from typing import Annotated, Any

import msgspec

from ssod.client.blocking import DEFAULT_TIMEOUT, Client
from ssod.client.exchange import Request, Response
from ssod.client.servers import Address, list_addresses

# A server without power closes no connection. With these TCP options, the kernel ends the connection after 7 s of silence.
_TCP_KEEPALIVE_OPTIONS = {socket.TCP_KEEPIDLE: 4, socket.TCP_KEEPINTVL: 1, socket.TCP_KEEPCNT: 3, socket.TCP_USER_TIMEOUT: 7000}


class RemoteServer(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """`name` must be in the server's certificate."""

    name: Annotated[str, msgspec.Meta(min_length=1)]
    address: str


class ClientConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    certificate: str
    key: str
    ca: str
    servers: Annotated[list[RemoteServer], msgspec.Meta(min_length=1)]

    def names_by_address(self) -> dict[Address, str]:
        """Raises ValueError."""
        addresses = list_addresses(None, [each.address for each in self.servers], has_tls=True)
        return dict(zip(addresses, (each.name for each in self.servers), strict=True))

    def load_tls_context(self) -> ssl.SSLContext:
        """Raises OSError."""
        for path in (self.certificate, self.key, self.ca):
            Path(path).open("rb").close()  # the errors of OpenSSL do not name the file
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.minimum_version = ssl.TLSVersion.TLSv1_3
        context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN  # an issuing CA is enough without its root
        context.load_verify_locations(self.ca)
        context.load_cert_chain(self.certificate, self.key, password="")
        return context


def read_client_config(path: Path) -> ClientConfig:
    """Raises OSError, ValueError."""
    config = msgspec.convert(tomllib.loads(path.read_text(encoding="utf-8-sig")), ClientConfig)
    config.names_by_address()
    return config


class RemoteClient(Client):
    """Reads the certificate again for each connection, so a renewal needs no restart."""

    def __init__(self, config: ClientConfig, timeout: float = DEFAULT_TIMEOUT) -> None:
        """Raises OSError."""
        self._config = config
        self._names = config.names_by_address()
        super().__init__(servers=self._names, tls=config.load_tls_context(), timeout=timeout)

    def _start_tls(self, connection: socket.socket, address: Address) -> ssl.SSLSocket:
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
        for option, value in _TCP_KEEPALIVE_OPTIONS.items():
            connection.setsockopt(socket.IPPROTO_TCP, option, value)
        return self._config.load_tls_context().wrap_socket(connection, server_hostname=self._names[address])

    def send(self, request: Request[Any], extra_timeout: float = 0.0) -> Response:
        """Send a request to the first server that can answer it. Raises Unreachable."""
        with self._lock:
            return self._session.send(request, extra_timeout)

    def move_to_next_server(self) -> None:
        with self._lock:
            self._session.move_to_next_server()
