# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Finds the backups of the master secret, and the shares that open them, on the control node."""

import json
import pathlib
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._backups.files import ABOUT_SUFFIX
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFileError

Fields = t.Mapping[str, t.Any]


def list_backups(directories: t.Sequence[str], key_id: str | None) -> list[dict[str, t.Any]]:
    """The backups that contain this secret, the newest last."""
    backups = []
    for about_path, about in read_descriptions(directories, f"*.age{ABOUT_SUFFIX}", {"key_ids", "made_at", "sha256", "protection"}):
        path = about_path.removesuffix(ABOUT_SUFFIX)
        if key_id in about["key_ids"] and pathlib.Path(path).is_file():
            backups.append({"path": path, "recipients": about.get("recipients", [])} | {name: about[name] for name in ("made_at", "sha256", "protection")})
    return backups


def list_escrows(directory: str) -> list[Fields]:
    """The descriptions of all sets of shares, the newest last."""
    return [escrow for _path, escrow in read_descriptions([directory], "escrow-*.json", {"holders", "threshold", "made_at", "recipient"})]


def fits_shares(escrow: Fields, shares: Fields) -> bool:
    """Whether the described shares have the holders and the threshold of sso_backup_shares."""
    return bool(escrow) and (escrow["holders"], str(escrow["threshold"])) == (shares.get("holders"), str(shares.get("threshold")))


def read_descriptions(directories: t.Sequence[str], pattern: str, required: set[str]) -> list[tuple[str, Fields]]:
    """Paths and contents, the newest last. Of two copies, that in the first directory is last. A damaged file describes nothing."""
    found = []
    for path in (path for directory in reversed(directories) for path in sorted(pathlib.Path(directory).glob(pattern))):
        try:
            content = json.loads(path.read_bytes())
        except ValueError:
            continue
        except OSError as error:
            raise ControlNodeFileError(f"{path} cannot be read: {error.strerror}") from None
        if isinstance(content, dict) and required <= content.keys():
            found.append((str(path), content))
    return sorted(found, key=lambda each: each[1]["made_at"])
