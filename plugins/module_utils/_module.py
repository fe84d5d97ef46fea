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
from ansible_collections.holdfast.sso.plugins.module_utils._ssod import DEFAULT_SSOD_SOCKET, SsodClient, SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._text import split_principals

# Python evaluates this line, unlike annotations. `dict[...]` would fail here if the managed host has an old Python.
Fields = t.Dict[str, t.Any]

# Shorter values are hidden only in their own option, and not in other text. If Ansible masked "5432" or "m1" everywhere, messages would be unreadable.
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
        super().__init__(argument_spec=spec, supports_check_mode=True, **rules)
        trim_list_options(self.params, spec)
        self._returns = returns
        self.api = SsodClient(self.params["socket"], self.params["caller"])

    @contextlib.contextmanager
    def reporting_errors(self, progress: t.Callable[[], Fields] = dict) -> t.Iterator[None]:
        """Convert an error to fail_json: what is wrong and with which object, every condition, and what to do next.

        A module that can fail after a change returns from `progress` what it has done.
        """
        try:
            yield
        except SsodError as error:
            self.fail_json(
                msg=error.full_message(),
                problem=error.problem,
                conditions=error.conditions,
                next=error.next_step,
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

    def pop_secret_values(self, option: str) -> dict[str, t.Any]:
        """Return the values of a secret option, which is a dictionary, and remove them from `params`. The names stay there.

        Ansible masks these values wherever they occur in a result, except those that this function excludes. Masking "5432" would hide half
        of an error message, and a reader could guess "m1" from the places where it is masked.
        """
        values = dict(self.params[option] or {})
        self.params[option] = dict.fromkeys(values, "VALUE_SPECIFIED_IN_NO_LOG_PARAMETER")
        public = " ".join(str(self.params[name]) for name in self.params)
        # Do not mask short values, or text that is also in a public option. `no_log_values` contains only values of this option. If a value
        # is a list, each item is a separate entry there.
        self.no_log_values.difference_update(
            [value for value in self.no_log_values if len(value) < MIN_MASKED_SECRET_LENGTH or value in public]
        )
        return values


def trim_list_options(params: Fields, spec: t.Mapping[str, t.Any]) -> None:
    """Read `group:a, group:b` like the filter as_list. Ansible splits such text at its commas, but keeps spaces and empty parts."""
    for name, option in spec.items():
        if option.get("elements") in ("str", "path") and params[name]:
            params[name] = [part.strip() for each in params[name] for part in split_principals(each) if part.strip()]


def pick_fields(fields: t.Mapping[str, t.Any] | None, names: t.Iterable[str]) -> Fields:
    """The named fields, for a diff. Empty if `fields` is None."""
    return {name: fields.get(name) for name in names} if fields is not None else {}
