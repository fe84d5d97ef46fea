"""`ssoctl config`: the configurations of an application. Masked values, such as passwords, are shown only on request, and never
taken from the command line.
"""

import os
import shlex
from enum import StrEnum
from pathlib import Path
from typing import Annotated

import typer

from ssod.cli.common.client import SsodClient, api_path
from ssod.cli.common.errors import UsageError
from ssod.cli.common.files import STDIN_PATH
from ssod.cli.common.json_input import read_json_object, require_string_values
from ssod.cli.common.options import ApplicationName, AsJson, DryRun, IfVersion, Yes, path_argument
from ssod.cli.common.output import echo, print_indented_json, print_json_or_table, print_json_or_text, print_table, warn_if_cached
from ssod.cli.common.prompts import confirm, confirm_on_tty, is_interactive, is_output_on_terminal, prompt_without_echo
from ssod.cli.common.session import get_session
from ssod.cli.common.steps import ChangeStep
from ssod.cli.common.tables import config_table, configs_table
from ssod.cli.data.deletion import describe_undo, warn_of_units
from ssod.cli.data.execute import CommandWithProgram
from ssod.cli.data.field_values import read_file_value, read_piped_value
from ssod.cli.data.generation import explaining_old_server, generation_rules, warn_of_second_values
from ssod.cli.data.history import add_history_commands
from ssod.cli.data.watch import watch
from ssod.schemas.applications import Application, Config, Configs, ConfigWritten
from ssod.schemas.base import Deleted

app = typer.Typer(no_args_is_help=True, help="Read and change the configurations of an application.")

ConfigName = Annotated[str, typer.Argument(metavar="NAME")]


class FileFormat(StrEnum):
    JSON = "json"
    DOTENV = "dotenv"


@app.command("list")
def list_configs(context: typer.Context, application: ApplicationName, as_json: AsJson = False) -> None:
    """List the configurations of an application: names, versions and fields, but no values."""
    response = get_session(context).client.get(api_path("applications", application, "config"), Configs)
    print_json_or_table(response, configs_table, as_json=as_json)


@app.command()
def get(
    context: typer.Context,
    *,
    application: ApplicationName,
    name: ConfigName,
    reveal: Annotated[bool, typer.Option("--reveal", help="Also show masked values. ssod audits this as a disclosure.")] = False,
    version: Annotated[
        int | None, typer.Option("--version", min=1, metavar="N", help="Show this version from the history. ssod audits this.")
    ] = None,
    as_json: AsJson = False,
) -> None:
    """Show one configuration. Masked values are named, but not shown."""
    path = _config_api_path(application, name) + ("" if version is None else f"/versions/{version}")
    response = get_session(context).client.get(path + ("?reveal=true" if reveal else ""), Config)
    if as_json:
        print_indented_json(response.raw)
        return
    echo(f"{application}/{name}, version {response.document.version}")
    warn_if_cached(response.document.cached_at)
    echo("")
    print_table(config_table(response.document))


app.command(cls=CommandWithProgram)(watch)


@app.command()
def put(  # noqa: PLR0913  the parameters are the flags
    context: typer.Context,
    *,
    application: ApplicationName,
    name: ConfigName,
    file: Annotated[
        Path | None, path_argument('All properties as JSON: {"field": "text", ...}; `-` for standard input.', metavar="[FILE]")
    ] = None,
    file_format: Annotated[
        FileFormat,
        typer.Option(
            "--format",
            help="The format of FILE. dotenv has lines NAME=VALUE, in which nothing is expanded.",
        ),
    ] = FileFormat.JSON,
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
    generate: Annotated[
        list[str] | None,
        typer.Option(
            "--generate",
            metavar="FIELD",
            help="Let the server make a random value for this property, unless it has one. Can be repeated. The others keep their "
            "values, or get those in FILE.",
        ),
    ] = None,
    length: Annotated[
        int | None,
        typer.Option("--length", metavar="N", help="The length of a generated password, or the bytes of a key. By default 32."),
    ] = None,
    characters: Annotated[
        str | None,
        typer.Option(
            "--characters",
            metavar="SET",
            help="For a generated password: alphanumeric (the default), letters, digits or printable. Name allowed symbols after a "
            "plus sign, as in 'alphanumeric+-_!'. For a key: hex or base64.",
        ),
    ] = None,
    if_version: IfVersion = None,
    dry_run: DryRun = False,
    yes: Yes = False,
    as_json: AsJson = False,
) -> None:
    """Replace a configuration with FILE, or change some of its fields with --set, --ask, --file and --generate. Fields that
    are not in FILE are removed.
    """
    client = get_session(context).client
    changed = _parse_field_assignments("--set", "FIELD=VALUE", assignments or [])
    paths = {
        field: Path(os.path.expanduser(path))
        for field, path in _parse_field_assignments("--file", "FIELD=PATH", files or []).items()
    }
    rules = generation_rules(generate or [], length, characters)
    if file is None and not changed and not paths and ask is None and not rules:
        raise UsageError(
            "nothing to put",
            next_step="name a FILE, `-` for standard input, --set FIELD=VALUE, --ask FIELD, --file FIELD=PATH or --generate FIELD",
        )
    _reject_conflicting_inputs(changed, ask, paths, file)
    if changed:
        _reject_masked_in_arguments(client, application, name, changed)
    changed |= {field: read_file_value(field, path) for field, path in paths.items()}
    if ask is not None:
        changed[ask] = prompt_without_echo(f"{ask}: ", f"use --file {ask}=PATH") if is_interactive() else read_piped_value(ask)
    body: dict[str, object] = (
        {"properties": changed, "merge": True}
        if file is None
        else {"properties": _read_properties_file(file, file_format) | changed}
    )
    if rules:  # an older server refuses this member
        body["generate"] = rules
    if if_version is not None:
        body["if_version"] = if_version
    path = _config_api_path(application, name)
    with explaining_old_server():
        if file is not None and not dry_run and not yes and is_output_on_terminal():
            _confirm_field_removals(client, application, name, body)
        response = client.send_change(
            "PUT", path, body, ConfigWritten, _config_change_step(application, name, "written"), dry_run=dry_run
        )
    if (generated := rules.keys() & response.document.changes.added) and response.document.version > 1:
        warn_of_second_values(client, application, name, generated)
    if as_json:
        print_indented_json(response.raw)
    else:
        _print_config_changes(application, name, response.document, dry_run=dry_run)
        if kept := sorted(rules.keys() - set(response.document.changes.added)):
            echo(f"  not generated, because they have a value: {', '.join(kept)}")


