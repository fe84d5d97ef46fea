"""`ssoctl deliver`: the service that keeps this host's files and credentials current, and its status."""

import os
import time
from pathlib import Path
from typing import Annotated

import msgspec
import typer

from ssod.cli.common.errors import CommandRefused, NotAllowed, SsodUnreachable, TemporaryError, UsageError
from ssod.cli.common.exit_codes import ExitCode
from ssod.cli.common.files import read_file_or_stdin
from ssod.cli.common.options import path_option
from ssod.cli.common.output import echo, print_indented_json, print_table
from ssod.cli.common.session import client_config_path
from ssod.cli.common.tables import build_table
from ssod.cli.common.tls_transport import UNREACHABLE_NEXT_STEP, load_client_config
from ssod.deliveries import systemd
from ssod.deliveries.check import find_plan_errors
from ssod.deliveries.errors import DeliveryError, SandboxOutdated
from ssod.deliveries.files import read_stamp
from ssod.deliveries.main import run_service
from ssod.deliveries.plan import Plan
from ssod.deliveries.state import is_state_locked, lock_state, read_state
from ssod.deliveries.status import HostView, Status, ask_servers, build_status, is_settled
from ssod.remote import RemoteClient

DEFAULT_PLAN = Path("/etc/ssoctl/deliveries.json")
SERVICE = "holdfast-deliver.service"
# Seconds between two reads of the state file, for --wait.
STATE_POLL_SECONDS = 0.1

app = typer.Typer()

PlanFile = Annotated[Path, path_option("--file", "The deliveries, as the role client writes them. `-` is standard input.")]


@app.callback(invoke_without_command=True)
def deliver(context: typer.Context, file: PlanFile = DEFAULT_PLAN) -> None:
    """Keep this host's files and systemd credentials current.

    Without a command, this is the service, which holdfast-deliver.service runs.
    """
    if context.invoked_subcommand is not None:
        return
    plan, config = _read_plan(file), load_client_config(client_config_path())
    try:
        if not lock_state(plan.lock_file):
            raise CommandRefused("the service runs already", next_step="to see its state: ssoctl deliver status")
        run_service(plan, config)
    except SandboxOutdated as error:
        raise TemporaryError(f"the directory of {error} is new, so the service must start again") from None
    except (DeliveryError, OSError) as error:
        raise UsageError(f"the service cannot run: {error}", next_step="run site.yml for this host") from None


@app.command()
def check(file: PlanFile = DEFAULT_PLAN) -> None:
    """Check the templates, the owners, the units, this host's rights, and that each field has a value. Changes nothing."""
    plan = _read_plan(file)
    errors, outage = find_plan_errors(plan, RemoteClient(load_client_config(client_config_path())))
    if errors:
        raise CommandRefused("these deliveries cannot work", conditions=errors)
    if outage:
        raise SsodUnreachable(
            f"no server can say whether the rights and the values exist: {outage}", next_step=UNREACHABLE_NEXT_STEP
        )
    echo(f"deliveries that can work: {len(plan.deliveries)}")


@app.command()
def status(
    file: PlanFile = DEFAULT_PLAN,
    wait: Annotated[
        int, typer.Option("--wait", min=0, metavar="SECONDS", help="First wait this long for a service that has just started.")
    ] = 0,
    as_json: Annotated[bool, typer.Option("--json", help="Print JSON.")] = False,
) -> None:
    """Show each delivery with its version.

    Ends with 1 if one has failed or is behind, or if the service is stopped. Otherwise, it ends with 6 if no server answers.
    """
    plan = _read_plan(file)
    client = RemoteClient(load_client_config(client_config_path()))
    try:
        deadline = time.monotonic() + wait
        while time.monotonic() < deadline and not is_settled(plan, read_state(plan.state_file), time.time()):
            time.sleep(STATE_POLL_SECONDS)  # the service only writes the file
        servers = ask_servers(client, [each.parse_template() for each in plan.deliveries])
        found = build_status(plan, _read_host(plan), servers)
    except PermissionError as error:
        raise NotAllowed(f"your user may not read {error.filename}", next_step="run this as root") from None
    except (DeliveryError, OSError) as error:
        raise UsageError(f"the state of the deliveries cannot be read: {error}") from None
    if as_json:
        print_indented_json(msgspec.json.encode(found))
    else:
        _print_status(found)
    raise typer.Exit(ExitCode.REFUSED if found.has_problem else ExitCode.UNREACHABLE if found.outage else ExitCode.OK)


def _read_plan(file: Path) -> Plan:
    if file == DEFAULT_PLAN and not file.exists():
        raise UsageError("this host has no deliveries", next_step="set sso_deliveries for it, and run site.yml")
    if file == DEFAULT_PLAN and not os.access(file, os.R_OK):
        raise NotAllowed(f"your user may not read {file}", next_step="run this as root")
    try:
        return msgspec.json.decode(read_file_or_stdin(file, "the deliveries"), type=Plan)
    except ValueError as error:
        raise UsageError(f"{file} is not valid: {error}", next_step="run site.yml for this host") from None


def _read_host(plan: Plan) -> HostView:
    units = {each.action.unit for each in plan.deliveries if each.action}
    return HostView(
        read_state(plan.state_file),
        is_state_locked(plan.lock_file),
        {each.name: read_stamp(each.dest) for each in plan.deliveries},
        frozenset(unit for unit in units if systemd.read_unit_state(unit) == "failed"),
        time.time(),
    )


def _print_status(found: Status) -> None:
    rows = []
    for each in found.deliveries:
        versions = [
            f"{name} {version}" + (f" of {each.newest[name]}" if each.newest.get(name, 0) > version else "")
            for name, version in each.versions.items()
        ]
        rows.append((each.name, each.state, ", ".join(versions) or None, each.detail))
    print_table(build_table(("delivery", "state", "version", "detail"), rows))
    if not found.is_running:
        echo(f"the service is stopped, so no change arrives. Next: systemctl start {SERVICE}")
    if found.outage:
        echo(f"no server can say whether there are newer versions: {found.outage}")
