"""`ssoctl expiring`: the values that expire soon."""

from typing import Annotated
from urllib.parse import urlencode

import typer

from ssod.cli.common.client import api_path
from ssod.cli.common.options import AsJson
from ssod.cli.common.output import echo, print_indented_json, print_table
from ssod.cli.common.session import get_session
from ssod.cli.common.tables import build_table
from ssod.schemas.expiring import Expiring


def expiring(
    context: typer.Context,
    application: Annotated[str | None, typer.Argument(metavar="APPLICATION", help="Default: all that you may list.")] = None,
    within: Annotated[str, typer.Option("--within", metavar="DURATION", help="How far to look ahead: 12h, 90d.")] = "30d",
    as_json: AsJson = False,
) -> None:
    """List the values that expire soon, or have expired. No value is shown. An expired value is still served."""
    query = urlencode({"within": within} | ({} if application is None else {"application": application}))
    response = get_session(context).client.get(f"{api_path('expiring')}?{query}", Expiring)
    values = response.document.expiring
    if as_json:
        print_indented_json(response.raw)
    elif not values:
        echo(f"no value that you may list expires within {within}")
    else:
        rows = [
            [
                f"{each.expires_at}{' EXPIRED' * each.expired}",
                f"{each.application}/{each.config}",
                each.field,
                each.lifetime or each.source,
                each.contact or None,
            ]
            for each in values
        ]
        print_table(build_table(["expires", "configuration", "field", "by", "contact"], rows))
