# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds a wheelhouse on the control node for each kind of host, with roles/server/files/wheelhouse.

Builds one archive for each combination of Python and architecture, unless the cache has it.

Options:
  platforms          The `host.platform` of host_state, for each host.
  cache              The `sso_wheelhouse`.
  python             The `sso_wheelhouse_python`.
  with_dependencies  If `false`, the hosts get the dependencies of `ssod` from a package index.
  archive            The `sso_wheelhouse_archive`. If it is not empty, the task takes all packages from it, and does not run pip.
  for_client         Whether to include only the packages that `ssoctl` needs on a client. Each client runs this task, and only the first one builds.

Result:
  wheelhouses  For each platform, such as `3.13 x86_64`, the `archive`, the `version` of `ssod`, its `directory` on a host, and its `sha256`.
"""

from __future__ import annotations

import json
import pathlib
import subprocess
import sys
import typing as t

from ansible.errors import AnsibleActionFail
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.local_action import ControlNodeAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFiles
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.turns import compute_once

BUILDER = pathlib.Path(__file__).resolve().parents[2] / "roles/server/files/wheelhouse"


class ActionModule(ControlNodeAction):
    SPEC = {
        "platforms": {"type": "list", "elements": "dict", "required": True},
        "cache": {"type": "path", "required": True},
        "python": {"type": "path", "required": True},
        "with_dependencies": {"type": "bool", "default": True},
        "archive": {"type": "path"},
        "for_client": {"type": "bool", "default": False},
    }
    PATH_OPTIONS = ("cache", "archive")

    def execute(self, options: dict[str, t.Any], files: ControlNodeFiles) -> dict[str, t.Any]:
        if not options["for_client"]:
            return self._build(options)

        def build() -> dict[str, t.Any]:
            try:
                return self._build(options)
            except AnsibleActionFail as error:  # otherwise each client would wait for the same failure
                return {"failed": True, "msg": error.message}

        return compute_once(json.dumps(options | {"platforms": [each["wheelhouse"] for each in options["platforms"]]}), build)

    def _build(self, options: dict[str, t.Any]) -> dict[str, t.Any]:
        platforms = {each["wheelhouse"]: each for each in options["platforms"]}
        common = ["--cache", options["cache"], *(["--client"] if options["for_client"] else [])]
        if options["archive"]:
            wanted = [f"--platform={name}" for name in sorted(platforms)]
            built = self._run_builder(sys.executable, *common, "--from-archive", options["archive"], *wanted)
        else:
            common += [] if options["with_dependencies"] else ["--without-dependencies"]
            built = {
                name: self._run_builder(options["python"], *common, "--python", platform["python"], "--architecture", platform["architecture"])
                for name, platform in sorted(platforms.items())
            }
        return {"changed": any(each["changed"] for each in built.values()), "wheelhouses": built}

    def _run_builder(self, python: str, *arguments: str) -> dict[str, t.Any]:
        command = [python, str(BUILDER), *arguments]
        try:
            done = subprocess.run(command, env=self.read_environment(), stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)  # noqa: S603
        except OSError as error:
            raise AnsibleActionFail(f"cannot run {python}: {error.strerror}. Name a Python with pip in sso_wheelhouse_python") from None
        if done.returncode != 0:
            raise AnsibleActionFail(done.stderr.strip())
        return dict(json.loads(done.stdout))
