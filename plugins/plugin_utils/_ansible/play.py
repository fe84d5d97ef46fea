# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""What an action needs to know of its play, and how it prints a report there."""

import json
import typing as t

from ansible import constants as C
from ansible.plugins.action import ActionBase
from ansible.utils.display import Display
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal

# The ends of the names, because Mitogen has its own variants.
UNORDERED_STRATEGIES = ("free", "host_pinned")
# Ansible's own warnings that ask nothing of a person.
HARMLESS_WARNINGS = ("is using the discovered Python interpreter", "Could not match supplied host pattern", "Module remote_tmp ")


def refuse_without_lockstep(action: ActionBase, variables: t.Mapping[str, t.Any], *, allow_serial: bool = False) -> dict[str, t.Any] | None:
    """A refusal if the hosts of the play do not run each task together."""
    play = action._task.get_play()
    batch, strategy = variables["ansible_play_batch"], action._templar.template(play.strategy)
    reasons = []
    if len(batch) > 1 and strategy.endswith(UNORDERED_STRATEGIES):
        reasons.append(f"with the strategy {strategy}, every host would run the tasks that must run only once: add `strategy: linear` to the play")
    if play.serial and not allow_serial and set(variables["ansible_play_hosts"]) - set(batch):
        reasons.append("this role needs all hosts of the play at once, and restarts services one at a time by itself: put it into a play without `serial`")
    return refusal(reasons, "this role cannot run in this play") if reasons else None


def repeat_warnings(report: str) -> list[str]:
    """The warnings of this run that the report lacks. Ansible has no public list of them, but keeps one so that it prints each only once."""
    texts = {each.removeprefix("[WARNING]: ").partition("\nOrigin: ")[0].strip() for each in Display()._warns}
    return [f"WARNING: {each}" for each in sorted(texts) if each not in report and not any(harmless in each for harmless in HARMLESS_WARNINGS)]


def add_earlier_warnings(result: dict[str, t.Any]) -> dict[str, t.Any]:
    """A failure ends the run before its report, so its result must have what a person has to do."""
    earlier = repeat_warnings(json.dumps(result, ensure_ascii=False, default=str)) if result.get("failed") else []
    return result | {"see_also": earlier} if earlier else result


def show_report(action: ActionBase, text: str | t.Sequence[str], heading: str = "failed", errors: t.Iterable[str] = ()) -> dict[str, t.Any]:
    """The result of a task that shows a report, even if Ansible hides the results of tasks that change nothing. With errors, it fails."""
    is_list = not isinstance(text, str)
    whole = text if isinstance(text, str) else "\n".join(map(str, text))
    callback = action._shared_loader_obj.callback_loader.get(C.DEFAULT_STDOUT_CALLBACK, class_only=True)
    settings = C.config.get_plugin_options("callback", callback._load_name)
    # As JSON, a text would be one long line with \n in it.
    shown = whole.splitlines() if is_list or ("\n" in whole and settings.get("result_format") != "yaml") else whole
    if reasons := [each for each in errors if each]:
        return refusal(reasons, heading) | {"details": shown}
    # Print only what the callback hides. Other lines would break an output that is meant for programs.
    if not settings.get("display_ok_hosts", True):
        action._display.display(f"\n{whole}")
    return {"changed": False, "msg": shown, "_ansible_verbose_always": True}
