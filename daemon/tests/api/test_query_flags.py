"""The routes pass `dry_run` and `reveal` on to their services."""

from __future__ import annotations

from datetime import UTC, datetime

import pytest
from servers import OWN_GROUP, Server

STORE, PEOPLE = "/v1/applications/store", "/v1/applications/people"
DEFINITION = {"enabled": True, "users": [OWN_GROUP], "fields": [{"name": "host"}, {"name": "password", "masked": True}]}


def test_version_has_its_masked_values_only_with_reveal(m1: Server) -> None:
    m1.ok("PUT", "/v1/applications/masked", DEFINITION)
    for password in ("old", "new"):
        m1.ok("PUT", "/v1/applications/masked/config/in", {"properties": {"host": "h", "password": password}})
    for number, password in ((1, "old"), (2, "new")):
        path = f"/v1/applications/masked/config/in/versions/{number}"
        answers = [m1.ok("GET", path + query)["properties"] for query in ("", "?reveal=false", "?reveal=true")]
        assert answers == [{"host": "h"}, {"host": "h"}, {"host": "h", "password": password}]


def test_dry_run_changes_nothing(m1: Server) -> None:
    m1.ok("PUT", STORE, DEFINITION)
    m1.ok("PUT", PEOPLE, DEFINITION | {"type": "individual"})
    time = datetime.now(UTC).isoformat()
    for name, host in (("in", "old"), ("in", "new"), ("deleted", "h")):
        m1.ok("PUT", f"{STORE}/config/{name}", {"properties": {"host": host}})
    m1.ok("DELETE", f"{STORE}/config/deleted")
    m1.ok("PUT", STORE, DEFINITION | {"contact": "new"})
    m1.ok("PUT", "/v1/applications/deleted", DEFINITION)
    m1.ok("DELETE", "/v1/applications/deleted")
    m1.ok("PUT", f"{PEOPLE}/mapping", {"external_id": "me", "credentials": {"password": "old"}})
    m1.ok("PUT", grant := f"{STORE}/unit-credentials/job.service/key", {"config": "in", "field": "host"})

    def state() -> list[object]:
        return [m1.ok("GET", path) for path in ("/v1/changes", "/v1/export")]

    before = state()
    for method, path, body in (
        ("PUT", f"{STORE}/config/in", {"properties": {"host": "newer"}}),
        ("DELETE", f"{STORE}/config/in", None),
        ("POST", f"{STORE}/config/in/rollback", {}),
        ("POST", f"{STORE}/config/in/destroy", {"versions": [1]}),
        ("POST", f"{STORE}/config/deleted/undelete", {}),
        ("POST", f"{STORE}/rollback", {"to": time}),
        ("POST", f"{STORE}/rollback", {"to": time, "after": "after "}),
        ("POST", "/v1/applications/deleted/undelete", {}),
        ("PUT", f"{PEOPLE}/mapping", {"credentials": {"password": "new"}}),
        ("DELETE", f"{PEOPLE}/mapping", None),
        ("PUT", grant, {"config": "in", "field": "password"}),
        ("DELETE", grant, None),
        ("PUT", "/v1/roles/sso_auditor", {"members": ["user:ann"]}),
    ):
        m1.ok(method, f"{path}?dry_run=true", body)
        assert state() == before, (method, path)


@pytest.mark.parametrize("query", ["dryrun=true", "dry_run=false&dry_run=true"])
def test_mistyped_or_repeated_flag_is_refused(m1: Server, query: str) -> None:
    assert m1.refused("DELETE", f"/v1/applications/app/config/in?{query}")["type"] == "malformed-request"
