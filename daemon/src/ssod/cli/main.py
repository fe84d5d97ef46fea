"""Connects the commands, and converts their errors to an exit code and a few lines on standard error."""

from __future__ import annotations

import sys
from collections.abc import Sequence
from functools import cache
from importlib import import_module
from pathlib import Path
from typing import Annotated, cast

import typer
from typer.core import TyperGroup

from ssod import __version__
from ssod.cli import lean, original_verbs
from ssod.cli.errors import CliError
from ssod.cli.exit_codes import MEANINGS, ExitCode
from ssod.cli.journal import Journal
from ssod.cli.output import explain, one_line, say
from ssod.cli.plugin import as_plugin, is_asked_for
from ssod.cli.session import DEFAULT_SOCKET, Session

EPILOGUE = "\n".join(["Exit codes:", *(f"{code.value:>3}  {meaning}" for code, meaning in MEANINGS.items())])

# Each command with its module in this package, and the name of its function or group there. `ssoctl` loads only the command that
# it runs, because loading all of them takes longer than most commands.
COMMANDS = {
    "status": ("status", "status"),
    "secret": ("secret", "app"),
    "backup": ("backup", "app"),
    "master": ("master", "app"),
    "servers": ("servers", "app"),
    "role": ("roles", "app"),
    "sso": ("sso", "app"),
    "application": ("applications", "app"),
    "config": ("config", "app"),
    "mapping": ("mappings", "app"),
    "credentials": ("credentials", "credentials_app"),
    "ticket": ("credentials", "ticket_app"),
    "unit-credential": ("units", "app"),
    "export": ("store", "export"),
    "import": ("store", "take"),
    "original": ("original", "app"),
    "encrypt": ("cipher", "encrypt"),
    "decrypt": ("cipher", "decrypt"),
    "exec": ("execute", "execute"),
    "selftest": ("status", "selftest"),
    "check-health": ("health", "check_health"),
    "check": ("check", "check"),
    "openapi": ("openapi", "openapi"),
    "audit": ("audit", "app"),
    "sealing": ("sealing", "app"),
    "database": ("database", "app"),
}


def _show_version(is_asked: bool) -> None:
    if is_asked:
        say(__version__)
        raise typer.Exit


def ssoctl(
    context: typer.Context,
    socket: Annotated[
        Path, typer.Option("--socket", envvar="SSOD_SOCKET", metavar="PATH", readable=False, help="The unix socket of ssod.")
    ] = DEFAULT_SOCKET,
    _version: Annotated[
        bool, typer.Option("--version", callback=_show_version, is_eager=True, help="Show the version and build of ssoctl.")
    ] = False,
) -> None:
    """Holdfast's command-line tool. It talks to the ssod of this host over its unix socket."""
    journal: Journal = context.obj
    context.obj = Session(socket, journal)


@cache
def _with_commands(*names: str) -> TyperGroup:
    app = typer.Typer(
        name="ssoctl",
        callback=ssoctl,
        no_args_is_help=True,
        pretty_exceptions_enable=False,
        epilog=EPILOGUE,
        context_settings={"help_option_names": ["-h", "--help"]},
    )
    for name in names:
        module_name, attribute = COMMANDS[name]
        module = import_module(f"ssod.cli.{module_name}")
        command = getattr(module, attribute)
        if isinstance(command, typer.Typer):
            app.add_typer(command, name=name)
        else:
            app.command(name, cls=module.WithProgram if name == "exec" else None)(command)
    return cast("TyperGroup", typer.main.get_command(app))


def run(arguments: Sequence[str] | None = None) -> int:
    """Run one command, and return the exit code."""
    journal = Journal()
    given = sys.argv[1:] if arguments is None else list(arguments)
    _socket, words = lean.socket_and_words(given)
    needed = words[:1] if words and words[0] in COMMANDS else COMMANDS
    if is_asked_for(given):
        return as_plugin(lambda: _with_commands(*needed).main(args=given, prog_name="ssoctl", standalone_mode=False, obj=journal))
    try:
        if hint := original_verbs.answer(words, COMMANDS):
            raise hint
        _with_commands(*needed).main(args=given, prog_name="ssoctl", obj=journal)
    except CliError as error:
        explain(error)
        return error.exit_code
    except SystemExit as end:
        if isinstance(end.__context__, BrokenPipeError):  # as with `| head`; typer's exit code 1 would mean a refusal
            return ExitCode.OK
        code = end.code if isinstance(end.code, int) else ExitCode.USAGE
        if code == ExitCode.INTERRUPTED:
            _tell_interruption(journal)
        return code
    except KeyboardInterrupt:
        _tell_interruption(journal)
        return ExitCode.INTERRUPTED
    return ExitCode.OK


def _tell_interruption(journal: Journal) -> None:
    print("\nssoctl: interrupted", file=sys.stderr)
    for line in journal.story():
        print(f"  - {one_line(line)}", file=sys.stderr)
