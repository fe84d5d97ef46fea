"""Converts a JSON schema into the lines of an interface: the fields with their types, choices and defaults."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from comparison import needs, needs_null

ALWAYS = " is always there"


class Schemas:
    """`named` are the schemas that `$ref` refers to. `taken` means that ssod receives the data. Otherwise ssod sends it."""

    def __init__(self, named: dict[str, Any], *, taken: bool) -> None:
        self._named = named
        self._taken = taken

    def lines(self, schema: dict[str, Any], at: str, seen: tuple[str, ...] = ()) -> Iterator[str]:
        """The lines for the value at `at` and for everything inside it. A type that contains itself is described once."""
        if "$ref" in schema:
            name = schema["$ref"].rpartition("/")[2]
            if name not in seen:
                yield from self.lines(self._named[name], at, (*seen, name))
        for choice in schema.get("anyOf", []):
            yield from self.lines(choice, at, seen)
        if schema.get("type") == "null" and not self._taken:
            yield needs_null(at)
        elif "type" in schema and not {"properties", "items"} & schema.keys():  # otherwise the lines of its parts describe it
            yield f"{at}: {schema['type']}"
        yield from (f"{at} = {value}" for value in schema.get("enum", []))
        if isinstance(schema.get("items"), dict):
            yield from self.lines(schema["items"], f"{at}[]", seen)
        if isinstance(schema.get("additionalProperties"), dict):
            yield from self.lines(schema["additionalProperties"], f"{at}.*", seen)
        for name, field in schema.get("properties", {}).items():
            yield from self._field(name in schema.get("required", []), field, f"{at}.{name}".lstrip("."), seen)

    def _field(self, required: bool, schema: dict[str, Any], at: str, seen: tuple[str, ...]) -> Iterator[str]:
        yield from self.lines(schema, at, seen)
        if self._taken and required:
            yield needs(at)
        elif self._taken and not isinstance(
            schema.get("default"), (dict, type(None))
        ):  # the default of a table is described at its keys
            yield f"{at} defaults to {schema['default']!r}"
        elif required and not self._taken:
            yield at + ALWAYS
