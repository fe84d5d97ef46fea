"""`ssoctl audit`: checks whether an audit log was changed, and shows its content. It reads the files directly."""

from __future__ import annotations

import os
import re
import sys
from collections.abc import Iterator, Sequence
from datetime import UTC, datetime
from fnmatch import fnmatchcase
from pathlib import Path
from typing import TYPE_CHECKING, Annotated

import msgspec
import typer

from ssod.audit.files import LOG_READ_ERRORS, find_audit_log_files, read_log_file_lines, sort_log_files_by_sequence
from ssod.audit.summary import summarize
from ssod.cli.common.client import SsodClient, api_path
from ssod.cli.common.durations import parse_time
from ssod.cli.common.errors import CliError, NotAllowed, UsageError
from ssod.cli.common.options import AsJson, path_argument, path_option
from ssod.cli.common.output import echo, escape_for_terminal, print_json, warn
from ssod.cli.common.principals import list_groups
from ssod.cli.common.session import get_session
from ssod.cli.server.check import DEFAULT_CONFIG_PATH, load_config
from ssod.core.audit import AuditChainVerifier, AuditLine, AuditLogHead, audited_entry_name, parse_audit_line
from ssod.core.durations import format_unix_time
from ssod.errors import MSGSPEC_DECODE_ERRORS
from ssod.schemas.status import AuditHead, Status

if TYPE_CHECKING:
    from ssod.config import Config

app = typer.Typer(no_args_is_help=True, help="Show the audit log, and check it for tampering.")

# Print at most this many findings, and only count the others: a file that was replaced has a finding for each of its lines.
MAX_PRINTED_AUDIT_FINDINGS = 100
# The file in ssod's state directory that stores where the log ends.
AUDIT_ANCHOR_FILE = "audit.anchor"

LogFiles = Annotated[
    list[Path] | None, path_argument("All files of one log. They may be compressed. Default: this host's log.", metavar="FILE")
]
ConfigFile = Annotated[Path, path_option("--config", "The configuration file, which names this host's log. Not used with FILE.")]


@app.command()
def verify(
    context: typer.Context,
    files: LogFiles = None,
    server: Annotated[
        str | None,
        typer.Option("--server", metavar="NAME", help="The server that wrote the FILEs. The database knows where its log ends."),
    ] = None,
    anchor: Annotated[
        list[str] | None,
        typer.Option("--anchor", metavar="NUMBER:CHAIN", help="A line of the log that was recorded elsewhere; can be repeated."),
    ] = None,
    config: ConfigFile = DEFAULT_CONFIG_PATH,
) -> None:
    """Check whether lines were changed, removed, moved or inserted, and whether the end is missing. Exit code 1 if so."""
    client = get_session(context).client
    given = {f"--anchor {text}": _parse_audit_anchor(text) for text in anchor or ()}
    anchors = dict(given)
    # First ask for the last line of the log, and then read the files. In the opposite order, lines that ssod writes in between
    # would seem to be missing.
    if files:
        anchors |= _audit_anchors_from_database(client, server) if server else {}
        ordered = _sort_named_log_files(files)
    else:
        settings = _load_config_of_readable_log(config)
        anchors |= _collect_local_audit_anchors(client, settings)
        ordered = _find_local_log_files(settings)
    checker, finding_count = AuditChainVerifier(anchors), 0
    findings: list[str] = []
    for location, raw in _read_audit_lines(ordered):
        if not raw.endswith(b"\n") and location.startswith(f"{ordered[-1]}:"):
            warn(f"{location}: the beginning of a line, left by a crash; ssod removes it when it starts")
            continue
        problems = checker.check_line(location, raw.removesuffix(b"\n"))
        finding_count += len(problems)
        findings += problems[: MAX_PRINTED_AUDIT_FINDINGS - len(findings)]
    missing = checker.check_end_against_anchors()
    # The anchors of the server itself may be older than the files that logrotate has kept.
    too_old = {name for name, head in anchors.items() if head.sequence < (checker.first_sequence or 0)}
    missing += [
        f"{name} cannot be checked: the files begin with line {checker.first_sequence}" for name in sorted(too_old & given.keys())
    ]
    if finding_count or missing:
        more = [f"and {finding_count - len(findings)} more"] if finding_count > len(findings) else []
        raise CliError(
            "the audit log is not as ssod wrote it",
            conditions=[*findings, *more, *missing],
            next_step="keep these files as they are; the journal and copies elsewhere may have the lines (HOLDFAST_SEQUENCE=...)",
        )
    if not anchors:
        warn("without an anchor, missing lines at the end are not detected: name one with --server or --anchor")
    summary = f"{checker.line_count} lines in {len(ordered)} file{'s' if len(ordered) != 1 else ''} are as ssod wrote them"
    echo(f"{summary}: {checker.first_sequence or 0} to {checker.head.sequence}")
    for name, head in anchors.items():
        echo(f"{name} knows of line {head.sequence}{', which is before these files' if name in too_old else ''}")


