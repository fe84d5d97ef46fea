"""`ssoctl unit-credential`: which value a systemd unit gets, and under which name. These commands never show a value."""

from typing import Annotated

import typer

from ssod.cli.common.client import api_path
from ssod.cli.common.options import ApplicationName, AsJson, DryRun, Yes
from ssod.cli.common.output import echo, print_indented_json, print_json_or_table, print_json_or_text
from ssod.cli.common.prompts import confirm
from ssod.cli.common.session import get_session
from ssod.cli.common.steps import ChangeStep
from ssod.cli.common.tables import unit_credentials_table
from ssod.schemas.applications import UnitCredential, UnitCredentials, UnitCredentialWritten

app = typer.Typer(no_args_is_help=True, help="Give values to systemd units, through LoadCredential=.")

Unit = Annotated[
    str, typer.Argument(metavar="UNIT", help="The full name of the unit: job.service, or job@.service for all instances.")
]
Credential = Annotated[str, typer.Argument(metavar="CREDENTIAL", help="The name of the credential, and of its file in the unit.")]


@app.command("list")
def list_unit_credentials(context: typer.Context, application: ApplicationName, as_json: AsJson = False) -> None:
    """List what an application gives to units: names, but no values."""
    response = get_session(context).client.get(api_path("applications", application, "unit-credentials"), UnitCredentials)
    print_json_or_table(response, unit_credentials_table, as_json=as_json)


@app.command("set")
def set_unit_credential(  # noqa: PLR0913  the parameters are the flags
    context: typer.Context,
    *,
    application: ApplicationName,
    unit: Unit,
    credential: Credential,
    name: Annotated[str, typer.Argument(metavar="NAME", help="The configuration.")],
    field: Annotated[str, typer.Argument(metavar="FIELD")],
    dry_run: DryRun = False,
    as_json: AsJson = False,
) -> None:
    """Give a unit one field of a configuration. The unit file must contain LoadCredential=CREDENTIAL:/run/ssod/credentials.sock."""
    client = get_session(context).client
    path, body = _unit_credential_api_path(application, unit, credential), {"config": name, "field": field}
    response = client.send_change(
        "PUT",
        path,
        body,
        UnitCredentialWritten,
        _unit_credential_change_step(application, unit, credential, "given"),
        dry_run=dry_run,
    )
    if as_json:
        print_indented_json(response.raw)
        return
    verb = "would be given" if dry_run else "is given"
    echo(f"{unit} {verb if response.document.changed else 'is given already'}: {credential} = {application}/{name}/{field}")


@app.command()
def delete(  # noqa: PLR0913  the parameters are the flags
    context: typer.Context,
    *,
    application: ApplicationName,
    unit: Unit,
    credential: Credential,
    dry_run: DryRun = False,
    yes: Yes = False,
    as_json: AsJson = False,
) -> None:
    """Stop giving a unit a value. The unit cannot start until you remove the LoadCredential= line for that value."""
    client = get_session(context).client
    path = _unit_credential_api_path(application, unit, credential)
    if not dry_run:
        confirm(f"stop giving {credential} to {unit}, which cannot start while it loads that credential", yes=yes)
    response = client.send_change(
        "DELETE",
        path,
        None,
        UnitCredential,
        _unit_credential_change_step(application, unit, credential, "taken away"),
        dry_run=dry_run,
    )
    print_json_or_text(response, f"{credential} {'would be' if dry_run else 'is'} taken away from {unit}", as_json=as_json)


def _unit_credential_api_path(application: str, unit: str, credential: str) -> str:
    return api_path("applications", application, "unit-credentials", unit, credential)


def _unit_credential_change_step(application: str, unit: str, credential: str, verb: str) -> ChangeStep:
    return ChangeStep(f"credential {credential} of {unit} was {verb}", f"ssoctl unit-credential list {application}")
