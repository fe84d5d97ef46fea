"""Reads the names of systemd units. Only unit types that start processes are allowed."""

import re

# After a boot, a unit waits this long for ssod to get the keyring and to reach the database (seconds). systemd gives a unit 90 s
# for its start by default.
UNIT_BOOT_WAIT_SECONDS = 45.0

# The name of a unit. `name@.service` is a template. Its instances are called `name@INSTANCE.service`.
SYSTEMD_UNIT_PATTERN = re.compile(
    r"(?P<prefix>[A-Za-z0-9:_.\\-]+)(@(?P<instance>[A-Za-z0-9:_.\\-]*))?\.(?P<type>service|socket|mount|swap)"
)


def unit_template_name(unit: str) -> str | None:
    """The template of an instance: `name@.service` for `name@INSTANCE.service`. None for all other units."""
    parts = SYSTEMD_UNIT_PATTERN.fullmatch(unit)
    return f"{parts['prefix']}@.{parts['type']}" if parts and parts["instance"] else None


def unit_names_overlap(first: str, second: str) -> bool:
    """Whether the two names can mean the same unit: they are equal, or one is the template of the other."""
    return first == second or unit_template_name(first) == second or first == unit_template_name(second)
