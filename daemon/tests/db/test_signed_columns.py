"""A later migration can add signed columns to a table."""

from dataclasses import replace

import pytest

from ssod.db.signing.tables import APPLICATIONS


@pytest.mark.parametrize("history_days", [None, 7])
def test_new_group_of_columns_is_signed_and_keeps_earlier_signatures_valid(history_days: int | None) -> None:
    later = replace(APPLICATIONS, optional_columns=(*APPLICATIONS.optional_columns, ("note",)))
    row = dict.fromkeys(APPLICATIONS.columns, "x") | {"history_days": history_days, "note": None}
    assert later.hash_content(row) == APPLICATIONS.hash_content(row)
    assert later.hash_content(row | {"note": ""}) != APPLICATIONS.hash_content(row)
