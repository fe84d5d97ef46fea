"""What one run of `ssoctl` passes from its global options to its commands."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path

import typer

from ssod.cli.common.client import Client
from ssod.cli.common.steps import StepLog


@dataclass(frozen=True)
class Session:
    """The socket of ssod, and the log of what this run has done."""

    socket: Path
    steps: StepLog

    @property
    def client(self) -> Client:
        return Client(self.socket, self.steps)


def get_session(context: typer.Context) -> Session:
    """The session that main.py has stored in the context."""
    session: Session = context.obj
    return session
