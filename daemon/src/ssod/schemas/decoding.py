"""Decodes answers that may come from an ssod of another version."""

from functools import reduce
from operator import or_
from types import UnionType
from typing import Annotated, Any, TypeVar, Union, get_args, get_origin

import msgspec

from ssod.schemas.base import EXTENSIBLE_ENUM_MARKER

T = TypeVar("T")


def decode_answer(content: bytes, answer_type: type[T]) -> T:
    """Ignores unknown members, also in structs that refuse them in a request. Raises an exception in MSGSPEC_DECODE_ERRORS."""
    try:
        return msgspec.json.decode(content, type=answer_type)
    except msgspec.ValidationError:
        # Deriving the lenient type takes time, and only the answers of a newer ssod need it.
        answer: T = msgspec.json.decode(content, type=_make_lenient_type(answer_type))
        return answer


def decode_answer_with_defaults(content: bytes | str, answer_type: type[T], **defaults: object) -> T:
    """Uses `defaults` for members that are missing or null. Raises an exception in MSGSPEC_DECODE_ERRORS."""
    members = msgspec.json.decode(content, type=dict[str, object])
    return msgspec.convert(defaults | {name: value for name, value in members.items() if value is not None}, answer_type)


def _make_lenient_type(hint: Any) -> Any:
    """The same type without limits, with structs that ignore unknown members, and with any text for extensible enums."""
    origin, arguments = get_origin(hint), get_args(hint)
    if origin is Annotated:
        return str if EXTENSIBLE_ENUM_MARKER in arguments else _make_lenient_type(arguments[0])
    if origin is list:
        return origin[_make_lenient_type(arguments[0])]
    if origin in {Union, UnionType}:
        return reduce(or_, map(_make_lenient_type, arguments))
    if isinstance(hint, type) and issubclass(hint, msgspec.Struct):
        fields = [
            (field.name, _make_lenient_type(field.type), _struct_field_default(field)) for field in msgspec.structs.fields(hint)
        ]
        return msgspec.defstruct(hint.__name__, fields, bases=(hint,), kw_only=True, forbid_unknown_fields=False)
    return hint


def _struct_field_default(field: msgspec.structs.FieldInfo) -> object:
    return field.default if field.default_factory is msgspec.NODEFAULT else msgspec.field(default_factory=field.default_factory)
