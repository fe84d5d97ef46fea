# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Reads all that the deliveries need to know of a host, with one script of the shell."""

import base64
import dataclasses
import io
import json
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._deliveries import request as paths

Entry = dict[str, t.Any]  # of deliveries.json

# Each line has a kind, a content in base64, and for a file its permissions and its path. No delivery adds a process.
SCRIPT = f"""
say() {{ printf '%s %s %s\\n' "$1" "$(base64 -w0)" "$2"; }}
id -u | say user
readlink -e /opt/ssod/current | say build
systemctl --version | say systemd
[ ! -e /etc/ssod/ssod.toml ] || echo yes | say server
[ ! -e {paths.UNITS_DIRECTORY}/multi-user.target.wants/{paths.SERVICE} ] || echo yes | say enabled
for file in {paths.CONFIG_FILE} {paths.PLAN_FILE} {paths.UNIT_FILE}; do
  [ ! -f "$file" ] || say file "$(stat -c %a:%u "$file") $file" <"$file"
done
stat -L -c '%a:%u %s %n' {paths.DROPINS} | say dropins
cat {paths.DROPINS} | say contents
for file in {paths.CREDENTIALS}; do
  [ ! -f "$file" ] || printf 'file  - %s\\n' "$file"
done
[ ! -f {paths.PLAN_FILE} ] || {paths.SSOCTL} deliver status --json </dev/null | say status
"""


@dataclasses.dataclass(frozen=True)
class Host:
    """What SCRIPT has found on a host.

    `build` is the directory of ssoctl, or empty. `files` have the permissions and the content for each path. A credential has neither.
    """

    is_root: bool = True
    build: str = ""
    systemd: int = 0
    is_server: bool = False
    is_enabled: bool = False
    files: t.Mapping[str, tuple[str, str]] = dataclasses.field(default_factory=dict)
    status: str = ""

    def read(self, path: str) -> str:
        return self.files.get(path, ("", ""))[1]

    def has(self, path: str, content: str) -> bool:
        return self.files.get(path) == (f"{paths.file_mode(path):o}:0", content)

    def read_document(self) -> dict[str, t.Any]:
        """Return the parsed deliveries.json, or {} if the host has none. Raises ValueError if it is damaged."""
        return dict(json.loads(self.read(paths.PLAN_FILE))) if paths.PLAN_FILE in self.files else {}


def parse_host(output: str) -> Host:
    parts, files = {}, {}
    for line in output.splitlines():
        kind, encoded, rest = line.split(" ", 2)
        parts[kind] = base64.b64decode(encoded)
        if kind == "file":
            permissions, _space, path = rest.partition(" ")
            files[path] = (permissions, parts[kind].decode(errors="replace"))
    found, contents = {kind: each.decode(errors="replace").strip() for kind, each in parts.items()}, io.BytesIO(parts["contents"])
    for permissions, size, path in (line.split(" ", 2) for line in found["dropins"].splitlines()):
        files[path] = (permissions, contents.read(int(size)).decode(errors="replace"))
    systemd = next((int(word) for word in found["systemd"].split() if word.isdecimal()), 0)
    return Host(found["user"] == "0", found["build"], systemd, "server" in found, "enabled" in found, files, found.get("status", ""))
