"""`ssoctl config watch`: reports when a configuration changes, and can run a program each time."""

from __future__ import annotations

import os
import subprocess
import time
from collections.abc import Callable, Sequence
from functools import partial
from typing import TypeVar

import typer

from ssod.cli.common.client import Client, path_of
from ssod.cli.common.errors import ProblemAnswer, Unreachable, UsageRefused
from ssod.cli.common.output import one_line, warn
from ssod.cli.common.responses import Watched
from ssod.cli.common.session import session_of
from ssod.cli.data.execute import PROGRAM
from ssod.cli.data.startup_retry import after_start
from ssod.schemas.applications import Config

# How many seconds one request waits for a change. This is shorter than the client's time limit.
WAIT = 10
# Seconds between two requests while ssod cannot answer.
PAUSE = 1.0

T = TypeVar("T")

# When the configuration was written, and its version. None if it does not exist.
Version = tuple[str | None, int] | None


def watch(context: typer.Context, application: str, name: str) -> None:
    """Report each change of a configuration until interrupted. With `-- PROGRAM`, run that program at each change."""
    program: list[str] = context.meta[PROGRAM]
    client = session_of(context).client
    path = path_of("applications", application, "config", name)
    cursor = after_start(client, partial(_changes, client, application, None)).cursor
    # Refuse a missing configuration, so that nobody waits for a misspelled name.
    first = after_start(client, partial(client.read, path, Config)).document
    known: Version = (first.updated_at, first.version)
    _say_now(f"{application}/{name}, version {first.version}: watching")
    while True:
        answer = _patiently(partial(_changes, client, application, cursor))
        cursor = answer.cursor
        if not answer.lost and not any(change.name in ("", name) for change in answer.changes if change.kind == "config"):
            continue
        found = _patiently(partial(_version, client, path))
        if found == known:
            continue
        known = found
        _say_now(f"{application}/{name}, version {found[1]}" if found else f"{application}/{name} is deleted")
        _run(program, application, name, found)


def _say_now(line: str) -> None:
    # Flush, because a program that reads from a pipe needs the line now. Do not use `say`: if that program ends, this
    # command must end too.
    print(one_line(line), flush=True)


def _changes(client: Client, application: str, cursor: str | None) -> Watched:
    query = {"application": application} | ({"after": cursor, "wait": str(WAIT)} if cursor is not None else {})
    return client.read(path_of("watch", query=query), Watched).document


def _version(client: Client, path: str) -> Version:
    try:
        config = client.read(path, Config).document
    except ProblemAnswer as problem:
        if problem.name != "config-not-found":
            raise
        return None
    return config.updated_at, config.version


def _patiently(ask: Callable[[], T]) -> T:
    """Repeat the request until ssod can answer. During a watch, ssod may restart, or the database may be lost."""
    warned = False
    while True:
        try:
            return ask()
        except (ProblemAnswer, Unreachable) as error:
            if isinstance(error, ProblemAnswer) and error.status != 503:
                raise
            if not warned:
                warn(f"{error}; watching continues afterwards")
            warned = True
        time.sleep(PAUSE)  # nothing reports that ssod is back


def _run(program: Sequence[str], application: str, name: str, found: Version) -> None:
    if not program:
        return
    more = {"SSO_APPLICATION": application, "SSO_CONFIG": name, "SSO_VERSION": str(found[1]) if found else ""}
    try:
        code = subprocess.run(program, env=os.environ | more, check=False).returncode  # noqa: S603  what the caller named
    except OSError as error:
        raise UsageRefused(f"{program[0]} cannot be run: {error.strerror}") from None
    if code:
        warn(f"{program[0]} ended with status {code}; watching continues")
