"""`ssoctl config`: the configurations of an application. Masked values, such as passwords, are shown only on request, and never
taken from the command line.
"""

import shlex
from collections.abc import Collection
from contextlib import suppress
from enum import StrEnum
from pathlib import Path
from typing import Annotated

import typer

from ssod.cli.common.client import SsodClient, api_path
from ssod.cli.common.errors import CliError, CommandRefused, UsageError
from ssod.cli.common.json_input import read_json_object, require_string_values
from ssod.cli.common.options import ApplicationName, AsJson, DryRun, IfVersion, Yes, path_argument
from ssod.cli.common.output import (
    echo,
    print_indented_json,
    print_json_or_table,
    print_json_or_text,
    print_table,
    warn,
    warn_if_cached,
)
from ssod.cli.common.prompts import confirm
from ssod.cli.common.session import get_session
from ssod.cli.common.steps import ChangeStep
from ssod.cli.common.tables import config_table, configs_table
from ssod.cli.data import pending
from ssod.cli.data.config_input import (
    AskedField,
    Assignments,
    Characters,
    ConfigName,
    Expires,
    FieldFiles,
    FieldInput,
    Length,
)
from ssod.cli.data.deletion import describe_undo, warn_of_units
from ssod.cli.data.execute import CommandWithProgram
from ssod.cli.data.generation import confirm_second_values, generation_rules
from ssod.cli.data.history import add_history_commands
from ssod.cli.data.removals import confirm_removal
from ssod.cli.data.watch import watch
from ssod.schemas.applications import Config, Configs, ConfigWritten
from ssod.schemas.base import Deleted
from ssod.schemas.history import History

app = typer.Typer(no_args_is_help=True, help="Read and change the configurations of an application.")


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
    client = get_session(context).client
    response = client.get(path + ("?reveal=true" if reveal else ""), Config)
    if version is None and not response.document.properties and not response.document.masked:
        _explain_empty(client, response.document)
    if as_json:
        print_indented_json(response.raw)
        return
    echo(f"{application}/{name}, version {response.document.version}")
    warn_if_cached(response.document.cached_at)
    echo("")
    print_table(config_table(response.document))
    if response.document.expires:
        echo("")
    for field, time in response.document.expires.items():
        echo(f"{field} expires at {time}")


def _explain_empty(client: SsodClient, config: Config) -> None:
    """A configuration may be empty. Only its history shows that it should have values, and not every reader may see that."""
    subject, next_step = f"{config.application}/{config.name} has no values", "see docs/runbooks/values-vanished.md"
    try:
        versions = client.get(_config_api_path(config.application, config.name) + "/history", History).document.versions
    except CliError:
        warn(f"{subject}. If it should have some, {next_step}")
        return
    written = next((each.written for each in versions if each.version == config.version), None)
    if written is not None and (missing := sorted(set(written.fields) - set(written.removed))):
        raise CommandRefused(f"{subject}, but version {config.version} was written with {', '.join(missing)}", next_step=next_step)
    warn(subject)


app.command(cls=CommandWithProgram)(watch)


