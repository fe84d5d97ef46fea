"""Translates what files of ENTSSO (Microsoft's Enterprise Single Sign-On) say about Windows accounts: mappings, and the members of
roles. Also finds where each account is used.
"""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Final, NamedTuple

from ssod.core.limits import MAX_EXTERNAL_ID_LENGTH
from ssod.core.mappings import mapping_problem
from ssod.entsso.accounts import is_sample_placeholder, split_windows_accounts
from ssod.entsso.merge import MergedEntssoFiles
from ssod.entsso.names import quote_name_if_needed
from ssod.entsso.translate import AccountResolver, accounts_to_principals, effective_administrators, is_host_initiated_sso

# ENTSSO also stores configurations as mappings. The accounts in these mappings begin with this text.
_CONFIG_STORE_ACCOUNT_PREFIX: Final = "$configstore$\\"
ROLE_BY_XML_TAG = {"ssoadminaccount": "sso_administrator", "ssoaffiliateadminaccount": "sso_affiliate_administrator"}
_NOTE_BY_GLOBAL_SETTING = {
    "tickettimeout": "ticketTimeout: each application has its own here; those in this import that allow tickets get this one",
    "secretserver": "secretServer: site.yml and promote_master.yml say which server is the master",
    "credcachetimeout": "credCacheTimeout: servers notice each change within seconds, so nothing times out",
    "auditdeletedapps": "auditDeletedApps: the audit log keeps every action",
    "auditdeletedmappings": "auditDeletedMappings: the audit log keeps every action",
    "auditcredentiallookups": "auditCredentialLookups: the audit log keeps every action",
}


class DesiredMapping(NamedTuple):
    application: str
    principal: str
    external_id: str
    position: int


@dataclass
class TranslatedMappingsAndRoles:
    mappings: list[DesiredMapping] = field(default_factory=list)
    roles: dict[str, tuple[str, ...]] = field(default_factory=dict)
    notes: list[str] = field(default_factory=list)
    problems: list[str] = field(default_factory=list)


def find_windows_account_uses(merged: MergedEntssoFiles) -> Iterator[tuple[str, str]]:
    """Each use of a Windows account, for example as a user of an application: the account, and a text about the use."""
    for name, application in merged.applications.items():
        if is_host_initiated_sso(application):
            continue
        yield from ((account, f"users of {name}") for account in application.users or ())
        yield from ((account, f"administrators of {name}") for account in effective_administrators(application) or ())
    for mapping in merged.mappings:
        if _is_person_account(mapping.account) and merged.target_names.get(mapping.application.casefold(), "") is not None:
            yield mapping.account, f"mapping in {mapping.application}"
    for element, role in ROLE_BY_XML_TAG.items():
        yield from ((account, role) for account in split_windows_accounts(merged.system.get(element, "")))


def _is_person_account(account: str) -> bool:
    return not account.casefold().startswith(_CONFIG_STORE_ACCOUNT_PREFIX)


def translate_mappings_and_roles(
    merged: MergedEntssoFiles, types: Mapping[str, str], resolve: AccountResolver, users: Mapping[str, Sequence[str]] | None = None
) -> TranslatedMappingsAndRoles:
    """`types` has the type of each application in Holdfast, including those that the import creates. `users` has the users of the
    existing applications.
    """
    result = TranslatedMappingsAndRoles()
    result.notes += [text for element, text in _NOTE_BY_GLOBAL_SETTING.items() if merged.system.get(element)]
    result.notes += [
        f"{each} is not known, and is left out"
        for each in sorted(set(merged.system) - set(_NOTE_BY_GLOBAL_SETTING) - set(ROLE_BY_XML_TAG))
    ]
    for element, role in ROLE_BY_XML_TAG.items():
        accounts = split_windows_accounts(merged.system.get(element, ""))
        result.problems += [
            f"{role}: {each} is a placeholder: write the real account" for each in accounts if is_sample_placeholder(each)
        ]
        if members := accounts_to_principals(accounts, resolve):
            result.roles[role] = members
    _MappingTranslator(merged, types, resolve, result, users or {}).translate()
    return result


class _MappingTranslator:
    def __init__(
        self,
        merged: MergedEntssoFiles,
        types: Mapping[str, str],
        resolve: AccountResolver,
        result: TranslatedMappingsAndRoles,
        existing_users: Mapping[str, Sequence[str]],
    ) -> None:
        self._merged = merged
        self._types = types
        self._resolve = resolve
        self._result = result
        # For each application: the account of each principal, and the principal of each account.
        self._accounts: dict[tuple[str, str], str] = {}
        self._owners: dict[tuple[str, str], str] = {}
        # Begin with the users that exist in Holdfast, because an earlier import may have created the application.
        users = dict(existing_users)
        for name, each in merged.applications.items():
            if types.get(name) == "group" and each.users is not None:
                users[name] = accounts_to_principals(each.users, resolve) or ()
        self._order = {name: {principal: position for position, principal in enumerate(each)} for name, each in users.items()}
        self._counts: Counter[str] = Counter()

    def translate(self) -> None:
        configurations: Counter[str] = Counter()
        missing: Counter[str] = Counter()
        for mapping in self._merged.mappings:
            name = self._merged.target_names.get(mapping.application.casefold(), "")
            if name is None:
                continue
            if not _is_person_account(mapping.account):
                configurations[name or mapping.application] += 1
            elif not name:
                missing[mapping.application] += 1
            else:
                self._add_mapping(name, mapping.account, mapping.external_id)
        self._result.notes += [
            f"{name}: {count} of the mappings {'is a configuration' if count == 1 else 'are configurations'}, not a person's mapping"
            for name, count in configurations.items()
        ]
        self._result.problems += [
            f"{name} has {count} of the mappings, but is neither in the files nor in Holdfast: name its file, "
            f"or add --without {quote_name_if_needed(name)}"
            for name, count in missing.items()
        ]

    def _add_mapping(self, name: str, account: str, external_id: str) -> None:
        subject, problems = f"{name}: {account}", self._result.problems
        if is_sample_placeholder(account):
            problems.append(f"{subject} is a placeholder: write the real account into the file")
            return
        principals = self._resolve(account)
        if not principals:
            return
        principal, kind = principals[0], self._types.get(name, "")
        problem = "it maps to more than one principal" if len(principals) > 1 else mapping_problem(kind, (), principal, ())
        if not external_id:
            problem = "it has no externalUserId"
        if len(external_id) > MAX_EXTERNAL_ID_LENGTH:
            problem = f"its externalUserId has more than {MAX_EXTERNAL_ID_LENGTH} characters"
        if problem:
            problems.append(f"{subject}: {problem}")
            return
        before = self._accounts.get((name, principal))
        self._accounts.setdefault((name, principal), external_id)
        owner = self._owners.setdefault((name, external_id), principal) if kind == "individual" else principal
        if before not in {None, external_id}:
            problems.append(f"{subject}: {principal} has two external accounts: remove one of the mappings")
        elif owner != principal:
            problems.append(f"{subject}: its external account also belongs to {owner}: remove one of the mappings")
        elif before is None:
            self._result.mappings.append(DesiredMapping(name, principal, external_id, self._assign_position(name, kind, principal)))

    def _assign_position(self, name: str, kind: str, principal: str) -> int:
        """The position of a mapping. In a group application, a caller gets the first mapping that matches. So the positions follow
        the order of the application's users.
        """
        if kind != "group":
            return 0
        order = self._order.get(name, {})
        self._counts[name] += 1
        return order.get(principal, len(order) + self._counts[name] - 1)
