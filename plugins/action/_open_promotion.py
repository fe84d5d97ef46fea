# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Asks people to confirm a promotion, once for each loss of the master, however often the alert fires.

The file `path` records the `text` of the question. One that is older than `lost_at` belongs to an earlier loss, after which the master came back.
"""

from __future__ import annotations

import os
import string
import subprocess
import typing as t

from ansible.errors import AnsibleActionFail
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.local_action import ControlNodeAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.play import show_report
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFiles

NOTIFY_SECONDS = 120


class ActionModule(ControlNodeAction):
    PATH_OPTIONS = ("path",)
    SPEC = {
        "path": {"type": "path", "required": True},
        "text": {"type": "str", "required": True},
        "lost_at": {"type": "float", "required": True},
        "notify": {"type": "list", "elements": "str", "default": []},
    }

    def execute(self, options: dict[str, t.Any], files: ControlNodeFiles) -> dict[str, t.Any]:
        is_open = os.path.exists(options["path"]) and os.path.getmtime(options["path"]) > options["lost_at"]
        if not is_open and not self._task.check_mode:
            # The record is last. So an interruption can cause a second message, but not a lost one.
            if options["notify"]:
                notify(options["notify"], options["text"], self.read_environment())
            files.write_private(options["path"], options["text"].encode())
        return show_report(self, options["text"]) | {"changed": not is_open}


def notify(command: list[str], text: str, variables: dict[str, str]) -> None:
    words = [os.path.expanduser(string.Template(each).safe_substitute(variables)) for each in command]
    try:
        done = subprocess.run(words, env=variables, input=text, capture_output=True, text=True, errors="replace", timeout=NOTIFY_SECONDS, check=False)  # noqa: S603
    except (OSError, subprocess.TimeoutExpired) as error:
        raise AnsibleActionFail(f"nobody was notified, because sso_event_notify has failed: {getattr(error, 'strerror', 'it did not end')}") from None
    if done.returncode:
        raise AnsibleActionFail(f"nobody was notified, because sso_event_notify has ended with {done.returncode}: {done.stderr.strip()}")
