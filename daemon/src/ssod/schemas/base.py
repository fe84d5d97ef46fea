"""The base class of all answers, and types for their values."""

from typing import Annotated

import msgspec

from ssod.core import limits

KeyId = Annotated[str, msgspec.Meta(pattern="^[0-9a-f]{32}$")]
Sha256Hex = Annotated[str, msgspec.Meta(pattern="^[0-9a-f]{64}$")]
Time = Annotated[str, msgspec.Meta(extra_json_schema={"format": "date-time"})]
# This is also the type of principals. Names have a lower limit, which is checked where something gets its name.
Name = Annotated[str, msgspec.Meta(min_length=1, max_length=limits.MAX_MEMBER_LENGTH)]
Principal = Annotated[str, msgspec.Meta(min_length=1, max_length=limits.MAX_MAPPING_PRINCIPAL_LENGTH)]
_BASE64_PATTERN = "^([A-Za-z0-9+/]{4})*([A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$"
Bytes = Annotated[bytes, msgspec.Meta(extra_json_schema={"pattern": _BASE64_PATTERN})]

# In `Annotated`, this marks a set of words to which a newer ssod may add. `ssoctl` then accepts any text.
EXTENSIBLE_ENUM_MARKER = "extensible"


# ssod sends all fields of an answer. The defaults are for `ssoctl`, if an older ssod does not send a field. Unknown fields are
# ignored. If a struct has a docstring, the OpenAPI description of the API shows it to users.
class ApiAnswer(msgspec.Struct, frozen=True):
    pass


class Problem(msgspec.Struct, omit_defaults=True):
    """A problem document (RFC 9457)."""

    type: str
    title: str
    status: int
    detail: str
    tracking_id: str
    next: str | None = None
    conditions: list[str] = []


class Nothing(ApiAnswer, frozen=True):
    pass


class Deleted(ApiAnswer, frozen=True):
    version: int
