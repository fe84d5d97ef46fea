"""`ssoctl changes`: who has changed what, in the whole environment. It keeps only one page in memory."""

import sys
from collections.abc import Iterator
from datetime import UTC, datetime
from typing import Annotated

import msgspec
import typer

from ssod.cli.common.client import Response, SsodClient, api_path
from ssod.cli.common.durations import PAST_TIME_HELP, parse_past_time
from ssod.cli.common.output import escape_for_terminal, print_json
from ssod.cli.common.session import get_session
from ssod.cli.common.tables import EMPTY_CELL_TEXT
from ssod.cli.data.history_text import describe_change
from ssod.core.durations import format_precise_timestamp
from ssod.schemas.history import RecordedChange, RecordedChanges

COLUMNS = ("time", "who", "server", "kind", "name", "version", "change")


def changes(
    context: typer.Context,
    application: Annotated[str | None, typer.Argument(metavar="APP", help="Default: all applications.")] = None,
    since: Annotated[
        str | None, typer.Option("--since", metavar="TIME", help=f"List only changes from this time on. {PAST_TIME_HELP}")
    ] = None,
    as_json: Annotated[bool, typer.Option("--json", help="Print each change as one line of JSON.")] = False,
) -> None:
    """List who has changed which application, configuration or mapping, on all servers, newest first. No value is shown."""
    query = {} if application is None else {"application": application}
    if since is not None:
        query["since"] = format_precise_timestamp(parse_past_time(since, datetime.now(UTC)))
        print(f"changes since {query['since']}", file=sys.stderr)
    pages = _fetch_pages(get_session(context).client, query)
    if not as_json:
        _print_changes(pages)
        return
    for page in pages:
        for change in msgspec.json.decode(page.raw)["changes"]:
            print_json(msgspec.json.encode(change))


def _fetch_pages(client: SsodClient, query: dict[str, str]) -> Iterator[Response[RecordedChanges]]:
    while True:
        page = client.get(api_path("changes", query=query), RecordedChanges)
        yield page
        if page.document.next is None:
            return
        query = query | {"after": page.document.next}


def _print_changes(pages: Iterator[Response[RecordedChanges]]) -> None:
    """A later page can make a column wider. Unlike `echo`, `print` ends the command when a reader such as `head` has ended."""
    widths = [0] * len(COLUMNS)
    for number, page in enumerate(pages):
        rows = [*([] if number else [COLUMNS]), *map(_change_row, page.document.changes)]
        widths = [max([width, *(len(row[column]) for row in rows)]) for column, width in enumerate(widths)]
        for row in rows:
            print("  ".join(map(str.ljust, row, widths)).rstrip())


def _change_row(change: RecordedChange) -> tuple[str, ...]:
    kind, name, version = str(change.kind), f"{change.application}/{change.name}", str(change.version)
    if kind == "application":
        kind, name, version = (kind, change.name, version) if change.name == change.application else ("grant", name, "")
    cells = (change.time, change.caller, change.server, kind, name, version, describe_change(change))
    return tuple(escape_for_terminal(cell or EMPTY_CELL_TEXT) for cell in cells)
