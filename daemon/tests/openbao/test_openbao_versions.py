"""Who may read the versions of a secret, what the audit log records, and writes at the same time."""

from __future__ import annotations

import json
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import pytest
from api_requests import Files
from servers import Server


def write_versions(server: Server, name: str, *hosts: str) -> str:
    path = f"/v1/secret/data/app/{name}"
    for host in hosts:
        server.ok("POST", path, {"data": {"host": host}})
    return path


def test_user_reads_the_current_version_but_no_old_one(m1: Server, issued: Callable[..., Files]) -> None:
    path, job = write_versions(m1, "rights", "old", "new"), issued("job")
    for _ in range(3):  # the later answers come from the cache
        assert [m1.call("GET", f"{path}?version={number}", files=job)[0] for number in range(4)] == [200, 403, 200, 404]
    assert list(m1.call("GET", "/v1/secret/metadata/app/rights", files=job)[1]["data"]["versions"]) == ["1", "2"]


def test_read_of_an_old_version_is_not_audited_as_a_read_of_the_current_one(m1: Server) -> None:
    path = write_versions(m1, "audit", "old", "new")
    for _ in range(2):
        m1.ok("GET", path)
    before = len(m1.audit.read_text().splitlines())
    assert m1.ok("GET", f"{path}?version=1")["data"]["data"] == {"host": "old"}
    lines = map(json.loads, m1.audit.read_text().splitlines()[before:])
    assert [(line["act"], line["subject"]) for line in lines] == [("reveal old version", "app/audit version 1")]


def test_writes_without_cas_never_conflict_and_get_their_own_versions(m1: Server) -> None:
    path = write_versions(m1, "busy", "first")

    def write(number: int) -> int:
        return m1.ok(("POST", "PATCH")[number % 2], path, {"data": {"host": f"value {number}"}})["data"]["version"]

    with ThreadPoolExecutor(4) as pool:
        assert sorted(pool.map(write, range(40))) == list(range(2, 42))


def test_client_can_send_back_the_metadata_that_it_has_read(m1: Server) -> None:
    written = m1.ok("GET", write_versions(m1, "settings", "h"))["data"]["metadata"]
    metadata = m1.ok("GET", "/v1/secret/metadata/app/settings")["data"]
    assert metadata["versions"]["1"]["created_time"] == written["created_time"]
    assert m1.call("POST", "/v1/secret/metadata/app/settings", metadata)[0] == 204


def states_of(server: Server, name: str) -> list[str]:
    """The oldest version first."""
    versions = server.ok("GET", f"/v1/secret/metadata/app/{name}")["data"]["versions"].values()
    return ["destroyed" if each["destroyed"] else "deleted" if each["deletion_time"] else "kept" for each in versions]


def test_only_the_named_versions_change_and_a_deleted_or_destroyed_one_has_no_values(m1: Server) -> None:
    path = write_versions(m1, "states", "1", "2", "3")
    for verb, numbers, states in (
        ("delete", [1], ["deleted", "kept", "kept"]),
        ("delete", [3], ["deleted", "kept", "deleted"]),
        ("undelete", [1], ["kept", "kept", "deleted"]),
        ("destroy", [2, 9], ["kept", "destroyed", "deleted"]),
        ("undelete", [2, 3], ["kept", "destroyed", "kept"]),
        ("destroy", [3], ["kept", "destroyed", "destroyed"]),
        ("undelete", [3], ["kept", "destroyed", "destroyed"]),
    ):
        assert m1.call("POST", f"/v1/secret/{verb}/app/states", {"versions": numbers})[0] == 204
        assert states_of(m1, "states") == states
        for number, state in [*enumerate(states, 1), (0, states[-1])]:
            status, answer = m1.call("GET", f"{path}?version={number}")
            assert (status, answer["data"]["data"]) == ((200, {"host": str(number or 3)}) if state == "kept" else (404, None))
    assert m1.call("DELETE", "/v1/secret/metadata/app/states")[0] == 204
    assert [m1.call("GET", each)[0] for each in (f"{path}?version=1", "/v1/secret/metadata/app/states")] == [404, 404]


def test_deleted_secret_is_not_patched_and_its_version_still_counts(m1: Server) -> None:
    path = write_versions(m1, "gone", "h")
    assert m1.call("DELETE", path)[0] == 204
    for method, cas, status in (("PATCH", 1, 404), ("PATCH", 2, 400), ("POST", 0, 400), ("POST", 1, 200)):
        assert m1.call(method, path, {"data": {"host": "new"}, "options": {"cas": cas}})[0] == status, (method, cas)


def test_versions_beyond_the_limit_are_not_listed(m1: Server) -> None:
    write_versions(m1, "many", *"0123456789a")
    metadata = m1.ok("GET", "/v1/secret/metadata/app/many")["data"]
    assert (metadata["oldest_version"], list(metadata["versions"])) == (2, [str(number) for number in range(2, 12)])
    assert m1.call("GET", "/v1/secret/data/app/many?version=1")[0] == 404


def test_no_version_of_a_disabled_application_is_read(m1: Server) -> None:
    application = {"enabled": True, "fields": [{"name": "host"}], "users": ["certificate:job"]}
    m1.ok("PUT", "/v1/applications/off", application)
    for host in ("old", "new"):
        m1.ok("POST", "/v1/secret/data/off/in", {"data": {"host": host}})
        m1.ok("GET", "/v1/secret/data/off/in")  # now the answer is in the cache
    m1.ok("PUT", "/v1/applications/off", application | {"enabled": False})
    for number in range(4):
        assert m1.refused("GET", f"/v1/secret/data/off/in?version={number}")["type"] == "application-disabled"


def test_patch_removes_only_the_fields_that_are_null(m1: Server) -> None:
    m1.ok("PUT", "/v1/applications/three", {"enabled": True, "fields": [{"name": name} for name in "abc"], "users": ["user:ann"]})
    m1.ok("POST", path := "/v1/secret/data/three/in", {"data": {"a": "1", "b": "1", "c": "1"}})
    m1.ok("PATCH", path, {"data": {"a": "2", "b": None}})
    assert m1.ok("GET", path)["data"]["data"] == {"a": "2", "c": "1"}


@pytest.mark.parametrize(("method", "route", "body"), [("POST", "destroy", {"versions": [2]}), ("DELETE", "metadata", None)])
def test_destroy_reaches_the_copy_in_a_pending_value(m1: Server, method: str, route: str, body: object) -> None:
    config = f"/v1/applications/{route}/config/db"
    m1.ok(
        "PUT",
        f"/v1/applications/{route}",
        {"enabled": True, "users": ["group:root"], "fields": [{"name": "password", "masked": True}]},
    )
    m1.ok("PUT", config, {"properties": {"password": "first"}})
    m1.ok("POST", f"{config}/stage", {"properties": {"password": "leaked"}})
    m1.ok("POST", f"{config}/activate", {})
    m1.ok("PUT", config, {"properties": {"password": "last"}})
    assert m1.call(method, f"/v1/secret/{route}/{route}/db", body)[0] == 204
    assert [each["state"] for each in m1.ok("GET", f"{config}.next/history")["versions"]] == ["destroyed"]
