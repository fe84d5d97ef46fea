"""A scan of the engine `secret` lists the configurations of all applications."""

from __future__ import annotations

import json
from collections.abc import Callable

import pytest
from api_requests import Files
from servers import Fleet, Server

# `-` sorts before `/`, so the folder `app-2/` comes before `app/`.
PATHS = ["App/x", "App/y", "app-2/z", "app/in"]


@pytest.fixture(scope="module", autouse=True)
def configurations(api_fleet: Fleet) -> None:
    for name in ("app-2", "app-empty"):
        api_fleet["m1"].ok("PUT", f"/v1/applications/{name}", {"enabled": True, "users": ["certificate:other"]})
    for path in PATHS[:-1]:
        api_fleet["m1"].ok("POST", f"/v1/secret/data/{path}", {"data": {}})


def scan(server: Server, query: str = "", files: Files | None = None) -> list[str]:
    response, content = server.exchange("SCAN", f"/v1/secret/metadata?{query}", files=files)
    assert response.status == 200, content
    return json.loads(content)["data"]["keys"]


@pytest.mark.parametrize("limit", [1, 2, 3, 5])
def test_each_page_of_a_scan_continues_the_one_before(m1: Server, limit: int) -> None:
    for start, after in enumerate(["", *PATHS]):
        assert scan(m1, f"after={after}&limit={limit}") == PATHS[start : start + limit]


def test_scan_shows_only_the_applications_of_the_caller(m1: Server, issued: Callable[..., Files]) -> None:
    assert scan(m1) == PATHS
    assert scan(m1, files=issued("job")) == ["app/in"]
    assert scan(m1, files=issued("stranger")) == []


def test_list_begins_after_the_given_name_and_an_empty_one_is_absent(m1: Server) -> None:
    assert m1.ok("GET", "/v1/secret/metadata/App?list=true&after=x")["data"]["keys"] == ["y"]
    queries = ("App?list=true&after=y", "App/x?list=true", "App/x?scan=true", "App?list=true&scan=true", "App?list=maybe")
    assert [m1.exchange("GET", f"/v1/secret/metadata/{query}")[0].status for query in queries] == [404, 404, 404, 400, 400]
