# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""The common parts of all modules: the specification, the API, check mode, and the result.

This file contains nothing about specific resources. A pure function of each module decides what to do, and returns a Plan.
"""

from __future__ import annotations

import contextlib
import dataclasses
import typing as t

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.holdfast.sso.plugins.module_utils._api.client import DEFAULT_SSOD_SOCKET, SsodClient, SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._api.masking import hide_in_output, list_texts
from ansible_collections.holdfast.sso.plugins.module_utils._api.text import split_principals

Fields = dict[str, t.Any]

# Shorter values are not removed from a module's result. Without "5432" or "m1", its messages would be unreadable.
MIN_MASKED_SECRET_LENGTH = 8


@dataclasses.dataclass(frozen=True)
class ChangePlan:
    """A decision: whether anything changes, and the result as far as it can be predicted."""

    changed: bool
    predicted: t.Any = None


class SsoModule(AnsibleModule):
    """An AnsibleModule with the options socket and caller, access to the API, and readable results."""

    def __init__(self, argument_spec: t.Mapping[str, t.Any], returns: str = "", **rules: t.Any) -> None:
        spec: dict[str, t.Any] = {"socket": {"type": "path", "default": DEFAULT_SSOD_SOCKET}, "caller": {"type": "str"}}
        spec.update(argument_spec)
        self._secret_options: dict[str, Fields] = {}
        super().__init__(argument_spec=spec, supports_check_mode=True, **rules)
        trim_list_options(self.params, spec)
        self._returns = returns
        # Only modules that can change something have `returns`. They must not report `ok` for a change that has failed before.
        self.api = SsodClient(self.params["socket"], self.params["caller"], needs_replica=bool(returns) and not self.check_mode)

    def _load_params(self) -> None:
        """Keep the values of secret dictionaries for `pop_secret_values`, and let Ansible see only their names.

        Ansible would hide each value for the rest of the run, even the name of a user or the number 1.
        """
        super()._load_params()
        for name, option in self.argument_spec.items():
            if option.get("no_log") and option["type"] == "dict" and isinstance(self.params.get(name), dict):
                self._secret_options[name] = self.params[name]
                self.params[name] = dict.fromkeys(self.params[name])

    def _without_secrets(self, text: str) -> str:
        """Ansible does not remove `no_log_values` from a result."""
        for value in sorted(self.no_log_values, key=len, reverse=True):
            text = text.replace(value, "********")
        return text

    @contextlib.contextmanager
    def reporting_errors(self, progress: t.Callable[[], Fields] = dict) -> t.Iterator[None]:
        """Convert an error to fail_json: what is wrong and with which object, every condition, and what to do next.

        A module that can fail after a change returns from `progress` what it has done.
        """
        try:
            yield
        except SsodError as error:
            self.fail_json(
                msg=self._without_secrets(error.full_message()),
                problem=error.problem,
                conditions=[self._without_secrets(each) for each in error.conditions],
                next=self._without_secrets(error.next_step),
                tracking_id=error.tracking_id,
                **progress(),
            )

    def apply_plan(self, plan: ChangePlan, action: t.Callable[[], t.Any]) -> t.Any:
        """Carry out the plan, and return the new state. In check mode, or if nothing changes, return the predicted state."""
        if self.check_mode or not plan.changed:
            return plan.predicted
        return action()

    def exit_with_diff(self, decision: ChangePlan, before: Fields, after: Fields, /, result: t.Any = None, **extra: t.Any) -> None:
        """End the module. `before` and `after` are public fields for the diff. The module returns `result`, or `after` if there is none."""
        output: Fields = {"changed": decision.changed, self._returns: after if result is None else result, **extra}
        if self._diff:
            output["diff"] = {"before": before, "after": after}
        self.exit_json(**output)

    def exit_unchanged(self, **result: t.Any) -> None:
        """End an info module with its result."""
        self.exit_json(changed=False, **result)

    def pop_secret_values(self, option: str, unmasked: t.Collection[str] = ()) -> dict[str, t.Any]:
        """Return the values of a secret option, which is a dictionary. Only their names stay in `params`.

        Long values are removed from this module's result. Unless their names are in `unmasked`, values are also hidden in later output.
        Neither applies to text that is also in a public option, because a reader could guess it from the gaps.
        """
        # If the task has given the dictionary as text, Ansible has converted it, and has put all its values into `no_log_values`.
        values = dict(self._secret_options.pop(option, self.params[option]) or {})
        self.params[option] = dict.fromkeys(values, "VALUE_SPECIFIED_IN_NO_LOG_PARAMETER")
        public = " ".join(str(self.params[name]) for name in self.params)
        self.no_log_values = {text for text in list_texts(values) if len(text) >= MIN_MASKED_SECRET_LENGTH and text not in public}
        masked = [value for name, value in values.items() if name not in unmasked]
        hide_in_output(text for text in list_texts(masked) if text not in public)
        return values


def trim_list_options(params: Fields, spec: t.Mapping[str, t.Any]) -> None:
    """Read `group:a, group:b` like the filter as_list. Ansible splits such text at its commas, but keeps spaces and empty parts."""
    for name, option in spec.items():
        if option.get("elements") in ("str", "path") and params[name]:
            params[name] = [part.strip() for each in params[name] for part in split_principals(each) if part.strip()]


def pick_fields(fields: t.Mapping[str, t.Any] | None, names: t.Iterable[str]) -> Fields:
    """The named fields, for a diff. Empty if `fields` is None."""
    return {name: fields.get(name) for name in names} if fields is not None else {}