@app.command()
def delete(
    context: typer.Context,
    *,
    application: ApplicationName,
    name: ConfigName,
    dry_run: DryRun = False,
    yes: Yes = False,
    as_json: AsJson = False,
) -> None:
    """Delete a configuration. Within the limits of the history, `undelete` brings it back."""
    client = get_session(context).client
    path = _config_api_path(application, name)
    command = shlex.join(["ssoctl", "config", "undelete", application, name])
    undo = describe_undo(client, application, "its values", f"`{command}`")
    warn_of_units(client, application, name)
    if not dry_run:
        confirm(f"delete configuration {application}/{name}: {undo}", yes=yes)
    response = client.send_change("DELETE", path, None, Deleted, _config_change_step(application, name, "deleted"), dry_run=dry_run)
    print_json_or_text(
        response,
        f"{application}/{name}, version {response.document.version}, {'would be' if dry_run else 'is'} deleted: {undo}",
        as_json=as_json,
    )


add_history_commands(app, "config")


def _confirm_field_removals(client: SsodClient, application: str, name: str, body: dict[str, object]) -> None:
    """Ask before fields are removed: people often give one field, and expect to keep the others."""
    preview = client.preview_change("PUT", _config_api_path(application, name), body, ConfigWritten).document
    if preview.changes.removed:
        confirm_on_tty(f"remove {', '.join(preview.changes.removed)} from {application}/{name}: FILE does not name them")


def _config_api_path(application: str, name: str) -> str:
    return api_path("applications", application, "config", name)


def _config_change_step(application: str, name: str, verb: str) -> ChangeStep:
    return ChangeStep(f"configuration {application}/{name} was {verb}", f"ssoctl config get {application} {name}")


def _parse_field_assignments(option: str, form: str, assignments: list[str]) -> dict[str, str]:
    values: dict[str, str] = {}
    for assignment in assignments:
        field, equals, value = assignment.partition("=")
        # Do not quote the argument in the error: it may be a secret in the wrong place.
        if not equals or not field:
            raise UsageError(f"a {option} is not of the form {form}; nothing was changed")
        if field in values:
            raise UsageError(f"{option} names {field} twice; nothing was changed")
        values[field] = value
    return values


def _reject_conflicting_inputs(changed: dict[str, str], ask: str | None, paths: dict[str, Path], file: Path | None) -> None:
    fields = [*changed, *paths, *([] if ask is None else [ask])]
    if duplicates := sorted({field for field in fields if fields.count(field) > 1}):
        raise UsageError(
            f"two of --set, --ask and --file name {', '.join(duplicates)}; nothing was changed", next_step="give one of them"
        )
    if [file, *paths.values()].count(STDIN_PATH) + (ask is not None) > 1:
        raise UsageError("only one of FILE, --ask and --file can read standard input; nothing was changed", next_step="name a file")


def _reject_masked_in_arguments(client: SsodClient, application: str, name: str, changed: dict[str, str]) -> None:
    document = client.get(api_path("applications", application), Application).document
    masked = {field.name for field in document.fields if field.masked}
    refused = sorted(masked & changed.keys())
    if refused:
        raise UsageError(
            f"--set does not take masked fields, and nothing was changed: {', '.join(refused)}",
            conditions=[
                "the arguments of a command can be read by every user of this host and stay in the shell's history",
                "so treat the given value as disclosed, and change it where it is used",
            ],
            next_step=f"give it at the terminal or on standard input: ssoctl config put {application} {name} --ask {refused[0]}",
        )


def _read_properties_file(file: Path, file_format: FileFormat) -> dict[str, str]:
    if file_format is FileFormat.DOTENV:
        from ssod.cli.data.dotenv_input import read_dotenv  # other commands start faster without the library

        return read_dotenv(file)
    try:
        document = read_json_object(file, "the configuration")
    except UsageError as error:
        if ".env" in file.name and file.exists():
            error.next_step = "nothing was changed. For lines NAME=VALUE, add --format dotenv"
        raise
    if isinstance(document.get("properties"), dict):
        raise UsageError(
            "the fields are inside `properties`, as `config get` shows them without the masked ones; nothing was changed",
            next_step='change single fields with --set FIELD=VALUE and --ask FIELD, or write all of them as {"field": "text"}',
        )
    return require_string_values(document, "properties")


def _print_config_changes(application: str, name: str, result: ConfigWritten, *, dry_run: bool) -> None:
    changes = result.changes
    lines = [
        f"  {verb}: {', '.join(fields)}"
        for verb, fields in (("added", changes.added), ("changed", changes.changed), ("removed", changes.removed))
        if fields
    ]
    if not lines:
        echo(f"{application}/{name}, version {result.version}: nothing to change")
        return
    echo(f"{application}/{name}, version {result.version}{' (dry run)' if dry_run else ''}")
    for line in lines:
        echo(line)
