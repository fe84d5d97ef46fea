"""What one run of `ssoctl` passes from its global options to its commands."""

from dataclasses import dataclass
from pathlib import Path

import typer

from ssod.cli.common.client import SsodClient
from ssod.cli.common.steps import ChangeStepLog


@dataclass(frozen=True)
class CliSession:
    """The socket of ssod, and the log of what this run has done."""

    socket: Path
    steps: ChangeStepLog

    @property
    def client(self) -> SsodClient:
        return SsodClient(self.socket, self.steps)


def get_session(context: typer.Context) -> CliSession:
    """The session that main.py has stored in the context."""
    session: CliSession = context.obj
    return session
