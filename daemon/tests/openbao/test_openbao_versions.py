"""Who may read the versions of a secret, what the audit log records, and writes at the same time."""

from __future__ import annotations

import json
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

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
