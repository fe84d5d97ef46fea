"""No delivered value has passed through the control node. test_leaks.py searches its outputs, the journals and the arguments."""

from __future__ import annotations

import pytest
from support.billing import Billing
from support.environment import Environment
from support.leaks import encodings


@pytest.mark.order(99)
def test_no_value_is_in_a_file_of_the_control_node(env: Environment, clients: Billing) -> None:
    contents = {path: path.read_bytes() for path in (env.state / "control").rglob("*") if path.is_file()}
    assert any(path.name == "ca.pem" for path in contents)
    forms = [form for value in clients.leak_search.secrets.values() for form in encodings(value)]
    assert [path for path, content in contents.items() if any(form in content for form in forms)] == []
