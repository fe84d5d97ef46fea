# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""Finds the packages that a host lacks. It does not ask apt or dnf, which first read all package lists."""

from __future__ import annotations

import re
import typing as t

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.holdfast.sso.plugins.module_utils._host.files import read_file_if_exists


def find_missing_packages(module: AnsibleModule, manager: str, names: t.Sequence[str]) -> list[str]:
    if not names:
        return []
    if manager == "dnf":
        return [name for name in names if module.run_command(["rpm", "--query", "--whatprovides", name])[0] != 0]
    query = ["dpkg-query", "--show", "--showformat=${Package} ${db:Status-Status}\\n", *names]
    extended_states = read_file_if_exists("/var/lib/apt/extended_states") or b""
    return list_missing_from_apt(names, module.run_command(query, expand_user_and_vars=False)[1], extended_states.decode(errors="replace"))


def list_missing_from_apt(wanted: t.Sequence[str], statuses: str, extended_states: str) -> list[str]:
    """The packages that are not completely installed, or that `apt autoremove` could remove.

    `statuses` has a line "NAME STATUS" for each package. `extended_states` is apt's file of that name.
    """
    automatic = re.findall(r"^Package: (\S+)\n(?:.+\n)*?Auto-Installed: 1$", extended_states, re.MULTILINE)
    return [name for name in wanted if f"{name} installed" not in statuses.splitlines() or name in automatic]