@app.command()
def show(  # noqa: PLR0913  the parameters are the flags
    files: LogFiles = None,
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
        str, typer.Option("--act", metavar="PATTERN", help="Show only these actions, such as decrypt or 'change *'.")
    ] = "*",
    subject: Annotated[
        str, typer.Option("--subject", metavar="PATTERN", help="Show only these subjects, such as 'billing/*'.")
    ] = "*",
    as_json: Annotated[bool, typer.Option("--json", help="Print the lines unchanged, as JSON.")] = False,
    config: ConfigFile = DEFAULT_CONFIG_PATH,
) -> None:
    """Show who did what on this host, oldest first.

    Each server has its own log. `ssoctl changes` shows the changes in the whole environment.
    """
    earliest = parse_time(since, datetime.now(UTC)).timestamp() * 1e9 if since else 0
    ordered = _sort_named_log_files(files) if files else _find_local_log_files(_load_config_of_readable_log(config))
    for location, raw in _read_audit_lines(ordered):
        entry = parse_audit_line(raw.removesuffix(b"\n"))
        if entry is None:
            warn(f"{location}: this line was not written by ssod")
            continue
        line = entry.line
        if line.time < earliest or not fnmatchcase(line.caller, caller) or not fnmatchcase(line.act, act):
            continue
        if not fnmatchcase(line.subject, subject) and not fnmatchcase(audited_entry_name(line), subject):
            continue
        if as_json:
            print_json(raw.rstrip(b"\n"))
        else:
            print(escape_for_terminal(_format_audit_line(line)))  # not `echo`, which would continue after `| head` has ended
    if not files:
        sys.stdout.flush()  # the note comes last, where a reader of a long log sees it
        print("ssoctl: this is only this host's log; `ssoctl changes` shows the changes in the whole environment", file=sys.stderr)


@app.command()
def summary(
    principal: Annotated[str, typer.Argument(help="The caller, such as user:alice or certificate:web1.")],
    files: LogFiles = None,
    as_json: AsJson = False,
    config: ConfigFile = DEFAULT_CONFIG_PATH,
) -> None:
    """Count what one caller was allowed to do on this host, and name the periods that the log lacks.

    The playbook exposure.yml combines this for all servers.
    """
    if not re.fullmatch(r"ssod|(user|uid|unit|certificate):(?!\*$).+", principal):
        raise UsageError(f"no caller has the name {principal}", next_step="write user:NAME, certificate:NAME or unit:NAME")
    ordered = _sort_named_log_files(files) if files else _find_local_log_files(_load_config_of_readable_log(config))
    found = summarize((raw for _unused, raw in _read_audit_lines(ordered)), principal)
    found.groups = list_groups(principal)
    if as_json:
        print_json(msgspec.json.encode(found))
        return
    for each in found.acts:
        echo(f"{format_unix_time(each.last)}  {each.act}  {each.subject or '-'}  {each.count}")
    for gap in found.gaps:
        after = f"after {format_unix_time(gap.after)}, and " if gap.after else ""
        echo(f"lines are missing {after}before {format_unix_time(gap.before)}")


