# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Makes the directory of a dump on the control node, and completes it with the backup that opens the dump."""

from __future__ import annotations

import dataclasses
import datetime
import hashlib
import json
import os
import pathlib
import shutil
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._backups.files import ABOUT_SUFFIX
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.directory import EXPORT
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.session import read_session
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.local_action import ControlNodeAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.play import refuse_without_lockstep
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import (
    ControlNodeFileError,
    ControlNodeFiles,
    make_directories,
    sync_path,
)
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.job import dump_directory_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal
from ansible_collections.holdfast.sso.plugins.plugin_utils._recovery.environment_backup import (
    SECRET_FILE,
    Pair,
    choose_dump_host,
    dump_errors,
    next_dump_name,
)

INCOMPLETE_SUFFIX = ".part"


class ActionModule(ControlNodeAction):
    PATH_OPTIONS = ("directory",)
    SPEC = {
        "act": {"type": "str", "choices": ["begin", "keep", "discard"], "required": True},
        "directory": {"type": "path", "required": True},
        "engine": {"type": "str", "choices": ["sqlite", "postgresql", "external"], "required": True},
        "hosts": {"type": "dict"},
        "dump": {"type": "dict"},
        "secret": {"type": "dict"},
        "proof": {"type": "dict"},
        "environment": {"type": "str"},
    }
    SPEC_RULES = {"required_if": [("act", "begin", ("hosts",)), ("act", "keep", ("dump", "secret", "proof", "environment"))]}

    def execute(self, options: dict[str, t.Any], files: ControlNodeFiles) -> dict[str, t.Any]:
        try:
            if options["act"] == "begin":
                return refuse_without_lockstep(self, self._task_vars) or self._begin(pathlib.Path(options["directory"]), options["engine"], options["hosts"])
            if options["act"] == "discard":
                return self._discard(options["directory"])
            return self._keep(Pair(**{field.name: options[field.name] for field in dataclasses.fields(Pair)}), files)
        except OSError as error:
            raise ControlNodeFileError(f"{error.filename or options['directory']} cannot be used: {error.strerror}") from None

    def _begin(self, parent: pathlib.Path, engine: str, hosts: dict[str, t.Any]) -> dict[str, t.Any]:
        if errors := dump_errors(engine, hosts) + dump_directory_errors(str(parent)):
            return refusal(errors)
        now = datetime.datetime.now(datetime.UTC)
        directory = parent / (next_dump_name(now, (each.name for each in parent.glob("*Z"))) + INCOMPLETE_SUFFIX)
        if not self._task.check_mode:
            make_directories(str(directory))
        return {"directory": str(directory), "host": choose_dump_host(engine, hosts), "made_at": f"{now:%Y-%m-%dT%H:%M:%SZ}"}

    def _discard(self, directory: str) -> dict[str, t.Any]:
        is_incomplete = directory.endswith(INCOMPLETE_SUFFIX) and os.path.isdir(directory)
        if is_incomplete and not self._task.check_mode:
            shutil.rmtree(directory)
        return {"changed": is_incomplete}

    def _keep(self, pair: Pair, files: ControlNodeFiles) -> dict[str, t.Any]:
        with open(pair.dump_path, "rb") as dump:
            if errors := pair.errors(hashlib.file_digest(dump, "sha256").hexdigest()):
                return refusal(errors)
        final_name = pair.directory.removesuffix(INCOMPLETE_SUFFIX)
        if not self._task.check_mode:
            os.chmod(pair.dump_path, 0o600)
            sync_path(pair.dump_path)  # Ansible has fetched it, and does not sync
            for suffix in ("", ABOUT_SUFFIX):
                files.write_private(os.path.join(pair.directory, SECRET_FILE + suffix), files.read(pair.secret["path"] + suffix))
            if (session := read_session(files)).sealed:
                files.write_private(os.path.join(pair.directory, EXPORT), session.export())
            manifest = json.dumps(pair.manifest(os.path.getsize(pair.dump_path)), indent=4)
            files.write_private(os.path.join(pair.directory, "manifest.json"), f"{manifest}\n".encode())
            os.rename(pair.directory, final_name)
            sync_path(os.path.dirname(final_name))
        return {"changed": True, "directory": final_name}
