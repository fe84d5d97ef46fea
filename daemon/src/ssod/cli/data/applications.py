"""`ssoctl application`: the applications, who may use them, and the fields of their configurations."""

from collections.abc import Callable
from pathlib import Path
from typing import Annotated

import msgspec
import typer

from ssod.cli.common.client import BULK_CHANGE_TIMEOUT_SECONDS, CHANGE_TIMEOUT_SECONDS, SsodClient, api_path, repeat_on_conflict
from ssod.cli.common.errors import ProblemError, UsageError
from ssod.cli.common.json_input import read_json_object
from ssod.cli.common.options import ApplicationName, AsJson, DryRun, IfVersion, Yes, path_argument
from ssod.cli.common.output import echo, print_indented_json, print_json_or_table
from ssod.cli.common.principals import exclude_principals, warn_of_unknown_principals
from ssod.cli.common.prompts import confirm
from ssod.cli.common.session import get_session
from ssod.cli.common.steps import ChangeStep
from ssod.cli.common.tables import application_table, applications_table
from ssod.cli.data.application_rollback import rollback, undelete
from ssod.cli.data.deletion import describe_undo, warn_of_units
from ssod.schemas.applications import Application, ApplicationDeleted, Applications, ApplicationWritten

app = typer.Typer(no_args_is_help=True, help="Manage applications, their users and their fields.")


@app.command("list")
def list_applications(context: typer.Context, as_json: AsJson = False) -> None:
    """List the applications that you may see."""
    response = get_session(context).client.get(api_path("applications"), Applications)
    print_json_or_table(response, applications_table, as_json=as_json)


@app.command("show")
def show_application(context: typer.Context, name: ApplicationName, as_json: AsJson = False) -> None:
    """Show one application."""
    response = get_session(context).client.get(api_path("applications", name), Application)
    print_json_or_table(response, application_table, as_json=as_json)


@app.command()
def put(  # noqa: PLR0913  the parameters are the flags
    context: typer.Context,
    *,
    name: ApplicationName,
    file: Annotated[
        Path, path_argument("The application as JSON, in the form of `application show --json`; `-` for standard input.")
    ],
    if_version: IfVersion = None,
    accept_data_loss: Annotated[
        bool,
        typer.Option(
            "--accept-data-loss",
            help="Continue even if this deletes stored data, or takes the name of a deleted application. Try --dry-run first.",
        ),
    ] = False,
    dry_run: DryRun = False,
    as_json: AsJson = False,
) -> None:
    """Create or replace an application. A `version` in the JSON works like --if-version: the application is replaced only if it
    still has this version.
    """
    body = _application_put_body(read_json_object(file, "the application"), name)
    if if_version is not None:
        body["if_version"] = if_version
    if accept_data_loss:
        body["data_loss"] = "accept"
    client = get_session(context).client
    _refuse_forgotten_lists(client, name, body)
    _put_application(client, name, body, dry_run=dry_run, as_json=as_json)


def _refuse_forgotten_lists(client: SsodClient, name: str, body: dict[str, object]) -> None:
    """A missing list would remove all its members, and no rollback gives them back."""
    if not (missing := [key for key in ("users", "administrators") if key not in body]):
        return
    try:
        stored = client.get(api_path("applications", name), Application).document
    except ProblemError:  # it is new, or its row is rejected. The write reports any other cause
        return
    if lost := [key for key in missing if getattr(stored, key)]:
        raise UsageError(
            f"the JSON has no {' and no '.join(lost)}, so {name} would lose them all; nothing was changed",
            next_step=f"begin with `ssoctl application show {name} --json`. To remove all, write an empty list",
        )


def _application_put_body(document: dict[str, object], name: str) -> dict[str, object]:
    """Convert the output of `show --json`, which people may have edited, to a request body. Its `version` becomes `if_version`, so
    that ssod does not overwrite a newer version of the application.
    """
    body = dict(document)
    if body.pop("name", name) != name:
        raise UsageError(
            f"the JSON describes an application other than {name}; nothing was changed",
            next_step="remove its `name`, or name that application in the command",
        )
    body.pop("unfinished_deletion", None)
    if "version" in body:
        body.setdefault("if_version", body.pop("version"))
    return body


