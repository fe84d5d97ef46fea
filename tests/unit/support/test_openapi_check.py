# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A test fails if the fake ssod or a module differs from the OpenAPI description of the real ssod."""

from __future__ import annotations

import contextlib
import re
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.module_utils._api import client as _ssod
from ansible_collections.holdfast.sso.tests.unit.support import openapi_check
from ansible_collections.holdfast.sso.tests.unit.support.fake_ssod import ROUTES, FakeSsod, Problem, Undescribed
from ansible_collections.holdfast.sso.tests.unit.support.rig import Rig

MASTER = FakeSsod().get_master()


@pytest.mark.parametrize(
    ("answer", "error"),
    [
        ({**MASTER, "colour": "red"}, "'colour' was unexpected"),
        ({name: value for name, value in MASTER.items() if name != "managed_by"}, "'managed_by' is a required property"),
        ({**MASTER, "epoch": "3"}, "answer 200.epoch: '3' is not of type 'integer'"),
        ({**MASTER, "mastership": "asleep"}, "'asleep' is not one of"),
        (Problem(418, "forbidden"), "does not answer 418"),
        (Problem(403, "database-unavailable"), "'urn:holdfast:problem:database-unavailable' is not one of"),
    ],
)
def test_a_wrong_answer_fails_the_test(rig: Rig, ssod: FakeSsod, answer: t.Any, error: str) -> None:
    ssod.overrides["GET /v1/master"] = answer
    with pytest.raises(AssertionError, match=re.escape(error)):
        rig.run("master_server_info")


def test_the_own_answers_of_the_fake_are_checked_too(rig: Rig, ssod: FakeSsod) -> None:
    ssod.mastership = "asleep"
    with pytest.raises(AssertionError, match="'asleep' is not one of"):
        rig.run("master_server_info")


def test_a_test_can_say_that_an_answer_is_not_described(rig: Rig, ssod: FakeSsod) -> None:
    ssod.overrides["POST /v1/look"] = Undescribed(Problem(404, "no-such-path"), "a proxy answers instead of ssod")
    assert rig.run("server_info", everywhere=True)["failed"]


@pytest.mark.parametrize(
    ("send", "error"),
    [
        (lambda api: api.get("nothing"), "no such route"),
        (lambda api: api.delete("master"), "no such route"),
        (lambda api: api.delete("servers", "s1", dry_run=True), "no query parameter dry_run"),
        (lambda api: api.get("applications", "a", "mappings", limit="many"), "query limit: 'many' is not of type 'integer'"),
        (lambda api: api.post("master", "deactivate", body={"dryrun": True}), "'dryrun' was unexpected"),
        (lambda api: api.put("servers", "s2", body={"may_become_master": False}), "'address' is a required property"),
    ],
)
def test_a_wrong_request_fails_the_test(rig: Rig, ssod: FakeSsod, send: t.Callable[[_ssod.SsodClient], object], error: str) -> None:
    with contextlib.suppress(_ssod.SsodRefusal):
        send(_ssod.SsodClient(rig.socket_path))
    with pytest.raises(AssertionError, match=re.escape(error)):
        ssod.assert_matches_openapi()


def test_the_real_ssod_has_every_route_of_the_fake() -> None:
    paths = openapi_check.description()["paths"]
    described = {(method.upper(), re.sub(r"\{\w+\}", "([^/]+)", path)) for path, methods in paths.items() for method in methods}
    assert {(method, pattern) for method, pattern, _act in ROUTES} <= described
