# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""Warns about users and groups that do not exist on the managed host. They are never refused, because they may exist on another host."""

from __future__ import annotations

import grp
import pwd
import typing as t

from ansible.module_utils.basic import AnsibleModule


def warn_about_unknown_principals(module: AnsibleModule, principals: t.Iterable[str]) -> None:
    """Print one warning that lists all unknown users and groups."""
    unknown = [each for each in principals if not _is_known_principal(each)]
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