def _put_application(client: SsodClient, name: str, body: dict[str, object], *, dry_run: bool, as_json: bool) -> None:
    path = api_path("applications", name)
    step = ChangeStep(f"application {name} was written", f"ssoctl application show {name}")
    timeout = BULK_CHANGE_TIMEOUT_SECONDS if body.get("data_loss") == "accept" else CHANGE_TIMEOUT_SECONDS
    response = client.send_change("PUT", path, body, ApplicationWritten, step, dry_run=dry_run, timeout=timeout)
    warn_of_unknown_principals([*response.document.administrators, *response.document.users])
    if as_json:
        print_indented_json(response.raw)
        return
    application, plan = response.document, response.document.plan
    if not plan.changes:
        echo(f"application {application.name}, version {application.version}: nothing to change")
        return
    echo(f"application {application.name}, version {application.version}{' (dry run)' if dry_run else ''}")
    for line in plan.changes:
        echo(f"  {line}")
    is_kept = application.history.versions > 1 and application.history.days > 0
    for line in plan.destroys:
        echo(f"  {'WOULD BE ' if dry_run else ''}{'DELETED' if is_kept else 'LOST'}: {line}")
    if plan.destroys and is_kept:
        echo(f"`ssoctl application rollback {name} --to TIME` brings back what the history still has")


@app.command()
def enable(context: typer.Context, *, name: ApplicationName, dry_run: DryRun = False, as_json: AsJson = False) -> None:
    """Enable an application. This is refused if nobody could use it."""
    _patch_application(get_session(context).client, name, lambda _: {"enabled": True}, dry_run=dry_run, as_json=as_json)


@app.command()
def disable(context: typer.Context, *, name: ApplicationName, dry_run: DryRun = False, as_json: AsJson = False) -> None:
    """Disable an application on every server. Nobody gets its values, but they are kept."""
    _patch_application(get_session(context).client, name, lambda _: {"enabled": False}, dry_run=dry_run, as_json=as_json)


@app.command()
def users(
    context: typer.Context,
    *,
    name: ApplicationName,
    add: Annotated[
        list[str] | None,
        typer.Option("--add", metavar="PRINCIPAL", help="Let this principal use the application; can be repeated."),
    ] = None,
    remove: Annotated[
        list[str] | None,
        typer.Option("--remove", metavar="PRINCIPAL", help="Remove this principal from the users; can be repeated."),
    ] = None,
    dry_run: DryRun = False,
    as_json: AsJson = False,
) -> None:
    """Change who may use an application. Its own administrators may do this too."""
    client = get_session(context).client
    if not add and not remove:
        raise UsageError("nothing to change", next_step="use --add or --remove with a principal")

    def change_users(current: Application) -> dict[str, object]:
        if absent := sorted(exclude_principals(set(remove or []), current.users)):
            raise UsageError(f"not among the users of {name}, and nothing was changed: {', '.join(absent)}")
        return {"users": [*exclude_principals(current.users, remove or []), *exclude_principals(add or [], current.users)]}

    _patch_application(client, name, change_users, dry_run=dry_run, as_json=as_json)


def _patch_application(
    client: SsodClient, name: str, change: Callable[[Application], dict[str, object]], *, dry_run: bool, as_json: bool
) -> None:
    """Replace the members of the application's JSON that `change` returns. What others change meanwhile is kept."""

    def attempt() -> None:
        current = client.get(api_path("applications", name), Application)
        body = _application_put_body(msgspec.json.decode(current.raw), name) | change(current.document)
        _put_application(client, name, body, dry_run=dry_run, as_json=as_json)

    repeat_on_conflict(attempt)


@app.command()
def delete(
    context: typer.Context,
    *,
    name: ApplicationName,
    with_data: Annotated[bool, typer.Option("--with-data", help="Also delete all its configurations and mappings.")] = False,
    dry_run: DryRun = False,
    yes: Yes = False,
    as_json: AsJson = False,
) -> None:
    """Delete an application. If it has configurations or mappings, this needs --with-data. Within the limits of the history,
    `undelete` brings it back.
    """
    client = get_session(context).client
    path = api_path("applications", name) + ("?with_data=true" if with_data else "")
    command = f"`ssoctl application undelete {name}`"
    undo = describe_undo(client, name, "its values", command) if with_data else f"{command} can undo this"
    if with_data:
        warn_of_units(client, name)
    if not dry_run:
        confirm(f"delete application {name}{' and all the data it has' if with_data else ''}: {undo}", yes=yes)
    step = ChangeStep(f"application {name} was deleted", f"ssoctl application show {name}")
    response = client.send_change(
        "DELETE", path, None, ApplicationDeleted, step, dry_run=dry_run, timeout=BULK_CHANGE_TIMEOUT_SECONDS
    )
    if as_json:
        print_indented_json(response.raw)
        return
    echo(f"application {name} {'would be' if dry_run else 'is'} deleted: {undo}")
    for line in response.document.destroys:
        echo(f"  {line}")


app.command()(rollback)
app.command()(undelete)
