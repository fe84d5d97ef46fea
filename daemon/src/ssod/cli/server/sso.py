"""`ssoctl sso`: disables SSO in the whole environment at once, and enables it again."""

import typer

from ssod.cli.common.client import Response, api_path
from ssod.cli.common.options import AsJson, Yes
from ssod.cli.common.output import echo, print_indented_json
from ssod.cli.common.prompts import confirm
from ssod.cli.common.session import get_session
from ssod.cli.common.steps import ChangeStep
from ssod.schemas.access import Sso

app = typer.Typer(no_args_is_help=True, help="Disable or enable access to all values, on every server.")

SSO_API_PATH = api_path("sso")
SHOW_SSO_COMMAND = "ssoctl sso show"


@app.command("show")
def show_sso(context: typer.Context, as_json: AsJson = False) -> None:
    """Show whether SSO is enabled."""
    _print_sso_enabled(get_session(context).client.get(SSO_API_PATH, Sso), as_json=as_json)


@app.command()
def enable(context: typer.Context, as_json: AsJson = False) -> None:
    """Enable SSO on all servers."""
    response = get_session(context).client.send_change(
        "PUT", SSO_API_PATH, {"enabled": True}, Sso, ChangeStep("SSO was enabled", SHOW_SSO_COMMAND)
    )
    _print_sso_enabled(response, as_json=as_json)


@app.command()
def disable(context: typer.Context, yes: Yes = False, as_json: AsJson = False) -> None:
    """Disable SSO on all servers. Every encryption, decryption, configuration, credential and ticket is refused."""
    confirm("disable SSO on every server: no server gives out any value until it is enabled again", yes=yes)
    response = get_session(context).client.send_change(
        "PUT", SSO_API_PATH, {"enabled": False}, Sso, ChangeStep("SSO was disabled", SHOW_SSO_COMMAND)
    )
    _print_sso_enabled(response, as_json=as_json)


def _print_sso_enabled(response: Response[Sso], *, as_json: bool) -> None:
    if as_json:
        print_indented_json(response.raw)
    elif response.document.enabled:
        echo("SSO is enabled")
    else:
        echo(f"SSO is DISABLED everywhere since {response.document.disabled_at}")
