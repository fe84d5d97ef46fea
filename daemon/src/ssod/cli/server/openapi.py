"""`ssoctl openapi`: prints the API description of this host's ssod, for code generators."""

from __future__ import annotations

import msgspec
import typer

from ssod.cli.common.client import path_of
from ssod.cli.common.output import show_document
from ssod.cli.common.session import session_of


def openapi(context: typer.Context) -> None:
    """Print the OpenAPI 3.1 description of ssod's API, as JSON."""
    show_document(session_of(context).client.read(path_of("openapi.json"), msgspec.Raw).raw)
