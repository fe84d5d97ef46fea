"""Finds out why deliveries cannot work on this host, before the role installs them, or before a password changes.

It reads only the values of deliveries that are new, and pending values.
"""

import functools
import os
import shutil
import stat
from collections.abc import Collection, Iterable, Iterator
from contextlib import suppress
from fnmatch import fnmatchcase
from pathlib import PurePath
from typing import NamedTuple

from ssod.client import ConfigNotFound, HoldfastError
from ssod.deliveries import systemd
from ssod.deliveries.errors import DeliveryError
from ssod.deliveries.files import is_in_memory, resolve_permissions
from ssod.deliveries.follower import Readings, describe_error, is_refusal
from ssod.deliveries.offers import Offer, OfferMaker
from ssod.deliveries.plan import Delivery, Plan
from ssod.deliveries.status import ask_servers
from ssod.deliveries.template import ConfigName
from ssod.remote import RemoteClient

# systemd-run looks for a program here.
_SYSTEM_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
_REFUSALS = ("RefuseManualStart", "RefuseManualStop")


class Findings(NamedTuple):
    """`outage` says why no server has answered."""

    errors: list[str]
    warnings: list[str]
    outage: str


class _Units:
    """Asks systemd each question only once, because many deliveries can share a unit."""

    def __init__(self) -> None:
        self.require = functools.cache(systemd.require_unit)
        self.read_properties = functools.cache(systemd.read_properties)
        self.read_environment_files = functools.cache(systemd.read_environment_files)


def check_plan(plan: Plan, installed: Collection[str], client: RemoteClient) -> Findings:
    """A place that cannot work is an error for a new delivery, and a warning for one that is `installed`."""
    errors, warnings, templates, units = list[str](), list[str](), {}, _Units()
    restarted = {each.action.unit for each in plan.deliveries if each.action and each.action.verb == "restart"}
    names_by_file: dict[str, str] = {}
    for delivery in plan.deliveries:
        if delivery.dest:
            directory, file = os.path.split(delivery.dest)
            if (other := names_by_file.setdefault(f"{os.path.realpath(directory)}/{file}", delivery.name)) != delivery.name:
                errors.append(f"{delivery.name}: a link makes it the same file as {other}. Next: remove one of them")
        try:
            templates[delivery.name] = delivery.parse_template()
            _check_host(delivery, restarted, units)
            (warnings if delivery.name in installed else errors).extend(
                f"{delivery.name}: {each}" for each in _check_place(delivery, units)
            )
        except DeliveryError as error:
            errors.append(f"{delivery.name}: {error}")
        warnings += (f"{delivery.name}: {each}" for each in _find_limits(delivery))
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
    if errors or servers.outage:
        return Findings(list(dict.fromkeys(errors)), warnings, servers.outage)
    errors, outage = _check_new_credentials(plan, installed, client)
    return Findings(errors, warnings, outage)


def _check_new_credentials(plan: Plan, installed: Collection[str], client: RemoteClient) -> tuple[list[str], str]:
    """A unit cannot start while a credential that it must load is missing. So find out now whether the service will write it."""
    credentials = [each for each in plan.deliveries if each.credential]
    if not (new := [each for each in credentials if each.name not in installed]):
        return [], ""
    maker, errors = OfferMaker(credentials), []
    readings, outage = _read_configs(client, maker.configs)
    offers = maker.make_offers(readings, readings.keys())
    for delivery in new:
        try:
            if isinstance(offer := offers.get(delivery.name), Offer):
                systemd.require_loadable(delivery.credential, offer.content, str(PurePath(plan.runtime_directory).parent))
            elif offer:
                errors.append(f"{delivery.name}: {offer}")
        except (DeliveryError, OSError) as error:
            errors.append(f"{delivery.name}: {error}")
    return errors, outage


def check_pending_value(plan: Plan, config: ConfigName, pending: ConfigName, client: RemoteClient) -> Findings:
    """Whether the deliveries of `config` could take the value of `pending`. It runs no command, because that may be a login."""
    maker = OfferMaker(plan.deliveries)
    if config not in maker.configs:
        return Findings([], [], "")
    readings, outage = _read_configs(client, {*maker.configs, pending})
    if outage:
        return Findings([], [], outage)
    present = maker.make_offers(readings, [config])
    errors = []
    for name, offer in maker.make_offers(readings | {config: readings[pending]}, [config]).items():
        before, is_own = present[name], config in maker.configs_of[name]
        if isinstance(offer, str) and (is_own or offer != before):
            errors.append(f"{name}: {offer}")
    return Findings(errors, [], "")


