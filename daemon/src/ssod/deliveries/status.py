"""Compares what this host has with what the servers have. It reads no masked value."""

import shlex
from collections.abc import Collection, Iterable, Mapping, Sequence
from types import MappingProxyType
from typing import Literal, NamedTuple

import msgspec

from ssod.client import HoldfastError
from ssod.client.exchange import Request, api_path
from ssod.deliveries.certificate import describe_expiry, explain_outage
from ssod.deliveries.follower import describe_error, is_refusal
from ssod.deliveries.plan import Delivery, Plan
from ssod.deliveries.state import DeliveryRecord, State, UnitRecord
from ssod.deliveries.template import Template
from ssod.deliveries.transitions import Phase
from ssod.deliveries.units import UnitView
from ssod.deliveries.verdict import Judge, Verdict
from ssod.remote import RemoteClient
from ssod.schemas.applications import ConfigLine, Configs

# After this time, a unit that is still starting needs a person (seconds).
MAX_START_SECONDS = 300

DeliveryState = Literal["current", "pending", "behind", "waiting", "modified", "failed", "reverted", "unit-failed"]


class ServerView(NamedTuple):
    """`configs` by `application/configuration`, `refusals` by application. `outage` says why no server has answered."""

    configs: Mapping[str, ConfigLine]
    refusals: Mapping[str, str]
    outage: str


class HostView(NamedTuple):
    """`stamps` and `warnings` by the name of the delivery. `now` is in seconds since 1970. `monotonic` is the clock of systemd."""

    state: State
    is_running: bool
    stamps: Mapping[str, str]
    units: Mapping[str, UnitView]
    now: float
    monotonic: float
    warnings: Mapping[str, Sequence[str]] = MappingProxyType({})


class DeliveryStatus(msgspec.Struct, frozen=True):
    """`versions` are those in the file, and `newest` those of the servers. A `warning` changes no exit code.

    `verdict` is about the delivery's unit. `units_down` worked when the open change began, and do not work now.
    """

    name: str
    state: DeliveryState
    versions: dict[str, int]
    newest: dict[str, int]
    detail: str
    warning: str = ""
    verdict: Verdict | None = None
    units_down: list[str] = []


class Status(msgspec.Struct, frozen=True):
    """`revision` is that of the running service. `certificate` says when this host's certificate ends, if that is soon."""

    is_running: bool
    revision: str
    outage: str
    deliveries: list[DeliveryStatus]
    certificate: str = ""

    @property
    def has_problem(self) -> bool:
        """During an outage, a service that has just started can only wait."""
        expected = ("current", "pending", "waiting") if self.outage else ("current", "pending")
        return not self.is_running or any(each.state not in expected for each in self.deliveries)


def select_deliveries(plan: Plan, names: Collection[str]) -> set[str]:
    """Return these names of deliveries. For each unit among them, add one delivery that shows the state of the unit."""
    of_units = {each.action.unit: each.name for each in plan.deliveries if each.action and each.action.unit in names}
    return {*names, *of_units.values()}


def ask_servers(client: RemoteClient, templates: Iterable[Template]) -> ServerView:
    configs: dict[str, ConfigLine] = {}
    refusals: dict[str, str] = {}
    for application in sorted({config.application for template in templates for config in template.configs}):
        request = Request("GET", api_path("applications", application, "config"), lambda body: msgspec.convert(body, Configs))
        try:
            configs |= {f"{application}/{each.name}": each for each in request.parse(client.send(request)).configs}
        except HoldfastError as error:
            if not is_refusal(error):
                return ServerView({}, refusals, describe_error(error))
            refusals[application] = describe_error(error)
    return ServerView(configs, refusals, "")


def is_settled(plan: Plan, state: State) -> bool:
    """Whether the service has compared every file, and has seen the result of each action that is due."""
    return state.revision == plan.revision and not state.is_busy and all(each.is_checked for each in state.deliveries.values())


