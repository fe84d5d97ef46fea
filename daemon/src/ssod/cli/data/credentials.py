"""`ssoctl credentials` and `ssoctl ticket`: the caller's own credentials. A ticket gives access to them, so `ssoctl` reads it from
a file or standard input, never from its arguments.
"""

from pathlib import Path
from typing import Annotated

import typer

from ssod.cli.common.client import Response, api_path
from ssod.cli.common.errors import UsageError
from ssod.cli.common.files import STDIN_PATH, read_single_line_file
from ssod.cli.common.options import ApplicationName, AsJson, path_option
from ssod.cli.common.output import (
    echo,
    print_bytes,
    print_indented_json,
    print_json_or_text,
    print_table,
    warn_if_cached,
)
from ssod.cli.common.session import get_session
from ssod.cli.common.tables import credentials_table
from ssod.schemas.mappings import Credentials, Ticket

credentials_app = typer.Typer(no_args_is_help=True, help="Show your own credentials.")
ticket_app = typer.Typer(no_args_is_help=True, help="Issue and redeem tickets that let a program act for you.")

FieldOption = Annotated[str | None, typer.Option("--field", metavar="FIELD", help="Print only this value, without a line end.")]


@credentials_app.command()
def get(context: typer.Context, application: ApplicationName, field: FieldOption = None, as_json: AsJson = False) -> None:
    """Show your credentials in an application. ssod audits this as a disclosure."""
    response = get_session(context).client.get(api_path("applications", application, "credentials"), Credentials)
    _print_credentials(response, field, as_json=as_json)


@ticket_app.command()
def issue(context: typer.Context, application: ApplicationName, as_json: AsJson = False) -> None:
    """Print a ticket. Give it to a trusted program, which can exchange the ticket for your credentials within a few minutes."""
    response = get_session(context).client.post_read_only(api_path("applications", application, "tickets"), {}, Ticket)
    print_json_or_text(response, response.document.ticket, as_json=as_json)


@ticket_app.command()
def redeem(
    context: typer.Context,
    *,
    application: ApplicationName,
    sender: Annotated[
        str | None,
        typer.Option(
            "--sender", metavar="PRINCIPAL", help="The principal that sent the ticket. The ticket must have been issued to it."
        ),
    ] = None,
    file: Annotated[Path, path_option("--file", "Read the ticket from this file. Default: standard input.")] = STDIN_PATH,
    field: FieldOption = None,
    as_json: AsJson = False,
) -> None:
    """Redeem a ticket and print the credentials of its holder. Only trusted programs may do this."""
    body = {"ticket": read_single_line_file(file, "the ticket"), "sender": sender}
    path = api_path("applications", application, "tickets", "redeem")
    _print_credentials(get_session(context).client.post_read_only(path, body, Credentials), field, as_json=as_json)


def _print_credentials(response: Response[Credentials], field: str | None, *, as_json: bool) -> None:
    document = response.document
    warn_if_cached(document.cached_at)
    if field is not None:
        if field not in document.credentials:
            raise UsageError(
                f"{document.application}/{document.principal} has no {field}", next_step="leave out --field to list the fields"
            )
        print_bytes(document.credentials[field].encode())
    elif as_json:
        print_indented_json(response.raw)
    else:
        echo(f"{document.application}/{document.principal} is {document.external_id}")
        echo("")
        print_table(credentials_table(document))
