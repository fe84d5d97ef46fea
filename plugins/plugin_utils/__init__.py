# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Refuses a control node that is too old, before a plugin imports code that cannot run there.

Ansible itself only warns about `requires_ansible`, and would then print the values that the lookups want hidden.
"""

import platform
import sys

from ansible.errors import AnsibleError
from ansible.release import __version__ as ansible_version

if sys.version_info < (3, 15) or tuple(map(int, ansible_version.split(".")[:2])) < (2, 22):
    raise AnsibleError(
        f"Holdfast needs Python 3.15 and ansible-core 2.22 on the control node, and this is Python {platform.python_version()} with ansible-core"
        f" {ansible_version}. To get them, run: uv tool install --python 3.15 --with ansible,pip 'ansible-core>=2.22' (docs/operations/requirements.md)"
    )
