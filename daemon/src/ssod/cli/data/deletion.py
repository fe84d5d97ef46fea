"""Tells what a deletion means before it is made: which units lose a value, and whether it can be undone.

These requests only add information. If ssod refuses one, for example because a row is rejected, the deletion is still tried.
"""

from contextlib import suppress

from ssod.cli.common.client import SsodClient, api_path
from ssod.cli.common.errors import ProblemError
from ssod.cli.common.output import warn
from ssod.cli.common.tables import format_days
from ssod.schemas.applications import Application, UnitCredentials


def warn_of_units(client: SsodClient, application: str, config: str | None = None) -> None:
    """Name the units that load this configuration, or any configuration of the application."""
    with suppress(ProblemError):
        listing = client.get(api_path("applications", application, "unit-credentials"), UnitCredentials).document
        for each in listing.unit_credentials:
            if config in {None, each.config}:
                warn(
                    f"{each.unit} loads {application}/{each.config}/{each.field} as {each.credential}, and cannot start without it"
                )


def describe_undo(client: SsodClient, application: str, data: str, remedy: str) -> str:
    """Say what becomes of `data`, such as "its values". `remedy` is the command or the person that brings it back."""
    try:
        limits = client.get(api_path("applications", application), Application).document.history
    except ProblemError:
        return f"{data} may be lost"
    if not limits.versions or not limits.days:
        return f"{data} are lost, because {application} keeps no deleted entries"
    return f"for {format_days(limits.days)}, {remedy} can undo this"
