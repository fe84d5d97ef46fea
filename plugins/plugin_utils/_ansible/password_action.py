# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""The base of the actions of the role password. They keep its progress in the variable `_sso_password`."""

import dataclasses
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.client_action import ClientAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal
from ansible_collections.holdfast.sso.plugins.plugin_utils._store.password_progress import Progress


class PasswordAction(ClientAction):
    @property
    def progress(self) -> Progress:
        return Progress.from_variable(self.variables["_sso_password"])

    def record(self, progress: Progress, **changes: t.Any) -> None:
        self.register_host_variables({"_sso_password": dataclasses.replace(progress, **changes).describe()})

    def judge(self, heading: str, errors: t.Sequence[str], warnings: t.Sequence[str] = ()) -> Result:
        """Show the warnings, and return a refusal if there are errors."""
        for warning in warnings:
            self._display.warning(warning)
        return refusal(errors, heading) if errors else {}
