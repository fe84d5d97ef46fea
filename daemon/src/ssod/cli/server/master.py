"""`ssoctl master`: shows which server is the master, and makes this server the master or ends its mastership."""

from __future__ import annotations

from typing import Annotated

import typer

from ssod.cli.common.client import path_of
from ssod.cli.common.output import say, show, show_document, warn
from ssod.cli.common.prompts import confirm
from ssod.cli.common.session import AsJson, DryRun, Yes, session_of
from ssod.cli.common.steps import Act
from ssod.cli.common.tables import master_facts, notified_table
from ssod.cli.fast import fastpath
from ssod.cli.server import takeovers
from ssod.schemas.master import Activated, Deactivated, Master

app = typer.Typer(
    no_args_is_help=True, help="The master: show which server it is, make this server the master, or end its mastership."
)

app.command()(takeovers.candidates)
app.command()(takeovers.pause)
app.command()(takeovers.resume)

LOOK = "ssoctl master status"

Brief = Annotated[bool, typer.Option("--brief", help="Print only one line, and answer faster. The cluster uses this.")]


@app.command()
def status(context: typer.Context, as_json: AsJson = False) -> None:
    """Show which server is the master, as far as this server knows."""
    answer = session_of(context).client.read(path_of("master"), Master)
    if as_json:
        show_document(answer.raw)
        return
    say(answer.document.sentence)
    say("")
    show(master_facts(answer.document))


@app.command()
def fitness(context: typer.Context, as_json: AsJson = False) -> None:
    """Report quickly whether this server could be the master now, and if not, why. The cluster uses the score."""
    command = fastpath.COMMANDS["master", "fitness", "--json"] if as_json else fastpath.COMMANDS["master", "fitness"]
    code = fastpath.run(str(session_of(context).socket), command)
    if code:
        raise typer.Exit(code)


@app.command()
def activate(
    context: typer.Context,
    expected_epoch: Annotated[
        int | None, typer.Option("--expected-epoch", min=0, help="Refuse unless this is the present epoch.")
    ] = None,
    dry_run: DryRun = False,
    as_json: AsJson = False,
    brief: Brief = False,
) -> None:
    """Make this server the master. ssod first checks whether this server may become the master. So the command does not ask for
    confirmation, which would take time in an incident.
    """
    body: dict[str, object] = {"dry_run": dry_run}
    if expected_epoch is not None:
        body["expected_epoch"] = expected_epoch
    act = Act("this server was made the master", LOOK)
    client = session_of(context).client
    path = path_of("master", "activate")
    answer = client.compute(path, body, Activated) if dry_run else client.act("POST", path, body, Activated, act)
    if as_json:
        show_document(answer.raw)
        return
    activated = answer.document
    if activated.changed and dry_run:
        say(f"this server would become the master; now it is {activated.master or 'none'}, epoch {activated.epoch}")
    else:
        say(fastpath.taken(changed=activated.changed, master=activated.master, epoch=activated.epoch))
    if activated.servers and not brief:
        say("")
        show(notified_table(activated.servers))


@app.command()
def deactivate(
    context: typer.Context, dry_run: DryRun = False, yes: Yes = False, as_json: AsJson = False, brief: Brief = False
) -> None:
    """End the mastership of this server. Nothing in the environment can be encrypted until another server is activated."""
    client = session_of(context).client
    path = path_of("master", "deactivate")
    body = {"dry_run": dry_run}
    if dry_run:
        answer = client.compute(path, body, Deactivated)
    else:
        confirm("leave the environment without a master: every server can still decrypt, but not encrypt", yes=yes)
        answer = client.act("POST", path, body, Deactivated, Act("this server left the role of master", LOOK))
    if as_json:
        show_document(answer.raw)
        return
    if not answer.document.recorded:
        warn(fastpath.NOT_RECORDED)
    if answer.document.changed and dry_run:
        say(f"this server would leave the role of master, epoch {answer.document.epoch}")
    else:
        say(fastpath.left(changed=answer.document.changed, epoch=answer.document.epoch))
