# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""The file admin.key, which administrators share. docs/reference/formats.md describes it."""

import dataclasses
import hashlib
import json
import os
import re
import secrets
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.masking import hide_in_output
from ansible_collections.holdfast.sso.plugins.module_utils._api.text import NotText, decode_file
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFileError, ControlNodeFiles

_FIRST_LINE = "holdfast admin key 1"
# A password manager may change the blanks and the line ends between these words.
_WORD = re.compile(r'"(?:[^"\\]|\\.)*"|\S+')
_CONTENT = re.compile(rf'{_FIRST_LINE} environment (\w+) key (\w+)(?: since (\d+))?(?: passphrase ("(?:[^"\\]|\\.)*"))?((?: earlier ".*")?) checksum (\w+)')


@dataclasses.dataclass(frozen=True)
class AdminKey:
    """`environment` is the id of the state. `passphrase` is empty if the backups have none. `earlier` passphrases have the newest first."""

    environment: str
    key: bytes = dataclasses.field(default_factory=lambda: secrets.token_bytes(32), repr=False)
    passphrase: str = dataclasses.field(default="", repr=False)
    earlier: tuple[str, ...] = dataclasses.field(default=(), repr=False)
    # The number of its first state. So a state with another key and a higher number shows that this key is old.
    since: int = 0

    @property
    def id(self) -> str:
        return hashlib.sha256(b"holdfast admin key id\0" + self.key).hexdigest()[:16]

    @property
    def passphrases(self) -> list[str]:
        return list(filter(None, (self.passphrase, *self.earlier)))

    def replace(self, passphrase: str) -> t.Self:
        """Return a new key that still opens the earlier backups."""
        return type(self)(self.environment, passphrase=passphrase, earlier=tuple(each for each in self.passphrases if each != passphrase))


def format_key(key: AdminKey) -> bytes:
    lines = [_FIRST_LINE, f"environment {key.environment}", f"key {key.key.hex()}"]
    if key.since:
        lines.append(f"since {key.since}")
    if key.passphrase:
        lines.append(f"passphrase {json.dumps(key.passphrase, ensure_ascii=False)}")
    lines += [f"earlier {json.dumps(each, ensure_ascii=False)}" for each in key.earlier]
    return "\n".join([*lines, f"checksum {_checksum(' '.join(lines))}\n"]).encode()


def parse_key(content: bytes) -> AdminKey | None:
    """Return None if the content is damaged."""
    try:
        text = " ".join(_WORD.findall(decode_file(content)))
    except NotText:
        return None
    if not (match := _CONTENT.fullmatch(text)) or match[6] != _checksum(text.rpartition(" checksum ")[0]):
        return None
    earlier = tuple(map(json.loads, _WORD.findall(match[5])[1::2]))
    return AdminKey(match[1], bytes.fromhex(match[2]), json.loads(match[4] or '""'), earlier, int(match[3] or 0))


def is_key_file(content: bytes) -> bool:
    """Whether this is an admin key, even a damaged one. It must never be sent to a host in place of a passphrase."""
    return re.search(rb"holdfast\s+admin\s+key|\bkey\s+[0-9a-f]{64}\b", content.replace(b"\0", b"")) is not None


def read_key(files: ControlNodeFiles, path: str) -> AdminKey | None:
    """Return None if there is no such file. Raises ControlNodeFileError."""
    if not files.exists(path):
        return None
    if (key := parse_key(files.read(path))) is None:
        raise ControlNodeFileError(f"{path} is damaged, or is no admin key: copy all of it again, from your password manager or from a colleague")
    hide_in_output(key.passphrases)
    return key


def name_next_key(path: str) -> str:
    """Return the file that has a new key until the servers have its state. So admin.key never has a key that opens nothing."""
    return f"{os.path.realpath(path)}.new"


def _checksum(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()[:8]
