"""`ssoctl config`: the configurations of an application. Masked values, such as passwords, are shown only on request, and never
taken from the command line.
"""

from __future__ import annotations

import os
from pathlib import Path
from typing import Annotated

import typer

from ssod.cli.common.client import Client, path_of
from ssod.cli.common.errors import ProblemAnswer, UsageRefused
from ssod.cli.common.files import STANDARD_INPUT
from ssod.cli.common.json_input import read_object
from ssod.cli.common.output import say, show, show_document, warn
from ssod.cli.common.prompts import ask_value, confirm, confirm_loss, somebody_is_there, somebody_watches
from ssod.cli.common.responses import Application
from ssod.cli.common.session import AsJson, DryRun, IfVersion, Yes, session_of
from ssod.cli.common.steps import Act
from ssod.cli.common.tables import config_table, configs_table
from ssod.cli.data.execute import WithProgram
from ssod.cli.data.field_values import file_value, piped_value
from ssod.cli.data.watch import watch
from ssod.schemas.applications import Config, Configs, ConfigWritten
from ssod.schemas.base import Deleted

app = typer.Typer(no_args_is_help=True, help="The configurations of an application.")

Owner = Annotated[str, typer.Argument(metavar="APP")]
Name = Annotated[str, typer.Argument(metavar="NAME")]


@app.command("list")
def list_configs(context: typer.Context, application: Owner, as_json: AsJson = False) -> None:
    """List the configurations of an application: names, versions and fields, but no values."""
    answer = session_of(context).client.read(path_of("applications", application, "config"), Configs)
    if as_json:
        show_document(answer.raw)
    else:
        show(configs_table(answer.document.configs))


@app.command()
def get(
    context: typer.Context,
    application: Owner,
    name: Name,
    reveal: Annotated[bool, typer.Option("--reveal", help="Also show masked values. ssod audits this as a disclosure.")] = False,
    as_json: AsJson = False,
) -> None:
    """Show one configuration. Masked values are named, but not shown."""
    path = _path(application, name) + ("?reveal=true" if reveal else "")
    answer = session_of(context).client.read(path, Config)
    if as_json:
        show_document(answer.raw)
        return
    say(f"{application}/{name}, version {answer.document.version}")
    if answer.document.cached_at:
        warn(f"the SSO database cannot be reached; this was read at {answer.document.cached_at} and may have changed since")
    say("")
    show(config_table(answer.document))


app.command(cls=WithProgram)(watch)


@app.command()
def put(
    context: typer.Context,
    *,
    application: Owner,
    name: Name,
    file: Annotated[
        Path | None,
        typer.Argument(
            metavar="[FILE]", readable=False, help='All properties as JSON: {"field": "text", ...}; `-` for standard input.'
        ),
    ] = None,
    assignments: Annotated[
        list[str] | None,
        typer.Option(
            "--set",
            metavar="FIELD=VALUE",
            help="Set one property. The others keep their values, or get those in FILE. Refused for masked fields, because "
            "every user of this host can read the arguments of a command.",
        ),
    ] = None,
    ask: Annotated[
        str | None,
        typer.Option(
            "--ask",
            metavar="FIELD",
            help="Set one property, masked or not. You type its value without an echo, or it is read from standard input: "
            "one line without its line end, or several lines byte for byte. The others keep their values, or get those in FILE.",
        ),
    ] = None,
    files: Annotated[
        list[str] | None,
        typer.Option(
            "--file",
            metavar="FIELD=PATH",
            help="Set one property, masked or not, to the content of a text file, byte for byte; `-` for standard input. "
            "Can be repeated. The others keep their values, or get those in FILE.",
        ),
    ] = None,
    if_version: IfVersion = None,
    dry_run: DryRun = False,
    yes: Yes = False,
    as_json: AsJson = False,
) -> None:
    """Replace a configuration with FILE, or change some of its fields with --set, --ask and --file. Fields that are not in FILE
    are removed.
    """
    client = session_of(context).client
    changed = _assigned("--set", "FIELD=VALUE", assignments or [])
    paths = {field: Path(os.path.expanduser(path)) for field, path in _assigned("--file", "FIELD=PATH", files or []).items()}
    if file is None and not changed and not paths and ask is None:
        raise UsageRefused(
            "nothing to put", next_step="name a FILE, `-` for standard input, --set FIELD=VALUE, --ask FIELD or --file FIELD=PATH"
        )
    _refuse_overlap(changed, ask, paths, file)
    if changed:
        _refuse_masked(client, application, name, changed)
    changed |= {field: file_value(field, path) for field, path in paths.items()}
    if ask is not None:
        changed[ask] = ask_value(f"{ask}: ", f"use --file {ask}=PATH") if somebody_is_there() else piped_value(ask)
    if file is not None:
        properties = _texts(read_object(file, "the configuration"))
    else:
        properties, version = _current(client, application, name)
        if_version = version if if_version is None else if_version
    body: dict[str, object] = {"properties": properties | changed}
    if if_version is not None:
        body["if_version"] = if_version
    path = _path(application, name)
    if dry_run:
        answer = client.compute(path + "?dry_run=true", body, ConfigWritten, method="PUT")
    else:
        if file is not None and not yes and somebody_watches():
            _confirm_removals(client, application, name, body)
        answer = client.act("PUT", path, body, ConfigWritten, _act(application, name, "written"))
    if as_json:
        show_document(answer.raw)
    else:
        _show_written(application, name, answer.document, dry_run=dry_run)