def _format_audit_line(line: AuditLine) -> str:
    timestamp = datetime.fromtimestamp(line.time // 1_000_000 / 1000, UTC)
    cells = (line.caller, line.act, line.subject or "-", line.outcome, line.key_id[:8] or "-", line.tracking_id or "-")
    # A line break in a name must not start a new line.
    return "  ".join((f"{timestamp:%Y-%m-%dT%H:%M:%S}.{timestamp.microsecond // 1000:03}Z", *cells)).replace("\n", "\\n")


def _load_config_of_readable_log(config: Path) -> Config:
    """Raises NotAllowed if this user may not read the configuration file, or the directory of the log that it names."""
    _require_read_permission(config)
    settings = load_config(config)
    _require_read_permission(Path(settings.audit.file).parent)
    return settings


def _require_read_permission(path: Path) -> None:
    """Without this check, a forbidden configuration file would look invalid, and a forbidden directory would look empty."""
    try:
        os.close(os.open(path, os.O_RDONLY | os.O_NONBLOCK))
    except PermissionError as error:
        raise _unreadable_audit_log_error(error) from None
    except OSError:
        return  # the code that reads the file reports every other error


def _find_local_log_files(settings: Config) -> list[Path]:
    try:
        paths = find_audit_log_files(Path(settings.audit.file))
    except LOG_READ_ERRORS as error:
        raise _unreadable_audit_log_error(error) from None
    if not paths:
        raise UsageError(f"there is no audit log at {settings.audit.file}", next_step="name its files, or --config")
    return paths


def _sort_named_log_files(files: Sequence[Path]) -> list[Path]:
    try:
        return sort_log_files_by_sequence(list(files))
    except LOG_READ_ERRORS as error:
        raise _unreadable_audit_log_error(error) from None


def _read_audit_lines(files: Sequence[Path]) -> Iterator[tuple[str, bytes]]:
    for path in files:
        try:
            for number, raw in enumerate(read_log_file_lines(path), 1):
                yield f"{path}:{number}", raw
        except LOG_READ_ERRORS as error:
            raise _unreadable_audit_log_error(error, path) from None


def _unreadable_audit_log_error(error: Exception, path: Path | None = None) -> CliError:
    location = path or getattr(error, "filename", None) or "the audit log"
    if isinstance(error, PermissionError):
        return NotAllowed(
            f"your user may not read {location}. This command reads the audit log from the disk, so an SSO role is not enough",
            next_step="run it with sudo, or as the user of ssod. `ssoctl changes` needs no root, and shows who changed what",
        )
    return UsageError(f"cannot read {location}: {getattr(error, 'strerror', None) or error}")


def _parse_audit_anchor(text: str) -> AuditLogHead:
    sequence, _unused, chain = text.partition(":")
    try:
        return msgspec.convert((int(sequence), chain), AuditLogHead)
    except (ValueError, msgspec.ValidationError):
        raise UsageError(f"{text!r} is not a valid anchor", next_step="write NUMBER:CHAIN, where CHAIN has 64 digits") from None


def _collect_local_audit_anchors(client: SsodClient, settings: Config) -> dict[str, AuditLogHead]:
    """The end of this host's log according to ssod, the database, and the anchor file."""
    anchors = {}
    try:
        head = client.get(api_path("audit", "head"), AuditHead).document
        anchors["ssod"] = AuditLogHead(head.sequence, head.head)
    except CliError as error:
        warn(f"could not ask ssod where its log ends: {error.message}")
    anchors |= _audit_anchors_from_database(client, settings.server.name)
    try:
        path = Path(settings.server.state_directory) / AUDIT_ANCHOR_FILE
        anchors[str(path)] = msgspec.json.decode(path.read_bytes(), type=AuditLogHead)
    except (OSError, *MSGSPEC_DECODE_ERRORS) as error:
        warn(f"the anchor {path} was not compared: {getattr(error, 'strerror', None) or error}")
    return anchors


def _audit_anchors_from_database(client: SsodClient, name: str) -> dict[str, AuditLogHead]:
    try:
        servers = client.get(api_path("status"), Status).document.servers
    except CliError as error:
        warn(f"could not ask the SSO database where the log ends: {error.message}")
        return {}
    if servers is None:
        warn("could not ask the SSO database where the log ends: it cannot be reached")
        return {}
    for server in servers:
        if server.name == name and server.audit_sequence is not None and server.audit_head is not None:
            return {f"the SSO database ({name})": AuditLogHead(server.audit_sequence, server.audit_head)}
    warn(f"the SSO database does not know where the log of {name} ends")
    return {}
