"""Compares principals, and warns about users and groups that do not exist on this host. They are never refused, because they may
exist on other hosts.
"""

import grp
import os
import pwd
import time
from collections.abc import Callable, Collection, Iterable
from contextlib import suppress

from ssod.cli.common.output import abbreviate_list, warn
from ssod.core.access import normalize_principal

# How many names a warning lists at most.
MAX_PRINCIPALS_IN_WARNING = 10
# To check more principals than this, it is faster to read the host's complete lists of users and groups first.
BULK_LOOKUP_THRESHOLD = 1000


def exclude_principals(principals: Iterable[str], others: Iterable[str]) -> list[str]:
    """The principals that are not among the others. The names of certificates are compared without regard to case."""
    known = set(map(normalize_principal, others))
    return [each for each in principals if normalize_principal(each) not in known]


def list_groups(principal: str) -> list[str]:
    """The groups of a Unix user, as principals. Empty for another principal, and if this host does not know the user."""
    kind, _unused, name = principal.partition(":")
    groups = []
    with suppress(KeyError, ValueError):
        for number in os.getgrouplist(name, pwd.getpwnam(name).pw_gid) if kind == "user" else ():
            with suppress(KeyError):
                groups.append(f"group:{grp.getgrgid(number).gr_name}")
    return groups


def warn_of_unknown_principals(principals: Iterable[str]) -> None:
    """Warn about principals that do not exist on this host. ssod does not check that, because a name service can be slow."""
    _print_unknown_principals([each for each in dict.fromkeys(principals) if not _principal_exists(each)])


class UnknownPrincipalCollector:
    """Checks a long list of principals. It stops after a few seconds, because the service that knows the users may be slow."""

    def __init__(self) -> None:
        self._seconds_left = 5.0
        self._unknown: list[str] = []

    def collect_unknown(self, principals: Iterable[str]) -> None:
        for principal in principals:
            if self._seconds_left <= 0:
                return
            started = time.monotonic()
            if not _principal_exists(principal):
                self._unknown.append(principal)
            self._seconds_left -= time.monotonic() - started

    def warn(self) -> None:
        _print_unknown_principals(self._unknown)


def _print_unknown_principals(unknown: list[str]) -> None:
    if patterns := [each for each in unknown if "*" in each]:
        warn(f"a * is no pattern, so this gives nobody access: {abbreviate_list(patterns, MAX_PRINCIPALS_IN_WARNING)}")
    if unknown := [each for each in unknown if "*" not in each]:
        names = abbreviate_list(unknown, MAX_PRINCIPALS_IN_WARNING)
        warn(f"this host does not know {names}: this gives nobody access here; check with `getent group` or `getent passwd`")


def find_unknown_principals(principals: Collection[str]) -> list[str]:
    """The principals that do not exist on this host. It checks all of them, however long that takes."""
    listed: set[str] = set()
    if len(principals) > BULK_LOOKUP_THRESHOLD:
        listed = {f"user:{each.pw_name}" for each in pwd.getpwall()} | {f"group:{each.gr_name}" for each in grp.getgrall()}
    return [each for each in principals if each not in listed and not _principal_exists(each)]


def _principal_exists(principal: str) -> bool:
    kind, _unused, name = principal.partition(":")
    look_up: Callable[[str], object] | None = {"user": pwd.getpwnam, "group": grp.getgrnam}.get(kind)
    try:
        if look_up:
            look_up(name)
    except KeyError:
        return False
    except ValueError:  # the name has a zero byte, which ssod refuses
        return True
    return "*" not in name