@app.command()
def delete(
    context: typer.Context,
    *,
    application: Owner,
    name: Name,
    dry_run: DryRun = False,
    yes: Yes = False,
    as_json: AsJson = False,
) -> None:
    """Delete a configuration and its values."""
    client = session_of(context).client
    path = _path(application, name)
    if dry_run:
        answer = client.compute(path + "?dry_run=true", None, Deleted, method="DELETE")
    else:
        confirm(f"delete configuration {application}/{name}: its values are lost", yes=yes)
        answer = client.act("DELETE", path, None, Deleted, _act(application, name, "deleted"))
    if as_json:
        show_document(answer.raw)
    else:
        say(f"{application}/{name}, version {answer.document.version}, {'would be' if dry_run else 'is'} deleted")


def _confirm_removals(client: Client, application: str, name: str, body: dict[str, object]) -> None:
    """Ask before fields are removed: people often give one field, and expect to keep the others."""
    tried = client.compute(_path(application, name) + "?dry_run=true", body, ConfigWritten, method="PUT").document
    if tried.changes.removed:
        confirm_loss(f"remove {', '.join(tried.changes.removed)} from {application}/{name}: FILE does not name them")


def _path(application: str, name: str) -> str:
    return path_of("applications", application, "config", name)


def _act(application: str, name: str, done: str) -> Act:
    return Act(f"configuration {application}/{name} was {done}", f"ssoctl config get {application} {name}")


def _assigned(option: str, form: str, assignments: list[str]) -> dict[str, str]:
    found: dict[str, str] = {}
    for assignment in assignments:
        field, equals, value = assignment.partition("=")
        # Do not quote the argument in the error: it may be a secret in the wrong place.
        if not equals or not field:
            raise UsageRefused(f"a {option} is not of the form {form}; nothing was changed")
        if field in found:
            raise UsageRefused(f"{option} names {field} twice; nothing was changed")
        found[field] = value
    return found


def _refuse_overlap(changed: dict[str, str], ask: str | None, paths: dict[str, Path], file: Path | None) -> None:
    fields = [*changed, *paths, *([] if ask is None else [ask])]
    if twice := sorted({field for field in fields if fields.count(field) > 1}):
        raise UsageRefused(
            f"two of --set, --ask and --file name {', '.join(twice)}; nothing was changed", next_step="give one of them"
        )
    if [file, *paths.values()].count(STANDARD_INPUT) + (ask is not None) > 1:
        raise UsageRefused(
            "only one of FILE, --ask and --file can read standard input; nothing was changed", next_step="name a file"
        )


def _refuse_masked(client: Client, application: str, name: str, changed: dict[str, str]) -> None:
    document = client.read(path_of("applications", application), Application).document
    masked = {field.name for field in document.fields if field.masked}
    refused = sorted(masked & changed.keys())
    if refused:
        raise UsageRefused(
            f"--set does not take masked fields, and nothing was changed: {', '.join(refused)}",
            conditions=[
                "the arguments of a command can be read by every user of this host and stay in the shell's history",
                "so treat the given value as disclosed, and change it where it is used",
            ],
            next_step=f"give it at the terminal or on standard input: ssoctl config put {application} {name} --ask {refused[0]}",
        )


def _texts(document: dict[str, object]) -> dict[str, str]:
    texts = {field: value for field, value in document.items() if isinstance(value, str)}
    others = sorted(document.keys() - texts.keys())
    if isinstance(document.get("properties"), dict):
        raise UsageRefused(
            "the fields are inside `properties`, as `config get` shows them without the masked ones; nothing was changed",
            next_step='change single fields with --set FIELD=VALUE and --ask FIELD, or write all of them as {"field": "text"}',
        )
    if others:
        raise UsageRefused(
            f"these properties are not text, and nothing was changed: {', '.join(others)}",
            next_step='put numbers and the rest in quotes: {"port": "5432"}',
        )
    return texts


def _current(client: Client, application: str, name: str) -> tuple[dict[str, str], int]:
    """The present values, to which --set is applied. Masked values are read only if there are any to keep."""
    path = _path(application, name)
    try:
        config = client.read(path, Config).document
        if config.masked:
            config = client.read(path + "?reveal=true", Config).document
    except ProblemAnswer as problem:
        if problem.name != "config-not-found":
            raise
        return {}, 0
    return config.properties, config.version


def _show_written(application: str, name: str, written: ConfigWritten, *, dry_run: bool) -> None:
    changes = written.changes
    lines = [
        f"  {verb}: {', '.join(fields)}"
        for verb, fields in (("added", changes.added), ("changed", changes.changed), ("removed", changes.removed))
        if fields
    ]
    if not lines:
        say(f"{application}/{name}, version {written.version}: nothing to change")
        return
    say(f"{application}/{name}, version {written.version}{' (only tried)' if dry_run else ''}")
    for line in lines:
        say(line)
