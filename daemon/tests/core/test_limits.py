"""docs/reference/api.md has one table with all limits, and it matches the code."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from uuid import UUID

import pytest
from openapi_spec import description

from ssod.core.limits import ALL_API_LIMITS, format_byte_size

API = Path(__file__).parents[3] / "docs" / "reference" / "api.md"
# Keywords of JSON Schema that limit the size of a request.
LIMITING = {"maxLength", "maxItems", "maximum"}


def test_documented_limits_match_the_code() -> None:
    section = API.read_text("utf-8").partition("\n## Limits\n")[2].partition("\n## ")[0]
    rows = re.findall(r"^\| (.+) \| (.+) \| (.+) \|$", section, re.MULTILINE)[1:]
    assert rows == [(limit.description, str(limit), limit.response) for limit in ALL_API_LIMITS]


def bounds(schema: Any) -> Iterator[int]:
    if isinstance(schema, dict):
        yield from (schema[keyword] for keyword in LIMITING & schema.keys())
        for each in schema.values():
            yield from bounds(each)
    elif isinstance(schema, list):
        for each in schema:
            yield from bounds(each)


def test_every_limit_of_a_request_is_in_the_table() -> None:
    """The limits in the API's description are also in the module."""
    operations = [operation for path in description()["paths"].values() for operation in path.values()]
    sent = [[operation["parameters"], operation.get("requestBody")] for operation in operations]
    named = set(re.findall(r"#/components/schemas/(\w+)", str(sent)))
    found = {*bounds(sent), *bounds([description()["components"]["schemas"][name] for name in named])}
    assert found
    known = {limit.maximum for limit in ALL_API_LIMITS}
    as_base64 = {(limit.maximum + 2) // 3 * 4 for limit in ALL_API_LIMITS if limit.unit == "bytes"}
    assert found <= known | as_base64 | {len(str(UUID(int=0)))}


@pytest.mark.parametrize(
    ("size", "text"), [(16 << 20, "16 MiB"), (64 << 10, "64 KiB"), (1_000_000, "1,000,000 bytes"), (0, "0 bytes")]
)
def test_sizes_are_shown_in_readable_units(size: int, text: str) -> None:
    assert format_byte_size(size) == text
