"""Stops a write that would remove fields by mistake: people often give one field, and expect to keep the others."""

from collections.abc import Collection

from ssod.cli.common.client import SsodClient, api_path
from ssod.cli.common.errors import UsageError
from ssod.cli.common.prompts import confirm_on_tty, is_output_on_terminal
from ssod.schemas.applications import Application


def confirm_removal(client: SsodClient, application: str, removed: Collection[str], action: str) -> None:
    """Ask the person at the terminal. Without one, refuse to remove a masked field."""
    if removed and is_output_on_terminal():
        confirm_on_tty(action)
    else:
        require_no_masked_removal(client, application, removed, action)


def require_no_masked_removal(client: SsodClient, application: str, removed: Collection[str], action: str) -> None:
    fields = client.get(api_path("applications", application), Application).document.fields if removed else []
    if any(field.masked and field.name in removed for field in fields):
        raise UsageError(f"confirmation is required to {action}", next_step="give all fields, or add --yes to remove them")
