"""`ssoctl master candidates`, `pause` and `resume`: who would take over from a lost master, and pauses of takeovers."""

from typing import Annotated

import typer

from ssod.cli.common.client import api_path
from ssod.cli.common.errors import UsageError
from ssod.cli.common.options import AsJson
from ssod.cli.common.output import echo, print_indented_json, print_table
from ssod.cli.common.session import get_session
from ssod.cli.common.steps import ChangeStep
from ssod.cli.common.tables import build_table, format_yes_no
from ssod.core.durations import parse_duration
from ssod.schemas.master import Candidates, Pause, Resumed

SSOCTL_STATUS_COMMAND = "ssoctl status"


def candidates(context: typer.Context, as_json: AsJson = False) -> None:
    """List the servers that could become the master, and when each one takes over automatically."""
    response = get_session(context).client.get(api_path("master", "candidates"), Candidates)
    if as_json:
        print_indented_json(response.raw)
        return
    result = response.document
    echo(f"the master is {result.master or 'none'}, epoch {result.epoch}")
    for reason in result.prevented:
        echo(f"nobody takes over by itself: {reason}")
    echo("")
    if not result.candidates:
        echo("no other server may become the master")
        return
    if result.managed_by == "cluster":
        rows = [[each.name, format_yes_no(each.fit), "; ".join(each.reasons)] for each in result.candidates]
        print_table(build_table(["server", "could be master", "why not"], rows))
        echo("\nthe cluster chooses the next master: `ssoctl check-health` on a member says whether it can")
        return
    rows = [
        [each.name, format_yes_no(each.fit), f"after {each.after:g} s" if each.after is not None else "no", "; ".join(each.reasons)]
        for each in result.candidates
    ]
    print_table(build_table(["server", "could be master", "takes over by itself", "why not"], rows))


def pause(
    context: typer.Context,
    reason: Annotated[str, typer.Argument(help="The reason for the pause. `ssoctl status` shows it on every server.")] = "",
    length: Annotated[
        str | None, typer.Option("--for", metavar="TIME", help="End the pause after this time, such as 30m, 2h or 1d.")
    ] = None,
    as_json: AsJson = False,
) -> None:
    """Pause takeovers until `resume`: no standby replaces the master, even if it is lost."""
    body: dict[str, object] = {"reason": reason}
    if length is not None:
        body["seconds"] = _parse_duration_seconds(length)
    step = ChangeStep("takeovers were paused", SSOCTL_STATUS_COMMAND)
    response = get_session(context).client.send_change("POST", api_path("master", "pause"), body, Pause, step)
    if as_json:
        print_indented_json(response.raw)
        return
    until = response.document.until
    echo(f"no standby takes over until {until or 'you run `ssoctl master resume`'}")


def resume(
    context: typer.Context,
    reason: Annotated[str | None, typer.Argument(help="End only the pause with this reason. Default: end all pauses.")] = None,
    as_json: AsJson = False,
) -> None:
    """Let standbys take over again."""
    body = {"reason": reason} if reason is not None else {}
    step = ChangeStep("takeovers were resumed", SSOCTL_STATUS_COMMAND)
    response = get_session(context).client.send_change("POST", api_path("master", "resume"), body, Resumed, step)
    if as_json:
        print_indented_json(response.raw)
        return
    for each in response.document.ended:
        echo(f"ended the pause by {each.by} since {each.since}{f' ({each.reason})' if each.reason else ''}")
    if not response.document.ended:
        echo("there was no such pause" if reason is not None else "takeovers were not paused")


def _parse_duration_seconds(text: str) -> float:
    try:
        length = parse_duration(text)
    except OverflowError:
        length = None
    if not length:
        raise UsageError(f"{text!r} is not a valid duration", next_step="write 30m, 2h or 1d")
    return length.total_seconds()
