"""`ssoctl openapi`: prints the API description of this host's ssod, for code generators."""

import msgspec
import typer

from ssod.cli.common.client import api_path
from ssod.cli.common.output import print_indented_json
from ssod.cli.common.session import get_session


def openapi(context: typer.Context) -> None:
    """Print the OpenAPI 3.1 description of the API, as JSON."""
    print_indented_json(get_session(context).client.get(api_path("openapi.json"), msgspec.Raw).raw)
