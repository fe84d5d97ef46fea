"""A state that a server has read does not know the time of its record in the history. Its signature was made at about that time."""

from __future__ import annotations

from ssod.core.history import Action, ChangeRecord
from ssod.core.newest import Record, RowState
from ssod.local_copy.evidence import _is_recorded


def test_record_before_a_deletion_is_not_that_of_the_undeleted_state() -> None:
    created, undeleted = (RowState(stamp, stamp, None, Record(1), None) for stamp in (101, 301))
    changes: list[tuple[int, Action]] = [(100, "create"), (200, "delete"), (300, "undelete")]
    *records, last = (ChangeRecord("app", "config", "db", 1, at, action, 0, None, "", "", ()) for at, action in changes)
    assert (_is_recorded(created, records), _is_recorded(undeleted, records)) == (True, False)
    assert _is_recorded(undeleted, [*records, last])
