"""`ssoctl sso`: disables SSO in the whole environment at once, and enables it again."""

from __future__ import annotations

import typer

from ssod.cli.common.client import Answer, path_of
from ssod.cli.common.output import say, show_document
from ssod.cli.common.prompts import confirm
from ssod.cli.common.session import AsJson, Yes, session_of
from ssod.cli.common.steps import Act
from ssod.schemas.access import Sso

app = typer.Typer(
    no_args_is_help=True, help="Enable or disable SSO as a whole. While it is disabled, no server gives out any value."
)

PATH = path_of("sso")
LOOK = "ssoctl sso show"


@app.command("show")
def show_sso(context: typer.Context, as_json: AsJson = False) -> None:
    """Show whether SSO is enabled."""
    _show(session_of(context).client.read(PATH, Sso), as_json=as_json)


@app.command()
def enable(context: typer.Context, as_json: AsJson = False) -> None:
    """Enable SSO on all servers."""
    answer = session_of(context).client.act("PUT", PATH, {"enabled": True}, Sso, Act("SSO was enabled", LOOK))
    _show(answer, as_json=as_json)


@app.command()
def disable(context: typer.Context, yes: Yes = False, as_json: AsJson = False) -> None:
    """Disable SSO on all servers. Every encryption, decryption, configuration, credential and ticket is refused."""
    confirm("disable SSO on every server: no server gives out any value until it is enabled again", yes=yes)
    answer = session_of(context).client.act("PUT", PATH, {"enabled": False}, Sso, Act("SSO was disabled", LOOK))
    _show(answer, as_json=as_json)


def _show(answer: Answer[Sso], *, as_json: bool) -> None:
    if as_json:
        show_document(answer.raw)
    elif answer.document.enabled:
        say("SSO is enabled")
    else:
        say(f"SSO is DISABLED everywhere since {answer.document.disabled_at}")
