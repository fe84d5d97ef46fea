# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this doc fragment is **PRIVATE** to the collection. It can change at any time.

"""The attributes of the modules that do not call ssod, documented once."""

from __future__ import annotations


class ModuleDocFragment:
    """For modules that change something, and for those that only read. A module names only what differs."""

    DOCUMENTATION = r"""
options: {}
attributes:
  check_mode:
    description: With C(check_mode), the task reports whether it would change something, and changes nothing.
    support: full
  diff_mode:
    description: Shows what changed in diff mode.
    support: none
  idempotent:
    description: A second run with the same options changes nothing.
    support: full
"""

    INFO = r"""
options: {}
attributes:
  check_mode:
    description: With C(check_mode), the task reports whether it would change something, and changes nothing.
    support: full
    details:
      - It only reads.
  diff_mode:
    description: Shows what changed in diff mode.
    support: N/A
    details:
      - It only reads.
  idempotent:
    description: A second run with the same options changes nothing.
    support: full
"""
