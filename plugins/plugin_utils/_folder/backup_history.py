# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""The history of what has opened the backups of the master secret.

Each backup in the control node's folder is a part of that history. The servers keep all of it in one file, so that it outlasts a lost master
and deleted backups. docs/reference/formats.md describes the file.
"""

import base64
import binascii
import dataclasses
import hashlib
import json
import pathlib
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._backups.files import ABOUT_SUFFIX
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.backups import read_descriptions
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.passphrase_check import extract_check

FORMAT = "holdfast backup history 1"
PATH_ON_SERVERS = "/etc/ssod/backup-history.json"
_DESCRIPTION_FIELDS = {"environment_id", "made_at", "protection", "sha256"}


@dataclasses.dataclass(frozen=True)
class Period:
    """The checksums of `backups` that open in the same way: for these `recipients`, or else with the passphrase that passes the `check`."""

    since: str
    recipients: tuple[str, ...]
    check: str
    backups: tuple[str, ...]


class Source(t.NamedTuple):
    """A part of the history of one environment: a server's file, or one backup."""

    environment_id: str
    periods: list[Period]


def host_paths(backup_file: str) -> list[str]:
    """The files of a server that `parse_host_sources` needs. `backup_file` is the master's backup."""
    return [PATH_ON_SERVERS, backup_file, backup_file + ABOUT_SUFFIX]


def parse_host_sources(contents: t.Mapping[str, bytes]) -> list[Source]:
    """`contents` is what tls_files has printed for each path. A damaged file says nothing."""
    sources = [parse_history(contents.get(PATH_ON_SERVERS, b""))]
    for path in contents:
        if path.endswith(".age"):
            try:
                sources.append(_describe_backup(json.loads(contents.get(path + ABOUT_SUFFIX, b"")), base64.b64decode(contents[path])))
            except ValueError, binascii.Error:
                continue
    return [each for each in sources if each]


def parse_history(content: bytes) -> Source | None:
    try:
        document = json.loads(content)
        periods = [
            Period(str(each["since"]), tuple(map(str, each["recipients"])), str(each["check"]), tuple(map(str, each["backups"])))
            for each in document["periods"]
        ]
        return Source(str(document["environment_id"]), periods) if document["format"] == FORMAT else None
    except ValueError, KeyError, TypeError:
        return None


def read_folder_sources(directory: str) -> list[Source]:
    return list(list_folder_backups(directory).values())


def list_folder_backups(directory: str) -> dict[pathlib.Path, Source]:
    """The backups that the playbooks have copied to the folder, the newest last. People may keep other backups there too."""
    sources = {}
    for about_path, about in read_descriptions(directory, f"*.age{ABOUT_SUFFIX}", _DESCRIPTION_FIELDS):
        path = pathlib.Path(about_path.removesuffix(ABOUT_SUFFIX))
        if path.name.endswith(f"-{str(about['sha256'])[:8]}.age"):
            content = path.read_bytes() if path.is_file() else b""
            sources[path] = _describe_backup(about, content if hashlib.sha256(content).hexdigest() == about["sha256"] else b"")
    return {path: source for path, source in sources.items() if source}


def _describe_backup(about: t.Any, content: bytes) -> Source | None:
    if not isinstance(about, dict) or not about.keys() >= _DESCRIPTION_FIELDS or not isinstance(about.get("recipients", []), list):
        return None
    recipients = tuple(sorted(map(str, about.get("recipients", []))))
    if about["protection"] != "passphrase" and not recipients:
        return None  # ssoctl has made it, and does not name the recipients
    return Source(str(about["environment_id"]), [Period(str(about["made_at"]), recipients, extract_check(content), (str(about["sha256"]),))])


def merge_history(sources: t.Iterable[Source], environment_id: str | None) -> list[Period]:
    """The longest history keeps its order, whatever the clocks of the masters said. Only what it lacks is placed by its time."""
    parts = [source.periods for source in sources if source.environment_id == environment_id]
    history = list(max(parts, key=lambda periods: (sum(len(each.backups) for each in periods), all(each.check for each in periods)), default=[]))
    for period in sorted((period for part in parts for period in part), key=lambda each: (each.since, not each.check)):
        if any(set(period.backups) & set(each.backups) for each in history):
            continue
        position = next((index for index in range(len(history), 0, -1) if history[index - 1].since <= period.since), 0)
        if position and period.recipients and period.recipients == history[position - 1].recipients:
            history[position - 1] = _with_backups(history[position - 1], period.backups)
        else:
            history.insert(position, period)
    return history


def _with_backups(period: Period, backups: t.Iterable[str]) -> Period:
    return dataclasses.replace(period, backups=(*period.backups, *backups))


def format_history(environment_id: str, history: t.Sequence[Period]) -> str:
    return json.dumps({"format": FORMAT, "environment_id": environment_id, "periods": [dataclasses.asdict(each) for each in history]}, indent=2) + "\n"


def add_new_backups(*, content: str, directory: str, is_new_period: bool) -> str:
    """The servers' file, with the backups that this run has made since it wrote `content`. They all open in the same way."""
    known = parse_history(content.encode())
    if known is None:
        raise ValueError("this is no history of backups")
    history = list(known.periods)
    listed = {backup for period in history for backup in period.backups}
    own = [source.periods[0] for source in read_folder_sources(directory) if source.environment_id == known.environment_id]
    if new := [period for period in own if period.backups[0] not in listed]:
        if is_new_period or not history:
            history.append(dataclasses.replace(new[0], backups=()))
        history[-1] = _with_backups(history[-1], (period.backups[0] for period in new))
    return format_history(known.environment_id, history)