def build_status(plan: Plan, host: HostView, servers: ServerView, expiry: float | None) -> Status:
    deliveries = []
    for delivery in plan.deliveries:
        template, record = delivery.parse_template(), host.state.deliveries.get(delivery.name, DeliveryRecord())
        newest = {str(each): servers.configs[str(each)].version for each in template.configs if str(each) in servers.configs}
        state, detail = judge_delivery(delivery, host, newest)
        if refusal := next(filter(None, (servers.refusals.get(each.application) for each in template.configs)), ""):
            state, detail = "failed", refusal
        if state in ("current", "pending") and host.state.revision != plan.revision:
            state, detail = "waiting", "the service runs with earlier settings. Next: run site.yml"
        warning = "; ".join(filter(None, (record.warning, *host.warnings.get(delivery.name, ()))))
        status = DeliveryStatus(delivery.name, state, record.versions, newest, detail, warning)
        if delivery.action:
            unit, judge = _read_unit(delivery.action.unit, host)
            down = [] if unit.phase in (Phase.DOWN, Phase.STARTING_ONCE) else judge.list_units_down()
            status = msgspec.structs.replace(status, verdict=judge.give_verdict().verdict, units_down=down)
        deliveries.append(status)
    revision, outage = host.state.revision if host.is_running else "", explain_outage(servers.outage, expiry, host.now)
    return Status(host.is_running, revision, outage, deliveries, describe_expiry(expiry, host.now))


def judge_delivery(delivery: Delivery, host: HostView, newest: Mapping[str, int] | None = None) -> tuple[DeliveryState, str]:
    record = host.state.deliveries.get(delivery.name, DeliveryRecord())
    of_unit = _judge_unit(delivery.action.unit, host) if delivery.action else ("current", "")
    of_file = _judge_file(record, host.stamps[delivery.name], newest or {})
    is_unit_worse = of_unit[0] == "unit-failed" and of_file[0] in ("waiting", "reverted")
    return of_unit if of_file[0] == "current" or is_unit_worse else of_file


def _judge_file(record: DeliveryRecord, stamp: str, newest: Mapping[str, int]) -> tuple[DeliveryState, str]:
    if record.problem:
        return "failed", record.problem
    if held := record.held:
        tried = ", ".join(f"{name} version {version}" for name, version in held.versions.items())
        detail = f"with {tried}, {held.reason}. Next: correct the value, or run `ssoctl deliver retry`"
        return "reverted" if held.held_by == "unit" else "failed", detail
    # A boot erases a file below /run, and it stays away until a server answers.
    if record.versions and stamp != record.stamp and record.undo is None and (stamp or record.is_checked):
        conflict = ", again. Does the program write to it? To put it back, run `ssoctl deliver retry`" if record.is_repaired else ""
        return "modified", f"somebody else has changed or removed the file{conflict}"
    if record.versions and (record.undo or any(version > record.versions.get(name, 0) for name, version in newest.items())):
        return "behind", "the servers have a newer version"
    if not record.versions or not record.is_checked:
        unconfirmed = "no server has confirmed this version since the service started"
        return "waiting", unconfirmed if record.versions else "nothing is delivered yet"
    return "current", ""


def _read_unit(name: str, host: HostView) -> tuple[UnitRecord, Judge]:
    record = host.state.units.get(name, UnitRecord())
    return record, Judge(host.units[name], record.watch, record.settle, host.monotonic)


def _judge_unit(name: str, host: HostView) -> tuple[DeliveryState, str]:
    record, judge = _read_unit(name, host)
    finding, is_open, pending = judge.give_verdict(), record.phase not in (Phase.IDLE, Phase.DOWN), ""
    failure = judge.unit.problem and f"the state of {name} is not known: {judge.unit.problem}"
    if record.watch and finding.verdict is Verdict.BROKEN and not (is_open and host.is_running):
        failure = finding.reason
    elif is_open and finding.verdict is Verdict.STOPPED:
        pending = f"{name} was stopped during the change. It is watched again at its next start"
    elif record.watch and judge.unit.condition == "starting" and judge.now > record.act_at:
        pending = f"{name} is still starting"
        failure = pending if judge.now > max(record.act_at, judge.unit.started_at) + MAX_START_SECONDS else ""
    elif record.phase in (Phase.WAITING, Phase.REVERTING, Phase.STARTING_ONCE):
        pending = f"{record.verb} of {name} in {max(0, record.act_at - judge.now):.0f} s"
    elif record.watch and (record.phase is Phase.WATCHING or finding.verdict in (Verdict.STARTING, Verdict.BROKEN)):
        left = max(record.watch.acted_at, judge.unit.ready_at) + record.settle - judge.now
        pending = f"watching {name} for {max(0, left):.0f} s"
    if failure := failure or record.problem or (not pending and judge.describe_failure()) or "":
        return "unit-failed", f"{failure}. Next: journalctl -u {shlex.quote(name)}"
    return "pending" if pending else "current", pending
