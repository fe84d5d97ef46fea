"""Translates an application of ENTSSO to an application of Holdfast, and lists what Holdfast does not have."""

from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import Final

from ssod.core.limits import (
    MAX_APPLICATION_FIELDS,
    MAX_FIELD_LABEL_LENGTH,
    MAX_FIELD_VALUE_LENGTH,
    MAX_FREE_TEXT_LENGTH,
    MAX_TICKET_LIFETIME_SECONDS,
)
from ssod.entsso.accounts import is_sample_placeholder
from ssod.entsso.model import KNOWN_ENTSSO_FLAGS, Application, EntssoSetting
from ssod.entsso.names import assign_unique_names, sanitize_name
from ssod.schemas.applications import Application as ExistingApplication

# The identifier that the Windows snap-in of ENTSSO gives to an application's usual configuration.
DEFAULT_CONFIG_NAME: Final = "ConfigProperties"
# A function that returns the principals in Holdfast for a Windows account. The result is empty if the import leaves out the
# account, and None if nobody has chosen the principals yet.
AccountResolver = Callable[[str], tuple[str, ...] | None]

# Flags that Holdfast does not have: the flag, its value, and the explanation for the user.
_NOTE_BY_UNSUPPORTED_FLAG = {
    ("hostinitiatedsso", True): "hostInitiatedSSO: external users get no Windows log-on here; only the other direction is imported",
    ("timeouttickets", False): "timeoutTickets=no: tickets always expire here; ticket_timeout can be a day at most",
    ("allowlocalaccounts", True): "allowLocalAccounts: nothing to set, users and groups of each host always count",
    ("directpasswordsync", True): "directPasswordSync: passwords are not synchronised; change them with `ssoctl mapping put`",
    ("windowscreds", True): "windowsCreds: nobody logs on as a Windows account here",
    ("restrictedcreds", True): "restrictedCreds: there is no such restriction here",
    ("restrictmappingcreate", True): "restrictMappingCreate: users may always create their own mapping here",
    ("showfilteronly", True): "showFilterOnly: there are no password filters here",
}
_HOLDFAST_FLAG_BY_ENTSSO_FLAG = {"allowtickets": "tickets_allowed", "validatetickets": "tickets_validated"}
_FLAG_BY_APPLICATION_TYPE = {"config_store": "configstoreapp", "group": "groupapp"}
# Names of placeholder fields. In ENTSSO, the first field must not be masked, so tools add a placeholder as the first field.
_DUMMY_FIELD_LABELS = {"dummy", "unused", "(unused)"}


@dataclass(frozen=True)
class Field:
    name: str
    label: str
    masked: bool | None


@dataclass(frozen=True)
class DesiredApplication:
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
    empty_fields: tuple[str, ...] = ()
    notes: tuple[str, ...] = ()


def is_host_initiated_sso(application: Application) -> bool:
    """Whether the application is for external users who log on to Windows. A configuration store never is."""
    if application.flags.get("configstoreapp"):
        return False
    return application.windows_account is not None or application.flags.get("windowsinitiatedsso") is False


def infer_application_type(application: Application, existing: ExistingApplication | None = None) -> str:
    flags = application.flags
    if flags.get("configstoreapp"):
        return "config_store"
    if flags.get("groupapp"):
        return "group"
    # Files for `ssomanage -updateapps` do not contain the type.
    if existing and _FLAG_BY_APPLICATION_TYPE.get(existing.type) not in flags:
        return existing.type
    # Without a type, an application with values is a configuration store.
    return "config_store" if "configstoreapp" not in flags and _has_stored_values(application) else "individual"


def _has_stored_values(application: Application) -> bool:
    return any(each.value is not None for each in application.settings) or bool(application.configurations)


def effective_administrators(application: Application) -> tuple[str, ...] | None:
    """The administrators of an application. With the flag adminAccountSame, it has none of its own. Then only the
    administrators of all applications administer it.
    """
    return () if application.flags.get("adminaccountsame") else application.administrators


