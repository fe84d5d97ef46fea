"""Writes the tables of docs/reference/api.md from the OpenAPI description. `--check` changes nothing, and fails if they are
outdated.

A table begins with `<!-- routes PATTERN -->` (a regular expression for paths), `<!-- objects -->` (objects that other tables refer
to) or `<!-- problems -->`. It ends with `<!-- end -->`.
"""

from __future__ import annotations

import json
import re
import sys
from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from openapi_spec import description

from ssod.errors import SsodError

API = Path(__file__).parents[3] / "docs" / "reference" / "api.md"

_TABLE = re.compile(r"(<!-- (routes|objects|problems) ?(.*) -->\n)(?:.*\n)*?(<!-- end -->)")
# An object with at most _FEW_FIELDS fields is always described where it is used. One with at least _MANY_FIELDS never is.
_FEW_FIELDS, _MANY_FIELDS = 2, 13


def render_page(page: str) -> str:
    """The page with its tables up to date."""
    tables = _Tables([pattern for _, kind, pattern, _ in _TABLE.findall(page) if kind == "routes"])
    made = {"routes": tables.routes, "objects": tables.objects, "problems": problems}
    return _TABLE.sub(lambda found: "".join([found[1], *(f"{row}\n" for row in made[found[2]](found[3])), found[4]]), page)


def documented_operations() -> set[tuple[str, str]]:
    """Method and path of each operation on the page, with `*` for a name in the path."""
    found = re.findall(r"`(GET|PUT|POST|PATCH|DELETE) (/[^`?\[ ]*)", API.read_text())
    return {(method, re.sub(r"/([A-Z]+\b|\{\w+\})", "/*", path)) for method, path in found}


def problems(_: str = "") -> Iterator[str]:
    """Each problem with its status, except for internal errors."""
    by_status: dict[int, list[str]] = {}
    for kind in _subclasses(SsodError):
        if kind.problem != "internal" and kind.status != 500:
            by_status.setdefault(kind.status, []).append(kind.problem)
    yield from ("| status | NAME |", "|---|---|")
    yield from (f"| {status} | {', '.join(sorted(set(names)))} |" for status, names in sorted(by_status.items()))


def _subclasses(kind: type[SsodError]) -> Iterator[type[SsodError]]:
    yield kind
    for special in kind.__subclasses__():
        yield from _subclasses(special)


class _Tables:
    """The operations whose path matches one of `patterns`. An object that several of them use is described once."""

    def __init__(self, patterns: list[str]) -> None:
        self._schemas: dict[str, Any] = description()["components"]["schemas"]
        self._operations = {
            (method.upper(), path): operation
            for path, methods in description()["paths"].items()
            for method, operation in methods.items()
            if any(re.fullmatch(pattern, path) for pattern in patterns)
        }
        uses: Counter[str] = Counter()
        for operation in self._operations.values():
            for schema in (_body_schema(operation), _response_schema(operation)):
                self._count(schema, uses)
        most = {name: _FEW_FIELDS if count > 1 else _MANY_FIELDS - 1 for name, count in uses.items()}
        self._named = {name for name in uses if len(self._fields(name)) > most[name]}

    def routes(self, pattern: str) -> Iterator[str]:
        yield from ("| request | | body | answer |", "|---|---|---|---|")
        for (method, path), operation in self._operations.items():
            if re.fullmatch(pattern, path):
                query = "&".join(each["name"] for each in operation["parameters"] if each["in"] == "query")
                asked = f"`{method} {path}{'?' if query else ''}{query}`"
                text = f"{operation['summary']}. {_short_roles(operation['description'])}"
                yield f"| {asked} | {text} | {self._cell(_body_schema(operation))} | {self._cell(_response_schema(operation))} |"

    def objects(self, _: str) -> Iterator[str]:
        yield from ("| | |", "|---|---|")
        yield from (f"| {name} | `{self._object(name)}` |" for name in sorted(self._named))

    def _fields(self, name: str) -> dict[str, Any]:
        fields: dict[str, Any] = self._schemas[name].get("properties", {})
        return fields

    def _count(self, schema: Any, uses: Counter[str]) -> None:
        for name in re.findall(r"schemas/(\w+)", str(schema)):
            uses[name] += 1
            if uses[name] == 1:
                self._count(self._schemas[name], uses)

    def _cell(self, schema: dict[str, Any] | None) -> str:
        text = self._text(schema) if schema else ""
        return f"`{text}`" if text else ""

    def _object(self, name: str) -> str:
        schema = self._schemas[name]
        optional = self._fields(name).keys() - set(schema["required"])
        return "{" + ", ".join(self._field(key, field, key in optional) for key, field in self._fields(name).items()) + "}"

    def _field(self, name: str, schema: dict[str, Any], is_optional: bool) -> str:
        kinds = [kind for kind in schema.get("anyOf", [schema]) if kind.get("type") != "null"]
        mark = "?" if is_optional or len(kinds) < len(schema.get("anyOf", [schema])) else ""
        if (default := schema.get("default")) and not isinstance(default, dict):
            mark = "=" + json.dumps(default).strip('"')
        text = self._text(kinds[0])
        return f"{name}{mark}" + (f": {text}" if text else "")

    def _text(self, schema: dict[str, Any]) -> str:
        """The description of a value. Empty for a text, a number or a boolean, because the field's name is enough."""
        if "$ref" in schema:
            name = schema["$ref"].rpartition("/")[2]
            if "enum" in self._schemas[name]:
                return self._text(self._schemas[name])
            return name if name in self._named else self._object(name)
        if "enum" in schema:
            return " or ".join(map(str, schema["enum"]))
        if schema.get("type") == "array":
            return f"[{self._text(schema['items'])}]"
        return "{}" if schema.get("type") == "object" else ""


def _body_schema(operation: dict[str, Any]) -> dict[str, Any] | None:
    return _schema(operation.get("requestBody", {}))


def _response_schema(operation: dict[str, Any]) -> dict[str, Any] | None:
    return _schema(operation["responses"].get("200", {}))


def _schema(message: dict[str, Any]) -> dict[str, Any] | None:
    found: dict[str, Any] | None = message.get("content", {}).get("application/json", {}).get("schema")
    return found


def _short_roles(text: str) -> str:
    """The roles in short form. Each role includes the rights of the next one, except for the auditor."""
    roles = text.removeprefix("For ").removesuffix(".").split(", ")
    auditor = [role for role in roles if role == "SSO Auditor"]
    others = [role for role in roles if role not in auditor]
    least = f"{others[-1]} and above" if len(others) > 1 and others[0] == "SSO Administrator" else ", ".join(others)
    return f"*{', '.join([least, *auditor])}*"


def main() -> int:
    page = API.read_text()
    if (today := render_page(page)) == page:
        return 0
    if "--check" in sys.argv:
        print(f"{API} is stale: run `python tests/support/api_tables.py` in daemon/", file=sys.stderr)
        return 1
    API.write_text(today)
    return 0


if __name__ == "__main__":
    sys.exit(main())
