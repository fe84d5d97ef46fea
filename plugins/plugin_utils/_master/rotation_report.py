# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Makes the report at the end of a rotation."""

import dataclasses
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._master.step_table import Step, describe_selftest, format_steps

Fields = t.Mapping[str, t.Any]


@dataclasses.dataclass(frozen=True)
class Rotation:
    """A rotation that has ended. Without `is_rotating`, it has at most completed an earlier one.

    `left_behind` are the servers that the rotation has left out. The fields after it are the results of the tasks in roles/master/tasks/rotate.yml.
    """

    environment: str
    master: str
    check_mode: bool
    is_rotating: bool
    left_behind: t.Sequence[str]
    before: Fields
    switch: Fields
    backup: Fields
    fetched_backup: Fields
    selftest: Fields

    @property
    def has_work(self) -> bool:
        return self.is_rotating or self.before["rotation"]["left"] > 0


def make_report(run: Rotation) -> str:
    return f"{_describe_outcome(run)}\n\n{format_steps(_list_steps(run))}"


def _describe_outcome(run: Rotation) -> str:
    secret = run.before["secret"]
    old = f"the master secret {secret['current_key_id']} of {run.environment}"
    if not run.has_work:
        return f"{old} was generated at {secret['generated_at']}: there was nothing to do"
    if run.check_mode:
        return f"{old} would be rotated" if run.is_rotating else f"{old} would be retired: {run.before['rotation']['left']} values are to be re-encrypted"
    before = f" (before: {secret['current_key_id']})" if run.is_rotating else ""
    return (
        f"the master secret of {run.environment} is {run.backup['backup']['current_key_id']}{before}\n"
        "every value is encrypted with it. The retired secret stays in the keyring for older copies of the database, until"
        " `ssoctl secret prune` removes it"
    )


def _list_steps(run: Rotation) -> t.Iterator[Step]:
    if not run.is_rotating:
        yield "next secret", "none is due"
    elif run.check_mode:
        yield "next secret", "would be generated"
    else:
        yield "next secret", run.backup["backup"]["current_key_id"]
        left_behind = f", and not {', '.join(run.left_behind)}" if run.left_behind else ""
        yield "current", f"{len(run.switch['rotation']['servers'])} servers hold it{left_behind}"
    if run.has_work and not run.check_mode:
        yield "re-encrypted", f"{run.switch.get('rotation', run.before['rotation'])['left']} values"
        yield "verified backup", f"{run.backup['backup']['path']} on {run.master}, and {run.fetched_backup['path']} on the control node"
    yield describe_selftest(run.selftest, info={}, check_mode=run.check_mode)
