"""Sends valid and invalid requests, generated from the API description, to both interfaces. Each answer must match the description.

HOLDFAST_SCHEMATHESIS_REQUESTS is the approximate number of requests. Each caller sends each operation at least EXAMPLES times.
"""

from __future__ import annotations

import os
import pwd
import re
from collections.abc import Callable, Iterator
from http.client import HTTPConnection, HTTPException
from io import BytesIO
from typing import Any

import pytest
import requests
import schemathesis
from api_requests import Files
from hypothesis import HealthCheck, Phase, given, settings
from hypothesis import strategies as st
from requests.adapters import HTTPAdapter
from schemathesis import Case, GenerationMode
from schemathesis.checks import (
    content_type_conformance,
    negative_data_rejection,
    positive_data_acceptance,
    response_headers_conformance,
    response_schema_conformance,
    status_code_conformance,
)
from schemathesis.config import SchemathesisConfig
from servers import Fleet, Server
from urllib3 import HTTPResponse

from ssod.openbao.parameters import STATUS_WITH_BODY_PATTERN

pytestmark = pytest.mark.slow

REQUESTS = int(os.environ.get("HOLDFAST_SCHEMATHESIS_REQUESTS", "2000"))
EXAMPLES = 10  # for one operation, before the next one is tested

CHECKS = [
    status_code_conformance,
    content_type_conformance,
    response_headers_conformance,
    response_schema_conformance,
    positive_data_acceptance,
    negative_data_rejection,
]
# The schema does not say who may use an operation, or whether it is possible now. But it says whether the body is valid.
ACCEPTED = ["2xx", "304", "403", "404", "409", "422", "503"]
CONFIGURATION = {
    "checks": {"positive_data_acceptance": {"expected-statuses": ACCEPTED}},
    # For clients of the OpenBao API, 409 and 422 become 400. Invalid requests also get 400.
    "operations": [
        {
            "include-path-regex": r"^/v1/(transit/|kv/|secret/data/|secret/config|auth/\{mount)",
            "include-method": "POST",
            "checks": {"positive_data_acceptance": {"expected-statuses": [*ACCEPTED, "400"]}},
        },
    ],
}

# Existing names, so that not every request fails because of an unknown name.
ME = f"user:{pwd.getpwuid(os.getuid()).pw_name}"
USERS = [ME, "certificate:admin", "certificate:job"]
EXISTING_NAMES = {
    "application": ["app", "login"],
    "config": ["in"],
    "server": ["m1"],
    "principal": USERS,
    "role": ["sso_auditor", "sso_administrator"],
    "unit": ["job.service"],
    "credential": ["password"],
    "sender": USERS,
    "field": ["host"],
}
CALLERS = ["unix", "admin", "job", "m1"]

# A longer wait would give the same answer, only later.
LONGEST_WAIT = 0.05
PASSPHRASE = 12


class ListenerAdapter(HTTPAdapter):
    """Sends requests through one persistent connection to an interface of ssod."""

    def __init__(self, server: Server, files: Files | None) -> None:
        super().__init__()
        self._connection: HTTPConnection = server.connection(files)
        self.sent = 0

    def send(self, request: requests.PreparedRequest, *_: Any, **__: Any) -> requests.Response:
        self.sent += 1
        try:
            return self._exchange(request)
        except (HTTPException, ConnectionError):
            self._connection.close()
            return self._exchange(request)

    def _exchange(self, request: requests.PreparedRequest) -> requests.Response:
        assert request.method is not None
        headers = {name: value for name, value in request.headers.items() if name.lower() != "content-length"}
        self._connection.request(request.method, request.path_url, request.body, headers)
        answer = self._connection.getresponse()
        body = answer.read()
        if answer.will_close:
            self._connection.close()
        raw = HTTPResponse(
            BytesIO(body), dict(answer.getheaders()), answer.status, answer.version, reason=answer.reason, preload_content=False
        )
        return self.build_response(request, raw)

    def close(self) -> None:
        self._connection.close()


def restore(m1: Server) -> None:
    """Restore what the other operations need: an active master, enabled SSO, and applications with data."""
    m1.enrol()
    m1.ok("POST", "/v1/master/activate", {})
    m1.ok("PUT", "/v1/sso", {"enabled": True})
    common = {"users": USERS, "enabled": True, "data_loss": "accept", "fields": [{"name": "host"}]}
    m1.ok("PUT", "/v1/applications/app", common | {"type": "config_store"})
    m1.ok("PUT", "/v1/applications/app/config/in", {"properties": {"host": "h"}})
    flags = {"tickets_allowed": True, "tickets_validated": False}
    m1.ok("PUT", "/v1/applications/login", common | {"type": "individual", "flags": flags})
    for user in USERS:
        mapping = {"external_id": f"outside {user}", "credentials": {"host": "h"}, "disabled_by_administrator": False}
        m1.ok("PUT", f"/v1/applications/login/mappings/{user}", mapping)


