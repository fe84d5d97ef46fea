# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""The shell scripts that read and write a server's directory with the state, the records and the backup. It runs nothing."""

import json
import re
import shlex
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._backups.snapshot_key import KEY_PATH
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.state import HEADER_PATTERN, parse_header

DIRECTORY = "/etc/ssod/admin"
STATE, BACKUP = "state", "backup"
# Snapshots, dumps and the control node have a copy of the directory in one file with this name.
EXPORT = "admin.json"
EXPORT_FORMAT = "holdfast admin directory 1"
STORED = "stored"
# It replaces a key for snapshots. ssod then makes no snapshot, and its status asks for site.yml.
RETIRED_SNAPSHOT_KEY = '{"backup": "retired"}'
# Without pipelining, a script is one argument of a command.
MAX_SCRIPT_CHARACTERS = 60_000

_BEGINNING = "== holdfast admin directory"
_FILE_HEADER = re.compile(rf"^==> {DIRECTORY}/(\w[\w.-]*) <==$", re.MULTILINE)
# This must be the end of its script.
READ_SCRIPT = f"echo '{_BEGINNING}'\n[ ! -d {DIRECTORY} ] || find {DIRECTORY} -maxdepth 1 -type f ! -name '.*' -exec tail -v -n +1 {{}} +\n"
_WRITE_SCRIPT = """(
set -e
umask 022
mkdir -p {directory}
cd {directory}
exec 9<.
flock 9
present=$(grep -a -m 1 -x -E '{pattern}' state 2>/dev/null || true)
[ "$present" = {expected} ] || {{ echo 'its state has changed during this run'; exit 1; }}
rm -rf .new
mkdir -m 700 .new
{writes}
[ ! -e .new/backup ] || chmod 600 .new/backup
sync .new/*
{retirement}
mv .new/* .
rmdir .new
sync . ..
echo {stored}
) 2>&1 </dev/null
true
"""


def split_output(output: str) -> tuple[str, dict[str, str]]:
    """Return what was printed before READ_SCRIPT, and the content of each file of the directory."""
    before, _beginning, listing = output.partition(f"{_BEGINNING}\n")
    parts = _FILE_HEADER.split(listing)
    return before, {name: text.strip() and f"{text.strip()}\n" for name, text in zip(parts[1::2], parts[2::2], strict=True)}


def make_write_script(files: t.Mapping[str, str], expected_header: str) -> str:
    """Return a script that prints STORED, or else an error. It writes nothing unless the server's state still has the expected first line."""
    writes = "\n".join(f"printf %s {shlex.quote(text)} >.new/{name}" for name, text in files.items())
    # A new admin key retires the passphrase. If the run ends before the next backup, later snapshots must not open with that passphrase.
    key_ids = {header.key_id for header in map(parse_header, (f"{expected_header}\n", files.get(STATE, ""))) if header}
    retirement = f"[ ! -e {KEY_PATH} ] || {{ echo '{RETIRED_SNAPSHOT_KEY}' >{KEY_PATH}; sync {KEY_PATH}; }}" if len(key_ids) > 1 else ""
    expected = shlex.quote(expected_header)
    return _WRITE_SCRIPT.format(directory=DIRECTORY, pattern=HEADER_PATTERN, expected=expected, writes=writes, retirement=retirement, stored=STORED)


def split_into_scripts(files: t.Mapping[str, str]) -> list[dict[str, str]]:
    """Return the files for each script. The state is last, so that a server never has it without its records."""
    batches: list[dict[str, str]] = []
    size = MAX_SCRIPT_CHARACTERS
    for name, text in files.items():
        if name != STATE:
            if (size := size + len(name) + len(text)) > MAX_SCRIPT_CHARACTERS:
                batches.append({})
                size = len(text)
            batches[-1][name] = text
    return [*batches, {STATE: files[STATE]}] if STATE in files else batches


def format_export(files: t.Mapping[str, str]) -> bytes:
    return json.dumps({"format": EXPORT_FORMAT, "files": {name: files[name] for name in sorted(files) if name != BACKUP}}, indent=2).encode() + b"\n"


def parse_export(content: bytes) -> dict[str, str]:
    """A damaged file has nothing."""
    try:
        document = json.loads(content)
        return {str(name): str(text) for name, text in document["files"].items()} if document["format"] == EXPORT_FORMAT else {}
    except ValueError, LookupError, TypeError, AttributeError:
        return {}
