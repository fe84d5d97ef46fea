"""Tries each action with each role, on both interfaces. The table in docs/guide/access-control.md says which requests must be refused."""

from __future__ import annotations

import base64
from typing import Any

import pytest
from support.environment import Environment
from support.hosts import PROJECT
from support.people import EVERYBODY, PEOPLE, Person, Request

ACCESS_PAGE = PROJECT / "docs" / "guide" / "access-control.md"


def allowed_people() -> dict[str, set[str]]:
    """The people who may do each action."""
    lines = iter(ACCESS_PAGE.read_text(encoding="utf-8").splitlines())
    header = next(cells for line in lines if (cells := _cells(line))[:1] == ["act"])
    next(lines)
    table = {}
    for line in lines:
        act, *rights = _cells(line) or [""]
        if not act:
            break
        table[act] = {PEOPLE[role] for role, right in zip(header[1:], rights, strict=True) if right == "yes"}
    return table


def _cells(line: str) -> list[str]:
    return [cell.strip() for cell in line.strip("|").split("|")] if line.startswith("|") else []


def request_for_each_action(files: dict[str, Any], ciphertext: str) -> dict[str, Request]:
    """The requests change nothing, even for a caller who is allowed. `files` is the current state of that application,
    `ciphertext` one of its values in the context `c`.
    """
    value = {"application": "files", "context": "c"}
    unchanged = {name: files[name] for name in files if name not in {"name", "version"}}
    return {
        "encrypt": ("POST", "/v1/encrypt", value | {"plaintext": base64.b64encode(b"v").decode()}),
        "decrypt": ("POST", "/v1/decrypt", value | {"ciphertext": ciphertext}),
        "list configuration": ("GET", "/v1/applications/files/config", None),
        "read configuration": ("GET", "/v1/applications/files/config/transfer", None),
        "reveal configuration": ("GET", "/v1/applications/files/config/transfer?reveal=true", None),
        "change configuration": ("DELETE", "/v1/applications/files/config/transfer?dry_run=true", None),
        "read history": ("GET", "/v1/applications/files/config/transfer/history", None),
        "read old versions": ("GET", "/v1/applications/files/config/transfer/versions/1", None),
        "read application": ("GET", "/v1/applications/files", None),
        "change application": ("PUT", "/v1/applications/files?dry_run=true", unchanged | {"contact": "another"}),
        "change application users": ("PUT", "/v1/applications/files?dry_run=true", unchanged | {"users": ["group:others"]}),
        "list mappings": ("GET", "/v1/applications/bank/mappings", None),
        "read mapping": ("GET", "/v1/applications/bank/mappings/user:hf-alice", None),
        "manage mappings": ("DELETE", "/v1/applications/bank/mappings/user:hf-alice?dry_run=true", None),
        "manage own mapping": ("GET", "/v1/applications/bank/mapping", None),
        "look up own credentials": ("GET", "/v1/applications/bank/credentials", None),
        "issue ticket": ("POST", "/v1/applications/bank/tickets", {}),
        "redeem ticket": ("POST", "/v1/applications/bank/tickets/redeem", {"ticket": "hft1.none", "sender": "user:hf-alice"}),
        "manage unit credentials": (
            "DELETE",
            "/v1/applications/files/unit-credentials/transfer.service/sftp-password?dry_run=true",
            None,
        ),
        "read roles": ("GET", "/v1/roles", None),
        "manage roles": ("PUT", "/v1/roles/sso_auditor?dry_run=true", {"members": ["group:others"]}),
        "enable SSO": ("PUT", "/v1/sso", {"enabled": True}),
        "read audit": ("GET", "/v1/audit/head", None),
        "export store": ("GET", "/v1/export", None),
        "import store": ("POST", "/v1/import?dry_run=true", {"format": "holdfast store 1"}),
        "manage secret": ("GET", "/v1/secret", None),
        "manage master": ("POST", "/v1/master/deactivate", {"dry_run": True}),
        "manage servers": ("GET", "/v1/servers", None),
    }


@pytest.fixture(scope="module")
def requests(env: Environment, store: dict[str, str]) -> dict[str, Request]:
    ciphertext = env.api("s1", "POST", "/v1/encrypt", {"application": "files", "context": "c", "plaintext": "dg=="})["ciphertext"]
    return request_for_each_action(env.api("s1", "GET", "/v1/applications/files"), ciphertext)


def test_every_action_of_the_table_has_a_request(requests: dict[str, Request]) -> None:
    assert requests.keys() == allowed_people().keys()


@pytest.mark.parametrize("interface", ["socket", "tls"])
@pytest.mark.parametrize("name", EVERYBODY)
def test_person_is_allowed_and_refused_as_the_table_says(name: str, interface: str, env: Environment, requests: dict[str, Request]) -> None:
    person, sent = Person(env, name), list(requests.values())
    responses = dict(zip(requests, person.send_all("s1", sent) if interface == "socket" else person.send_all_over_tls("m2", sent), strict=True))
    refused = {action for action, response in responses.items() if (response.status, response.problem) == (403, "forbidden")}
    assert refused == {action for action, people in allowed_people().items() if name not in people}
    assert {action: response for action, response in responses.items() if response.status >= 500} == {}
