"""Connects a host to the SSO servers that its client.toml lists, with the host's certificate."""

import errno
import hashlib
import shlex
import socket
import ssl
import tomllib
from functools import lru_cache
from pathlib import Path
from typing import Annotated, Any

import msgspec
from msgspec.structs import replace

from ssod.client.blocking import DEFAULT_TIMEOUT, Client
from ssod.client.exchange import Request, Response
from ssod.client.servers import Address, list_addresses

# A server without power closes no connection. With these TCP options, the kernel ends the connection after 7 s of silence.
_TCP_KEEPALIVE_OPTIONS = {"TCP_KEEPIDLE": 4, "TCP_KEEPINTVL": 1, "TCP_KEEPCNT": 3, "TCP_USER_TIMEOUT": 7000}


class EncryptedFile(OSError):
    """`command` decrypts the file, whose path takes the place of its braces."""

    def __init__(self, path: str, method: str, command: str) -> None:
        super().__init__(errno.EINVAL, f"it is encrypted with {method}", path)
        self.command = command.format(shlex.quote(path))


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
        """All connections share a context until one of its files changes. Raises OSError."""
        paths = self.certificate, self.key, self.ca
        return _create_tls_context(*paths, tuple(map(_hash_pem_file, paths)))


@lru_cache(maxsize=1)  # each context needs 2 ms and 100 kB, and the delivery service has a connection for each application
def _create_tls_context(certificate: str, key: str, ca: str, _hashes: tuple[bytes, ...]) -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.minimum_version = ssl.TLSVersion.TLSv1_3
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN  # an issuing CA is enough without its root
    context.load_verify_locations(ca)
    context.load_cert_chain(certificate, key, password="")
    return context


def _hash_pem_file(path: str) -> bytes:
    """This also checks the file, because the errors of OpenSSL name neither the file nor the cause."""
    content = Path(path).read_bytes()
    beginning = content[:200]
    if beginning.startswith(b"$ANSIBLE_VAULT;"):
        raise EncryptedFile(path, "ansible-vault", "ansible-vault decrypt {}")
    if beginning.startswith(b"-----BEGIN ENCRYPTED") or b"Proc-Type: 4,ENCRYPTED" in beginning:
        raise EncryptedFile(path, "a passphrase", "openssl pkey -in {} -out NEW-KEY")
    return hashlib.sha256(content).digest()


def read_client_config(path: Path) -> ClientConfig:
    """A relative path begins at the file's directory. Raises OSError, ValueError."""
    config = msgspec.convert(tomllib.loads(path.read_text(encoding="utf-8-sig")), ClientConfig)
    config.names_by_address()
    folder = path.resolve().parent
    return replace(config, certificate=str(folder / config.certificate), key=str(folder / config.key), ca=str(folder / config.ca))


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
            if hasattr(socket, option):  # only Linux has them all
                connection.setsockopt(socket.IPPROTO_TCP, getattr(socket, option), value)
        return self._config.load_tls_context().wrap_socket(connection, server_hostname=self._names[address])

    def send(self, request: Request[Any], extra_timeout: float = 0.0) -> Response:
        """Send a request to the first server that can answer it. Raises Unreachable."""
        with self._lock:
            return self._session.send(request, extra_timeout)

    def move_to_next_server(self) -> None:
        with self._lock:
            self._session.move_to_next_server()
