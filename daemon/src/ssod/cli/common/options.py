"""Options and arguments that several commands share."""

from typing import Annotated, Any

import typer

ApplicationName = Annotated[str, typer.Argument(metavar="APP")]
AsJson = Annotated[bool, typer.Option("--json", help="Print ssod's answer as JSON.")]
Yes = Annotated[bool, typer.Option("--yes", help="Do not ask for confirmation. Required if nobody can be asked.")]
DryRun = Annotated[bool, typer.Option("--dry-run", help="Only report what would happen, and change nothing.")]
IfVersion = Annotated[
    int | None,
    typer.Option("--if-version", min=0, help="Refuse unless this is the present version; 0 if it must not exist yet."),
]


def path_option(flag: str, help_text: str, metavar: str = "FILE") -> Any:
    """Without readable=False, typer would check the path first, and refuse it with its own exit code and message."""
    return typer.Option(flag, metavar=metavar, readable=False, help=help_text)


def path_argument(help_text: str, metavar: str = "FILE") -> Any:
    """Like `path_option`."""
    return typer.Argument(metavar=metavar, readable=False, help=help_text)
