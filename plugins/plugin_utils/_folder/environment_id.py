# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Finds the backups of other environments in the control node's folder. A folder belongs to one environment's id, whatever its name is."""

import os
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.backup_history import list_folder_backups

HEADING = "this folder has the files of another environment"
GUIDE = "docs/operations/control-node.md#one-folder-for-each-environment"
OWN_FOLDER = "give this environment a folder of its own, with another name in sso_environment or with sso_control_dir"


def shared_folder_errors(backup_dir: str, environment_ids: t.Collection[str]) -> list[str]:
    """Why the hosts of these environments must not use the folder. Empty if no id is known."""
    backups = list_folder_backups(backup_dir)
    others = {path: source.environment_id for path, source in backups.items() if source.environment_id not in environment_ids}
    if not environment_ids or not others:
        return []
    return [
        f"these hosts have the environment {', '.join(sorted(environment_ids))}, and {backup_dir} has backups of"
        f" {', '.join(sorted(set(others.values())))}: {', '.join(map(os.path.basename, others))}",
        f"if the other environment is in use, the two must not share a CA or a passphrase. Next: separate them ({GUIDE})",
        "if the other environment is gone, move these backups and their files .about.json out of the folder",
        "if these hosts should have the values of the other environment, run recover.yml on empty hosts (docs/operations/recovery.md)",
    ]


def recovery_folder_errors(*, backup_dir: str, environment_id: str) -> list[str]:
    """Why a recovered environment must not get the CA of this folder. A folder that it has shared before stops no recovery."""
    owners = {source.environment_id for source in list_folder_backups(backup_dir).values()}
    if not owners or environment_id in owners:
        return []
    return [f"this is the environment {environment_id}, and {backup_dir} belongs to {', '.join(sorted(owners))}: {OWN_FOLDER} ({GUIDE})"]
