# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides which variables of an inventory become fields, and which lines replace them. Its messages never contain a value."""

import dataclasses
import datetime
import functools
import json
import re
import typing as t

import yaml
from ansible.errors import AnsibleError
from ansible.parsing.vault import EncryptedString
from ansible.template import is_trusted_as_template

# As in core/names.py and core/limits.py of ssod.
_NAME = re.compile(r"[A-Za-z0-9]([A-Za-z0-9._-]{0,126}[A-Za-z0-9])?")
MAX_VALUE_LENGTH = 1 << 20
PENDING_SUFFIX = ".next"
# Variables such as sso_backup_passphrase and vault_sso_database_password.
_HOLDFAST_VARIABLE = re.compile(r"(^|_)sso_")


class _Unfit(Exception):
    pass


@dataclasses.dataclass
class FoundVariables:
    """`configs` has the values of each configuration, by field. `lines` has the replacement of each variable."""

    configs: dict[str, dict[str, str]] = dataclasses.field(default_factory=dict, repr=False)
    lines: dict[str, str] = dataclasses.field(default_factory=dict)
    errors: list[str] = dataclasses.field(default_factory=list)
    warnings: list[str] = dataclasses.field(default_factory=list)


def find_variables(hosts: t.Mapping[str, t.Mapping[str, t.Any]], prefix: str, names: t.Collection[str], application: str, config: str) -> FoundVariables:
    """`hosts` has the variables of each host. A variable counts if it begins with `prefix`, or is one of `names`."""
    found, fields, varying = FoundVariables(), set(), []
    if not prefix and not names:
        found.errors.append("no variable is named. Next: add -e sso_prefix=PREFIX, or -e sso_variables=NAME,NAME")
        return found
    hosts_by_name: dict[str, list[str]] = {}
    for host, variables in hosts.items():
        for name in variables:
            if name in names or (prefix and name.startswith(prefix)):
                hosts_by_name.setdefault(name, []).append(host)
    missing = [f"the variable {name}" for name in names if name not in hosts_by_name]
    if prefix and not any(name.startswith(prefix) for name in hosts_by_name):
        missing.append(f"a variable that begins with {prefix}")
    found.errors += [f"no host has {each}. Next: check the name. If its file is not in the inventory's folder, add -e @FILE" for each in missing]
    for name, owners in sorted(hosts_by_name.items()):
        field = name.removeprefix(prefix).strip("_")
        try:
            if not _NAME.fullmatch(field):
                raise _Unfit("leaves no name for a field. Next: use a shorter prefix")
            if field in fields:
                raise _Unfit(f"and another variable would both be the field {field}. Next: import it separately, with another sso_config")
            texts, decoder = _encode({host: _read_value(name, host, hosts[host]) for host in owners})
            is_shared = len(set(texts.values())) == 1
            configs = {config if is_shared else _config_of_host(config, host): text for host, text in texts.items()}
        except _Unfit as reason:
            found.errors.append(f"{name} {reason}")
            continue
        fields.add(field)
        varying += [] if is_shared else [name]
        for each, text in configs.items():
            found.configs.setdefault(each, {})[field] = text
        term = f"'{application}/{config}'" if is_shared else f"'{application}/{config}.' ~ inventory_hostname"
        found.lines[name] = f"""{name}: "{{{{ lookup('holdfast.sso.config', {term}, field='{field}'){decoder} }}}}\""""
    found.warnings = _list_warnings(found.lines, varying, f"{application}/{config}")
    return found


def find_unused_definitions(
    files: t.Mapping[str, t.Mapping[str, t.Any]], hosts: t.Mapping[str, t.Mapping[str, t.Any]], prefix: str, names: t.Collection[str]
) -> list[str]:
    """Warnings of the values in `files` that none of the `hosts` gets. A line would replace such a value, although it is not stored."""

    @functools.cache
    def list_owners(name: str) -> list[str]:
        return [host for host, variables in hosts.items() if name in variables]

    @functools.cache  # Ansible evaluates a variable again at each read
    def list_values(name: str) -> set[object]:
        return {_to_hashable(_to_plain(hosts[host][name])) for host in list_owners(name)}

    def is_used(name: str, value: object) -> bool:
        try:
            plain = _to_plain(value)
        except AnsibleError, _Unfit:
            return False
        if _has_template(value):  # its values are elsewhere, or the hosts have them
            return bool(list_owners(name))
        return _to_hashable(plain) in list_values(name)

    warnings = []
    for file, variables in files.items():
        if unused := [name for name, value in variables.items() if (name in names or (prefix and name.startswith(prefix))) and not is_used(name, value)]:
            warnings.append(f"NOT IMPORTED: no host of this run gets these values of {file}, so keep them there: {', '.join(unused)}")
    return warnings


