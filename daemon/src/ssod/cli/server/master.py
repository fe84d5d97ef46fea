"""`ssoctl master`: shows which server is the master, and makes this server the master or ends its mastership."""

from typing import Annotated

import typer

from ssod.cli.common.client import api_path
from ssod.cli.common.options import AsJson, DryRun, Yes
from ssod.cli.common.output import echo, print_indented_json, print_table, warn
from ssod.cli.common.prompts import confirm
from ssod.cli.common.session import get_session
from ssod.cli.common.steps import ChangeStep
from ssod.cli.common.tables import master_table, notified_servers_table
from ssod.cli.fast import fastpath
from ssod.cli.server import takeovers
from ssod.schemas.master import Activated, Deactivated, Master

app = typer.Typer(no_args_is_help=True, help="Show or change which server is the master.")

app.command()(takeovers.candidates)
app.command()(takeovers.pause)
app.command()(takeovers.resume)

MASTER_STATUS_COMMAND = "ssoctl master status"

Brief = Annotated[bool, typer.Option("--brief", help="Print only one line, and answer faster. The cluster uses this.")]


@app.command()
def status(context: typer.Context, as_json: AsJson = False) -> None:
    """Show which server is the master, as far as this server knows."""
    response = get_session(context).client.get(api_path("master"), Master)
    if as_json:
        print_indented_json(response.raw)
        return
    echo(response.document.sentence)
    echo("")
    print_table(master_table(response.document))


@app.command()
def fitness(context: typer.Context, as_json: AsJson = False) -> None:
    """Report quickly whether this server could be the master now, and if not, why. The cluster uses the score."""
    command = fastpath.FAST_COMMANDS["master", "fitness", "--json"] if as_json else fastpath.FAST_COMMANDS["master", "fitness"]
    code = fastpath.run_fast_command(str(get_session(context).socket), command)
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
    step = ChangeStep("this server was made the master", MASTER_STATUS_COMMAND)
    client = get_session(context).client
    path = api_path("master", "activate")
    response = client.post_read_only(path, body, Activated) if dry_run else client.send_change("POST", path, body, Activated, step)
    if as_json:
        print_indented_json(response.raw)
        return
    activated = response.document
    if activated.changed and dry_run:
        echo(f"this server would become the master; now it is {activated.master or 'none'}, epoch {activated.epoch}")
    else:
        echo(fastpath.master_activation_message(changed=activated.changed, master=activated.master, epoch=activated.epoch))
    if activated.servers and not brief:
        echo("")
        print_table(notified_servers_table(activated.servers))


@app.command()
def deactivate(
    context: typer.Context, dry_run: DryRun = False, yes: Yes = False, as_json: AsJson = False, brief: Brief = False
) -> None:
    """End the mastership of this server. Nothing in the environment can be encrypted until another server is activated."""
    client = get_session(context).client
    path = api_path("master", "deactivate")
    body = {"dry_run": dry_run}
    if dry_run:
        response = client.post_read_only(path, body, Deactivated)
    else:
        confirm("leave the environment without a master: every server can still decrypt, but not encrypt", yes=yes)
        response = client.send_change(
            "POST", path, body, Deactivated, ChangeStep("this server left the role of master", MASTER_STATUS_COMMAND)
        )
    if as_json:
        print_indented_json(response.raw)
        return
    if not response.document.recorded:
        warn(fastpath.UNRECORDED_DEACTIVATION_WARNING)
    if response.document.changed and dry_run:
        echo(f"this server would leave the role of master, epoch {response.document.epoch}")
    else:
        echo(fastpath.master_deactivation_message(changed=response.document.changed, epoch=response.document.epoch))
