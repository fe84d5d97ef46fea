"""The commands of `ssoctl` that a cluster (Pacemaker) runs, for example to make another server the master.

They must be fast, because nothing can be encrypted until there is a master again. So this file imports nothing slow: neither typer
nor rich, nor the client of the other commands.
"""

import json
import os
import socket
import sys
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

from ssod.cli.common.exit_codes import ExitCode

DEFAULT_SOCKET = "/run/ssod/ssod.sock"
# Time out after this many seconds. ssod answers within one second, even if the database does not answer.
FAST_GET_TIMEOUT_SECONDS = 3.0
# The time limit for activating a master (seconds). ssod may have to wait until the earlier master has certainly stopped.
FAST_POST_TIMEOUT_SECONDS = 30.0

UNRECORDED_DEACTIVATION_WARNING = (
    "the SSO database cannot be reached and still names this server; the next master may have to wait for 6 s"
)


def master_activation_message(*, changed: bool, master: str | None, epoch: int) -> str:
    """The message about an activation."""
    return f"{master} {'is now' if changed else 'was already'} the master, epoch {epoch}"


def master_deactivation_message(*, changed: bool, epoch: int) -> str:
    """The message about a deactivation."""
    return f"this server {'has left the role of master' if changed else 'was not the master'}, epoch {epoch}"


def _format_master_fitness(document: dict[str, Any]) -> str:
    reason = "".join(character if character.isprintable() else " " for character in str(document["reason"]))
    return "\n".join(
        [
            f"mastership={document['mastership']}",
            f"mandate={'yes' if document['mandate'] else 'no'}",
            f"score={document['score']}",
            f"reason={reason}",
        ]
    )


def _format_json(document: dict[str, Any]) -> str:
    return json.dumps(document, indent=2)


def _format_activation(document: dict[str, Any]) -> str:
    return master_activation_message(changed=document["changed"], master=document["master"], epoch=document["epoch"])


def _format_deactivation(document: dict[str, Any]) -> str:
    message = master_deactivation_message(changed=document["changed"], epoch=document["epoch"])
    if not document.get("recorded", True):
        print(f"ssoctl: warning: {UNRECORDED_DEACTIVATION_WARNING}", file=sys.stderr)
    return message


class FastCommand(NamedTuple):
    """`timeout`: how long ssod may take. `next_step`: what to do if it does not answer properly."""

    request: bytes
    render: Callable[[dict[str, Any]], str]
    timeout: float = FAST_GET_TIMEOUT_SECONDS
    next_step: str = "see `systemctl status ssod`"


_COMMON_HTTP_HEADERS = "HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n"


def _build_get_command(path: str, render: Callable[[dict[str, Any]], str]) -> FastCommand:
    return FastCommand(f"GET {path} {_COMMON_HTTP_HEADERS}\r\n".encode(), render)


def _build_post_command(path: str, render: Callable[[dict[str, Any]], str]) -> FastCommand:
    head = f"POST {path} {_COMMON_HTTP_HEADERS}Content-Type: application/json\r\nContent-Length: 2\r\n\r\n"
    next_step = "see `systemctl status ssod`; `ssoctl master status` shows whether the change was made"
    return FastCommand(f"{head}{{}}".encode(), render, FAST_POST_TIMEOUT_SECONDS, next_step)


FAST_COMMANDS = {
    ("master", "fitness"): _build_get_command("/v1/master/fitness", _format_master_fitness),
    ("master", "fitness", "--json"): _build_get_command("/v1/master/fitness", _format_json),
    ("master", "activate", "--brief"): _build_post_command("/v1/master/activate", _format_activation),
    ("master", "deactivate", "--yes", "--brief"): _build_post_command("/v1/master/deactivate", _format_deactivation),
}


def split_socket_option(arguments: Sequence[str]) -> tuple[str, list[str]]:
    """The socket that a command line names, and its words after `--socket`."""
    rest = list(arguments)
    path = os.environ.get("SSOD_SOCKET") or DEFAULT_SOCKET
    if rest[:1] == ["--socket"] and len(rest) > 1:
        path, rest = rest[1], rest[2:]
    elif rest and rest[0].startswith("--socket="):
        path, rest = rest[0].removeprefix("--socket="), rest[1:]
    return path, rest


def match_fast_command(arguments: Sequence[str]) -> tuple[str, FastCommand] | None:
    """The socket and the command, if the command line is exactly one of FAST_COMMANDS. Otherwise None."""
    path, words = split_socket_option(arguments)
    command = FAST_COMMANDS.get(tuple(words))
    return (path, command) if command else None


def run_fast_command(path: str, command: FastCommand) -> ExitCode:
    """Run the command, and print ssod's answer."""
    try:
        status, body = _send_raw_request(path, command)
        lines = command.render(json.loads(body)) if status == 200 else ""
    except KeyboardInterrupt:
        print(f"\nssoctl: interrupted\n  next: {command.next_step}", file=sys.stderr)
        return ExitCode.INTERRUPTED
    except (OSError, ValueError, KeyError, TypeError, AttributeError) as error:
        print(f"ssoctl: ssod cannot be reached on {path}: {str(error) or type(error).__name__}", file=sys.stderr)
        print(f"  next: {command.next_step}", file=sys.stderr)
        return ExitCode.UNREACHABLE
    if status != 200:
        return _print_refusal(status, body)
    print(lines)
    return ExitCode.OK


def _print_refusal(status: int, body: bytes) -> ExitCode:
    # A refusal need not be fast, so import the slower code that explains errors.
    from ssod.cli.common.client import parse_problem
    from ssod.cli.common.output import print_error

    problem = parse_problem(status, body)
    print_error(problem)
    return problem.exit_code


def _send_raw_request(path: str, command: FastCommand) -> tuple[int, bytes]:
    with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM) as connection:
        connection.settimeout(command.timeout)
        connection.connect(path)
        connection.sendall(command.request)
        response = b""
        while chunk := connection.recv(65536):
            response += chunk
    head, _unused, body = response.partition(b"\r\n\r\n")
    return int(head.split(b" ", 2)[1]), body
