# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this doc fragment is **PRIVATE** to the collection. It can change at any time.

"""What the actions on the control node have in common, documented once."""

from __future__ import annotations


class ModuleDocFragment:
    """Where these actions run."""

    DOCUMENTATION = r"""
options: {}
requirements:
  - I(cryptography) on the control node.
notes:
  - The task always runs on the control node, even if its play is for other hosts.
  - Files that ansible-vault has encrypted are read with the vault passwords of the run. If the run has a vault password, secret files are
    written encrypted.
"""
