"""`ssoctl deliver`: the service that keeps this host's files and credentials current, and its status."""

import os
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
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
from ssod.core.pending import PENDING_SUFFIX
from ssod.deliveries.certificate import explain_outage, read_expiry
from ssod.deliveries.check import check_pending_value, check_plan, find_warnings
from ssod.deliveries.errors import DeliveryError, SandboxOutdated
from ssod.deliveries.files import read_stamp
from ssod.deliveries.main import RETRY_SIGNAL, run_service
from ssod.deliveries.plan import Plan
from ssod.deliveries.state import State, find_lock_holder, lock_state, read_state
from ssod.deliveries.status import HostView, Status, ask_servers, build_status, is_settled, select_deliveries
from ssod.deliveries.template import ConfigName
from ssod.deliveries.unit_reader import merge_aliases, read_unit
from ssod.deliveries.verdict import Verdict
from ssod.remote import RemoteClient

DEFAULT_PLAN = Path("/etc/ssoctl/deliveries.json")
SERVICE = "holdfast-deliver.service"
# A task of Ansible sets this to its own deliveries and their units, one on each line, so that those of other tasks cost it nothing.
# It is no option, because the task also runs the ssoctl of the last release.
SELECTION_VARIABLE = "SSOD_SELECTED_DELIVERIES"
# Seconds between two reads of the state file, for --wait.
STATE_POLL_SECONDS = 0.1
# How long `retry` waits until the service has begun, and for the result besides the watches (seconds).
RETRY_ANSWER_SECONDS, RETRY_RESULT_SECONDS = 10, 120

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
        run_service(merge_aliases(plan), config)
    except SandboxOutdated as error:
        raise TemporaryError(f"the directory of {error} is new or has become writable, so the service must start again") from None
    except (DeliveryError, OSError) as error:
        raise UsageError(f"the service cannot run: {error}", next_step="run site.yml for this host") from None


@app.command()
def check(
    file: PlanFile = DEFAULT_PLAN,
    pending: Annotated[
        str | None,
        typer.Option("--pending", metavar="APP/NAME", help="Only check that the pending value of this configuration fits."),
    ] = None,
) -> None:
    """Check the templates, the owners, the units, this host's rights, and that each field has a value. Changes nothing."""
    plan, config = _read_plan(file), load_client_config(client_config_path())
    if pending is None:
        found = check_plan(plan, _list_installed(plan), RemoteClient(config))
    elif pending.count("/") == 1:
        names = (ConfigName(*each.split("/")) for each in (pending, pending + PENDING_SUFFIX))
        found = check_pending_value(plan, next(names), next(names), RemoteClient(config))
    else:
        raise UsageError(f"--pending is {pending}", next_step="write APPLICATION/CONFIGURATION")
    if found.errors:
        raise CommandRefused("these deliveries cannot work", conditions=found.errors)
    if outage := explain_outage(found.outage, read_expiry(config.certificate), time.time()):
        raise SsodUnreachable(
            f"no server can say whether the rights and the values exist: {outage}", next_step=UNREACHABLE_NEXT_STEP
        )
    for warning in found.warnings:
        echo(f"warning: {warning}")
    echo(f"deliveries that can work: {len(plan.deliveries)}")


def _list_installed(plan: Plan) -> set[str]:
    """Return the deliveries that the service has already. One that names another unit counts as new.

    Only root may read the state. For other users, all deliveries count as installed, which turns some errors into warnings.
    """
    with suppress(NotAllowed), _reading_state():
        state = read_state(plan.state_file)
        with_known_unit = {each.name for each in plan.deliveries if not each.action or each.action.unit in state.units}
        return with_known_unit & state.deliveries.keys()
    return {each.name for each in plan.deliveries}


@app.command()
def retry(file: PlanFile = DEFAULT_PLAN) -> None:
    """Try the newest values again now, after a revert or a failure. This may restart units. Ends like `status`."""
    plan = _read_plan(file)
    with _reading_state():
        before, service = read_state(plan.state_file), find_lock_holder(plan.lock_file)
        if not service or before.revision != plan.revision:
            raise CommandRefused("the service is stopped, or has earlier settings", next_step=f"systemctl restart {SERVICE}")
        os.kill(service, RETRY_SIGNAL)
        if not _wait_for_state(plan, RETRY_ANSWER_SECONDS, lambda state: state.retries > before.retries):
            raise TemporaryError("the service does not answer", next_step=f"journalctl -u {SERVICE}")
        echo("the service tries the newest values, and watches their units")
        longest = max((each.action.settle for each in plan.deliveries if each.action), default=0.0)
        _wait_for_state(plan, RETRY_RESULT_SECONDS + 2 * longest, _has_results)
    status(file)


