"""Sends requests over mutual TLS, as a program on another host does. authority.py has made the program's certificate."""

from __future__ import annotations

import http.client
import json
import ssl
from typing import Any

from operations import Question
from story import Environment

PORT = 7443


def ask_each(env: Environment, host: str, name: str, questions: list[Question]) -> list[tuple[int, Any]]:
    """Send the requests through one connection, as the program `name`. Returns (status, document) for each."""
    files = env.state / "authority" / name
    context = ssl.create_default_context(cafile=files / "ca.pem")
    context.load_cert_chain(files / "host.pem", files / "host.key")
    connection = http.client.HTTPSConnection(env.variables[host]["ansible_host"], PORT, context=context, timeout=30)
    answers = []
    for method, path, body in questions:
        headers = {} if body is None else {"Content-Type": "application/json"}
        connection.request(method, path, None if body is None else json.dumps(body), headers)
        response = connection.getresponse()
        answers.append((response.status, json.loads(response.read())))
    connection.close()
    return answers
