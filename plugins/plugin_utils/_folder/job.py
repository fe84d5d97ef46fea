# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Looks at the job in which this process runs. plugin_utils/_folder/runner.py decides what follows from that."""

import dataclasses
import os
import pathlib
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._folder import runner
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFileError

MOUNTINFO = pathlib.Path("/proc/self/mountinfo")


def find_runner() -> runner.Runner | None:
    """None on a control node that keeps its files."""
    name = runner.runner_name(os.environ, os.path.exists(runner.EXECUTION_ENVIRONMENT_MARK))
    if not name:
        return None
    mounts = runner.parse_mounts(os.fsdecode(MOUNTINFO.read_bytes())) if MOUNTINFO.exists() else []
    # A playbook starts in its project.
    return runner.Runner(name, mounts, [os.path.realpath(each) for each in (*runner.job_directories(os.environ), os.getcwd())])


def lasting_errors(wanted: t.Sequence[runner.LastingFile], has_vault_password: bool = False) -> list[str]:
    """Why this run must not write these files, and what to do."""
    found = find_runner()
    resolved = [dataclasses.replace(each, path=os.path.realpath(each.path)) for each in wanted]
    return runner.lasting_file_errors(found, resolved, has_vault_password) if found else []


def require_lasting(wanted: runner.LastingFile, has_vault_password: bool) -> None:
    """Raise ControlNodeFileError if this run must not write the file."""
    if errors := lasting_errors([wanted], has_vault_password):
        raise ControlNodeFileError("refused: " + ". ".join([errors[0], *(each[0].upper() + each[1:] for each in errors[1:])]))
