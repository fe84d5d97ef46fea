"""A server accepts names as long as docs/reference/api.md allows, and refuses longer ones as that page says."""

from __future__ import annotations

from collections.abc import Callable

from servers import Fleet

from ssod.core.limits import ALL_API_LIMITS

APPLICATION = "/v1/applications/app"
# A part of the row in the table, the length of the text that is not the name, and a request with the name.
REQUESTS: list[tuple[str, int, Callable[[str], tuple[str, object]]]] = [
    ("name of an application", 0, lambda name: (f"/v1/applications/{name}", {})),
    ("a configuration, a field", 0, lambda name: (f"{APPLICATION}/config/{name}", {"properties": {"password": "p"}})),
    ("a configuration, a field", 0, lambda name: ("/v1/applications/other", {"fields": [{"name": name}]})),
    (
        "a unit and",
        len("a.service"),
        lambda name: (f"{APPLICATION}/unit-credentials/a.service/{name}", {"config": "db", "field": "password"}),
    ),
    ("a principal of", len("group:"), lambda name: ("/v1/roles/sso_auditor", {"members": [f"group:{name}"]})),
    ("principal of a mapping", len("user:"), lambda name: (f"/v1/applications/people/mappings/user:{name}", {"external_id": "e"})),
]


def test_longest_names_are_accepted_and_longer_ones_refused(fleet: Callable[..., Fleet]) -> None:
    server = fleet("m1")["m1"]
    server.ok("PUT", f"{APPLICATION}/config/db", {"properties": {"password": "p"}})
    server.ok("PUT", "/v1/applications/people", {"type": "individual", "fields": [{"name": "password"}]})
    for words, taken, request in REQUESTS:
        (limit,) = (each for each in ALL_API_LIMITS if words in each.description)
        server.ok("PUT", *request("x" * (limit.maximum - taken)))
        status, problem = server.call("PUT", *request("x" * (limit.maximum - taken + 1)))
        assert limit.response.startswith(f"{status} {problem['type'].rpartition(':')[2]}"), limit.description
