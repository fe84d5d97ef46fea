"""Finds out why deliveries cannot work on this host, before the role installs them. It reads no value."""

from ssod.deliveries import systemd
from ssod.deliveries.errors import DeliveryError
from ssod.deliveries.files import resolve_permissions
from ssod.deliveries.plan import Delivery, Plan
from ssod.deliveries.status import ask_servers
from ssod.remote import RemoteClient


def find_plan_errors(plan: Plan, client: RemoteClient) -> tuple[list[str], str]:
    """The errors, and why no server has answered."""
    errors, templates = [], {}
    restarted = {each.action.unit for each in plan.deliveries if each.action and each.action.verb == "restart"}
    for delivery in plan.deliveries:
        try:
            templates[delivery.name] = delivery.parse_template()
            _check_host(delivery, restarted)
        except DeliveryError as error:
            errors.append(f"{delivery.name}: {error}")
    servers = ask_servers(client, templates.values())
    errors += servers.refusals.values()
    for name, template in templates.items():
        for each in template.placeholders:
            if servers.outage or each.config.application in servers.refusals:
                continue
            if (config := servers.configs.get(str(each.config))) is None:
                errors.append(f"{name}: {each.config.describe_absence()}")
            elif each.field not in config.fields:
                errors.append(f"{name}: {each.describe_missing_field(config.fields)}")
    return list(dict.fromkeys(errors)), servers.outage


def _check_host(delivery: Delivery, restarted: set[str]) -> None:
    """If one change is due to reload and to restart a unit, the unit is only restarted."""
    resolve_permissions(delivery)
    if delivery.unit:
        systemd.require_unit(delivery.unit, must_reload=False)
    if delivery.action:
        systemd.require_unit(delivery.action.unit, must_reload=delivery.action.unit not in restarted)
