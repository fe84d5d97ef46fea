"""Generates the OpenAPI 3.1 document of the API from the routes and their structs."""

import re
from collections.abc import Iterable
from http import HTTPStatus
from operator import attrgetter
from typing import Any

import msgspec

from ssod.api.handler import Route
from ssod.api.response import PROBLEM_URN_PREFIX
from ssod.api.route_spec import Html
from ssod.core.access import ROLES_BY_RIGHT, Role
from ssod.errors import NotFound, PreconditionNotSupported, SsodError
from ssod.openbao.app import AbsentRefusal, Refusal, openbao_http_status
from ssod.schemas.base import ApiAnswer, Problem

_SCHEMA_REF_TEMPLATE = "#/components/schemas/{name}"
_PATH_PARAMETER_PATTERN = re.compile(r"\{([a-z_]+)\}")
_OPENAPI_ETAG_HEADER = {"ETag": {"description": "Names what was answered; for If-None-Match.", "schema": {"type": "string"}}}


def build_openapi(routes: Iterable[Route], version: str) -> dict[str, Any]:
    """Return the whole document, ready for JSON."""
    routes = list(routes)
    kinds = _OpenApiSchemas(routes)
    paths: dict[str, dict[str, Any]] = {}
    for route in routes:
        paths.setdefault(route.path, {})[route.method.lower()] = _build_openapi_operation(route, kinds)
    return {
        "openapi": "3.1.0",
        "info": {
            "title": "ssod",
            "version": version,
            "summary": "The API of a Holdfast SSO server",
            "description": "Over the unix socket the caller is the kernel's word; over TCP it is the verified client certificate.",
        },
        "servers": [{"url": "/"}],
        "paths": paths,
        "components": {"schemas": kinds.components, "securitySchemes": {"certificate": {"type": "mutualTLS"}}},
    }


class _OpenApiSchemas:
    """The JSON Schema of each type in the routes, and the components that these schemas refer to."""

    def __init__(self, routes: list[Route]) -> None:
        kinds: list[Any] = [Problem, Refusal, AbsentRefusal]
        for route in routes:
            spec = route.description
            kinds += [*spec.other_answers.values(), *(query.kind for query in spec.query)]
            kinds += [kind for kind in (spec.answer, spec.body) if kind is not None]
        schemas, components = msgspec.json.schema_components(kinds, ref_template=_SCHEMA_REF_TEMPLATE)
        answers = _subclasses_by_name(ApiAnswer)
        self.components = {
            name: _mark_all_fields_required(schema, answers[name]) if name in answers else schema
            for name, schema in components.items()
        }
        self._schemas = list(zip(kinds, schemas, strict=True))

    def schema_for_type(self, kind: Any) -> dict[str, Any]:
        return next(schema for known, schema in self._schemas if known is kind)

    def content_for_type(self, kind: Any) -> dict[str, Any]:
        media = {str: "text/plain", Html: "text/html"}.get(kind, "application/json")
        return {media: {"schema": self.schema_for_type(kind)}}


def _subclasses_by_name(kind: type[ApiAnswer]) -> dict[str, type[ApiAnswer]]:
    return {kind.__name__: kind} | {name: one for each in kind.__subclasses__() for name, one in _subclasses_by_name(each).items()}


def _mark_all_fields_required(schema: dict[str, Any], kind: type[ApiAnswer]) -> dict[str, Any]:
    """The schema of an answer: ssod sends all of its fields that cannot be unset, and no others. So none has a default."""
    properties = {name: {key: it for key, it in field.items() if key != "default"} for name, field in schema["properties"].items()}
    required = [each.encode_name for each in msgspec.structs.fields(kind) if each.default is not msgspec.UNSET]
    return {**schema, "properties": properties, "required": required, "additionalProperties": False}


def _build_openapi_operation(route: Route, kinds: _OpenApiSchemas) -> dict[str, Any]:
    spec = route.description
    # For a client of the OpenBao API, an escaped slash is a slash.
    pattern = r"^[^\u0000/]+$" if spec.openbao else r"^[^\u0000]+$"
    parameters: list[dict[str, Any]] = [
        {"name": name, "in": "path", "required": True, "schema": {"type": "string", "pattern": pattern}}
        for name in _PATH_PARAMETER_PATTERN.findall(route.path)
    ]
    parameters += [
        {"name": query.name, "in": "query", "description": query.description, "schema": kinds.schema_for_type(query.kind)}
        for query in spec.query
    ]
    if spec.conditional:
        parameters.append({"name": "If-None-Match", "in": "header", "schema": {"type": "string"}})
    operation = {
        "operationId": "-".join([route.method.lower(), *re.findall(r"\w+", route.path.removeprefix("/v1"))]),
        "summary": spec.summary,
        "description": f"For {_describe_allowed_roles(spec.action)}.",
        "parameters": parameters,
        "responses": _build_openapi_responses(route, kinds),
    }
    if spec.body:
        operation["requestBody"] = {"required": True, "content": kinds.content_for_type(spec.body)}
    return operation


def _describe_allowed_roles(action: str) -> str:
    """The roles that have a right, as text. The values OPEN_TO_ANYBODY and ENROLLED_SERVERS_ONLY are returned unchanged."""
    allowed = ROLES_BY_RIGHT.get(action)
    return action if allowed is None else ", ".join(role for role in Role if role in allowed)


def _build_openapi_responses(route: Route, kinds: _OpenApiSchemas) -> dict[str, Any]:
    spec = route.description
    responses: dict[str, Any] = {"204": {"description": "Done."}}
    if spec.answer is not None:
        responses = {"200": {"description": "Done.", "content": kinds.content_for_type(spec.answer)}}
    if spec.conditional:
        responses["200"]["headers"] = _OPENAPI_ETAG_HEADER
        responses["304"] = {"description": "As named in If-None-Match.", "headers": _OPENAPI_ETAG_HEADER}
    for status, kind in spec.other_answers.items():
        responses[str(status)] = {"description": HTTPStatus(status).phrase, "content": kinds.content_for_type(kind)}
    problems: list[type[SsodError]] = [*spec.all_problems, *([PreconditionNotSupported] if route.is_mutating else [])]
    get_status = openbao_http_status if spec.openbao else attrgetter("status")
    for status in sorted(set(map(get_status, problems)) - spec.other_answers.keys()):
        errors = [error for error in problems if get_status(error) == status]
        responses[str(status)] = _build_openapi_error_response(status, errors, openbao=spec.openbao)
    return responses


def _build_openapi_error_response(status: int, errors: list[type[SsodError]], *, openbao: bool) -> dict[str, Any]:
    types = sorted({PROBLEM_URN_PREFIX + error.problem for error in errors})
    schema = {
        "allOf": [{"$ref": _SCHEMA_REF_TEMPLATE.format(name="Refusal" if openbao else "Problem")}],
        "properties": {"type": {"enum": types}, "status": {"const": status}},
    }
    if openbao and status == NotFound.status:
        schema = {"$ref": _SCHEMA_REF_TEMPLATE.format(name="AbsentRefusal")}
    return {
        "description": "; ".join(dict.fromkeys(error.title for error in errors)),
        "content": {"application/json" if openbao else "application/problem+json": {"schema": schema}},
    }