def translate_entsso_application(
    name: str,
    application: Application,
    resolve: AccountResolver,
    unmasked: frozenset[str],
    ticket_minutes: int | None,
    existing: ExistingApplication | None = None,
) -> tuple[DesiredApplication, list[str]]:
    """Return the application, and the problems that prevent its import. `ticket_minutes` is ENTSSO's lifetime of tickets."""
    kind = infer_application_type(application, existing)
    if is_host_initiated_sso(application):
        refusal = f"{name} gives external users a Windows log-on, which Holdfast does not do: add --without {name}"
        return DesiredApplication(name, kind, ()), [refusal]
    settings = _select_settings_to_import(application, kind)
    names = assign_unique_names(each.label for each in settings)
    configs, conflicts = _translate_configs(application, settings, names) if kind == "config_store" else ({}, [])
    ticket_minutes = application.flags.get("apptickettimeout", ticket_minutes if application.flags.get("allowtickets") else None)
    enabled = application.flags.get("enableapp")
    empty_fields = [names[each.label] for each in settings if each.value is None]
    spec = DesiredApplication(
        name=name,
        type=kind,
        fields=tuple(
            Field(names[each.label], each.label, _is_field_masked(each, names[each.label], unmasked)) for each in settings
        ),
        description=application.description,
        contact=application.contact,
        users=accounts_to_principals(application.users, resolve),
        administrators=accounts_to_principals(effective_administrators(application), resolve),
        enabled=None if enabled is None else bool(enabled),
        flags=_translate_entsso_flags(application, ticket_minutes),
        configs=configs,
        empty_fields=tuple(empty_fields) if configs and not application.configurations else (),
        notes=tuple(_describe_import_changes(application, kind, settings, names, ticket_minutes)),
    )
    problems = [f"{name}: {label} has two different values: remove one of them" for label in conflicts]
    return _keep_disabled_without_users(spec, existing), _find_application_problems(name, application, settings) + problems


def _translate_configs(
    application: Application, settings: list[EntssoSetting], names: Mapping[str, str]
) -> tuple[dict[str, dict[str, str]], list[str]]:
    """The configurations of a configuration store, and the labels that have two different values in one of them."""
    values = {names[each.label]: each.value for each in settings if each.value is not None}
    configs = {DEFAULT_CONFIG_NAME: values} if values else {}
    config_names, conflicts = assign_unique_names(application.configurations), []
    for identifier, properties in application.configurations.items():
        config = configs.setdefault(config_names[identifier] if sanitize_name(identifier) else DEFAULT_CONFIG_NAME, {})
        for label, value in properties.items():
            if config.setdefault(names[label], value) != value:
                conflicts.append(label)
    return configs, conflicts


def _describe_import_changes(
    application: Application, kind: str, settings: list[EntssoSetting], names: Mapping[str, str], ticket_minutes: int | None
) -> Iterator[str]:
    """A note for everything that Holdfast leaves out or does differently."""
    yield from (note for (flag, value), note in _NOTE_BY_UNSUPPORTED_FLAG.items() if application.flags.get(flag) is value)
    yield from (f"{flag} is not known, and is left out" for flag in sorted(set(application.flags) - KNOWN_ENTSSO_FLAGS))
    yield from (f"{each.label} is not synchronised with other passwords" for each in settings if each.synchronized)
    yield from (f"field {each.label} is named {names[each.label]} here" for each in settings if names[each.label] != each.label)
    if kind != "config_store" and _has_stored_values(application):
        yield "its values are left out: credentials belong to a person, so give them with `ssoctl mapping put`"
    if ticket_minutes and ticket_minutes * 60 > MAX_TICKET_LIFETIME_SECONDS:
        yield f"tickets are valid for a day, not for {ticket_minutes} minutes: a day is the limit here"


def _keep_disabled_without_users(spec: DesiredApplication, existing: ExistingApplication | None) -> DesiredApplication:
    """ssod refuses to enable an application that nobody may use."""
    users = existing.users if existing and spec.users is None else spec.users
    administrators = existing.administrators if existing and spec.administrators is None else spec.administrators
    if users is None and administrators is None:
        commands = f"ssoctl application users {spec.name} --add PRINCIPAL, then application enable {spec.name}"
        spec = replace(spec, notes=(*spec.notes, f"its file names no users: {commands}"))
    if spec.enabled and not users and not (spec.type == "config_store" and administrators):
        spec = replace(spec, enabled=None, notes=(*spec.notes, "it stays disabled until somebody may use it"))
    return spec


