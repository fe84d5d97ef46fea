# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The first request to a host finds out whether it allows pipelining."""

from __future__ import annotations

import types
import typing as t

import pytest
from ansible.errors import AnsibleConnectionFailure, AnsibleError
from ansible_collections.holdfast.sso.plugins.action.server_info import ActionModule

VARIABLES = {"inventory_hostname": "m1", "hostvars": {"m1": {"ansible_timeout": 10}}}
RESULT = {"changed": False, "server": {"name": "m1"}}
# Ansible's result if a sudo with German messages refuses to start a module.
NOT_STARTED = {"failed": True, "msg": "MODULE FAILURE", "module_stdout": "", "module_stderr": "sudo: Sie müssen ein TTY haben"}


class Connection:
    """A connection to a host that answers differently with and without pipelining."""

    def __init__(self, pipelining: bool) -> None:
        self.pipelining = pipelining
        self.options = ["pipelining"]
        self._shell = types.SimpleNamespace(tmpdir="none is made")

    def is_pipelining_enabled(self) -> bool:
        return self.pipelining

    def has_option(self, name: str) -> bool:
        return name in self.options

    def set_option(self, name: str, value: bool) -> None:
        assert name in self.options
        self.pipelining = value


class ScriptedAction(ActionModule):
    """The action with prepared answers instead of a real connection."""

    def __init__(self, pipelined: t.Any, plain: t.Any = None, pipelining: bool = True, **args: t.Any) -> None:
        self._connection = Connection(pipelining)
        self._task = types.SimpleNamespace(async_val=0, action="server_info", check_mode=False, args=args, delegate_to=None)
        self._supports_check_mode = self._supports_async = True
        self.answers, self.asked = {True: pipelined, False: RESULT if plain is None else plain}, []

    def _execute_module(self, **_unused: t.Any) -> dict[str, t.Any]:
        self.asked.append(self._connection.pipelining)
        answer = self.answers[self._connection.pipelining]
        if isinstance(answer, Exception):
            raise answer
        return dict(answer)


def test_host_that_allows_pipelining_is_asked_once() -> None:
    """In the normal case, there is no second request. An error from ssod counts as an answer."""
    for answer in (RESULT, {"failed": True, "msg": "there is no socket", "problem": "ssod-unreachable"}):
        action = ScriptedAction(answer)
        assert action.run(task_vars=VARIABLES) == answer
        assert action.asked == [True]


@pytest.mark.parametrize("refusal", [NOT_STARTED, AnsibleError("sudo ended before it asked for a password")])
def test_host_that_refuses_pipelining_is_asked_again_without_it(refusal: t.Any) -> None:
    """The fact sso_pipelining tells later tasks. The test covers sudo with and without a password, and messages in two languages."""
    action = ScriptedAction(refusal)
    assert action.run(task_vars=VARIABLES) == {**RESULT, "ansible_facts": {"sso_pipelining": False}}
    assert action.asked == [True, False]


def test_module_that_never_starts_fails_with_the_output_of_the_host() -> None:
    """If the module cannot start at all, for example without Python, the host must not count as one that only refuses pipelining."""
    for action in (ScriptedAction(NOT_STARTED, NOT_STARTED), ScriptedAction(None, NOT_STARTED, pipelining=False)):
        assert action.run(task_vars=VARIABLES) == {**NOT_STARTED, "msg": "MODULE FAILURE: sudo: Sie müssen ein TTY haben"}


def test_cause_is_shown_if_the_connection_has_no_option_for_pipelining() -> None:
    """That of podman has none, and a module does not start in a stopped container."""
    action = ScriptedAction(NOT_STARTED | {"module_stderr": "Error: container state improper"})
    action._connection.options = []
    assert action.run(task_vars=VARIABLES)["msg"] == "MODULE FAILURE: Error: container state improper"


def test_unreachable_host_is_not_asked_again() -> None:
    """The time limit for a dead host passes only once."""
    action = ScriptedAction(AnsibleConnectionFailure("no route to host"))
    with pytest.raises(AnsibleConnectionFailure):
        action.run(task_vars=VARIABLES)
    assert action.asked == [True]


def test_host_that_may_be_down_causes_no_error() -> None:
    """The reason is returned as a normal answer."""
    action = ScriptedAction(AnsibleConnectionFailure("no route to host"), may_be_down="yes")
    assert action.run(task_vars=VARIABLES) == {"changed": False, "reachable": False, "msg": "no route to host"}


def test_host_is_asked_once_if_pipelining_is_off() -> None:
    """Pipelining may be switched off, or the method to become root may not support it."""
    action = ScriptedAction(RESULT, pipelining=False)
    assert action.run(task_vars=VARIABLES) == RESULT
    assert action.asked == [False]
