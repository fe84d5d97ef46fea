# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How status.yml asks a server."""

import types
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.action._server_status import ActionModule

ANSWER = {"server": {"epoch": 1}, "environment": {"epoch": 1}}


def ask(variables: dict[str, t.Any]) -> tuple[dict[str, t.Any], list[str]]:
    """The result for m2, and the caller of each module that has run. No role has given sso_operator its default."""
    action, callers = object.__new__(ActionModule), []
    action.host, action.variables = "m2", {"hostvars": {"m2": variables}, "ansible_play_hosts_all": ["m1", "m2"]}
    action._templar = types.SimpleNamespace(template=lambda value: value)
    action.ask = lambda _module, **_options: callers.append(action.operator_of("m2")) or ANSWER
    return action.execute({"asked_before": 1, "has_early_answers": True, "must_reach_database": False}), callers


@pytest.mark.parametrize("early", [{"skipped": True}, {"is_enough": False, "msg": "ssod does not answer"}])
def test_server_without_an_early_answer_is_asked_as_root(early: dict[str, t.Any]) -> None:
    assert ask({"__sso_early_status": early}) == (ANSWER | {"is_enough": True}, ["root"])


def test_nobody_is_asked_twice() -> None:
    assert ask({"__sso_early_status": ANSWER}) == (ANSWER | {"is_enough": True}, [])
    assert ask({"__sso_client_deliveries": {"reachable": False, "msg": "timed out"}}) == ({"is_enough": False, "msg": "timed out"}, [])
