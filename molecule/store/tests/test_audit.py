"""The audit logs after everything that the other tests have done."""

from __future__ import annotations

import pytest
from support.environment import Environment

pytestmark = pytest.mark.order(1)


@pytest.mark.parametrize("name", ["m1", "m2", "s1"])
def test_audit_log_is_intact(name: str, env: Environment) -> None:
    verified = env.host(name).run("ssoctl audit verify")
    assert verified.succeeded, verified
