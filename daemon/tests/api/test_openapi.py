"""The description of the API is complete, and docs/reference/api.md contains all of its paths."""

from __future__ import annotations

import re
from typing import Any

import pytest
from api_tables import API, documented_operations, render_page
from servers import Server

from ssod.api.route_spec import OPEN_TO_ANYBODY, RouteSpec

# Clients of the OpenBao API use PUT instead of POST.
OPENBAO = re.compile("/v1/(auth|kv|secret/(data|subkeys|metadata|delete|undelete|destroy|config)|sys|transit)(/|$)")


@pytest.fixture
def description(m1: Server) -> Any:
    return m1.ok("GET", "/v1/openapi.json")


def operations(description: Any) -> dict[tuple[str, str], Any]:
    return {(method.upper(), path): it for path, methods in description["paths"].items() for method, it in methods.items()}


def test_docs_list_exactly_the_described_paths(description: Any) -> None:
    """This matters for the table of the OpenBao API, which is written by hand."""
    assert documented_operations() == {(method, re.sub(r"\{\w+\}", "*", path)) for method, path in operations(description)}


def test_tables_in_the_docs_are_up_to_date() -> None:
    """To update them, run `python tests/support/api_tables.py` in daemon/."""
    page = API.read_text()
    assert page == render_page(page)


def test_every_operation_has_a_summary_a_description_and_a_unique_id(description: Any) -> None:
    """The description names the required role."""
    found = operations(description).values()
    assert all(operation["summary"] and operation["description"] for operation in found)
    assert len({operation["operationId"] for operation in found}) == len(found)


def test_methods_that_are_not_described_are_refused(m1: Server, description: Any) -> None:
    """The answer is 405, with the allowed methods in `Allow` (RFC 9110)."""
    for path, described in description["paths"].items():
        taken = {*described, *(["head"] if "get" in described else [])}
        if OPENBAO.match(path) and "post" in described:
            taken.add("put")
        for method in {"get", "put", "post", "delete", "patch", "options", "head"} - taken:
            response, body = m1.exchange(method.upper(), re.sub(r"\{\w+\}", "nothing", path))
            assert (response.status, response.getheader("Allow")) == (405, ", ".join(sorted(map(str.upper, taken)))), body


@pytest.mark.parametrize("name", ["%00", "%F0%9F%97%9D", "x" * 3000, "..", "%20", "%2F"])
def test_unusual_name_in_a_path_gets_a_described_answer(m1: Server, description: Any, name: str) -> None:
    """Each name in the path is replaced in turn. `call` compares the answer with the description."""
    known = {"application": "app", "config": "in"}
    for path, methods in description["paths"].items():
        if name == "%2F" and OPENBAO.match(path):
            continue  # it separates names there, as a slash does
        for strange in re.findall(r"\{(\w+)\}", path):
            asked = re.sub(
                r"\{(\w+)\}", lambda part, strange=strange: name if part[1] == strange else known.get(part[1], "nobody"), path
            )
            for method in [method.upper() for method, operation in methods.items() if "requestBody" not in operation]:
                others = {204} if method == "DELETE" and OPENBAO.match(path) else {403} if "mounts" in path else set()
                assert m1.call(method, asked)[0] in {400, 404, 409, 422} | others


def test_route_description_with_an_unknown_action_is_refused() -> None:
    """A typing error in an action's name is found when the route is created."""
    with pytest.raises(ValueError, match="not an action"):
        RouteSpec("Do it", "no such act", dict)
    assert RouteSpec("Do it", OPEN_TO_ANYBODY, dict).all_problems
