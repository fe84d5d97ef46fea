# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides whether the names of hosts in the inventory can be their names in certificates."""

import re
import typing as t

# A DNS name of at most 64 characters. An address does not match.
_DNS_NAME = re.compile(r"(?=.*[A-Za-z])(?=.{1,64}$)[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?")


def certificate_name_errors(hosts: t.Iterable[str]) -> list[str]:
    unfit = ", ".join(name for name in hosts if not _DNS_NAME.fullmatch(name))
    if not unfit:
        return []
    return [
        f"{unfit} would be in a certificate by that name of the inventory. Use DNS names of at most 64 characters, without an underscore, and put"
        " addresses into ansible_host"
    ]
