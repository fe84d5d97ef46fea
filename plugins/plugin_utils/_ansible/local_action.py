# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""The common parts of the actions on the control node: checked options, access to its files, and helpful errors."""

import abc
import contextlib
import os
import typing as t

from ansible.errors import AnsibleActionFail
from ansible.plugins.action import ActionBase
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFileError, ControlNodeFiles
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.vault import AnsibleVault


class ControlNodeAction(ActionBase):
    """An action that runs on the control node, inside Ansible, so that it can read encrypted files."""

    TRANSFERS_FILES = False
    _requires_connection = False
    SPEC: t.Mapping[str, t.Any] = {}
    SPEC_RULES: t.Mapping[str, t.Any] = {}
    # Options with a path on the control node. A relative one begins at the directory in which the playbook was started.
    PATH_OPTIONS: tuple[str, ...] = ()

    def run(self, tmp: str | None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        result = super().run(tmp, task_vars)
        _unused, options = self.validate_argument_spec(argument_spec=dict(self.SPEC), **self.SPEC_RULES)
        result.update(changed=False)
        options.update({name: os.path.abspath(options[name]) for name in self.PATH_OPTIONS if options[name]})
        self._task_vars = task_vars or {}
        with self.reporting_errors():
            result.update(self.execute(options, ControlNodeFiles(AnsibleVault(self._loader))))
        return result

    @abc.abstractmethod
    def execute(self, options: dict[str, t.Any], files: ControlNodeFiles) -> dict[str, t.Any]:
        """Carry out the options. Returns the members of the result, in addition to `changed: false`."""

    def read_environment(self) -> dict[str, str]:
        """For a program on the control node. The keyword `environment` may name a proxy, for example."""
        given: dict[str, t.Any] = {}
        self._compute_environment_string(given)
        return {**os.environ, **{name: str(value) for name, value in given.items()}}

    @contextlib.contextmanager
    def reporting_errors(self) -> t.Iterator[None]:
        """Convert errors to Ansible's. Leave out the cause, because Ansible would print the same text twice."""
        try:
            yield
        except ControlNodeFileError as error:
            raise AnsibleActionFail(str(error)) from None
