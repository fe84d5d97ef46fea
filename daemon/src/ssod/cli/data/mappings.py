"""`ssoctl mapping`: which external account belongs to which principal. Credentials come from a file or a prompt, never from the
command line, and are never shown.
"""

from __future__ import annotations

from pathlib import Path
from typing import Annotated

import typer

from ssod.cli.common.client import Client, path_of
from ssod.cli.common.errors import ProblemAnswer, UsageRefused
from ssod.cli.common.json_input import read_object
from ssod.cli.common.output import say, show, show_document, warn
from ssod.cli.common.principals import warn_of_unknown
from ssod.cli.common.prompts import ask_value, confirm, confirm_loss, somebody_is_there, somebody_watches
from ssod.cli.common.responses import Application
from ssod.cli.common.session import AsJson, DryRun, IfVersion, Yes, session_of
from ssod.cli.common.steps import Act
from ssod.cli.common.tables import mapping_facts, mappings_table
from ssod.cli.data.mapping_load import load
from ssod.schemas.base import Deleted
from ssod.schemas.mappings import Mapping, Mappings, MappingWritten

app = typer.Typer(no_args_is_help=True, help="Credential mappings: which external account belongs to which user.")

# Used instead of a principal: the user who runs ssoctl.
OWN = "own"

Owner = Annotated[str, typer.Argument(metavar="APP")]
Principal = Annotated[
    str, typer.Argument(metavar="PRINCIPAL", help="user:NAME, group:NAME or certificate:NAME; `own` for your own mapping.")
]


@app.command("list")
def list_mappings(
    context: typer.Context,
    *,
    application: Owner,
    external_id: Annotated[
        str | None, typer.Option("--external-id", metavar="ACCOUNT", help="List only mappings to this external account.")
    ] = None,
    after: Annotated[str, typer.Option("--after", metavar="PRINCIPAL", help="List only mappings after this principal.")] = "",
    limit: Annotated[int, typer.Option("--limit", min=1, max=1000, help="List at most this many mappings.")] = 1000,
    as_json: AsJson = False,
) -> None:
    """List the mappings of an application, ordered by principal, without values."""
    answer = session_of(context).client.read(_query(application, after, limit, external_id), Mappings)
    if as_json:
        show_document(answer.raw)
        return
    show(mappings_table(answer.document.mappings))
    if answer.document.next is not None:
        warn(f"there are more: --after {answer.document.next}")


@app.command("show")
def show_mapping(context: typer.Context, application: Owner, principal: Principal, as_json: AsJson = False) -> None:
    """Show one mapping: which fields are set, but no values."""
    answer = session_of(context).client.read(_path(application, principal), Mapping)
    if as_json:
        show_document(answer.raw)
    else:
        show(mapping_facts(answer.document))


@app.command()
def put(
    context: typer.Context,
    *,
    application: Owner,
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
        typer.Option(
            "--credentials",
            metavar="FILE",
            readable=False,
            help='All credentials as JSON: {"field": "text", ...}; `-` for standard input. Default: unchanged.',
        ),
    ] = None,
    ask: Annotated[bool, typer.Option("--ask", help="Ask for each field at the terminal, without an echo.")] = False,
    if_version: IfVersion = None,
    dry_run: DryRun = False,
    yes: Yes = False,
    as_json: AsJson = False,
) -> None:
    """Create or change a mapping. When it gets its first credentials, it is enabled."""
    client = session_of(context).client
    if ask and credentials is not None:
        raise UsageRefused("--ask and --credentials are two ways to say the same", next_step="give one of them")
    body: dict[str, object] = {}
    if external_id is not None:
        body["external_id"] = external_id
    if position is not None:
        body["position"] = position
    if if_version is not None:
        body["if_version"] = if_version
    if principal == OWN and (position is not None or if_version is not None):
        raise UsageRefused("--position and --if-version cannot be used for your own mapping")
    if principal != OWN:
        body = _as_it_is(client, application, principal) | body
    if credentials is not None:
        body["credentials"] = _texts(read_object(credentials, "the credentials"))
    elif ask:
        body["credentials"] = _asked(client, application)
    is_there = principal == OWN or body.get("if_version") != 0
    if credentials is not None and is_there and not dry_run and not yes and somebody_watches():
        _confirm_removals(client, application, principal, body)
    _put(context, application, principal, body, dry_run=dry_run, as_json=as_json)


@app.command()
def enable(
    context: typer.Context, application: Owner, principal: Principal, dry_run: DryRun = False, as_json: AsJson = False
) -> None:
    """Enable a disabled mapping. Users enable what they have disabled, and administrators what administrators have disabled."""
    _set_enabled(context, application, principal, enabled=True, dry_run=dry_run, as_json=as_json)


@app.command()
def disable(
    context: typer.Context, application: Owner, principal: Principal, dry_run: DryRun = False, as_json: AsJson = False
) -> None:
    """Disable a mapping on every server. Nobody is given its credentials, but they are kept."""
    _set_enabled(context, application, principal, enabled=False, dry_run=dry_run, as_json=as_json)


