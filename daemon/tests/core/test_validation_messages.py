"""A document with a wrong structure is refused. The message names the field, the type of its value, and the solution."""

from __future__ import annotations

import msgspec
import pytest

from ssod.api.requests import ApplicationBody, LoadBody, MappingBody
from ssod.core.validation_messages import explain_validation_error

CANARY = "canary-c0de"


@pytest.mark.parametrize(
    ("kind", "body", "expected"),
    [
        (MappingBody, '{"external_id": 470}', 'external_id is a whole number, and must be text: put it in quotes, such as "5432"'),
        (MappingBody, '{"external_id": "A", "position": "canary-c0de"}', "position is text, and must be a whole number: "),
        (MappingBody, '{"external_id": "A", "position": -1}', "position must be at least 0"),
        (MappingBody, '{"external_id": ""}', "external_id must have at least 1 characters"),
        (MappingBody, '{"external_id": "A", "credentials": {"a": "b", "pin": 470}}', "credentials.pin is a whole number, and "),
        (MappingBody, '{"external_id": "A", "credentials": ["canary-c0de"]}', "credentials is a list, and must be an object"),
        (MappingBody, '{"external_id": "A", "pin": "canary-c0de"}', "pin is not known here"),
        (MappingBody, "{}", "there is no external_id, which is required"),
        (MappingBody, "[]", "the whole is a list, and must be an object"),
        (ApplicationBody, '{"users": "group:a"}', 'users is text, and must be a list: write ["one", "two"]'),
        (ApplicationBody, '{"type": "canary-c0de"}', "type must be one of the allowed values: individual, .*"),
        (ApplicationBody, '{"enabled": "yes"}', "enabled is text, and must be true or false: write true or false"),
        (LoadBody, '{"mappings": [{"principal": "user:a"}]}', "mappings[0] has no external_id, .* (at `$.mappings[0]`)"),
    ],
)
def test_error_names_the_field_its_type_and_the_solution(kind: type, body: str, expected: str) -> None:
    with pytest.raises(msgspec.ValidationError) as raised:
        msgspec.json.decode(body, type=kind)
    words = explain_validation_error(str(raised.value), msgspec.json.decode(body), kind)
    begin, _, end = expected.partition(".*")
    assert words.startswith(begin) and words.endswith(end)
    assert CANARY not in words and "`str`" not in words
