# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""How far a change of password has come, and which step follows. It never has a value."""

import dataclasses
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._store.password import failure_reasons


@dataclasses.dataclass(frozen=True, kw_only=True)
class Progress:
    """The role password reads the fields and the results of `describe` as `_sso_password`."""

    entry: str
    # The full paths in sso_apply and sso_test.
    files: t.Mapping[str, str]
    accounts: t.Sequence[str] = ()
    unchecked: t.Sequence[str] = ()
    discards: bool = False
    tests_current: bool = True
    check_mode: bool = False

    # From the plan. The run asks the `hosts` that may read the value, and cannot ask the `programs`.
    is_pending: bool = False
    hosts: t.Sequence[str] = ()
    programs: t.Sequence[str] = ()
    # The current version of the configuration.
    version: int = 0

    claim: t.Mapping[str, t.Any] = dataclasses.field(default_factory=dict)
    was_pending: bool = False
    # Why each attempt has failed, or an empty text if it has passed. roles/password/tasks/change.yml names the attempts.
    errors: t.Mapping[str, str] = dataclasses.field(default_factory=dict)
    # When the pending value became current or was discarded, in seconds since 1970.
    finished_at: float = 0
    summary: str = ""

    @classmethod
    def from_variable(cls, variable: t.Mapping[str, t.Any]) -> t.Self:
        return cls(**{field.name: variable[field.name] for field in dataclasses.fields(cls)})

    def has_passed(self, attempt: str) -> bool:
        return self.errors.get(attempt) == ""

    @property
    def logs_in(self) -> bool:
        """Whether the pending value has logged in."""
        return self.has_passed("earlier") or self.has_passed("new")

    def describe(self) -> dict[str, t.Any]:
        must_apply = not self.logs_in and not self.discards
        return dataclasses.asdict(self) | {
            "is_due": not self.check_mode and (self.is_pending or not self.discards),
            "waits_for_other_account": bool(self.accounts) and not self.discards,
            "must_test_current": self.tests_current and not self.is_pending,
            "may_be_in_target": self.was_pending and not self.discards,
            "logs_in": self.logs_in,
            "must_check_fit": must_apply and bool(self.hosts),
            "must_apply": must_apply,
            "is_applied": self.has_passed("apply"),
            "last_step": "discard" if self.discards else "activate",
            "confirms_deliveries": bool(self.hosts) and not self.check_mode and not self.discards,
            "refusal": self.find_refusal(),
        }

    def find_refusal(self) -> dict[str, t.Any]:
        """The `heading` and the `reasons` if the attempts so far forbid to go on. Otherwise, there are no reasons."""
        heading, reasons = "", []
        if self.errors.get("current"):
            heading = f"the current value of {self.entry} does not log in, and nothing was changed"
            advice = "Next: correct the test. If the password has expired, or the target does not have it, add -e sso_test_current=false"
            reasons = [f"sso_test: {self.errors['current']}", advice]
        elif self.has_passed("wrong"):
            heading = f"sso_test passes with a wrong password, so the value of {self.entry} stays pending"
            reasons = ["Next: make the test log in with the password in sso_values, and run this with -e sso_resume=true"]
        elif "old" in self.errors and not (self.discards and self.has_passed("old")):
            heading = f"the change of {self.entry} is not complete"
            reasons = failure_reasons(entry=self.entry, errors=self.errors, discard=self.discards)
        return {"heading": heading, "reasons": reasons}
