# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Finds the backups of other environments on the control node. A folder belongs to one environment's id, whatever its name is."""

import os

from ansible_collections.holdfast.sso.plugins.module_utils._backups.files import ABOUT_SUFFIX
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.backups import read_descriptions

GUIDE = "docs/operations/control-node.md#one-key-for-each-environment"
OWN_FOLDER = "give this environment a folder of its own, with another name in sso_environment or with sso_control_dir"


def list_owners(backup_dir: str) -> dict[str, str]:
    """Return the environment of each backup that a playbook has copied to the folder. People may keep other backups there too."""
    described = read_descriptions([backup_dir], f"*.age{ABOUT_SUFFIX}", {"environment_id", "made_at", "sha256"})
    named = ((os.path.basename(path).removesuffix(ABOUT_SUFFIX), about) for path, about in described)
    return {name: str(about["environment_id"]) for name, about in named if name.endswith(f"-{str(about['sha256'])[:8]}.age")}


def shared_folder_errors(backup_dir: str, environment_id: str) -> list[str]:
    if not (others := [name for name, owner in list_owners(backup_dir).items() if owner != environment_id]):
        return []
    return [
        f"these hosts have the environment {environment_id}, and {backup_dir} has backups of another one: {', '.join(others)}",
        "if the other environment is in use, the two must not share a CA or a passphrase. Next: separate them (docs/operations/upgrade.md)",
        "if the other environment is gone, move these backups and their files .about.json out of the folder",
    ]


def foreign_folder_errors(*, backup_dir: str, environment_id: str) -> list[str]:
    """Why new hosts of this environment must not get the CA that belongs to this folder."""
    owners = set(list_owners(backup_dir).values())
    if not owners or environment_id in owners:
        return []
    return [f"this is the environment {environment_id}, and {backup_dir} belongs to {', '.join(sorted(owners))}: {OWN_FOLDER} ({GUIDE})"]
