"""Creates the content of the store with the collection's modules."""

from __future__ import annotations

from collections.abc import Callable

from support.environment import Environment, Run
from support.people import random_value

Declare = Callable[..., Run]


def test_check_mode_predicts_every_change(env: Environment, apply_store: Declare, values: dict[str, str], empty_store: Callable[[], None]) -> None:
    empty_store()
    predicted = apply_store(values, "--check")
    assert env.request("m1", "GET", "/v1/applications/files")[0] == 404
    assert apply_store(values).changed == predicted.changed > 0


def test_second_run_changes_nothing(apply_store: Declare, store: dict[str, str]) -> None:
    assert apply_store(store).changed == 0


def test_another_password_is_a_change_that_names_only_the_field(apply_store: Declare, store: dict[str, str]) -> None:
    other = random_value()
    run = apply_store(store | {"alice": other}, "--check")
    assert run.changed == 1
    assert "password (changed)" in run.output
    assert other not in run.output
