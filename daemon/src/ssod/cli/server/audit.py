"""`ssoctl audit`: checks whether an audit log was changed, and shows its content. It reads the files directly."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from datetime import UTC, datetime
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Annotated

import msgspec
import typer

from ssod.audit.files import DAMAGED, files_of, in_order, lines_of
from ssod.cli.common.client import Client, path_of
from ssod.cli.common.durations import duration
from ssod.cli.common.errors import CliError, NotAllowed, UsageRefused
from ssod.cli.common.output import one_line, print_json, say, warn
from ssod.cli.common.session import session_of
from ssod.cli.server.check import DEFAULT_CONFIGURATION, load
from ssod.core.audit import AuditLine, Checker, Head, read_line
from ssod.errors import UNREADABLE
from ssod.schemas.status import AuditHead, Status

app = typer.Typer(no_args_is_help=True, help="The audit log: show who did what, and check whether the log was changed.")

# Print at most this many findings, and only count the others: a file that was replaced has a finding for each of its lines.
MOST_FINDINGS = 100
# The file in ssod's state directory that stores where the log ends.
ANCHOR_FILE = "audit.anchor"

Files = Annotated[
    list[Path] | None,
    typer.Argument(
        metavar="[FILE...]", readable=False, help="All files of one log. They may be compressed. Default: this host's log."
    ),
]
Configuration = Annotated[
    Path,
    typer.Option(
        "--config", metavar="FILE", readable=False, help="The configuration file, which names this host's log. Not used with FILE."
    ),
]


@app.command()
def verify(
    context: typer.Context,
    files: Files = None,
    server: Annotated[
        str | None,
        typer.Option("--server", metavar="NAME", help="The server that wrote the FILEs. The database knows where its log ends."),
    ] = None,
    anchor: Annotated[
        list[str] | None,
        typer.Option("--anchor", metavar="NUMBER:CHAIN", help="A line of the log that was recorded elsewhere; can be repeated."),
    ] = None,
    config: Configuration = DEFAULT_CONFIGURATION,
) -> None:
    """Check whether lines were changed, removed, moved or inserted, and whether the end is missing. Exit code 1 if so."""
    client = session_of(context).client
    anchors = {f"--anchor {text}": _anchor(text) for text in anchor or ()}
    # First ask for the last line of the log, and then read the files. In the opposite order, lines that ssod writes in between
    # would seem to be missing.
    if files:
        anchors |= _known_to_database(client, server) if server else {}
    else:
        anchors |= _known_here(client, config)
    checker, found = Checker(anchors), 0
    findings: list[str] = []
    ordered = _files(files, config)
    for place, raw in _lines(ordered):
        if not raw.endswith(b"\n") and place.startswith(f"{ordered[-1]}:"):
            warn(f"{place}: the beginning of a line, left by a crash; ssod removes it when it starts")
            continue
        wrong = checker.read(place, raw.removesuffix(b"\n"))
        found += len(wrong)
        findings += wrong[: MOST_FINDINGS - len(findings)]
    missing = checker.end()
    if found or missing:
        more = [f"and {found - len(findings)} more"] if found > len(findings) else []
        raise CliError(
            "the audit log is not as ssod wrote it",
            conditions=[*findings, *more, *missing],
            next_step="keep these files as they are; the journal and copies elsewhere may have the lines (HOLDFAST_SEQUENCE=...)",
        )
    if not anchors:
        warn("without an anchor, missing lines at the end are not detected: name one with --server or --anchor")
    said = f"{checker.lines} lines in {len(ordered)} file{'s' if len(ordered) != 1 else ''} are as ssod wrote them"
    say(f"{said}: {checker.first or 0} to {checker.head.sequence}")
    for name, head in anchors.items():
        say(f"{name} knows of line {head.sequence}")


@app.command()
def show(
    files: Files = None,
    since: Annotated[
        str | None,
        typer.Option(
            "--since",
            metavar="TIME",
            help="Show only lines since this time, such as 2026-11-23, 2026-11-23T10:00 (UTC), 90m, 12h or 7d.",
        ),
    ] = None,
    caller: Annotated[
        str, typer.Option("--caller", metavar="PATTERN", help="Show only these callers, such as user:alice or 'certificate:*'.")
    ] = "*",
    act: Annotated[
        str, typer.Option("--act", metavar="PATTERN", help="Show only these acts, such as decrypt or 'change *'.")
    ] = "*",
    subject: Annotated[
        str, typer.Option("--subject", metavar="PATTERN", help="Show only these subjects, such as 'billing/*'.")
    ] = "*",
    as_json: Annotated[bool, typer.Option("--json", help="Print the lines unchanged, as JSON.")] = False,
    config: Configuration = DEFAULT_CONFIGURATION,
) -> None:
    """Show who did what, oldest first."""
    earliest = _moment(since, datetime.now(UTC)).timestamp() * 1e9 if since else 0
    for place, raw in _lines(_files(files, config)):
        entry = read_line(raw.removesuffix(b"\n"))
        if entry is None:
            warn(f"{place}: this is no line of ssod's")
            continue
        line = entry.line
        wanted = ((line.caller, caller), (line.act, act), (line.subject, subject))
        if line.time < earliest or not all(fnmatchcase(text, pattern) for text, pattern in wanted):
            continue
        if as_json:
            print_json(raw.rstrip(b"\n"))
        else:
            print(one_line(_text(line)))  # not `say`, which would continue after `| head` has ended


def _text(line: AuditLine) -> str:
    moment = datetime.fromtimestamp(line.time // 1_000_000 / 1000, UTC)
    cells = (line.caller, line.act, line.subject or "-", line.outcome, line.key_id[:8] or "-", line.tracking_id or "-")
    # A line break in a name must not start a new line.
    return "  ".join((f"{moment:%Y-%m-%dT%H:%M:%S}.{moment.microsecond // 1000:03}Z", *cells)).replace("\n", "\\n")


def _files(files: Sequence[Path] | None, config: Path) -> list[Path]:
    try:
        found = in_order(list(files)) if files else files_of(Path(load(config).audit.file))
    except DAMAGED as error:
        raise _unreadable(error) from None
    if not found:
        raise UsageRefused(f"there is no audit log at {load(config).audit.file}", next_step="name its files, or --config")
    return found


def _lines(files: Sequence[Path]) -> Iterator[tuple[str, bytes]]:
    for path in files:
        try:
            for number, raw in enumerate(lines_of(path), 1):
                yield f"{path}:{number}", raw
        except DAMAGED as error:
            raise _unreadable(error, path) from None


def _unreadable(error: Exception, path: Path | None = None) -> CliError:
    where = path or getattr(error, "filename", None) or "the audit log"
    if isinstance(error, PermissionError):
        return NotAllowed(f"your user may not read {where}", next_step="run this as root, or as the user of ssod")
    return UsageRefused(f"cannot read {where}: {getattr(error, 'strerror', None) or error}")


def _anchor(text: str) -> Head:
    sequence, _, chain = text.partition(":")
    try:
        return msgspec.convert((int(sequence), chain), Head)
    except (ValueError, msgspec.ValidationError):
        raise UsageRefused(f"{text!r} is no anchor", next_step="write NUMBER:CHAIN, the chain with its 64 digits") from None


def _known_here(client: Client, config: Path) -> dict[str, Head]:
    """The end of this host's log according to ssod, the database, and the anchor file."""
    anchors = {}
    here = load(config)
    try:
        head = client.read(path_of("audit", "head"), AuditHead).document
        anchors["ssod"] = Head(head.sequence, head.head)
    except CliError as error:
        warn(f"ssod was not asked where its log ends: {error.what}")
    anchors |= _known_to_database(client, here.server.name)
    try:
        path = Path(here.server.state_directory) / ANCHOR_FILE
        anchors[str(path)] = msgspec.json.decode(path.read_bytes(), type=Head)
    except (OSError, *UNREADABLE) as error:
        warn(f"the anchor {path} was not compared: {getattr(error, 'strerror', None) or error}")
    return anchors


def _known_to_database(client: Client, name: str) -> dict[str, Head]:
    try:
        servers = client.read(path_of("status"), Status).document.servers
    except CliError as error:
        warn(f"the SSO database was not asked where the log ends: {error.what}")
        return {}
    if servers is None:
        warn("the SSO database was not asked where the log ends: it cannot be reached")
        return {}
    for server in servers:
        if server.name == name and server.audit_sequence is not None and server.audit_head is not None:
            return {f"the SSO database ({name})": Head(server.audit_sequence, server.audit_head)}
    warn(f"the SSO database does not know where the log of {name} ends")
    return {}


def _moment(text: str, now: datetime) -> datetime:
    try:
        ago = duration(text)
        if ago is not None:
            return now - ago
        moment = datetime.fromisoformat(text)
    except (ValueError, OverflowError):  # OverflowError: a time before the year 1
        raise UsageRefused(f"{text!r} is no time", next_step="write 2026-11-23, 2026-11-23T10:00, or 12h") from None
    return moment if moment.tzinfo else moment.replace(tzinfo=UTC)
