# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""The copy of the present backup that every server keeps, so that no control node needs one. docs/reference/formats.md describes it."""

import base64
import dataclasses
import hashlib
import hmac
import json
import os
import re
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._backups.files import ABOUT_SUFFIX, keep_backup, name_to_keep
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.admin_key import AdminKey
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFiles
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.turns import run_path

FORMAT = "holdfast backup record 1"


@dataclasses.dataclass(frozen=True)
class BackupRecord:
    """`name` is that of the backup's file on a control node, and `about` the text of its description.

    `tag` proves that a run has verified the backup with one admin key and its recipients. So a change of either makes a new backup due.
    """

    name: str
    content: bytes
    about: str
    tag: str = ""

    @property
    def sha256(self) -> str:
        return hashlib.sha256(self.content).hexdigest()

    def make_tag(self, key: AdminKey, recipients: t.Sequence[str]) -> str:
        own_key = hmac.digest(key.key, FORMAT.encode(), "sha256")
        return hmac.digest(own_key, json.dumps([self.name, self.sha256, self.about, sorted(recipients)]).encode(), "sha256").hex()

    def format(self) -> str:
        return json.dumps({"format": FORMAT, **dataclasses.asdict(self), "content": base64.b64encode(self.content).decode()}) + "\n"

    def write_to(self, files: ControlNodeFiles, directory: str) -> str:
        """Write the backup and its description, unless the directory has them. Return the backup's path. Raises ControlNodeFileError."""
        path = os.path.join(directory, self.name)
        if files.exists(path) and files.read(path) != self.content and (kept := name_to_keep(path)):  # it may be another backup
            keep_backup(path, kept, self.sha256)
        # The description is last, because a later run finds the backup through it.
        for each, content in {path: self.content, path + ABOUT_SUFFIX: self.about.encode()}.items():
            if not files.exists(each) or files.read(each) != content:
                files.write_with_umask(each, content)
        return path


def parse_backup_record(text: str) -> BackupRecord | None:
    """Return None if it is damaged. Only a matching tag, or a restore, shows that it is genuine."""
    try:
        document = json.loads(text)
        record = BackupRecord(str(document["name"]), base64.b64decode(document["content"]), str(document["about"]), str(document["tag"]))
        is_intact = document["format"] == FORMAT and json.loads(record.about)["sha256"] == record.sha256
    except ValueError, LookupError, TypeError:
        return None
    return record if is_intact and re.fullmatch(rf"[^/\0]{{1,200}}-{record.sha256[:8]}\.age", record.name) else None


def run_backup_dir() -> str:
    """Return the directory that has the servers' backups until this run ends."""
    return str(run_path("backups"))


def unpack_for_run(files: ControlNodeFiles, texts: t.Iterable[str]) -> None:
    for record in filter(None, map(parse_backup_record, texts)):
        record.write_to(files, run_backup_dir())
