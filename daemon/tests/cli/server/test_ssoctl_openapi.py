"""`ssoctl openapi` prints ssod's description of its API."""

from __future__ import annotations

import json

from fake_ssod import FakeSsod
from ssoctl_harness import Ssoctl


def test_openapi_prints_the_complete_description(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    """Other programs can read the output."""
    document = {"openapi": "3.1.0", "paths": {"/v1/health": {"get": {"summary": "One sentence"}}}}
    fake.answers["GET /v1/openapi.json"] = document
    result = ssoctl("openapi")
    assert (result.code, result.err) == (0, "")
    assert json.loads(result.out) == document
