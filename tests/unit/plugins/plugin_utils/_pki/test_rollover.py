# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""When the rollover of the CA may continue, and which servers block it."""

from __future__ import annotations

import itertools
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import rollover
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.rollover import ca_step_is_due


def ca_step_errors(*fields: t.Any, **named: t.Any) -> list[str]:
    return rollover.ca_step_errors(rollover.CaRolloverStep(*fields, **named))


GROUPS = {"sso_servers": ["m1", "s1"]}
OLD_CERTIFICATE = {"authorities": ["a1"], "issuer": "a1"}


def server_info(name: str, certificate: t.Mapping[str, t.Any] | None = None, enrolled: t.Sequence[str] = ("m1", "s1")) -> dict[str, t.Any]:
    return {
        "server": {"name": name, "certificate": certificate or OLD_CERTIFICATE},
        "environment": {"master": "m1"},
        "servers": [{"name": each} for each in enrolled],
    }


SERVER_INFOS = {name: server_info(name) for name in GROUPS["sso_servers"]}


def only_error(messages: list[str]) -> str:
    assert len(messages) == 1, messages
    return messages[0]


def test_rollover_allows_only_the_defined_steps() -> None:
    taken = {
        (step, to, *flags)
        for step, to in itertools.product(("", "trust", "issue", "drop"), ("trust", "issue", "drop", "undone"))
        for flags in ({}, {"undo": True}, {"drop": True}, {"renew": True})
        if ca_step_is_due(to, step, **flags)
    }
    assert taken == {
        ("", "trust", "renew"),
        ("trust", "issue"),
        ("trust", "issue", "drop"),
        ("trust", "issue", "renew"),
        ("issue", "drop", "drop"),
        ("issue", "trust", "undo"),
        ("trust", "undone", "undo"),
    }


def test_step_may_begin_when_all_servers_have_taken_the_previous_one() -> None:
    assert ca_step_errors("issue", GROUPS, SERVER_INFOS, {"authorities": ["a1"]}) == []
    assert ca_step_errors("drop", GROUPS, SERVER_INFOS, OLD_CERTIFICATE) == []


def test_error_names_every_server_that_blocks_a_step() -> None:
    wanted = {"authorities": ["a1"]}
    assert "s1 has not completed the previous step (authorities)" in only_error(
        ca_step_errors("issue", GROUPS, SERVER_INFOS | {"s1": server_info("s1", {"authorities": ["b2"]})}, wanted)
    )
    assert "s1 does not answer" in only_error(ca_step_errors("issue", GROUPS, SERVER_INFOS | {"s1": {"unreachable": True}}, wanted))
    assert "--limit leaves s1 out" in only_error(ca_step_errors("issue", GROUPS, {"m1": server_info("m1")}, wanted))
    assert "s1 is enrolled and not in the inventory" in only_error(ca_step_errors("issue", {"sso_servers": ["m1"]}, {"m1": server_info("m1")}, wanted))


def test_a_rollover_needs_the_list_of_servers() -> None:
    errors = ca_step_errors("trust", GROUPS, {name: {"msg": "ssod does not answer"} for name in SERVER_INFOS}, {})
    assert "it is not known which servers there are" in errors[0]
    assert len(errors) == 3


def test_external_database_must_trust_the_new_ca_first() -> None:
    message = only_error(ca_step_errors("issue", GROUPS, SERVER_INFOS, {}, engine="external", pki_dir="/pki"))
    assert "ask them to trust /pki/ca-new.pem beside the old one" in message
    assert ca_step_errors("issue", GROUPS, SERVER_INFOS, {}, engine="external", database_trusts=True) == []
    assert ca_step_errors("trust", GROUPS, SERVER_INFOS, {}, engine="external") == []


def test_rollover_of_an_external_ca_is_refused() -> None:
    assert "you manage the CA" in only_error(ca_step_errors("trust", GROUPS, SERVER_INFOS, {}, source="files"))


@pytest.mark.parametrize(("to", "is_refused"), [("trust", False), ("issue", True), ("drop", True), ("undone", False)])
def test_step_waits_for_the_event_listener(to: str, is_refused: bool) -> None:
    groups = GROUPS | {"sso_event_listener": ["control"]}
    assert ["event_listener.yml" in each for each in ca_step_errors(to, groups, SERVER_INFOS, {})] == [True] * is_refused
    assert ca_step_errors(to, groups, SERVER_INFOS, {}, programs_trust=True) == []


def test_servers_keep_the_old_ca_until_the_programs_trust_the_new_one() -> None:
    programs = ["alice.example.com", "billing"]
    assert ca_step_errors("issue", GROUPS, SERVER_INFOS, {}) == []
    message = only_error(ca_step_errors("issue", GROUPS, SERVER_INFOS, {}, programs=programs))
    assert ": alice.example.com, billing. " in message and "issue_certificate.yml" in message
    assert ca_step_errors("issue", GROUPS, SERVER_INFOS, {}, programs_trust=True, programs=programs) == []
    assert ca_step_errors("trust", GROUPS, SERVER_INFOS, {}, programs=programs) == []
