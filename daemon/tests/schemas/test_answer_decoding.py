"""`ssoctl` reads the answers of a newer ssod with the structs that this ssod sends."""

from __future__ import annotations

import msgspec
import pytest

from ssod.schemas.applications import Applications, Field, Watched
from ssod.schemas.decoding import decode_answer
from ssod.schemas.export import Imported
from ssod.schemas.secret import RenewedValues

APPLICATION = {"name": "a", "enabled": True, "administrators": [], "users": [], "fields": [], "version": 1}


def test_application_may_have_a_new_type_and_new_members() -> None:
    newer = APPLICATION | {"type": "new", "fields": [{"name": "f", "new": 1}], "flags": {"ticket_timeout": 5, "new": True}}
    (application,) = decode_answer(msgspec.json.encode({"applications": [newer]}), Applications).applications
    assert (application.type, application.fields[0].name, application.flags.ticket_timeout) == ("new", "f", 5)
    assert (application.description, application.flags.credential_cache) == ("", True)
    assert isinstance(application.fields[0], Field)


def test_application_may_exceed_the_limits_of_this_version() -> None:
    newer = APPLICATION | {"fields": [{"name": "f", "label": "x" * 1000}], "flags": {"ticket_timeout": 10**6}}
    (application,) = decode_answer(msgspec.json.encode({"applications": [newer]}), Applications).applications
    assert (len(application.fields[0].label), application.flags.ticket_timeout) == (1000, 10**6)


def test_change_may_have_a_new_kind() -> None:
    content = b'{"cursor": "c", "lost": false, "changes": [{"kind": "new", "application": "a", "name": ""}]}'
    assert decode_answer(content, Watched).changes[0].kind == "new"


def test_value_place_may_have_a_new_kind_and_new_members() -> None:
    place = {"kind": "new", "application": "a", "owner": "o", "field": "f"}
    batch = decode_answer(msgspec.json.encode({"renewed": 1, "last": place | {"new": 1}, "damaged": []}), RenewedValues)
    assert msgspec.to_builtins(batch.last) == place


def test_import_may_count_new_kinds_of_entries() -> None:
    assert decode_answer(b'{"created": {"roles": 2, "new": 1}, "unchanged": {}, "new": 1}', Imported).created.roles == 2


@pytest.mark.parametrize("wrong", [{"version": "1"}, {"type": 1}, {"fields": [{"new": 1}]}])
def test_wrong_and_missing_members_are_still_refused(wrong: dict[str, object]) -> None:
    with pytest.raises(msgspec.ValidationError):
        decode_answer(msgspec.json.encode({"applications": [APPLICATION | wrong]}), Applications)
