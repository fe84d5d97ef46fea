# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""The result with which an action refuses to continue."""

import typing as t

NOTHING_CHANGED = "refused, and nothing was changed"


def refusal(reasons: t.Iterable[str], heading: str = "refused") -> dict[str, t.Any]:
    """A failed result that Ansible prints with each reason once, on its own line.

    Ansible prints `msg` twice, so the reasons are not in it. Without `_ansible_verbose_always`, it prints a result as one line of JSON.
    """
    return {"failed": True, "changed": False, "msg": heading, "reasons": list(dict.fromkeys(reasons)), "_ansible_verbose_always": True}
