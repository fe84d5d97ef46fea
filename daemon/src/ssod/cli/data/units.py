"""`ssoctl unit-credential`: which value a systemd unit gets, and under which name. These commands never show a value."""

from __future__ import annotations

from typing import Annotated

import typer

from ssod.cli.common.client import path_of
from ssod.cli.common.output import say, show, show_document
from ssod.cli.common.prompts import confirm
from ssod.cli.common.session import AsJson, DryRun, Yes, session_of
from ssod.cli.common.steps import Act
from ssod.cli.common.tables import unit_credentials_table
from ssod.schemas.applications import UnitCredential, UnitCredentials, UnitCredentialWritten

app = typer.Typer(no_args_is_help=True, help="The values that systemd units load with LoadCredential=.")

Owner = Annotated[str, typer.Argument(metavar="APP")]
Unit = Annotated[
    str, typer.Argument(metavar="UNIT", help="The full name of the unit: job.service, or job@.service for all instances.")
]
Credential = Annotated[str, typer.Argument(metavar="CREDENTIAL", help="The name of the credential, and of its file in the unit.")]


@app.command("list")
def list_credentials(context: typer.Context, application: Owner, as_json: AsJson = False) -> None:
    """List what an application gives to units: names, but no values."""
    answer = session_of(context).client.read(path_of("applications", application, "unit-credentials"), UnitCredentials)
    if as_json:
        show_document(answer.raw)
    else:
        show(unit_credentials_table(answer.document.unit_credentials))


@app.command("set")
def set_credential(
    context: typer.Context,
    *,
    application: Owner,
    unit: Unit,
    credential: Credential,
    name: Annotated[str, typer.Argument(metavar="NAME", help="The configuration.")],
    field: Annotated[str, typer.Argument(metavar="FIELD")],
    dry_run: DryRun = False,
    as_json: AsJson = False,
) -> None:
    """Give a unit one field of a configuration. The unit file must contain LoadCredential=CREDENTIAL:/run/ssod/credentials.sock."""
    client = session_of(context).client
    path, body = _path(application, unit, credential), {"config": name, "field": field}
    if dry_run:
        answer = client.compute(path + "?dry_run=true", body, UnitCredentialWritten, method="PUT")
    else:
        answer = client.act("PUT", path, body, UnitCredentialWritten, _act(application, unit, credential, "given"))
    if as_json:
        show_document(answer.raw)
        return
    done = "would be given" if dry_run else "is given"
    say(f"{unit} {done if answer.document.changed else 'is given already'}: {credential} = {application}/{name}/{field}")


@app.command()
def delete(
    context: typer.Context,
    *,
    application: Owner,
    unit: Unit,
    credential: Credential,
    dry_run: DryRun = False,
    yes: Yes = False,
    as_json: AsJson = False,
) -> None:
    """Stop giving a unit a value. The unit cannot start until you remove the LoadCredential= line for that value."""
    client = session_of(context).client
    path = _path(application, unit, credential)
    if dry_run:
        answer = client.compute(path + "?dry_run=true", None, UnitCredential, method="DELETE")
    else:
        confirm(f"stop giving {credential} to {unit}, which cannot start while it loads that credential", yes=yes)
        answer = client.act("DELETE", path, None, UnitCredential, _act(application, unit, credential, "taken away"))
    if as_json:
        show_document(answer.raw)
    else:
        say(f"{credential} {'would be' if dry_run else 'is'} taken away from {unit}")


def _path(application: str, unit: str, credential: str) -> str:
    return path_of("applications", application, "unit-credentials", unit, credential)


def _act(application: str, unit: str, credential: str, done: str) -> Act:
    return Act(f"credential {credential} of {unit} was {done}", f"ssoctl unit-credential list {application}")