@app.command()
def delete(
    context: typer.Context,
    *,
    application: Owner,
    principal: Principal,
    dry_run: DryRun = False,
    yes: Yes = False,
    as_json: AsJson = False,
) -> None:
    """Delete a mapping and its credentials."""
    client = session_of(context).client
    path = _path(application, principal)
    if dry_run:
        answer = client.compute(path + "?dry_run=true", None, Deleted, method="DELETE")
    else:
        confirm(f"delete mapping {application}/{principal}: its credentials are lost", yes=yes)
        answer = client.act("DELETE", path, None, Deleted, _act(application, principal, "deleted"))
    if as_json:
        show_document(answer.raw)
    else:
        say(f"{application}/{principal}, version {answer.document.version}, {'would be' if dry_run else 'is'} deleted")


app.command("load")(load)


def _path(application: str, principal: str) -> str:
    if principal == OWN:
        return path_of("applications", application, "mapping")
    return path_of("applications", application, "mappings", principal)


def _query(application: str, after: str, limit: int, external_id: str | None) -> str:
    query: dict[str, object] = {"after": after, "limit": limit}
    if external_id is not None:
        query["external_id"] = external_id
    return path_of("applications", application, "mappings", query=query)


def _act(application: str, principal: str, done: str) -> Act:
    return Act(f"mapping {application}/{principal} was {done}", f"ssoctl mapping show {application} {principal}")


def _as_it_is(client: Client, application: str, principal: str) -> dict[str, object]:
    """The present settings and version of a mapping, for a request that changes it. Version 0 if the mapping does not exist yet."""
    try:
        mapping = client.read(_path(application, principal), Mapping).document
    except ProblemAnswer as problem:
        if problem.name != "mapping-not-found":
            raise
        return {"if_version": 0}
    return {"external_id": mapping.external_id, "position": mapping.position, "if_version": mapping.version}


def _set_enabled(context: typer.Context, application: str, principal: str, *, enabled: bool, dry_run: bool, as_json: bool) -> None:
    if principal == OWN:
        body: dict[str, object] = {"enabled": enabled}
    else:
        client = session_of(context).client
        mapping = client.read(_path(application, principal), Mapping).document
        body = {
            "external_id": mapping.external_id,
            "position": mapping.position,
            "disabled_by_administrator": not enabled,
            "if_version": mapping.version,
        }
    _put(context, application, principal, body, dry_run=dry_run, as_json=as_json)


def _confirm_removals(client: Client, application: str, principal: str, body: dict[str, object]) -> None:
    """Ask before credentials are removed: people often give one field, and expect to keep the others."""
    tried = client.compute(_path(application, principal) + "?dry_run=true", body, MappingWritten, method="PUT").document
    if tried.changes.removed:
        confirm_loss(f"remove {', '.join(tried.changes.removed)} from {application}/{principal}, because you gave only the others")


def _put(
    context: typer.Context, application: str, principal: str, body: dict[str, object], *, dry_run: bool, as_json: bool
) -> None:
    if principal != OWN and "external_id" not in body:
        raise UsageRefused(
            f"{application} has no mapping of {principal} yet", next_step="name the external account with --external-id"
        )
    client = session_of(context).client
    path = _path(application, principal)
    if dry_run:
        answer = client.compute(path + "?dry_run=true", body, MappingWritten, method="PUT")
    else:
        answer = client.act("PUT", path, body, MappingWritten, _act(application, principal, "written"))
    warn_of_unknown([answer.document.principal])
    if as_json:
        show_document(answer.raw)
    else:
        _show_written(application, answer.document, dry_run=dry_run)


def _show_written(application: str, written: MappingWritten, *, dry_run: bool) -> None:
    changes = written.changes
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
    name = f"{application}/{written.principal}, version {written.version}"
    if not lines:
        say(f"{name}: nothing to change")
        return
    say(f"{name}{' (only tried)' if dry_run else ''}: {'enabled' if written.enabled else 'disabled'}")
    for line in lines:
        say(line)


def _texts(document: dict[str, object]) -> dict[str, str]:
    texts = {field: value for field, value in document.items() if isinstance(value, str)}
    others = sorted(document.keys() - texts.keys())
    if others:
        raise UsageRefused(
            f"these credentials are not text, and nothing was changed: {', '.join(others)}",
            next_step='put numbers and the rest in quotes: {"pin": "0815"}',
        )
    return texts


def _asked(client: Client, application: str) -> dict[str, str]:
    if not somebody_is_there():
        raise UsageRefused("standard input is not a terminal, so nobody can be asked", next_step="give --credentials FILE")
    fields = client.read(path_of("applications", application), Application).document.fields
    answers = {
        field.name: ask_value(f"{field.label or field.name} (nothing: not set): ", "give --credentials FILE") for field in fields
    }
    return {name: value for name, value in answers.items() if value}
