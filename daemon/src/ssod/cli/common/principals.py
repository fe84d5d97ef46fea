"""Compares principals, and warns about users and groups that do not exist on this host. They are never refused, because they may
exist on other hosts.
"""

from __future__ import annotations

import grp
import pwd
import time
from collections.abc import Callable, Collection, Iterable

from ssod.cli.common.output import warn
from ssod.core.access import canonical

# How many names a warning lists at most.
NAMED = 10
# To check more principals than this, it is faster to read the host's complete lists of users and groups first.
MANY = 1000


def without(principals: Iterable[str], others: Iterable[str]) -> list[str]:
    """The principals that are not among the others. The names of certificates are compared without regard to case."""
    known = set(map(canonical, others))
    return [each for each in principals if canonical(each) not in known]


def warn_of_unknown(principals: Iterable[str]) -> None:
    """Warn about principals that do not exist on this host. ssod does not check that, because a name service can be slow."""
    unknown = [each for each in dict.fromkeys(principals) if not _is_known(each)]
    if unknown:
        _warn(unknown)


class LongLook:
    """Checks a long list of principals. It stops after a few seconds, because the service that knows the users may be slow."""

    def __init__(self) -> None:
        self._seconds = 5.0
        self._unknown: list[str] = []

    def take(self, principals: Iterable[str]) -> None:
        for principal in principals:
            if self._seconds <= 0:
                return
            began = time.monotonic()
            if not _is_known(principal):
                self._unknown.append(principal)
            self._seconds -= time.monotonic() - began

    def warn(self) -> None:
        if self._unknown:
            _warn(self._unknown)


def _warn(unknown: list[str]) -> None:
    others = f" and {len(unknown) - NAMED} others" if len(unknown) > NAMED else ""
    names = ", ".join(unknown[:NAMED]) + others
    warn(f"this host does not know {names}: nobody here gets anything by that; look with `getent group` or `getent passwd`")


def unknown_here(principals: Collection[str]) -> list[str]:
    """The principals that do not exist on this host. It checks all of them, however long that takes."""
    listed: set[str] = set()
    if len(principals) > MANY:
        listed = {f"user:{each.pw_name}" for each in pwd.getpwall()} | {f"group:{each.gr_name}" for each in grp.getgrall()}
    return [each for each in principals if each not in listed and not _is_known(each)]


def _is_known(principal: str) -> bool:
    kind, _, name = principal.partition(":")
    look_up: Callable[[str], object] | None = {"user": pwd.getpwnam, "group": grp.getgrnam}.get(kind)
    try:
        if look_up:
            look_up(name)
    except KeyError:
        return False
    except ValueError:  # the name has a zero byte, which ssod refuses
        return True
    return True
