"""What one run of `ssoctl` passes from its global options to its commands."""

import os
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path

import typer

from ssod.cli.common.client import SocketTransport, SsodClient, Transport
from ssod.cli.common.output import warn
from ssod.cli.common.steps import ChangeStepLog
from ssod.cli.fast.fastpath import DEFAULT_SOCKET

SERVER_CONFIG = "/etc/ssod/ssod.toml"
CLIENT_CONFIG = "/etc/ssoctl/client.toml"
CLIENT_CONFIG_VARIABLE = "SSOD_CLIENT_CONFIG"


def client_config_path() -> Path:
    return Path(os.environ.get(CLIENT_CONFIG_VARIABLE) or CLIENT_CONFIG)


@dataclass(frozen=True)
class CliSession:
    """The socket of ssod, and the log of what this run has done."""

    socket: Path
    steps: ChangeStepLog

    @cached_property
    def transport(self) -> Transport:
        """A client host uses TLS. An SSO server uses its socket, even if it has a client.toml for its deliveries."""
        is_client = os.path.exists(CLIENT_CONFIG) and not os.path.exists(SERVER_CONFIG)
        if self.socket != Path(DEFAULT_SOCKET) or not (is_client or os.environ.get(CLIENT_CONFIG_VARIABLE)):
            if os.environ.get(CLIENT_CONFIG_VARIABLE) and os.environ.get("SSOD_SOCKET") == str(self.socket):
                warn(
                    f"this uses the server at {self.socket}, and not those of {CLIENT_CONFIG_VARIABLE}. For those, unset SSOD_SOCKET"
                )
            return SocketTransport(self.socket)
        from ssod.cli.common.tls_transport import TlsTransport  # slow to import, and a server does not need it

        return TlsTransport(client_config_path())

    @property
    def client(self) -> SsodClient:
        return SsodClient(self.transport, self.steps)


def get_session(context: typer.Context) -> CliSession:
    """The session that main.py has stored in the context."""
    session: CliSession = context.obj
    return session