def _read_configs(client: RemoteClient, configs: Iterable[ConfigName]) -> tuple[Readings, str]:
    readings: Readings = {}
    for config in sorted(configs):
        try:
            readings[config] = client.get_config(*config)
        except ConfigNotFound:
            readings[config] = config.describe_absence()
        except HoldfastError as error:
            if not is_refusal(error):
                return {}, describe_error(error)
            readings[config] = describe_error(error)
    return readings, ""


def _check_host(delivery: Delivery, restarted: set[str], units: _Units) -> None:
    """If one change is due to reload and to restart a unit, the unit is only restarted."""
    resolve_permissions(delivery)
    if delivery.unit:
        units.require(delivery.unit, must_reload=False)
    if delivery.action:
        units.require(delivery.action.unit, must_reload=delivery.action.unit not in restarted)
    for key, command in (("validate", delivery.validate), ("check", delivery.check)):
        if command and shutil.which(command[0], path=_SYSTEM_PATH) is None:
            raise DeliveryError(f"this host has no program {command[0]}. Next: install it, or correct `{key}`")


def find_warnings(deliveries: Iterable[Delivery]) -> dict[str, list[str]]:
    """Return the warnings about the place of each installed delivery, by its name."""
    warnings, units = {}, _Units()
    for delivery in deliveries:
        with suppress(DeliveryError):  # the state of its unit says so
            warnings[delivery.name] = [*_find_limits(delivery), *_check_place(delivery, units)]
    return warnings


def _find_limits(delivery: Delivery) -> Iterator[str]:
    if is_in_memory(delivery.dest):
        yield "the file is in memory. After a boot, it is missing until an SSO server answers"


def _describe_other_readers(delivery: Delivery) -> str:
    """The permissions that the defaults would take from an existing file. A restart would notice that, and bring the file back."""
    has_defaults = (delivery.owner, delivery.group, int(delivery.mode, 8)) == ("root", "", 0o600)
    if not has_defaults or (delivery.action and delivery.action.verb == "restart") or not os.path.isfile(delivery.dest):
        return ""
    status = os.stat(delivery.dest)
    has_readers = status.st_uid != 0 or status.st_mode & stat.S_IROTH or (status.st_gid != 0 and status.st_mode & stat.S_IRGRP)
    return (
        f"the owner {status.st_uid}, the group {status.st_gid} and the mode {stat.S_IMODE(status.st_mode):04o}"
        if has_readers
        else ""
    )


def _check_place(delivery: Delivery, units: _Units) -> Iterator[str]:
    if delivery.unit.endswith((".timer", ".target", ".path")):
        yield f"{delivery.unit} starts no process, so it loads no credential. Next: name the service in `unit`"
    if os.path.islink(delivery.dest):
        yield "this is a symbolic link, and its target would keep the old value. Next: write the target in `dest`, or remove the link"
    elif os.path.isdir(delivery.dest):
        yield "this is a directory. Next: write the full path of a file in `dest`"
    elif present := _describe_other_readers(delivery):
        yield (
            f"the file has {present}, and by default only root could read the new one. Next: write `owner`, `group` and `mode`."
            " For root alone, write group: root"
        )
    if delivery.action is None:
        return
    unit, dest = delivery.action.unit, PurePath(delivery.dest.replace("/var/run/", "/run/", 1))
    if unit.endswith((".socket", ".timer", ".path")) and unit != delivery.unit:
        yield f"a service that runs would keep the old value. Next: name the service instead of {unit}"
    properties = units.read_properties(unit, "RuntimeDirectory", "RuntimeDirectoryPreserve", *_REFUSALS)
    if delivery.action.verb == "restart" and (refusal := next((each for each in _REFUSALS if properties.get(each) == "yes"), "")):
        yield f"{unit} cannot be restarted, because it has {refusal}=yes. Next: use reload, or name the unit that starts it"
    if delivery.action.verb == "reload" and any(fnmatchcase(delivery.dest, each) for each in units.read_environment_files(unit)):
        yield f"{unit} reads its EnvironmentFile= only at a start, so it would keep the old value. Next: write restart instead of reload"
    directories = properties.get("RuntimeDirectory", "").split() if properties.get("RuntimeDirectoryPreserve") != "yes" else []
    if any(dest.is_relative_to(PurePath("/run", each)) for each in directories):
        yield f"systemd deletes this file whenever {unit} stops. Next: use another directory, or set RuntimeDirectoryPreserve=yes"
