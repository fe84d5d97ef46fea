"""`ssoctl application rollback` and `undelete`: bring back a whole application, page by page."""

import shlex
from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import Annotated

import msgspec
import typer

from ssod.cli.common.client import api_path
from ssod.cli.common.durations import parse_past_time
from ssod.cli.common.errors import CliError, CommandRefused, UsageError
from ssod.cli.common.options import ApplicationName, AsJson, DryRun
from ssod.cli.common.output import echo, print_indented_json
from ssod.cli.common.progress import progress_bar
from ssod.cli.common.prompts import confirm_on_tty, is_output_on_terminal
from ssod.cli.common.session import CliSession, get_session
from ssod.cli.common.steps import ChangeStep
from ssod.cli.data.history_text import describe_restored
from ssod.core.durations import format_precise_timestamp, lacks_zone
from ssod.schemas.history import RestoredApplication, RestoredEntry

# A longer plan would push the question's first lines off the screen.
MAX_PLAN_LINES = 40

Yes = Annotated[bool, typer.Option("--yes", help="Do not show the plan and ask. Without a terminal, nobody is asked.")]


@dataclass
class _Result:
    """All pages together. `to` is None for an undelete."""

    to: str | None
    changes: list[str] = field(default_factory=list)
    problems: list[str] = field(default_factory=list)
    entries: list[RestoredEntry] = field(default_factory=list)

    @property
    def skipped(self) -> int:
        return len(self.problems) + sum(each.action == "skip" for each in self.entries)

    @property
    def changed(self) -> int:
        return len(self.changes) + sum(each.action != "skip" for each in self.entries)

    def lines(self, *, dry_run: bool) -> list[str]:
        return [
            *(f"  {each}" for each in self.changes),
            *(f"  SKIPPED: {each}" for each in self.problems),
            *(f"  {each.name}: {describe_restored(each, dry_run=dry_run)}" for each in self.entries),
        ]


def rollback(
    context: typer.Context,
    *,
    name: ApplicationName,
    to: Annotated[
        str,
        typer.Option(
            "--to",
            metavar="TIME",
            help="Undo all changes after this time; one at this time stays. Give how long ago (30m, 12h, 7d), or a time with its"
            " zone: 2026-11-23T10:00+01:00.",
        ),
    ],
    dry_run: DryRun = False,
    yes: Yes = False,
    as_json: AsJson = False,
) -> None:
    """Bring an application and its configurations or mappings back to a time. What was created since then is deleted.

    A right that was taken away since does not come back. The output names the command that gives it.
    """
    if lacks_zone(to):
        raise UsageError(
            f"{to} has no time zone, so it may be hours off; nothing was changed",
            next_step="add the zone, as in 2026-11-23T10:00+01:00 or 2026-11-23T09:00Z, or write how long ago: 30m",
        )
    time = format_precise_timestamp(parse_past_time(to, datetime.now(UTC)))
    _restore(get_session(context), name, time, dry_run=dry_run, yes=yes, as_json=as_json)


def undelete(
    context: typer.Context, *, name: ApplicationName, dry_run: DryRun = False, yes: Yes = False, as_json: AsJson = False
) -> None:
    """Bring back a deleted application, with the data that was deleted with it."""
    _restore(get_session(context), name, None, dry_run=dry_run, yes=yes, as_json=as_json)


def _restore(session: CliSession, name: str, to: str | None, *, dry_run: bool, yes: bool, as_json: bool) -> None:
    action = f"undelete application {name}" if to is None else f"roll back application {name} to {to}"
    if not dry_run and not yes and is_output_on_terminal():
        _confirm_plan(action, _send_pages(session, name, to, dry_run=True))
    result = _send_pages(session, name, to, dry_run=dry_run)
    if as_json:
        print_indented_json(msgspec.json.encode(result))
    else:
        echo(f"{action}{' (dry run)' if dry_run else ''}")
        for line in result.lines(dry_run=dry_run):
            echo(line)
        echo(_summarize(result))
    if result.skipped:
        raise CommandRefused(
            f"not everything of application {name} can be brought back: {result.skipped:,} skipped",
            next_step=f"see `ssoctl changes {name}`, and handle each line with SKIPPED by itself",
        )


def _summarize(result: _Result) -> str:
    if not result.changed and not result.skipped:
        return "nothing to change"
    return f"{result.changed:,} change{'' if result.changed == 1 else 's'}, {result.skipped:,} skipped"


def _confirm_plan(action: str, plan: _Result) -> None:
    if not plan.changed:
        return
    lines = plan.lines(dry_run=True)
    if len(lines) > MAX_PLAN_LINES:
        lines[MAX_PLAN_LINES:] = [f"  and {len(lines) - MAX_PLAN_LINES:,} more; --dry-run lists all"]
    confirm_on_tty(action, plan=[*lines, _summarize(plan)])


def _send_pages(session: CliSession, name: str, to: str | None, *, dry_run: bool) -> _Result:
    verb, options = ("undelete", {}) if to is None else ("rollback", {"to": to})
    # With the absolute time, because a duration would mean another time in the next run.
    command = shlex.join(["ssoctl", "application", verb, name, *([] if to is None else ["--to", to])])
    step = ChangeStep(f"a part of application {name} was brought back", f"{command} --dry-run", resume_command=command)
    path, result, after = api_path("applications", name, verb), _Result(to), None
    with progress_bar(None, "entries") as report:
        while True:
            try:
                body = {**options, "after": after}
                page = session.client.send_change("POST", path, body, RestoredApplication, step, dry_run=dry_run).document
            except CliError as error:
                if step in session.steps.done:
                    error.conditions += (f"{step.description}; to continue, run: {command}",)
                raise
            result.changes += page.changes
            result.problems += page.problems
            result.entries += page.entries
            report(0, len(result.entries))
            if (after := page.next) is None:
                return result
