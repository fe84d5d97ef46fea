# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A slow login gets time, and a dead host does not."""

from __future__ import annotations

import signal
import types
import typing as t

import pytest
from ansible.errors import AnsibleConnectionFailure
from ansible_collections.holdfast.sso.plugins.action.server_info import add_slowness_warning
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.login import ask_patiently, ssh_timeout, task_timeout, time_limit

HOSTVARS = {"m1": {"ansible_timeout": 7}, "m2.example.org": {"ansible_ssh_timeout": "90", "ansible_timeout": 7}}
# What OpenSSH and Ansible say.
DEAD = "Failed to connect to the host via ssh: ssh: connect to host 192.0.2.1 port 22: Connection timed out"
REFUSED = "Failed to connect to the host via ssh: ssh: connect to host 192.0.2.1 port 22: Connection refused"
NO_BANNER = "Failed to connect to the host via ssh: Connection timed out during banner exchange"
NO_KEYS = "Failed to connect to the host via ssh: Connection to 192.0.2.1 port 22 timed out"
NO_PROMPT = "Timeout (5s) waiting for privilege escalation prompt: "


class Host:
    """A connection with a limit of 3 s. It fails with these errors, and then answers."""

    def __init__(self, *errors: str) -> None:
        self._errors, self._timeout = list(errors), 3
        self.events: list[int | str] = []

    def has_option(self, name: str) -> bool:
        return name == "timeout"

    def get_option(self, _name: str) -> int:
        return self._timeout

    def set_option(self, _name: str, value: int) -> None:
        self._timeout = value

    def reset(self) -> None:
        self.events.append("reset")

    def _answer(self) -> str:
        self.events.append(self._timeout)
        if self._errors:
            raise AnsibleConnectionFailure(self._errors.pop(0))
        return "answer"

    def ask(self, delegate_to: str | None = None, **variables: t.Any) -> str:
        task, templar = types.SimpleNamespace(delegate_to=delegate_to), types.SimpleNamespace(template=lambda value: value)
        action = types.SimpleNamespace(_connection=self, _task=task, _templar=templar)
        return ask_patiently(action, self._answer, {"inventory_hostname": "m1", "hostvars": HOSTVARS, **variables})


@pytest.mark.parametrize(
    ("host_is", "short_name", "seconds"),
    [("needed", "m1", 30), ("wanted", "m1", 7), ("optional", "m1", 3), ("needed", "m2", 90), ("wanted", "m2", 90), ("optional", "m2", 3)],
)
def test_limit_is_that_of_the_host_to_which_ansible_connects(host_is: str, short_name: str, seconds: int) -> None:
    assert ssh_timeout(host_is=host_is, host="m1", short_name=short_name, hostvars=HOSTVARS) == seconds


def test_limit_of_a_task_includes_both_attempts_to_log_in() -> None:
    assert [task_timeout(host=host, hostvars=HOSTVARS, at_least=60) for host in HOSTVARS] == [60, 30 + 90 + 15]


@pytest.mark.parametrize("error", [NO_BANNER, NO_KEYS])
def test_login_that_has_begun_gets_more_time(error: str) -> None:
    host = Host(error)
    assert (host.ask(), host.events) == ("answer", [3, 30])


def test_second_attempt_has_the_timeout_of_the_delegated_host() -> None:
    host = Host(NO_BANNER)
    assert (host.ask("m2.example.org"), host.events) == ("answer", [3, 90])


@pytest.mark.parametrize("error", [DEAD, REFUSED])
def test_host_without_a_tcp_connection_is_asked_once(error: str) -> None:
    host = Host(error)
    with pytest.raises(AnsibleConnectionFailure, match=error):
        host.ask()
    assert host.events == [3]


def test_slow_sudo_gets_more_time() -> None:
    host = Host(NO_PROMPT, NO_PROMPT)
    assert (host.ask(), host.events) == ("answer", [3, "reset", 3, 30])


def test_old_connection_to_a_dead_host_gets_no_more_time() -> None:
    host = Host(NO_PROMPT, DEAD)
    with pytest.raises(AnsibleConnectionFailure, match=DEAD):
        host.ask()
    assert host.events == [3, "reset", 3]


@pytest.mark.parametrize(("skips", "events"), [(False, [3, 30]), (True, [3])])
def test_login_that_never_ends_fails_with_the_measured_time(skips: bool, events: list[int]) -> None:
    host = Host(NO_BANNER, NO_BANNER)
    with pytest.raises(AnsibleConnectionFailure, match=r"no login within \d+ s: .* banner exchange"):
        host.ask(_sso_skips_slow_login=skips)
    assert host.events == events


def test_slow_answer_warns_with_the_measured_time() -> None:
    answer = {"server": {"name": "m1"}, "everywhere": None}
    assert add_slowness_warning(answer, 16.2)["warnings"] == ["m1 is slow: it has answered after 16 s"]
    assert add_slowness_warning(answer, 6) == answer
    assert "warnings" not in add_slowness_warning(answer | {"everywhere": {"servers": []}}, 16.2)


@pytest.mark.medium
def test_host_that_never_answers_counts_as_unreachable() -> None:
    handler = signal.getsignal(signal.SIGALRM)
    with pytest.raises(AnsibleConnectionFailure, match="no answer within 1 s"), time_limit(1):
        signal.pause()
    assert signal.getsignal(signal.SIGALRM) is handler
