# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""Compares principals, and warns about those that the managed host lacks. They are never refused, because they may exist on another host."""

from __future__ import annotations

import grp
import pwd
import typing as t

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodClient


def normalize_principal(principal: str) -> str:
    """The name of a certificate ignores case."""
    return principal.lower() if principal.startswith("certificate:") else principal


def exclude_principals(principals: t.Iterable[str], others: t.Iterable[str]) -> list[str]:
    excluded = set(map(normalize_principal, others))
    return [each for each in principals if normalize_principal(each) not in excluded]


def list_environment_readers(api: SsodClient) -> list[str]:
    """The principals whose role lets them read every application."""
    return [each for role in api.get("roles")["roles"] if role["role"] != "sso_auditor" for each in (*role["members"], *role["configured"])]


def warn_about_unknown_principals(module: AnsibleModule, principals: t.Sequence[str]) -> None:
    """Print one warning that lists all unknown users and groups."""
    if patterns := [each for each in principals if "*" in each]:
        module.warn(f"a * is no pattern, so this grants no access: {', '.join(patterns)}. Name each host or user.")
    unknown = [each for each in principals if "*" not in each and not _is_known_principal(each)]
    if unknown:
        module.warn(f"this host does not know {', '.join(unknown)}, so that grants no access here. Check with `getent group` or `getent passwd`.")


def _is_known_principal(principal: str) -> bool:
    kind, _colon, name = principal.partition(":")
    look_up = {"user": pwd.getpwnam, "group": grp.getgrnam}.get(kind)
    try:
        if look_up:
            look_up(name)
    except KeyError:
        return False
    except ValueError:  # the name has a zero byte, which the daemon refuses
        return True
    return True
