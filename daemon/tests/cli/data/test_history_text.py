"""A change is described as what it did."""

import pytest

from ssod.cli.data.history_text import describe_change
from ssod.core.history import Action
from ssod.schemas.history import RecordedChange


@pytest.mark.parametrize(
    ("action", "fields", "removed", "text"),
    [
        ("change", ["host"], [], "change: host"),
        ("change", ["password"], ["password"], "remove: password"),
        ("change", ["host", "password"], ["password"], "change: host; remove: password"),
        ("rollback", ["password"], ["password"], "rollback to version 1; remove: password"),
        ("delete", [], [], "delete"),
    ],
)
def test_removed_field_is_not_called_changed(action: Action, fields: list[str], removed: list[str], text: str) -> None:
    change = RecordedChange(
        time="",
        application="app",
        kind="config",
        name="in",
        action=action,
        version=2,
        restored=1,
        caller="",
        server="",
        fields=fields,
        removed=removed,
    )
    assert describe_change(change) == text
