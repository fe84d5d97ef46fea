"""`ssoctl mapping`: which external account belongs to which principal. Credentials come from a file or a prompt, never from the
command line, and are never shown.
"""

import shlex
from pathlib import Path
from typing import Annotated

import typer

from ssod.cli.common.client import SsodClient, api_path, repeat_on_conflict
from ssod.cli.common.errors import UsageError
from ssod.cli.common.json_input import read_json_object, require_string_values
from ssod.cli.common.options import ApplicationName, AsJson, DryRun, IfVersion, Yes, path_option
from ssod.cli.common.output import echo, print_indented_json, print_json_or_table, print_json_or_text, print_table, warn
from ssod.cli.common.principals import warn_of_unknown_principals
from ssod.cli.common.prompts import confirm, is_interactive, prompt_without_echo
from ssod.cli.common.session import get_session
from ssod.cli.common.steps import ChangeStep
from ssod.cli.common.tables import mapping_table, mappings_table
from ssod.cli.data.deletion import describe_undo
from ssod.cli.data.history import add_history_commands
from ssod.cli.data.mapping_load import load
from ssod.cli.data.removals import confirm_removal
from ssod.schemas.applications import Application
from ssod.schemas.base import Deleted
from ssod.schemas.mappings import Mapping, Mappings, MappingWritten

app = typer.Typer(no_args_is_help=True, help="Map users to their external accounts and credentials.")

# Used instead of a principal: the user who runs ssoctl.
OWN_MAPPING_KEYWORD = "own"

Principal = Annotated[
    str, typer.Argument(metavar="PRINCIPAL", help="user:NAME, group:NAME or certificate:NAME; `own` for your own mapping.")
]


@app.command("list")
def list_mappings(
    context: typer.Context,
    *,
    application: ApplicationName,
    external_id: Annotated[
        str | None, typer.Option("--external-id", metavar="ACCOUNT", help="List only mappings to this external account.")
    ] = None,
    after: Annotated[str, typer.Option("--after", metavar="PRINCIPAL", help="List only mappings after this principal.")] = "",
    limit: Annotated[int, typer.Option("--limit", min=1, max=1000, help="List at most this many mappings.")] = 1000,
    as_json: AsJson = False,
) -> None:
    """List the mappings of an application, ordered by principal, without values."""
    response = get_session(context).client.get(_mapping_list_api_path(application, after, limit, external_id), Mappings)
    if as_json:
        print_indented_json(response.raw)
        return
    print_table(mappings_table(response.document.mappings))
    if response.document.next is not None:
        warn(f"there are more: --after {response.document.next}")


@app.command("show")
def show_mapping(context: typer.Context, application: ApplicationName, principal: Principal, as_json: AsJson = False) -> None:
    """Show one mapping: which fields are set, but no values."""
    response = get_session(context).client.get(_mapping_api_path(application, principal), Mapping)
    print_json_or_table(response, mapping_table, as_json=as_json)


@app.command()
def put(  # noqa: PLR0913  the parameters are the flags
    context: typer.Context,
    *,
    application: ApplicationName,
    principal: Principal,
    external_id: Annotated[
        str | None, typer.Option("--external-id", metavar="ACCOUNT", help="The name of the external account. Default: unchanged.")
    ] = None,
    position: Annotated[
        int | None,
        typer.Option(
            "--position",
            min=0,
            help="If several groups of a caller have a mapping, the one with the lowest position is used. Default: unchanged.",
        ),
    ] = None,
    credentials: Annotated[
        Path | None,
        path_option(
            "--credentials", 'All credentials as JSON: {"field": "text", ...}; `-` for standard input. Default: unchanged.'
        ),
    ] = None,
    ask: Annotated[bool, typer.Option("--ask", help="Ask for each field at the terminal, without an echo.")] = False,
    if_version: IfVersion = None,
    dry_run: DryRun = False,
    yes: Yes = False,
    as_json: AsJson = False,
) -> None:
    """Create or change a mapping."""
    client = get_session(context).client
    if ask and credentials is not None:
        raise UsageError("--ask and --credentials cannot be used together", next_step="give one of them")
    options = {"external_id": external_id, "position": position, "if_version": if_version}
    body: dict[str, object] = {name: value for name, value in options.items() if value is not None}
    if principal == OWN_MAPPING_KEYWORD and (position is not None or if_version is not None):
        raise UsageError("--position and --if-version cannot be used for your own mapping")
    if credentials is not None:
        body["credentials"] = require_string_values(read_json_object(credentials, "the credentials"), "credentials")
    elif ask:
        body["credentials"] = _prompt_credentials(client, application)

    def attempt() -> None:
        complete = body if principal == OWN_MAPPING_KEYWORD else _fetch_current_mapping(client, application, principal) | body
        if "credentials" in body and complete.get("if_version") != 0 and not dry_run and not yes:
            _confirm_credential_removals(client, application, principal, complete)
        _put_mapping(context, application, principal, complete, dry_run=dry_run, as_json=as_json)

    if if_version is None:
        repeat_on_conflict(attempt)
    else:
        attempt()


@app.command()
def enable(
    context: typer.Context, application: ApplicationName, principal: Principal, dry_run: DryRun = False, as_json: AsJson = False
) -> None:
    """Enable a disabled mapping. Users enable what they have disabled, and administrators what administrators have disabled."""
    repeat_on_conflict(
        lambda: _set_mapping_enabled(context, application, principal, enabled=True, dry_run=dry_run, as_json=as_json)
    )


