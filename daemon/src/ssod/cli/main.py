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
from ssod.cli.common.errors import CliError
from ssod.cli.common.exit_codes import MEANINGS, ExitCode
from ssod.cli.common.output import explain, one_line, say
from ssod.cli.common.session import DEFAULT_SOCKET, Session
from ssod.cli.common.steps import Journal
from ssod.cli.entsso import hints
from ssod.cli.fast import fastpath
from ssod.cli.fast.nagios import as_plugin, is_asked_for

EPILOGUE = "\n".join(["Exit codes:", *(f"{code.value:>3}  {meaning}" for code, meaning in MEANINGS.items())])

# Each command with its module in this package, and the name of its function or group there. `ssoctl` loads only the command that
# it runs, because loading all of them takes longer than most commands.
COMMANDS = {
    "status": ("server.status", "status"),
    "secret": ("secret.secret", "app"),
    "backup": ("secret.backup", "app"),
    "master": ("server.master", "app"),
    "servers": ("server.servers", "app"),
    "role": ("server.roles", "app"),
    "sso": ("server.sso", "app"),
    "application": ("data.applications", "app"),
    "config": ("data.config", "app"),
    "mapping": ("data.mappings", "app"),
    "credentials": ("data.credentials", "credentials_app"),
    "ticket": ("data.credentials", "ticket_app"),
    "unit-credential": ("data.units", "app"),
    "export": ("data.export", "export"),
    "import": ("data.export", "take"),
    "original": ("entsso.command", "app"),
    "encrypt": ("data.cipher", "encrypt"),
    "decrypt": ("data.cipher", "decrypt"),
    "exec": ("data.execute", "execute"),
    "selftest": ("server.status", "selftest"),
    "check-health": ("server.health", "check_health"),
    "check": ("server.check", "check"),
    "openapi": ("server.openapi", "openapi"),
    "audit": ("server.audit", "app"),
    "sealing": ("server.sealing", "app"),
    "database": ("secret.database", "app"),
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
    _socket, words = fastpath.socket_and_words(given)
    needed = words[:1] if words and words[0] in COMMANDS else COMMANDS
    if is_asked_for(given):
        return as_plugin(lambda: _with_commands(*needed).main(args=given, prog_name="ssoctl", standalone_mode=False, obj=journal))
    try:
        if hint := hints.answer(words, COMMANDS):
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