def _find_application_problems(name: str, application: Application, settings: list[EntssoSetting]) -> list[str]:
    accounts = (*(application.users or ()), *(effective_administrators(application) or ()))
    problems = [
        f"{name}: {each} is a placeholder: write the real account into the file, or add --without {name}"
        for each in accounts
        if is_sample_placeholder(each)
    ]
    if len(settings) > MAX_APPLICATION_FIELDS:
        problems.append(
            f"{name} has {len(settings)} fields, and an application has {MAX_APPLICATION_FIELDS} at most: split the file"
        )
    return problems + [
        f"{name}: {subject} has {len(text):,} characters, and {limit:,} is the limit: shorten it in the file"
        for subject, text, limit in _texts_with_max_lengths(application, settings)
        if text and len(text) > limit
    ]


def _texts_with_max_lengths(application: Application, settings: list[EntssoSetting]) -> Iterator[tuple[str, str | None, int]]:
    """Each text that ssod would store, with a name for messages and its greatest length."""
    yield "its description", application.description, MAX_FREE_TEXT_LENGTH
    yield "its contact", application.contact, MAX_FREE_TEXT_LENGTH
    yield from (("the label of a field", each.label, MAX_FIELD_LABEL_LENGTH) for each in settings)
    yield from ((f"the value of {each.label}", each.value, MAX_FIELD_VALUE_LENGTH) for each in settings)
    for values in application.configurations.values():
        yield from ((f"the value of {label}", value, MAX_FIELD_VALUE_LENGTH) for label, value in values.items())


def _select_settings_to_import(application: Application, kind: str) -> list[EntssoSetting]:
    """The fields to import. In ENTSSO, the first field usually is the name of the external account, or has no meaning. Then leave
    it out, unless the file has a value for it.
    """
    valued = {each.label for each in application.settings if each.value is not None}
    valued.update(*application.configurations.values())

    def is_kept(each: EntssoSetting) -> bool:
        if each.ordinal != 0 or each.label in valued:
            return True
        return kind == "config_store" and not valued and each.label.lower() not in _DUMMY_FIELD_LABELS and "@" not in each.label

    return _deduplicate_field_labels([each for each in application.settings if is_kept(each)])


def _deduplicate_field_labels(settings: list[EntssoSetting]) -> list[EntssoSetting]:
    """If several credentials have the same label, add numbers to the labels, because people must tell them apart."""
    original_labels = {each.label for each in settings}
    unique: dict[str, EntssoSetting] = {}
    for each in settings:
        label, number = each.label, 1
        while label in unique or (number > 1 and label in original_labels):
            number += 1
            label = f"{each.label} {number}"
        unique[label] = replace(each, label=label)
    return list(unique.values())


def _is_field_masked(setting: EntssoSetting, name: str, unmasked: frozenset[str]) -> bool | None:
    if unmasked & {setting.label.lower(), name.lower()}:
        return False
    return setting.masked


def accounts_to_principals(accounts: Iterable[str] | None, resolve: AccountResolver) -> tuple[str, ...] | None:
    """The principals of these Windows accounts. If nobody has chosen principals for an account yet, the result has the name of the
    account instead, for the plan of the import.
    """
    if accounts is None:
        return None
    unique: dict[str, None] = {}
    for account in accounts:
        if not is_sample_placeholder(account):
            principals = resolve(account)
            unique.update(dict.fromkeys([f"{account} (not filled in)"] if principals is None else principals))
    return tuple(unique)


def _translate_entsso_flags(application: Application, ticket_minutes: int | None) -> dict[str, bool | int]:
    flags = {new: application.flags[old] for old, new in _HOLDFAST_FLAG_BY_ENTSSO_FLAG.items() if old in application.flags}
    if "disablecredcache" in application.flags:
        flags["credential_cache"] = not application.flags["disablecredcache"]
    if ticket_minutes is not None:
        flags["ticket_timeout"] = min(ticket_minutes * 60, MAX_TICKET_LIFETIME_SECONDS)
    return flags
