"""An error about something that does not exist says how to find what does."""

from __future__ import annotations

import pytest

from ssod.errors import NotFound


@pytest.mark.parametrize("error", NotFound.__subclasses__(), ids=lambda error: error.problem)
def test_every_missing_object_has_a_next_step(error: type[NotFound]) -> None:
    assert error("there is no such thing").next_step
    assert error("there is no such thing", next_step="make it").next_step == "make it"
