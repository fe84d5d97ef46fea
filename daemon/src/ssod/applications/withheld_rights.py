"""Keeps a rollback or an import from giving a right that an application does not give now."""

import shlex
from typing import NamedTuple

import msgspec

from ssod.core.access import normalize_principal
from ssod.db.records import Application
from ssod.db.signing.tables import PERMISSIVE_FLAGS
from ssod.schemas.applications import Flags


class LimitedApplication(NamedTuple):
    """`withheld` has a sentence for each right that `application` lacks, with the command that gives it."""

    application: Application
    withheld: list[str]


def without_rights(application: Application) -> Application:
    return application._replace(enabled=False, administrators=(), users=(), flags=Flags())


def limit_rights(desired: Application, present: Application) -> LimitedApplication:
    """Return `desired` with only those of its rights that `present` has too."""
    name, withheld = desired.name, []
    users, lost_users = _split_members(desired.users, present.users)
    administrators, lost_administrators = _split_members(desired.administrators, present.administrators)
    masked = {each.name for each in present.fields if each.masked}
    flags = {
        flag: not permissive
        for flag, permissive in PERMISSIVE_FLAGS.items()
        if getattr(desired.flags, flag) == permissive and getattr(present.flags, flag) != permissive
    }
    for each in lost_users:
        withheld.append(f"{each} is no user now; to change that, run `ssoctl application users {name} --add {shlex.quote(each)}`")
    if desired.enabled and not present.enabled:
        withheld.append(f"it is disabled now; to change that, run `ssoctl application enable {name}`")
    others = [f"{each} is no administrator now" for each in lost_administrators]
    others += [f"field {each.name} is masked now" for each in desired.fields if each.name in masked and not each.masked]
    others += [f"{flag} is {str(value).lower()} now" for flag, value in flags.items()]
    withheld += [f"{each}; to change that, use `ssoctl application put {name} FILE`" for each in others]
    limited = desired._replace(
        enabled=desired.enabled and present.enabled,
        users=users,
        administrators=administrators,
        fields=tuple(msgspec.structs.replace(each, masked=each.masked or each.name in masked) for each in desired.fields),
        flags=msgspec.structs.replace(desired.flags, **flags),
    )
    return LimitedApplication(limited, withheld)


def _split_members(desired: tuple[str, ...], present: tuple[str, ...]) -> tuple[tuple[str, ...], list[str]]:
    """The desired principals that are members now, and the others."""
    members = set(map(normalize_principal, present))
    kept = tuple(each for each in desired if normalize_principal(each) in members)
    return kept, [each for each in desired if normalize_principal(each) not in members]