def _has_results(state: State) -> bool:
    return not state.is_busy and not any(each.watch and each.verdict is Verdict.STARTING for each in state.units.values())


def _wait_for_state(plan: Plan, seconds: float, is_done: Callable[[State], bool]) -> bool:
    deadline = time.monotonic() + seconds
    while not is_done(read_state(plan.state_file)):
        if time.monotonic() >= deadline:
            return False
        time.sleep(STATE_POLL_SECONDS)  # the service only writes the file
    return True


@contextmanager
def _reading_state() -> Iterator[None]:
    try:
        yield
    except PermissionError as error:
        raise NotAllowed(f"your user may not use {error.filename or 'the service'}", next_step="run this as root") from None
    except (DeliveryError, OSError) as error:
        raise UsageError(f"the state of the deliveries cannot be read: {error}") from None


@app.command()
def status(
    file: PlanFile = DEFAULT_PLAN,
    wait: Annotated[
        int, typer.Option("--wait", min=0, metavar="SECONDS", help="First wait this long for a service that has just started.")
    ] = 0,
    as_json: Annotated[bool, typer.Option("--json", help="Print JSON.")] = False,
) -> None:
    """Show each delivery with its version.

    Ends with 1 if one needs attention, or if the service is stopped. Otherwise, it ends with 6 if no server answers.
    """
    plan, config = _read_plan(file), load_client_config(client_config_path())
    with _reading_state():
        plan = _read_selection(plan)
        _wait_for_state(plan, wait, lambda state: is_settled(plan, state))
        servers = ask_servers(RemoteClient(config), [each.parse_template() for each in plan.deliveries])
        found = build_status(plan, _read_host(plan), servers, read_expiry(config.certificate))
    if as_json:
        print_indented_json(msgspec.json.encode(found))
    else:
        _print_status(found)
    raise typer.Exit(ExitCode.REFUSED if found.has_problem else ExitCode.UNREACHABLE if found.outage else ExitCode.OK)


def _read_selection(plan: Plan) -> Plan:
    """Merge the aliases of all deliveries first, so that each unit has the same name as in the service."""
    merged = merge_aliases(plan)
    if not (selection := os.environ.get(SELECTION_VARIABLE)):
        return merged
    names = select_deliveries(plan, selection.split("\n"))
    return msgspec.structs.replace(merged, deliveries=tuple(each for each in merged.deliveries if each.name in names))


def _read_plan(file: Path) -> Plan:
    if file == DEFAULT_PLAN and not file.exists():
        raise UsageError("this host has no deliveries", next_step="add a task holdfast.sso.delivery, or set sso_deliveries")
    if file == DEFAULT_PLAN and not os.access(file, os.R_OK):
        raise NotAllowed(f"your user may not read {file}", next_step="run this as root")
    try:
        return msgspec.json.decode(read_file_or_stdin(file, "the deliveries"), type=Plan)
    except ValueError as error:
        raise UsageError(f"{file} is not valid: {error}", next_step="run site.yml for this host") from None


def _read_host(plan: Plan) -> HostView:
    """A file that the service replaces during this read would look like somebody else's change."""
    watched = {unit: each.watch.units for unit, each in read_state(plan.state_file).units.items() if each.watch}
    units = {unit: read_unit(unit, watched.get(unit, ())) for unit in {each.action.unit for each in plan.deliveries if each.action}}
    warnings = find_warnings(plan.deliveries)
    while True:
        state, stamps = read_state(plan.state_file), {each.name: read_stamp(each.dest) for each in plan.deliveries}
        if state.deliveries == read_state(plan.state_file).deliveries:
            is_running = find_lock_holder(plan.lock_file) is not None
            return HostView(state, is_running, stamps, units, time.time(), time.monotonic(), warnings)


def _print_status(found: Status) -> None:
    rows = []
    for each in found.deliveries:
        versions = [
            f"{name} {version}" + (f" of {each.newest[name]}" if each.newest.get(name, 0) > version else "")
            for name, version in each.versions.items()
        ]
        rows.append((each.name, each.state, ", ".join(versions) or None, each.detail))
    print_table(build_table(("delivery", "state", "version", "detail"), rows))
    for each in found.deliveries:
        if each.warning:
            echo(f"warning: {each.name}: {each.warning}")
    if found.certificate not in ("", found.outage):
        echo(f"warning: {found.certificate}")
    if not found.is_running:
        echo(f"the service is stopped, so no change arrives. Next: systemctl start {SERVICE}")
    if found.outage:
        echo(f"no server can say whether there are newer versions: {found.outage}")
