# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides which variables of an inventory become fields, and which lines replace them. Its messages never contain a value."""

from __future__ import annotations

import dataclasses
import re
import typing as t

from ansible.errors import AnsibleError

# As in core/names.py and core/limits.py of ssod.
_FIELD_NAME = re.compile(r"[A-Za-z0-9]([A-Za-z0-9._-]{0,126}[A-Za-z0-9])?")
MAX_VALUE_LENGTH = 1 << 20
# Variables such as sso_backup_passphrase and vault_sso_database_password.
_HOLDFAST_VARIABLE = re.compile(r"(^|_)sso_")


@dataclasses.dataclass
class FoundVariables:
    """`values` are by field, and `fields` by variable."""

    values: dict[str, str] = dataclasses.field(default_factory=dict, repr=False)
    fields: dict[str, str] = dataclasses.field(default_factory=dict)
    errors: list[str] = dataclasses.field(default_factory=list)


def find_variables(hosts: t.Mapping[str, t.Mapping[str, t.Any]], prefix: str, names: t.Collection[str]) -> FoundVariables:
    """`hosts` has the variables of each host. A variable counts if it begins with `prefix`, or is one of `names`."""
    found = FoundVariables()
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
        value, error = _read_value(name, {host: hosts[host] for host in owners})
        if not _FIELD_NAME.fullmatch(field):
            error = f"{name} leaves no name for a field. Next: use a shorter prefix"
        elif field in found.values:
            error = f"{name} and another variable would both be the field {field}. Next: import it separately, with another sso_config"
        if error:
            found.errors.append(error)
        else:
            found.values[field], found.fields[name] = value, field
    return found


def _read_value(name: str, hosts: t.Mapping[str, t.Mapping[str, t.Any]]) -> tuple[str, str]:
    """The value, or an error."""
    first_host_by_value: dict[str, str] = {}
    for host, variables in hosts.items():
        try:
            value = variables[name]
        except AnsibleError:  # its message may quote the value
            return "", (
                f"Ansible cannot evaluate {name} for {host}. Next: give its vault password, and define the variables that it uses. If the"
                " value itself has {{ or {%, write !unsafe before it"
            )
        if not isinstance(value, str):
            kind = "empty" if value is None else "a dictionary" if isinstance(value, dict) else "a list" if isinstance(value, list) else ""
            advice = "give each value a variable of its own" if kind.startswith("a ") else "put its value in quotes (where you need a number, add `| int`)"
            return "", f"{name} is {kind or 'a number, a boolean or a date'}, and not text. Next: {advice}, or leave it out"
        if len(value) > MAX_VALUE_LENGTH or re.search("[\ud800-\udfff]", value):
            return "", f"{name} is binary, or has more than {MAX_VALUE_LENGTH:,} characters. Next: encode it with b64encode, or leave it out"
        first_host_by_value.setdefault(str(value), host)
    if len(first_host_by_value) > 1:
        return "", (
            f"{name} differs between the hosts {', '.join(first_host_by_value.values())}. Next: import each group on its own, with"
            " -e sso_source_hosts=GROUP -e sso_application=APPLICATION-GROUP. A user of an application can read all its configurations"
        )
    return next(iter(first_host_by_value)), ""


def replacement_lines(application: str, config: str, fields: t.Mapping[str, str]) -> list[str]:
    return [f"""{name}: "{{{{ lookup('holdfast.sso.config', '{application}/{config}', field='{field}') }}}}\"""" for name, field in fields.items()]


def own_secret_warnings(names: t.Iterable[str]) -> list[str]:
    return [f"keep {name} in ansible-vault if it sets up or restores Holdfast: no lookup works then" for name in names if _HOLDFAST_VARIABLE.search(name)]