@app.command()
def disable(
    context: typer.Context, application: ApplicationName, principal: Principal, dry_run: DryRun = False, as_json: AsJson = False
) -> None:
    """Disable a mapping on every server. Nobody is given its credentials, but they are kept."""
    repeat_on_conflict(
        lambda: _set_mapping_enabled(context, application, principal, enabled=False, dry_run=dry_run, as_json=as_json)
    )


@app.command()
def delete(
    context: typer.Context,
    *,
    application: ApplicationName,
    principal: Principal,
    dry_run: DryRun = False,
    yes: Yes = False,
    as_json: AsJson = False,
) -> None:
    """Delete a mapping. Within the limits of the history, an administrator can bring it back with `undelete`."""
    client = get_session(context).client
    path = _mapping_api_path(application, principal)
    is_own = principal == OWN_MAPPING_KEYWORD
    command = shlex.join(["ssoctl", "mapping", "undelete", application, principal])
    undo = describe_undo(client, application, "its credentials", "an administrator" if is_own else f"`{command}`")
    if not dry_run:
        confirm(f"delete mapping {application}/{principal}: {undo}", yes=yes)
    response = client.send_change(
        "DELETE", path, None, Deleted, _mapping_change_step(application, principal, "deleted"), dry_run=dry_run
    )
    print_json_or_text(
        response,
        f"{application}/{principal}, version {response.document.version}, {'would be' if dry_run else 'is'} deleted: {undo}",
        as_json=as_json,
    )


add_history_commands(app, "mapping")
app.command("load")(load)


def _mapping_api_path(application: str, principal: str) -> str:
    if principal == OWN_MAPPING_KEYWORD:
        return api_path("applications", application, "mapping")
    return api_path("applications", application, "mappings", principal)


def _mapping_list_api_path(application: str, after: str, limit: int, external_id: str | None) -> str:
    query: dict[str, object] = {"after": after, "limit": limit}
    if external_id is not None:
        query["external_id"] = external_id
    return api_path("applications", application, "mappings", query=query)


def _mapping_change_step(application: str, principal: str, verb: str) -> ChangeStep:
    return ChangeStep(f"mapping {application}/{principal} was {verb}", f"ssoctl mapping show {application} {principal}")


def _fetch_current_mapping(client: SsodClient, application: str, principal: str) -> dict[str, object]:
    """The present settings and version of a mapping, for a request that changes it. Version 0 if the mapping does not exist yet."""
    mapping = client.get_or_none(_mapping_api_path(application, principal), Mapping, "mapping-not-found")
    if mapping is None:
        return {"if_version": 0}
    return {"external_id": mapping.external_id, "position": mapping.position, "if_version": mapping.version}


def _set_mapping_enabled(
    context: typer.Context, application: str, principal: str, *, enabled: bool, dry_run: bool, as_json: bool
) -> None:
    if principal == OWN_MAPPING_KEYWORD:
        body: dict[str, object] = {"enabled": enabled}
    else:
        mapping = get_session(context).client.get(_mapping_api_path(application, principal), Mapping).document
        body = {
            "external_id": mapping.external_id,
            "position": mapping.position,
            "disabled_by_administrator": not enabled,
            "if_version": mapping.version,
        }
    _put_mapping(context, application, principal, body, dry_run=dry_run, as_json=as_json)


def _confirm_credential_removals(client: SsodClient, application: str, principal: str, body: dict[str, object]) -> None:
    removed = client.preview_change("PUT", _mapping_api_path(application, principal), body, MappingWritten).document.changes.removed
    action = f"remove {', '.join(removed)} from {application}/{principal}, because you gave only the others"
    confirm_removal(client, application, removed, action)


def _put_mapping(
    context: typer.Context, application: str, principal: str, body: dict[str, object], *, dry_run: bool, as_json: bool
) -> None:
    if principal != OWN_MAPPING_KEYWORD and "external_id" not in body:
        raise UsageError(
            f"{application} has no mapping of {principal} yet", next_step="name the external account with --external-id"
        )
    client = get_session(context).client
    path = _mapping_api_path(application, principal)
    response = client.send_change(
        "PUT", path, body, MappingWritten, _mapping_change_step(application, principal, "written"), dry_run=dry_run
    )
    warn_of_unknown_principals([response.document.principal])
    if as_json:
        print_indented_json(response.raw)
    else:
        _print_mapping_changes(application, response.document, dry_run=dry_run)


def _print_mapping_changes(application: str, result: MappingWritten, *, dry_run: bool) -> None:
    changes = result.changes
    lines = [
        f"  {verb}: {', '.join(names)}"
        for verb, names in (
            ("credentials added", changes.added),
            ("credentials changed", changes.changed),
            ("credentials removed", changes.removed),
            ("changed", changes.mapping),
        )
        if names
    ]
    name = f"{application}/{result.principal}, version {result.version}"
    if not lines:
        echo(f"{name}: nothing to change")
        return
    echo(f"{name}{' (dry run)' if dry_run else ''}: {'enabled' if result.enabled else 'disabled'}")
    for line in lines:
        echo(line)


def _prompt_credentials(client: SsodClient, application: str) -> dict[str, str]:
    if not is_interactive():
        raise UsageError("standard input is not a terminal, so nobody can be asked", next_step="give --credentials FILE")
    fields = client.get(api_path("applications", application), Application).document.fields
    answers = {
        field.name: prompt_without_echo(f"{field.label or field.name} (empty: not set): ", "give --credentials FILE")
        for field in fields
    }
    return {name: value for name, value in answers.items() if value}
