# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares the requests and answers of the fake ssod with the OpenAPI description of the real one."""

from __future__ import annotations

import contextlib
import functools
import json
import os
import pathlib
import re
import subprocess
import sys
import typing as t
from urllib.parse import parse_qsl

from jsonschema import Draft202012Validator

DAEMON = pathlib.Path(__file__).resolve().parents[3] / "daemon"


@functools.cache
def description() -> dict[str, t.Any]:
    """The description of this checkout's ssod. Another process makes it, so that the modules' tests do not import the daemon."""
    program = "import json, openapi_spec; print(json.dumps(openapi_spec.description()))"
    environment = {**os.environ, "PYTHONPATH": f"{DAEMON}/src:{DAEMON}/tests/support"}
    document = json.loads(subprocess.check_output([sys.executable, "-c", program], env=environment, cwd=DAEMON))
    # Some structs, such as the problem document, tolerate unknown fields. But ssod sends none.
    for schema in document["components"]["schemas"].values():
        if "properties" in schema:
            schema.setdefault("additionalProperties", False)
    return document


def request_errors(method: str, target: str, body: t.Any) -> list[str]:
    """Everything in a request that the description does not allow. `body` is None if the request has none."""
    operation = _operation(method, target)
    if operation is None:
        return ["ssod has no such route"]
    errors = []
    known = {parameter["name"]: parameter["schema"] for parameter in operation["parameters"] if parameter["in"] == "query"}
    for name, text in parse_qsl(target.partition("?")[2], keep_blank_values=True):
        if name in known:
            errors += _schema_errors(known[name], _query_value(known[name], text), f"query {name}")
        else:
            errors.append(f"the route has no query parameter {name}")
    if "requestBody" in operation:
        errors += _schema_errors(operation["requestBody"]["content"]["application/json"]["schema"], body, "body")
    elif body not in (None, {}):
        errors.append("the route takes no body")
    return errors


def response_errors(method: str, target: str, status: int, media_type: str, document: t.Any) -> list[str]:
    """Everything in an answer that the description does not allow. `request_errors` reports an unknown route."""
    operation = _operation(method, target)
    if operation is None:
        return []
    content = operation["responses"].get(str(status), {}).get("content", {})
    if media_type not in content:
        return [f"the route does not answer {status} with {media_type}"]
    return _schema_errors(content[media_type]["schema"], document, f"answer {status}")


def _operation(method: str, target: str) -> dict[str, t.Any] | None:
    """As in ssod, a fixed part of a path takes precedence over a variable one."""
    paths = description()["paths"]
    for path in sorted(paths, key=lambda path: [part.startswith("{") for part in path.split("/")]):
        if re.fullmatch(re.sub(r"\{\w+\}", "[^/]+", path), target.partition("?")[0]):
            return paths[path].get(method.lower())
    return None


def _query_value(schema: dict[str, t.Any], text: str) -> t.Any:
    if schema.get("type") in ("boolean", "integer", "number"):
        with contextlib.suppress(ValueError):
            return json.loads(text)
    return text


def _schema_errors(schema: dict[str, t.Any], value: t.Any, name: str) -> list[str]:
    validator = Draft202012Validator({**schema, "components": description()["components"]})
    errors = (cause for error in validator.iter_errors(value) for cause in error.context or [error])
    return [f"{name}{error.json_path[1:]}: {error.message}" for error in errors]
