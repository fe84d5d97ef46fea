"""Compares what this host has with what the servers have. It reads no masked value."""

from collections.abc import Iterable, Mapping
from typing import Literal, NamedTuple

import msgspec

from ssod.client import HoldfastError
from ssod.client.exchange import Request, api_path
from ssod.deliveries.follower import describe_error, is_refusal
from ssod.deliveries.plan import Delivery, Plan
from ssod.deliveries.state import DeliveryRecord, State
from ssod.deliveries.template import Template
from ssod.remote import RemoteClient
from ssod.schemas.applications import ConfigLine, Configs

DeliveryState = Literal["current", "pending", "behind", "waiting", "modified", "failed", "unit-failed"]


class ServerView(NamedTuple):
    """`configs` by `application/configuration`, `refusals` by application. `outage` says why no server has answered."""

    configs: Mapping[str, ConfigLine]
    refusals: Mapping[str, str]
    outage: str


class HostView(NamedTuple):
    """`stamps` by the name of the delivery. `now` is in seconds since 1970."""

    state: State
    is_running: bool
    stamps: Mapping[str, str]
    failed_units: frozenset[str]
    now: float


class DeliveryStatus(msgspec.Struct, frozen=True):
    """`versions` are those in the file, and `newest` those of the servers."""

    name: str
    state: DeliveryState
    versions: dict[str, int]
    newest: dict[str, int]
    detail: str


class Status(msgspec.Struct, frozen=True):
    """`revision` is that of the running service."""

    is_running: bool
    revision: str
    outage: str
    deliveries: list[DeliveryStatus]

    @property
    def has_problem(self) -> bool:
        """During an outage, a service that has just started can only wait."""
        expected = ("current", "pending", "waiting") if self.outage else ("current", "pending")
        return not self.is_running or any(each.state not in expected for each in self.deliveries)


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


def is_settled(plan: Plan, state: State, now: float) -> bool:
    """Whether the service has compared every file, and has tried every action that is due."""
    is_compared = state.revision == plan.revision and all(each.is_checked for each in state.deliveries.values())
    return is_compared and all(each.problem or each.due_at > now for each in state.pending.values())


def build_status(plan: Plan, host: HostView, servers: ServerView) -> Status:
    deliveries = []
    for delivery in plan.deliveries:
        template, record = delivery.parse_template(), host.state.deliveries.get(delivery.name, DeliveryRecord())
        newest = {str(each): servers.configs[str(each)].version for each in template.configs if str(each) in servers.configs}
        refusal = next(
            (servers.refusals[each.application] for each in template.configs if each.application in servers.refusals), ""
        )
        state, detail = _judge_file(delivery, record, host, newest, refusal)
        if state == "current" and host.state.revision != plan.revision:
            state, detail = "waiting", "the service runs with earlier settings. Next: run site.yml"
        if state == "current":
            state, detail = _judge_unit(delivery, host)
        deliveries.append(DeliveryStatus(delivery.name, state, record.versions, newest, detail))
    return Status(host.is_running, host.state.revision if host.is_running else "", servers.outage, deliveries)


def _judge_file(
    delivery: Delivery, record: DeliveryRecord, host: HostView, newest: Mapping[str, int], refusal: str
) -> tuple[DeliveryState, str]:
    if refusal or record.problem:
        return "failed", refusal or record.problem
    if not record.versions:
        return "waiting", "nothing is delivered yet"
    if host.stamps[delivery.name] != record.stamp:
        return "modified", "somebody else has changed or removed the file"
    if any(version > record.versions.get(name, 0) for name, version in newest.items()):
        return "behind", "the servers have a newer version"
    if not record.is_checked:
        return "waiting", "no server has confirmed this version since the service started"
    return "current", ""


def _judge_unit(delivery: Delivery, host: HostView) -> tuple[DeliveryState, str]:
    if delivery.action is None:
        return "current", ""
    unit = delivery.action.unit
    pending = host.state.pending.get(unit)
    if pending is not None and not pending.problem:
        return "pending", f"{pending.verb} of {unit} in {max(0, pending.due_at - host.now):.0f} s"
    if pending is not None:
        return "unit-failed", pending.problem
    if unit in host.failed_units:
        return "unit-failed", f"{unit} has failed. Next: journalctl -u {unit}"
    return "current", ""
