# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides whether the names of hosts in the inventory can be their names in certificates."""

import re
import typing as t

# What ssod allows as a server's name, and what fits into a common name.
_HOST_NAME = re.compile(r"[A-Za-z0-9]([A-Za-z0-9._-]{0,62}[A-Za-z0-9])?")


def certificate_name_errors(hosts: t.Iterable[str]) -> list[str]:
    unfit = ", ".join(name for name in hosts if not _HOST_NAME.fullmatch(name))
    if not unfit:
        return []
    return [
        f"{unfit} would be in a certificate by that name of the inventory. Use at most 64 letters and digits, with . _ - only inside. Put an"
        " IPv6 address or a longer name into ansible_host"
    ]
