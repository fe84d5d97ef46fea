# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""The base of the actions that run modules on the task's host, and read the variables of the roles."""

import abc
import typing as t

from ansible.errors import AnsibleConnectionFailure, AnsibleError
from ansible.module_utils.parsing.convert_bool import boolean
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.login import ask_patiently, task_timeout, time_limit
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.play import add_earlier_warnings
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.shell import ShellAction, can_switch_pipelining_off
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.host import Host

Result = dict[str, t.Any]


def module_failed_to_start(result: t.Mapping[str, t.Any]) -> bool:
    """Whether the module gave no result, because it never started. Ansible then returns what the host has printed."""
    return bool(result.get("failed")) and "module_stderr" in result


def add_start_failure_cause(result: dict[str, t.Any]) -> dict[str, t.Any]:
    """If the module never started, add the reason to Ansible's message: the first line that the host printed."""
    lines = f"{result.get('module_stderr', '')}\n{result.get('module_stdout', '')}".split("\n")
    cause = next((line.strip() for line in lines if line.strip() and "Shared connection to" not in line), "")
    return {**result, "msg": f"{result.get('msg', 'the module did not start')}: {cause}"} if module_failed_to_start(result) and cause else result


class FirstContactAction(ShellAction):
    def run_first_module(self, task_vars: Result, module: str | None = None, arguments: Result | None = None) -> Result:
        """Run a module that only reads, on a host that this run may not have reached yet. Raises AnsibleConnectionFailure.

        Our playbooks switch pipelining on, because it saves most of the time of a task. A sudo with the option requiretty refuses it.
        Then the module runs again without pipelining, and the fact sso_pipelining switches it off for the later tasks.
        """

        def run() -> Result:
            return self._execute_module(module_name=module, module_args=arguments, task_vars=task_vars)

        def run_in_either_way() -> Result:
            if not can_switch_pipelining_off(self._connection):
                return run()
            try:
                if not module_failed_to_start(result := run()):
                    return result
            except AnsibleConnectionFailure:
                raise
            except AnsibleError:
                pass  # sudo may have ended before it asked for the password; if there is another reason, the next attempt reports it
            self._connection.set_option("pipelining", False)
            if not module_failed_to_start(result := run()):
                result["ansible_facts"] = {**result.get("ansible_facts", {}), "sso_pipelining": False}
            return result

        return add_start_failure_cause(ask_patiently(self, run_in_either_way, task_vars))

    def limit_time(self, task_vars: Result, at_least: int = 0) -> t.ContextManager[None]:
        host = self._task.delegate_to or task_vars["inventory_hostname"]
        return time_limit(task_timeout(host=host, hostvars=task_vars["hostvars"], at_least=at_least))


class HostAction(FirstContactAction):
    """`host` is the host on which the modules run. A delegated task needs `delegate_facts`, or each one looks for its Python again."""

    SPEC: t.Mapping[str, t.Any] = {}

    def run(self, tmp: None = None, task_vars: Result | None = None) -> Result:
        super().run(tmp, task_vars)
        self.variables = task_vars or {}
        self.host = self._task.delegate_to or self.variables["inventory_hostname"]
        self._facts: Result = {}
        self._warnings: list[str] = []
        result = add_earlier_warnings(self.execute(self.read_options()))
        kept = {"ansible_facts": self._facts | result.get("ansible_facts", {}), "warnings": [*self._warnings, *result.get("warnings", ())]}
        return {"changed": False, **result, **{name: each for name, each in kept.items() if each}}

    def read_options(self) -> Result:
        return dict(self.validate_argument_spec(argument_spec=dict(self.SPEC))[1])

    @abc.abstractmethod
    def execute(self, options: Result) -> Result:
        """Carry out the options, and return the task's result."""

    def variable(self, name: str, default: t.Any = None) -> t.Any:
        """A variable of the task. In a delegated task, it is still that of the play's host."""
        value = self._templar.template(self.variables.get(name))
        return default if value is None else value

    def is_true(self, name: str, *, default: bool = False) -> bool:
        return bool(boolean(self.variable(name, default), strict=False))

    def read_hosts(self, names: t.Iterable[str]) -> list[Host]:
        """What the survey has found on these hosts."""
        return [Host(**self.variables["hostvars"][name]["_sso_host"]) for name in names]

    def read_infos(self, names: t.Iterable[str]) -> dict[str, Result]:
        """Each host's first answer in this run, also if it has failed."""
        return {name: self.variables["hostvars"][name].get("__sso_info") or {} for name in names}

    def operator_of(self, host: str) -> str:
        """A task outside a role lacks the role's default."""
        return str(self.variables["hostvars"][host].get("sso_operator") or self.variable("sso_operator", "root"))

    def call(self, module: str, *, check_mode: bool | None = None, **arguments: t.Any) -> Result:
        """Run a module of this collection as the host's operator, and return its result, also if it has failed."""
        task_mode = self._task.check_mode
        self._task.check_mode = task_mode if check_mode is None else check_mode
        try:
            return self._keep(self._execute_module(f"holdfast.sso.{module}", self._with_caller(arguments), task_vars=self.variables))
        finally:
            self._task.check_mode = task_mode

    def ask(self, module: str, **arguments: t.Any) -> Result:
        """Like `call`, for a module that only reads. If the host does not answer in time, the result has only the reason, in `msg`."""
        try:
            with self.limit_time(self.variables):
                return self._keep(self.run_first_module(self.variables, f"holdfast.sso.{module}", self._with_caller(arguments)))
        except AnsibleConnectionFailure as error:
            return {"msg": str(error)}

    def _with_caller(self, arguments: Result) -> Result:
        return {name: each for name, each in {"caller": self.operator_of(self.host), **arguments}.items() if each is not None}

    def _keep(self, result: Result) -> Result:
        self._facts |= result.pop("ansible_facts", {})
        self._warnings += result.pop("warnings", ())
        return {name: each for name, each in result.items() if name not in ("invocation", "exception") and not name.startswith("_ansible")}


class DecidingAction(HostAction):
    """An action that only reads variables and results, and connects to no host."""

    _requires_connection = False
