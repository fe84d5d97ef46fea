# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Makes a temporary directory on the control node that only this user can open, and returns its `path`.

Options:
  remove  A directory to remove instead, with its files.
"""

from __future__ import annotations

import shutil
import tempfile

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import DecidingAction, Result


class ActionModule(DecidingAction):
    SPEC = {"remove": {"type": "str"}}

    def execute(self, options: Result) -> Result:
        if options["remove"] is None:
            return {"path": tempfile.mkdtemp(prefix="holdfast-")}
        shutil.rmtree(options["remove"])
        return {}