def speed_up(case: Case) -> Case:
    """Make a request fast: with a short wait, and without a passphrase, which takes a second by design."""
    wait = case.query.get("wait")
    if isinstance(wait, float | int):
        case.query["wait"] = min(wait, LONGEST_WAIT)
    if isinstance(case.body, dict) and isinstance(case.body.get("passphrase"), str):
        case.body["passphrase"] = case.body["passphrase"][: PASSPHRASE - 1]
    return case


def floats_to_integers(value: Any) -> Any:
    """For a schema, 1.0 is an integer. ssod refuses it, and no schema can express that."""
    if isinstance(value, dict):
        return {name: floats_to_integers(each) for name, each in value.items()}
    if isinstance(value, list):
        return list(map(floats_to_integers, value))
    return int(value) if isinstance(value, float) and value.is_integer() else value


def with_described_status(case: Case) -> Case:
    """A caller can choose the status code of some answers. Replace each valid choice by a code that is described."""
    for name in case.query.keys() & {"activecode", "sealedcode"}:
        if re.fullmatch(STATUS_WITH_BODY_PATTERN, str(case.query[name])):
            case.query[name] = "503"
    if isinstance(case.body, dict) and re.fullmatch(STATUS_WITH_BODY_PATTERN, str(case.body.get("partial_failure_response_code"))):
        case.body["partial_failure_response_code"] = 200
    return case


def normalize(case: Case) -> Case:
    case.body = floats_to_integers(case.body)
    if "scan" in case.query:
        case.query.pop("list", None)  # they exclude each other, and no schema can express that
    return case


@st.composite
def with_existing_names(draw: st.DrawFn, cases: st.SearchStrategy[Case]) -> Case:
    """Replace unknown names by existing ones."""
    case = draw(cases)
    for name in case.path_parameters.keys() & EXISTING_NAMES.keys():
        case.path_parameters[name] = draw(st.sampled_from(EXISTING_NAMES[name]))
    if isinstance(case.body, dict):
        for name in case.body.keys() & EXISTING_NAMES.keys():
            case.body[name] = draw(st.sampled_from(EXISTING_NAMES[name]))
        for name in ("properties", "credentials"):
            if case.body.get(name):
                case.body[name] = {"host": "h"}
    return case


def cases_of(operation: Any) -> st.SearchStrategy[Case]:
    right = operation.as_strategy(GenerationMode.POSITIVE).map(normalize)
    return (
        (right | with_existing_names(right) | operation.as_strategy(GenerationMode.NEGATIVE))
        .map(speed_up)
        .map(with_described_status)
    )


@pytest.fixture(params=CALLERS)
def listener(request: pytest.FixtureRequest, m1: Server, issued: Callable[..., Files]) -> Iterator[ListenerAdapter]:
    """An SSO administrator on each interface. Over TLS, also a user of the application and an enrolled server."""
    caller = request.param
    made = ListenerAdapter(m1, None if caller == "unix" else m1.files if caller == "m1" else issued(caller))
    yield made
    made.close()


def test_every_answer_matches_the_api_description(
    api_fleet: Fleet, m1: Server, listener: ListenerAdapter, subtests: pytest.Subtests
) -> None:
    """Status, content type, headers and schema must match. Input that the schema allows must be readable, and other input must be
    refused.
    """
    schema = schemathesis.openapi.from_dict(m1.ok("GET", "/v1/openapi.json"), config=SchemathesisConfig.from_dict(CONFIGURATION))
    session = requests.Session()
    session.mount("http://", listener)
    operations = [found.ok() for found in schema.get_all_operations()]
    is_changed = True
    while listener.sent < REQUESTS // len(CALLERS):
        for operation in operations:
            if is_changed:
                restore(m1)
            is_changed = operation.method.upper() != "GET"

            @settings(max_examples=EXAMPLES, phases=[Phase.generate], suppress_health_check=list(HealthCheck))
            @given(cases_of(operation))
            def ask(case: Case) -> None:
                case.call_and_validate(base_url="http://ssod", session=session, checks=CHECKS)

            with subtests.test(operation.label):
                ask()
    restore(m1)
    assert m1.decrypt(m1.encrypt(b"value")) == b"value"
    assert "a request ended in a defect" not in m1.log.read_text()
