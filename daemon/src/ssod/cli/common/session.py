"""What one run of `ssoctl` passes from its global options to its commands."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path
from typing import Annotated

import typer

from ssod.cli.common.client import Client
from ssod.cli.common.steps import StepLog

# Options that take a path, such as --socket, have readable=False. Otherwise typer would check the path first, and refuse with its
# own exit code and message.
DEFAULT_SOCKET = Path("/run/ssod/ssod.sock")

ApplicationName = Annotated[str, typer.Argument(metavar="APP")]
AsJson = Annotated[bool, typer.Option("--json", help="Print ssod's answer as JSON.")]
Yes = Annotated[bool, typer.Option("--yes", help="Do not ask for confirmation. Required if nobody can be asked.")]
DryRun = Annotated[bool, typer.Option("--dry-run", help="Only report what would happen, and change nothing.")]
IfVersion = Annotated[
    int | None,
    typer.Option("--if-version", min=0, help="Refuse unless this is the present version; 0 if it must not exist yet."),
]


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
