# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Writes addresses in the form of PostgreSQL's pg_hba.conf. It refuses wrong ones, because PostgreSQL could not read the file."""

from __future__ import annotations

DOCUMENTATION = r"""
---
name: client_addresses
short_description: "Internal: write addresses in the form of PostgreSQL's pg_hba.conf"
version_added: 0.2.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - PostgreSQL needs a prefix after an address, and none after a name. With one wrong address, it cannot read the file at all.
options:
  _input:
    description:
      - Addresses, networks, names, or the words V(all), V(samehost) and V(samenet).
      - PostgreSQL looks up a name in both directions, from the address to the name and back.
    type: list
    elements: str
    required: true
"""

EXAMPLES = r"""
- name: Show them
  ansible.builtin.debug:
    msg: "{{ ['192.0.2.11', '2001:db8::/64', 'db1.example.com'] | holdfast.sso.client_addresses }}"
"""

RETURN = r"""
_value:
  description: The addresses in that form, such as V(192.0.2.11/32), V(2001:db8::/64) and V(db1.example.com).
  type: list
  elements: str
"""

import ipaddress
import re
import typing as t

from ansible.errors import AnsibleFilterError

HOST_NAME_PATTERN = re.compile(r"\.?[A-Za-z0-9_]([A-Za-z0-9_-]*[A-Za-z0-9_])?(\.[A-Za-z0-9_]([A-Za-z0-9_-]*[A-Za-z0-9_])?)*")


def to_pg_hba_address(text: str) -> str:
    """Convert one address. Raises ValueError."""
    bare = text.strip("[]")
    if not re.search(r"[a-zA-Z]", bare) or ":" in bare or "/" in bare:
        return str(ipaddress.ip_network(bare, strict=False))
    if not HOST_NAME_PATTERN.fullmatch(text):
        raise ValueError(text)
    return text


def client_addresses(texts: t.Iterable[str]) -> list[str]:
    addresses, invalid = [], []
    for text in (each.strip() for each in texts):
        try:
            addresses.append(to_pg_hba_address(text))
        except ValueError:
            invalid.append(text)
    if invalid:
        raise AnsibleFilterError(f"neither an address, a network nor a name: {', '.join(invalid)}. Examples are 192.0.2.11, 192.0.2.0/24 or db1.example.com")
    if not addresses:
        raise AnsibleFilterError("no address is given, so nobody would be let in (sso_database_allow_from)")
    return addresses


class FilterModule:
    """The filter plugins of this file."""

    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"client_addresses": client_addresses}
