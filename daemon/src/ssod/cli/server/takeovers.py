"""`ssoctl master candidates`, `pause` and `resume`: who would take over from a lost master, and pauses of takeovers."""

from __future__ import annotations

from typing import Annotated

import typer

from ssod.cli.common.client import path_of
from ssod.cli.common.durations import duration
from ssod.cli.common.errors import UsageRefused
from ssod.cli.common.output import say, show, show_document
from ssod.cli.common.session import AsJson, session_of
from ssod.cli.common.steps import Act
from ssod.cli.common.tables import table, yes_no
from ssod.schemas.master import Candidates, Pause, Resumed

LOOK = "ssoctl status"


def candidates(context: typer.Context, as_json: AsJson = False) -> None:
    """List the servers that could become the master, and when each one takes over automatically."""
    answer = session_of(context).client.read(path_of("master", "candidates"), Candidates)
    if as_json:
        show_document(answer.raw)
        return
    found = answer.document
    say(f"the master is {found.master or 'none'}, epoch {found.epoch}")
    for reason in found.prevented:
        say(f"nobody takes over by itself: {reason}")
    say("")
    if not found.candidates:
        say("no other server may become the master")
        return
    rows = [
        [each.name, yes_no(each.fit), f"after {each.after:g} s" if each.after is not None else "no", "; ".join(each.reasons)]
        for each in found.candidates
    ]
    show(table(["server", "could be master", "takes over by itself", "why not"], rows))


def pause(
    context: typer.Context,
    reason: Annotated[str, typer.Argument(help="The reason for the pause. `ssoctl status` shows it on every server.")] = "",
    lasts: Annotated[
        str | None, typer.Option("--for", metavar="TIME", help="End the pause after this time, such as 30m, 2h or 1d.")
    ] = None,
    as_json: AsJson = False,
) -> None:
    """Pause takeovers until `resume`: no standby replaces the master, even if it is lost."""
    body: dict[str, object] = {"reason": reason}
    if lasts is not None:
        body["seconds"] = _seconds(lasts)
    act = Act("takeovers were paused", LOOK)
    answer = session_of(context).client.act("POST", path_of("master", "pause"), body, Pause, act)
    if as_json:
        show_document(answer.raw)
        return
    until = answer.document.until
    say(f"no standby takes over until {until or 'you run `ssoctl master resume`'}")


def resume(
    context: typer.Context,
    reason: Annotated[str | None, typer.Argument(help="End only the pause with this reason. Default: end all pauses.")] = None,
    as_json: AsJson = False,
) -> None:
    """Let standbys take over again."""
    body = {"reason": reason} if reason is not None else {}
    act = Act("takeovers were resumed", LOOK)
    answer = session_of(context).client.act("POST", path_of("master", "resume"), body, Resumed, act)
    if as_json:
        show_document(answer.raw)
        return
    for each in answer.document.ended:
        say(f"ended the pause by {each.by} since {each.since}{f' ({each.reason})' if each.reason else ''}")
    if not answer.document.ended:
        say("there was no such pause" if reason is not None else "takeovers were not paused")


def _seconds(text: str) -> float:
    try:
        lasts = duration(text)
    except OverflowError:
        lasts = None
    if not lasts:
        raise UsageRefused(f"{text!r} is no time for which to pause", next_step="write 30m, 2h or 1d")
    return lasts.total_seconds()
