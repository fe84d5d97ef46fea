"""The base class of all answers, and types for their values."""

from __future__ import annotations

from typing import Annotated

import msgspec

KeyId = Annotated[str, msgspec.Meta(pattern="^[0-9a-f]{32}$")]
Hash = Annotated[str, msgspec.Meta(pattern="^[0-9a-f]{64}$")]
Time = Annotated[str, msgspec.Meta(extra_json_schema={"format": "date-time"})]


# ssod sends all fields of an answer. The defaults are for `ssoctl`, if an older ssod does not send a field. Unknown fields are
# ignored. If a struct has a docstring, the OpenAPI description of the API shows it to users.
class Answer(msgspec.Struct, frozen=True):
    pass


class Nothing(Answer, frozen=True):
    pass


class Deleted(Answer, frozen=True):
    version: int
