"""`ssoctl master` takes and leaves the role of master. It asks for confirmation only before leaving it."""

from __future__ import annotations

import json

import pytest
from fake_ssod import FakeSsod
from ssoctl_harness import Ssoctl
from ssoctl_samples import ACTIVATED, master_document


def test_status_shows_the_master_and_the_role_of_this_server(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers["GET /v1/master"] = master_document(this_server="m2", mastership="passive", sentence="attached: master m1")
    sentence, _, *facts = ssoctl("master", "status").out.splitlines()
    assert sentence == "attached: master m1"
    assert [line.split() for line in facts[:3]] == [["master", "m1"], ["epoch", "3"], ["this", "server", "m2,", "passive"]]


def test_status_reports_that_there_is_no_master(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers["GET /v1/master"] = master_document(master=None, mastership="passive", sentence="detached: no master")
    result = ssoctl("master", "status")
    assert result.code == 0
    assert result.out.startswith("detached: no master\n")
    assert ["master", "none"] in [line.split() for line in result.out.splitlines()]


def test_activate_shows_the_result_of_each_server(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    """It does not ask for confirmation."""
    fake.answers["POST /v1/master/activate"] = ACTIVATED
    result = ssoctl("master", "activate")
    assert result.code == 0
    assert result.out.startswith("m2 is now the master, epoch 4\n")
    assert "timed out" in result.out and "0.12" in result.out
    assert fake.requests[0].body == {"dry_run": False}


def test_activate_supports_an_expected_epoch_and_a_dry_run(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers["POST /v1/master/activate"] = {"changed": True, "master": None, "epoch": 3, "servers": []}
    result = ssoctl("master", "activate", "--expected-epoch", "3", "--dry-run")
    assert result.out == "this server would become the master; now it is none, epoch 3\n"
    assert fake.requests[0].body == {"dry_run": True, "expected_epoch": 3}


def test_activate_reports_if_the_server_was_already_the_master(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers["POST /v1/master/activate"] = {"changed": False, "master": "m1", "epoch": 3, "servers": []}
    assert ssoctl("master", "activate").out == "m1 was already the master, epoch 3\n"


def test_deactivate_requires_yes_without_a_terminal(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    result = ssoctl("master", "deactivate")
    assert result.code == 2
    assert "--yes" in result.err
    assert fake.requests == []


@pytest.mark.parametrize(("changed", "words"), [(True, "has left"), (False, "was not the master")])
def test_deactivate_reports_whether_the_server_was_the_master(fake: FakeSsod, ssoctl: Ssoctl, changed: bool, words: str) -> None:
    fake.answers["POST /v1/master/deactivate"] = {"changed": changed, "epoch": 3}
    result = ssoctl("master", "deactivate", "--yes")
    assert result.code == 0
    assert words in result.out


def test_deactivate_succeeds_with_a_warning_if_the_database_is_unreachable(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    """The cluster can continue, because this server is not the master any more."""
    fake.answers["POST /v1/master/deactivate"] = {"changed": True, "epoch": 3, "recorded": False}
    result = ssoctl("master", "deactivate", "--yes")
    assert result.code == 0
    assert "the SSO database cannot be reached" in result.err


def test_deactivate_dry_run_does_not_require_yes(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers["POST /v1/master/deactivate"] = {"changed": True, "epoch": 3}
    assert "would leave" in ssoctl("master", "deactivate", "--dry-run").out
    assert fake.requests[0].body == {"dry_run": True}


def test_json_option_prints_the_answers_of_ssod(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers |= {
        "GET /v1/master": master_document(),
        "POST /v1/master/activate": ACTIVATED,
        "POST /v1/master/deactivate": {"changed": True, "epoch": 3},
    }
    assert json.loads(ssoctl("master", "status", "--json").out) == master_document()
    assert json.loads(ssoctl("master", "activate", "--json").out) == ACTIVATED
    assert json.loads(ssoctl("master", "deactivate", "--yes", "--json").out) == {"changed": True, "epoch": 3}