@app.command()
def put(  # noqa: PLR0913  the parameters are the flags
    context: typer.Context,
    *,
    application: ApplicationName,
    name: ConfigName,
    file: Annotated[
        Path | None, path_argument('All properties as JSON: {"field": "text", ...}; `-` for standard input.', metavar="FILE")
    ] = None,
    file_format: Annotated[
        FileFormat,
        typer.Option(
            "--format",
            help="The format of FILE. dotenv has lines NAME=VALUE, in which nothing is expanded.",
        ),
    ] = FileFormat.JSON,
    assignments: Assignments = None,
    ask: AskedField = None,
    files: FieldFiles = None,
    generate: Annotated[
        list[str] | None,
        typer.Option(
            "--generate",
            metavar="FIELD",
            help="Let the server make a random value for this property, unless it has one. Can be repeated.",
        ),
    ] = None,
    length: Length = None,
    characters: Characters = None,
    expires: Expires = None,
    if_version: IfVersion = None,
    dry_run: DryRun = False,
    yes: Yes = False,
    as_json: AsJson = False,
) -> None:
    """Replace a configuration with FILE, or change some of its fields with --set, --ask, --file and --generate.

    Without FILE, the other fields keep their values. With FILE, fields that nothing names are removed.
    """
    client = get_session(context).client
    given, rules = FieldInput(assignments, ask, files, file), generation_rules(generate or [], length, characters)
    dates = given.parse_dates(expires, rules)
    if file is None and not given.fields and not rules and not dates:
        raise UsageError(
            "nothing to put",
            next_step="name a FILE, `-` for standard input, --set FIELD=VALUE, --ask FIELD, --file FIELD=PATH or --generate FIELD",
        )
    changed = given.read_values(client, "put", application, name)
    if file is not None:
        changed = _read_properties_file(file, file_format) | changed
    members = {
        "properties": changed if changed or rules or file else None,  # dates alone must not create a configuration
        "merge": file is None or None,
        "generate": rules or None,
        "expires": dates or None,
        "if_version": if_version,
    }
    body: dict[str, object] = {key: each for key, each in members.items() if each is not None}
    path = _config_api_path(application, name)
    if file is not None and not dry_run and not yes:
        _confirm_field_removals(client, application, name, body)
    if rules and not yes:
        confirm_second_values(client, application, name, rules)
    response = client.send_change(
        "PUT", path, body, ConfigWritten, _config_change_step(application, name, "written"), dry_run=dry_run
    )
    if as_json:
        print_indented_json(response.raw)
    else:
        _print_config_changes(application, name, response.document, dry_run=dry_run)
        if kept := sorted(rules.keys() - set(response.document.changes.added)):
            echo(f"  not generated, because they have a value: {', '.join(kept)}")
        if dates and not dry_run:
            _print_dates(client, application, name, dates)


@app.command()
def edit(context: typer.Context, application: ApplicationName, name: ConfigName) -> None:
    """Change the values of a configuration in $EDITOR, or create it. ssod audits this as a disclosure."""
    from ssod.cli.data.config_edit import ConfigEdit  # other commands start faster without YAML

    client, step = get_session(context).client, _config_change_step(application, name, "written")

    def write(body: dict[str, object]) -> ConfigWritten:
        return client.send_change("PUT", _config_api_path(application, name), body, ConfigWritten, step).document

    if written := ConfigEdit(client, application, name, write).run():
        _print_config_changes(application, name, written, dry_run=False)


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
for command in (pending.stage, pending.activate, pending.discard):
    app.command()(command)


def _confirm_field_removals(client: SsodClient, application: str, name: str, body: dict[str, object]) -> None:
    removed = client.preview_change("PUT", _config_api_path(application, name), body, ConfigWritten).document.changes.removed
    confirm_removal(client, application, removed, f"remove {', '.join(removed)} from {application}/{name}: FILE does not name them")


def _print_dates(client: SsodClient, application: str, name: str, fields: Collection[str]) -> None:
    """People may take `3m` for months, and a certificate can end before the date that they give."""
    with suppress(CliError):  # the change is made
        expires = client.get(_config_api_path(application, name), Config).document.expires
        for field in fields:
            echo(f"  {field} expires at {expires[field]}" if field in expires else f"  {field} has no date")


def _config_api_path(application: str, name: str) -> str:
    return api_path("applications", application, "config", name)


def _config_change_step(application: str, name: str, verb: str) -> ChangeStep:
    return ChangeStep(f"configuration {application}/{name} was {verb}", f"ssoctl config get {application} {name}")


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
        for verb, fields in (
            ("added", changes.added),
            ("changed", changes.changed),
            ("removed", changes.removed),
            ("new date", result.new_dates),
        )
        if fields
    ]
    if not lines:
        echo(f"{application}/{name}, version {result.version}: nothing to change")
        return
    echo(f"{application}/{name}, version {result.version}{' (dry run)' if dry_run else ''}")
    for line in lines:
        echo(line)
