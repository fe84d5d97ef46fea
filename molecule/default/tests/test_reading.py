"""What users of the single host can read."""

from __future__ import annotations

import json
from collections.abc import Callable

import pytest
from support.environment import Environment
from support.hosts import as_user


@pytest.mark.usefixtures("read_password")
def test_masked_password_is_hidden_by_default(env: Environment, password: str) -> None:
    output = env.host("sso1").check_output("ssoctl config get sftp-receive orders-in")
    assert "sftp.example.com" in output
    assert password not in output


def test_password_can_be_read_after_a_restart(env: Environment, read_password: Callable[[], str], password: str) -> None:
    env.ssh("sso1", "systemctl restart ssod")
    assert read_password() == password


@pytest.mark.parametrize(("user", "sees_actions"), [("root", True), ("daemon", False)])
def test_status_page_shows_the_latest_actions_only_to_an_administrator(env: Environment, user: str, sees_actions: bool) -> None:
    env.wait_until_healthy()
    program = 'import urllib.request; print(urllib.request.urlopen("http://127.0.0.1:7480/v1/page").read().decode())'
    page = json.loads(env.host("sso1").check_output(f"{as_user(user)} python3 -c %s", program))
    assert (page["status"]["server"]["name"], page["level"]) == ("sso1", "well")
    assert (page["acts"] is not None) == sees_actions
