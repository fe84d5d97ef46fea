"""`history`, `rollback`, `undelete` and `destroy`, for both `ssoctl config` and `ssoctl mapping`. They never show a value."""

import shlex
from typing import Annotated, Literal, NamedTuple

import typer

from ssod.cli.common.client import api_path
from ssod.cli.common.options import ApplicationName, AsJson, DryRun, IfVersion, Yes
from ssod.cli.common.output import echo, print_indented_json, print_table, warn
from ssod.cli.common.prompts import confirm
from ssod.cli.common.session import get_session
from ssod.cli.common.steps import ChangeStep
from ssod.cli.common.tables import describe_limits
from ssod.cli.data.history_text import describe_restored, format_versions, history_table
from ssod.core.history import WHY_VERSION_IS_GONE
from ssod.core.pending import PENDING_SUFFIX
from ssod.schemas.history import Destroyed, History, RestoredEntry

Kind = Literal["config", "mapping"]

RollbackVersion = Annotated[
    int | None, typer.Option("--to", min=1, metavar="N", help="The version to bring back. Default: the one before the current one.")
]
DestroyedVersions = Annotated[list[int], typer.Option("--version", min=1, metavar="N", help="The version; can be repeated.")]


class _Entry(NamedTuple):
    kind: Kind
    application: str
    name: str

    def __str__(self) -> str:
        return f"{self.application}/{self.name}"

    def path(self, verb: str) -> str:
        return api_path("applications", self.application, "config" if self.kind == "config" else "mappings", self.name, verb)

    def step(self, description: str) -> ChangeStep:
        return ChangeStep(description, shlex.join(["ssoctl", self.kind, "history", self.application, self.name]))


def add_history_commands(app: typer.Typer, kind: Kind) -> None:
    entry_name = (
        typer.Argument(metavar="NAME")
        if kind == "config"
        else typer.Argument(metavar="PRINCIPAL", help="user:NAME, group:NAME or certificate:NAME.")
    )

    @app.command()
    def history(context: typer.Context, application: ApplicationName, name: str = entry_name, as_json: AsJson = False) -> None:
        """List the versions: when each was written, by whom, on which server, and which fields changed. No value is shown."""
        response = get_session(context).client.get(_Entry(kind, application, name).path("history"), History)
        if as_json:
            print_indented_json(response.raw)
        else:
            _print_history(response.document)

    @app.command()
    def rollback(  # noqa: PLR0913  the parameters are the flags
        context: typer.Context,
        *,
        application: ApplicationName,
        name: str = entry_name,
        to: RollbackVersion = None,
        if_version: IfVersion = None,
        dry_run: DryRun = False,
        as_json: AsJson = False,
    ) -> None:
        """Make a new version with the values of an old one. No value is shown. A second rollback undoes the first."""
        body = {"to": to, "if_version": if_version}
        _restore(context, _Entry(kind, application, name), "rollback", body, dry_run=dry_run, as_json=as_json)

    @app.command()
    def undelete(
        context: typer.Context,
        application: ApplicationName,
        name: str = entry_name,
        dry_run: DryRun = False,
        as_json: AsJson = False,
    ) -> None:
        """Bring back what `delete` has deleted. No value is shown."""
        _restore(context, _Entry(kind, application, name), "undelete", {}, dry_run=dry_run, as_json=as_json)

    @app.command()
    def destroy(  # noqa: PLR0913  the parameters are the flags
        context: typer.Context,
        *,
        application: ApplicationName,
        name: str = entry_name,
        versions: DestroyedVersions,
        dry_run: DryRun = False,
        yes: Yes = False,
        as_json: AsJson = False,
    ) -> None:
        """Remove old versions for good, for example after a password has leaked. Older backups still contain them."""
        _destroy(context, _Entry(kind, application, name), versions, dry_run=dry_run, yes=yes, as_json=as_json)


def _print_history(history: History) -> None:
    print_table(history_table(history))
    echo("")
    states = {each.state for each in history.versions}
    for state, why in WHY_VERSION_IS_GONE.items():
        if state in states & {"unreadable", "missing", "lost", "moved"}:
            echo(f"{state}: the version {why}")
    echo(f"{history.application} keeps {describe_limits(history.limits)}")


def _restore(
    context: typer.Context, entry: _Entry, verb: str, body: dict[str, int | None], *, dry_run: bool, as_json: bool
) -> None:
    step = entry.step(f"{entry} was brought back")
    response = get_session(context).client.send_change("POST", entry.path(verb), body, RestoredEntry, step, dry_run=dry_run)
    if as_json:
        print_indented_json(response.raw)
    else:
        echo(f"{entry}: {describe_restored(response.document, dry_run=dry_run)}")


def _destroy(context: typer.Context, entry: _Entry, versions: list[int], *, dry_run: bool, yes: bool, as_json: bool) -> None:
    client, path, body = get_session(context).client, entry.path("destroy"), {"versions": versions}
    subject = f"{format_versions(versions)} of {entry}"
    if not dry_run and not yes:
        client.preview_change("POST", path, body, Destroyed)  # do not ask if ssod would refuse
        confirm(f"destroy {subject} for good", yes=False)
    response = client.send_change("POST", path, body, Destroyed, entry.step(f"ssod has destroyed {subject}"), dry_run=dry_run)
    result = response.document
    if as_json:
        print_indented_json(response.raw)
    elif result.destroyed:
        echo(f"{entry}: {'would destroy' if dry_run else 'destroyed'} {format_versions(result.destroyed)}")
    else:
        echo(f"{entry}: nothing to change; the history does not have {format_versions(versions)}")
    if result.same_values:
        warn(f"one of the masked values is still in use, and is also in {format_versions(result.same_values)} of {entry}")
    if result.same_pending_values:
        warn(f"one of the masked values is also in {format_versions(result.same_pending_values)} of {entry}{PENDING_SUFFIX}")
    warn(f"older backups of the SSO database, and older exports, still contain {subject}")