def _to_hashable(plain: object) -> object:
    if isinstance(plain, dict):
        return frozenset((key, _to_hashable(each)) for key, each in plain.items())
    return tuple(map(_to_hashable, plain)) if isinstance(plain, list) else plain


def _has_template(value: object) -> bool:
    """A password that is vaulted or marked as unsafe may only look like one."""
    if isinstance(value, t.Mapping | list):
        return any(map(_has_template, value.values() if isinstance(value, t.Mapping) else value))
    return isinstance(value, str) and is_trusted_as_template(value) and bool(re.search("{[{%]", value))


def _list_warnings(names: t.Iterable[str], varying: t.Sequence[str], entry: str) -> list[str]:
    warnings = [f"keep {name} in ansible-vault if it sets up or restores Holdfast: no lookup works then" for name in names if _HOLDFAST_VARIABLE.search(name)]
    if varying:
        warnings.append(
            f"these differ between hosts, so each host has its value in {entry}.HOST, and a new host needs one too: {', '.join(varying)}. A user of"
            " the application can read them all. For staging and production, import each group on its own instead, with"
            " -e sso_source_hosts=GROUP -e sso_application=APPLICATION-GROUP"
        )
    return warnings


def _config_of_host(config: str, host: str) -> str:
    if not _NAME.fullmatch(name := f"{config}.{host}") or name.endswith(PENDING_SUFFIX):
        raise _Unfit(f"differs between hosts, and {name} cannot be the name of a configuration. Next: import that host alone, with sso_source_hosts")
    return name


def _read_value(name: str, host: str, variables: t.Mapping[str, t.Any]) -> object:
    try:
        return _to_plain(variables[name])
    except AnsibleError:  # its message may quote the value
        raise _Unfit(
            f"cannot be evaluated for {host}. Next: give its vault password, and define the variables that it uses. If the value itself has"
            " {{ or {%, write !unsafe before it"
        ) from None


def _to_plain(value: object) -> object:
    """Without Ansible's own types. Ansible evaluates the items of a dictionary or a list only when they are read."""
    value = str(value) if isinstance(value, EncryptedString) else value
    if isinstance(value, t.Mapping):
        return {_to_plain(key): _to_plain(each) for key, each in value.items()}
    if isinstance(value, list | tuple):
        return [_to_plain(each) for each in value]
    if isinstance(value, bytes) or (isinstance(value, str) and re.search("[\ud800-\udfff]", value)):
        raise _Unfit("is binary. Next: encode it with b64encode, or leave it out")
    if value is None or isinstance(value, bool):
        return value
    for kind in (datetime.datetime, datetime.date):
        if isinstance(value, kind):
            return kind.fromisoformat(value.isoformat())
    if isinstance(value, str):
        return "".join(value)
    if isinstance(value, int | float):
        return value + 0
    raise _Unfit("has a type that cannot be stored. Next: make it text, a list or a dictionary, or leave it out")


def _fits_json(value: object) -> bool:
    """JSON has no dates, and only texts as keys. The filter from_json takes some keys for Ansible's own."""
    text = json.dumps(value, default=str, skipkeys=True)
    return repr(json.loads(text)) == repr(value) and '"__ansible_' not in text


def _encode(values: t.Mapping[str, object]) -> tuple[dict[str, str], str]:
    """The text for each host, and the filter that gives back the value with its type."""
    if all(isinstance(each, str) for each in values.values()):
        texts, decoder = {host: str(each) for host, each in values.items()}, ""
    elif all(map(_fits_json, values.values())):
        texts, decoder = {host: json.dumps(each, ensure_ascii=False) for host, each in values.items()}, " | from_json"
    else:
        texts, decoder = {host: yaml.safe_dump(each, sort_keys=False) for host, each in values.items()}, " | from_yaml"
    if max(map(len, texts.values())) > MAX_VALUE_LENGTH:
        raise _Unfit(f"has more than {MAX_VALUE_LENGTH:,} characters. Next: split it, or leave it out")
    return texts, decoder
