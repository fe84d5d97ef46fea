"""Translates an application of ENTSSO to an application of Holdfast, and lists what Holdfast does not have."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Final, Protocol

from ssod.core.limits import FIELD_CHARACTERS, FIELDS, LABEL_CHARACTERS, TEXT_CHARACTERS, TICKET_SECONDS
from ssod.entsso.accounts import is_placeholder
from ssod.entsso.model import FLAGS, Application, Setting
from ssod.entsso.names import name_of, names_of

# The identifier that the Windows snap-in of ENTSSO gives to an application's usual configuration.
USUAL: Final = "ConfigProperties"
# A function that returns the principals in Holdfast for a Windows account. The result is empty if the import leaves out the
# account, and None if nobody has chosen the principals yet.
Who = Callable[[str], tuple[str, ...] | None]

# Flags that Holdfast does not have: the flag, its value, and the explanation for the user.
_NO_COUNTERPART = {
    ("hostinitiatedsso", True): "hostInitiatedSSO: external users get no Windows log-on here; only the other direction is imported",
    ("timeouttickets", False): "timeoutTickets=no: tickets always expire here; ticket_timeout can be a day at most",
    ("allowlocalaccounts", True): "allowLocalAccounts: nothing to set, users and groups of each host always count",
    ("directpasswordsync", True): "directPasswordSync: passwords are not synchronised; change them with `ssoctl mapping put`",
    ("windowscreds", True): "windowsCreds: nobody logs on as a Windows account here",
    ("restrictedcreds", True): "restrictedCreds: there is no such restriction here",
    ("restrictmappingcreate", True): "restrictMappingCreate: users may always create their own mapping here",
    ("showfilteronly", True): "showFilterOnly: there are no password filters here",
}
_FLAG_OF = {"config_store": "configstoreapp", "group": "groupapp"}
# Names of placeholder fields. In ENTSSO, the first field must not be masked, so tools add a placeholder as the first field.
_MEANINGLESS = {"dummy", "unused", "(unused)"}


class Present(Protocol):
    @property
    def type(self) -> str: ...
    @property
    def users(self) -> Sequence[str]: ...
    @property
    def administrators(self) -> Sequence[str]: ...


@dataclass(frozen=True)
class Field:
    name: str
    label: str
    masked: bool | None


@dataclass(frozen=True)
class Wanted:
    """The wanted state of an application in Holdfast. What is None or missing keeps its present value, or gets the default."""

    name: str
    type: str
    fields: tuple[Field, ...]
    description: str | None = None
    contact: str | None = None
    users: tuple[str, ...] | None = None
    administrators: tuple[str, ...] | None = None
    enabled: bool | None = None
    flags: Mapping[str, bool | int] = field(default_factory=dict)
    configs: Mapping[str, Mapping[str, str]] = field(default_factory=dict, repr=False)
    empty: tuple[str, ...] = ()
    notes: tuple[str, ...] = ()


def is_host_initiated(application: Application) -> bool:
    """Whether the application is for external users who log on to Windows. A configuration store never is."""
    if application.flags.get("configstoreapp"):
        return False
    return application.windows_account is not None or application.flags.get("windowsinitiatedsso") is False


def type_of(application: Application, present: Present | None = None) -> str:
    flags = application.flags
    if flags.get("configstoreapp"):
        return "config_store"
    if flags.get("groupapp"):
        return "group"
    # Files for `ssomanage -updateapps` do not contain the type.
    if present and _FLAG_OF.get(present.type) not in flags:
        return present.type
    # Without a type, an application with values is a configuration store.
    return "config_store" if "configstoreapp" not in flags and _has_values(application) else "individual"


def _has_values(application: Application) -> bool:
    return any(each.value is not None for each in application.settings) or bool(application.configurations)


def administrators_of(application: Application) -> tuple[str, ...] | None:
    """The administrators of an application. With the flag adminAccountSame, it has none of its own. Then only the
    administrators of all applications administer it.
    """
    return () if application.flags.get("adminaccountsame") else application.administrators


def translated(
    name: str,
    application: Application,
    who: Who,
    opened: frozenset[str],
    minutes: int | None,
    present: Present | None = None,
) -> tuple[Wanted, list[str]]:
    """Return the application, and the problems that prevent its import. `minutes` is how long tickets are valid in ENTSSO."""
    kind = type_of(application, present)
    if is_host_initiated(application):
        refusal = f"{name} gives external users a Windows log-on, which Holdfast does not do: add --without {name}"
        return Wanted(name, kind, ()), [refusal]
    settings = _settings_of(application, kind)
    names = names_of(each.label for each in settings)
    problems = _problems(name, application, settings)
    users = principals_of(application.users, who)
    administrators = principals_of(administrators_of(application), who)
    notes = [text for (flag, value), text in _NO_COUNTERPART.items() if application.flags.get(flag) is value]
    notes += [f"{flag} is not known, and is left out" for flag in sorted(set(application.flags) - FLAGS)]
    notes += [f"{each.label} is not synchronised with other passwords" for each in settings if each.synchronized]
    notes += [f"field {each.label} is named {names[each.label]} here" for each in settings if names[each.label] != each.label]
    configs: dict[str, dict[str, str]] = {}
    if kind == "config_store":
        values = {names[each.label]: each.value for each in settings if each.value is not None}
        configs = {USUAL: values} if values else {}
        named = names_of(application.configurations)
        for identifier, given in application.configurations.items():
            config = configs.setdefault(named[identifier] if name_of(identifier) else USUAL, {})
            for label, value in given.items():
                if config.setdefault(names[label], value) != value:
                    problems.append(f"{name}: {label} has two different values: remove one of them")
    elif _has_values(application):
        notes.append("its values are left out: credentials belong to a person, so give them with `ssoctl mapping put`")
    may_use = present.users if present and users is None else users
    may_manage = present.administrators if present and administrators is None else administrators
    if may_use is None and may_manage is None:
        notes.append(f"its file names no users: ssoctl application users {name} --add PRINCIPAL, then application enable {name}")
    enabled = application.flags.get("enableapp")
    if enabled and not may_use and not (kind == "config_store" and may_manage):
        enabled = None
        notes.append("it stays disabled until somebody may use it")
    return Wanted(
        name=name,
        type=kind,
        fields=tuple(Field(names[each.label], each.label, _masked(each, names[each.label], opened)) for each in settings),
        description=application.description,
        contact=application.contact,
        users=users,
        administrators=administrators,
        enabled=None if enabled is None else bool(enabled),
        flags=_flags(application, minutes, notes),
        configs=configs,
        empty=tuple(names[each.label] for each in settings if configs and each.value is None and not application.configurations),
        notes=tuple(notes),
    ), problems


def _problems(name: str, application: Application, settings: list[Setting]) -> list[str]:
    problems = []
    accounts = (*(application.users or ()), *(administrators_of(application) or ()))
    problems += [
        f"{name}: {each} is a placeholder: write the real account into the file, or add --without {name}"
        for each in accounts
        if is_placeholder(each)
    ]
    if len(settings) > FIELDS:
        problems.append(f"{name} has {len(settings)} fields, and an application has {FIELDS} at most: divide the file")
    return problems + [
        f"{name}: {what} has {len(text):,} characters, and {most:,} is the most: shorten it in the file"
        for what, text, most in _texts_of(application, settings)
        if text and len(text) > most
    ]


def _texts_of(application: Application, settings: list[Setting]) -> Iterator[tuple[str, str | None, int]]:
    """Each text that ssod would store, with a name for messages and its greatest length."""
    yield "its description", application.description, TEXT_CHARACTERS
    yield "its contact", application.contact, TEXT_CHARACTERS
    yield from (("the label of a field", each.label, LABEL_CHARACTERS) for each in settings)
    yield from ((f"the value of {each.label}", each.value, FIELD_CHARACTERS) for each in settings)
    for values in application.configurations.values():
        yield from ((f"the value of {label}", value, FIELD_CHARACTERS) for label, value in values.items())


def _settings_of(application: Application, kind: str) -> list[Setting]:
    """The fields to import. In ENTSSO, the first field usually is the name of the external account, or has no meaning. Then leave
    it out, unless the file has a value for it.
    """
    valued = {each.label for each in application.settings if each.value is not None}
    valued.update(*application.configurations.values())

    def is_kept(each: Setting) -> bool:
        if each.ordinal != 0 or each.label in valued:
            return True
        return kind == "config_store" and not valued and each.label.lower() not in _MEANINGLESS and "@" not in each.label

    return _told_apart([each for each in application.settings if is_kept(each)])


def _told_apart(settings: list[Setting]) -> list[Setting]:
    """If several credentials have the same label, add numbers to the labels, because people must tell them apart."""
    given = {each.label for each in settings}
    found: dict[str, Setting] = {}
    for each in settings:
        label, number = each.label, 1
        while label in found or (number > 1 and label in given):
            number += 1
            label = f"{each.label} {number}"
        found[label] = replace(each, label=label)
    return list(found.values())


def _masked(setting: Setting, name: str, opened: frozenset[str]) -> bool | None:
    if opened & {setting.label.lower(), name.lower()}:
        return False
    return setting.masked


def principals_of(accounts: Iterable[str] | None, who: Who) -> tuple[str, ...] | None:
    """The principals of these Windows accounts. If nobody has chosen principals for an account yet, the result has the name of the
    account instead, for the plan of the import.
    """
    if accounts is None:
        return None
    found: dict[str, None] = {}
    for account in accounts:
        if not is_placeholder(account):
            principals = who(account)
            found.update(dict.fromkeys([f"{account} (not filled in)"] if principals is None else principals))
    return tuple(found)


def _flags(application: Application, minutes: int | None, notes: list[str]) -> dict[str, bool | int]:
    given = application.flags
    flags: dict[str, bool | int] = {}
    if "allowtickets" in given:
        flags["tickets_allowed"] = given["allowtickets"]
    if "validatetickets" in given:
        flags["tickets_validated"] = given["validatetickets"]
    if "disablecredcache" in given:
        flags["credential_cache"] = not given["disablecredcache"]
    lifetime = given.get("apptickettimeout", minutes if given.get("allowtickets") else None)
    if lifetime is not None:
        flags["ticket_timeout"] = min(lifetime * 60, TICKET_SECONDS)
        if lifetime * 60 > TICKET_SECONDS:
            notes.append(f"tickets are valid for a day, and not for {lifetime} minutes: that is the most here")
    return flags
