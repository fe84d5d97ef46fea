"""`ssoctl` can read the answers of an ssod that is one release older. This is needed during an upgrade, and after a downgrade."""

from __future__ import annotations

import json
import re

import msgspec
from comparison import ANSWERS
from openapi_spec import described_routes
from schemas import ALWAYS, Schemas


def test_a_field_that_the_last_release_does_not_send_has_a_default() -> None:
    recorded = json.loads(ANSWERS.read_text())
    needed, new = 0, []
    for route in described_routes():
        kind = route.description.answer
        sent = recorded.get(f"{route.method} {re.sub('{[^}]*}', '{}', route.path)}")
        if sent is None or not getattr(kind, "__module__", "").startswith("ssod.schemas."):
            continue
        (schema,), named = msgspec.json.schema_components([kind], ref_template="{name}")
        required = {line for line in Schemas(named, taken=False).lines(schema, "answer 200") if line.endswith(ALWAYS)}
        # If the release does not send an object at all, its fields are not reported as missing.
        new += [line for line in required - set(sent) if any(each.startswith(line.rpartition(".")[0] + ".") for each in sent)]
        needed += len(required)
    assert needed
    assert new == [], "give these fields a default in ssod.schemas"
