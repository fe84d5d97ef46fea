"""The API's description without a server, and a check whether an answer matches it."""

from __future__ import annotations

import re
from functools import cache
from typing import Any
from unittest.mock import MagicMock

from jsonschema import Draft202012Validator

from ssod.api.handler import Route
from ssod.daemon.openapi import build_openapi
from ssod.daemon.routes import create_routes


def described_routes() -> list[Route]:
    """Every route, with handlers that are never called."""
    routes = create_routes(MagicMock(), MagicMock(), MagicMock())
    return [*routes.api, *routes.openbao]


@cache
def description() -> dict[str, Any]:
    return build_openapi(described_routes(), "test")


@cache
def operation(method: str, path: str) -> str | None:
    """The path in the description that matches a request's path. None if it is not described for this method."""
    paths = description()["paths"]
    for described in sorted(paths, key=lambda described: [part.startswith("{") for part in described.split("/")]):
        if re.fullmatch(re.sub(r"\{\w+\}", "[^/]*", described), path):
            return described if method.lower() in paths[described] else None
    return None


@cache
def _validator(method: str, described: str, status: int) -> Draft202012Validator | None:
    """None if the answer is plain text or empty."""
    responses = description()["paths"][described][method.lower()]["responses"]
    assert str(status) in responses, f"{method} {described} is not described to answer {status}"
    for kind, content in responses[str(status)].get("content", {}).items():
        if kind.endswith("json"):
            return Draft202012Validator({**content["schema"], "components": description()["components"]})
    return None


def check_answer(method: str, target: str, status: int, answer: Any) -> None:
    """Fail if the answer does not match the description. Errors that occur before a route is found are not checked."""
    described = operation(method, target.partition("?")[0])
    if described is None:
        return
    validator = _validator(method, described, status)
    if validator is not None:
        faults = [f"{fault.json_path}: {fault.message}" for fault in validator.iter_errors(answer)]
        assert not faults, (method, described, status, faults)
