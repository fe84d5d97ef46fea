"""`ssoctl config watch`: reports when a configuration changes, and can run a program each time."""

import os
import subprocess
import time
from collections.abc import Callable, Sequence
from functools import partial
from typing import TypeVar

import typer
from msgspec.structs import asdict

from ssod.cli.common.client import SsodClient, api_path
from ssod.cli.common.errors import ProblemError, SsodUnreachable, UsageError
from ssod.cli.common.output import escape_for_terminal, warn
from ssod.cli.common.session import get_session
from ssod.cli.data.execute import PROGRAM_ARGV_CONTEXT_KEY
from ssod.cli.data.startup_retry import retry_during_startup
from ssod.schemas.applications import Config, Watched

# How many seconds one request waits for a change. This is shorter than the client's time limit.
LONG_POLL_SECONDS = 10
# Seconds between two requests while ssod cannot answer.
WATCH_RETRY_SECONDS = 1.0

T = TypeVar("T")

# When the configuration was written, and its version. None if it does not exist.
Version = tuple[str | None, int] | None


def watch(context: typer.Context, application: str, name: str) -> None:
    """Report each change of a configuration until interrupted. With `-- PROGRAM`, run that program at each change."""
    from ssod.client.rank import Position, advance, is_older

    program: list[str] = context.meta[PROGRAM_ARGV_CONTEXT_KEY]
    client = get_session(context).client
    path = api_path("applications", application, "config", name)
    cursor = retry_during_startup(client, partial(_poll_application_changes, client, application, None)).cursor
    # Refuse a missing configuration, so that nobody waits for a misspelled name.
    first = retry_during_startup(client, partial(client.get, path, Config)).document
    last_version: Version = (first.updated_at, first.version)
    seen = Position.of(asdict(first))
    _print_flushed(f"{application}/{name}, version {first.version}: watching")
    while True:
        response = _retry_until_available(partial(_poll_application_changes, client, application, cursor))
        cursor = response.cursor
        if not response.lost and not any(change.name in ("", name) for change in response.changes if change.kind == "config"):
            continue
        config = _retry_until_available(partial(client.get_or_none, path, Config, "config-not-found"))
        if config is not None:
            if is_older(position := Position.of(asdict(config)), seen, is_cached=config.cached_at is not None):
                continue
            seen = advance(seen, position)
        version = (config.updated_at, config.version) if config else None
        if version == last_version:
            continue
        last_version = version
        _print_flushed(f"{application}/{name}, version {version[1]}" if version else f"{application}/{name} is deleted")
        _run_on_change_program(program, application, name, version)


def _print_flushed(line: str) -> None:
    # Flush, because a program that reads from a pipe needs the line now. Do not use `echo`: if that program ends, this
    # command must end too.
    print(escape_for_terminal(line), flush=True)


def _poll_application_changes(client: SsodClient, application: str, cursor: str | None) -> Watched:
    query = {"application": application} | ({"after": cursor, "wait": str(LONG_POLL_SECONDS)} if cursor is not None else {})
    return client.get(api_path("watch", query=query), Watched).document


def _retry_until_available(request: Callable[[], T]) -> T:
    """Repeat the request until ssod can answer. During a watch, ssod may restart, or the database may be lost."""
    warned = False
    while True:
        try:
            return request()
        except (ProblemError, SsodUnreachable) as error:
            if isinstance(error, ProblemError) and error.status != 503:
                raise
            if not warned:
                warn(f"{error}; watching continues afterwards")
            warned = True
        time.sleep(WATCH_RETRY_SECONDS)  # nothing reports that ssod is back


def _run_on_change_program(program: Sequence[str], application: str, name: str, version: Version) -> None:
    if not program:
        return
    variables = {"SSO_APPLICATION": application, "SSO_CONFIG": name, "SSO_VERSION": str(version[1]) if version else ""}
    try:
        code = subprocess.run(program, env=os.environ | variables, check=False).returncode  # noqa: S603  what the caller named
    except OSError as error:
        raise UsageError(f"{program[0]} cannot be run: {error.strerror}") from None
    if code:
        warn(f"{program[0]} ended with status {code}; watching continues")
