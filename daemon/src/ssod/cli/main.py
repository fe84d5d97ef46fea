"""Connects the commands, and converts their errors to an exit code and a few lines on standard error."""

import sys
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from functools import cache
from importlib import import_module
from pathlib import Path
from typing import Annotated, cast

import typer
from typer.core import TyperGroup, TyperOption

from ssod import __version__
from ssod.cli.common.errors import CliError
from ssod.cli.common.exit_codes import EXIT_CODE_DESCRIPTIONS, ExitCode
from ssod.cli.common.output import echo, escape_for_terminal, print_error
from ssod.cli.common.session import CliSession
from ssod.cli.common.steps import ChangeStepLog
from ssod.cli.entsso import hints
from ssod.cli.fast import fastpath
from ssod.cli.fast.nagios import is_health_check_command, run_as_nagios_plugin

EXIT_CODES_HELP = "\n".join(["Exit codes:", *(f"{code.value:>3}  {meaning}" for code, meaning in EXIT_CODE_DESCRIPTIONS.items())])

# The commands as `--help` lists them, the common ones first. Each has its module in this package, and the name of its function or
# Typer object there. `ssoctl` loads only the command that it runs, because loading all of them takes longer than most commands.
COMMANDS_BY_HELP_PANEL = {
    "Daily use": {
        "status": ("server.status", "status"),
        "config": ("data.config", "app"),
        "mapping": ("data.mappings", "app"),
        "application": ("data.applications", "app"),
        "changes": ("data.changes", "changes"),
        "expiring": ("data.expiring", "expiring"),
        "credentials": ("data.credentials", "credentials_app"),
        "exec": ("data.execute", "execute"),
        "encrypt": ("data.cipher", "encrypt"),
        "decrypt": ("data.cipher", "decrypt"),
        "ticket": ("data.credentials", "ticket_app"),
        "unit-credential": ("data.units", "app"),
        "deliver": ("data.deliver", "app"),
    },
    "The master secret": {
        "secret": ("secret.secret", "app"),
        "backup": ("secret.backup", "app"),
        "snapshot": ("secret.snapshot", "app"),
    },
    "Servers": {
        "master": ("server.master", "app"),
        "servers": ("server.servers", "app"),
        "check-health": ("server.health", "check_health"),
        "selftest": ("server.status", "selftest"),
        "check": ("server.check", "check"),
        "sealing": ("server.sealing", "app"),
    },
    "Administration": {
        "role": ("server.roles", "app"),
        "rights": ("server.rights", "app"),
        "audit": ("server.audit", "app"),
        "sso": ("server.sso", "app"),
        "database": ("secret.database", "app"),
        "export": ("data.export", "export"),
        "import": ("data.export", "import_store"),
        "original": ("entsso.command", "app"),
        "openapi": ("server.openapi", "openapi"),
    },
}
# A client gets none of these packages.
SERVER_PACKAGES = frozenset(
    {"alembic", "Crypto", "httpcore", "httptools", "pkcs11", "psycopg", "sqlalchemy", "tomli_w", "uvloop", "zstandard"}
)
COMMAND_LOCATIONS = {name: location for group in COMMANDS_BY_HELP_PANEL.values() for name, location in group.items()}


class _OrderedCommandGroup(TyperGroup):
    """Lists the commands in the order of COMMAND_LOCATIONS. Typer would list those with subcommands last."""

    def list_commands(self, ctx: object) -> list[str]:
        return [name for name in COMMAND_LOCATIONS if name in self.commands]


def _show_version(is_requested: bool) -> None:
    if is_requested:
        echo(__version__)
        raise typer.Exit


def ssoctl(
    context: typer.Context,
    socket: Annotated[
        Path, typer.Option("--socket", envvar="SSOD_SOCKET", metavar="PATH", readable=False, help="The unix socket of ssod.")
    ] = Path(fastpath.DEFAULT_SOCKET),
    _version: Annotated[
        bool, typer.Option("--version", callback=_show_version, is_eager=True, help="Show the version and build of ssoctl.")
    ] = False,
) -> None:
    """Holdfast's command-line tool. It talks to the ssod of this host, or on a client host to the servers in client.toml.

    Examples:
      ssoctl status                                  show the state of all servers
      ssoctl config get billing prod                 show a configuration
      ssoctl config put billing prod --ask password  change a password
      ssoctl config rollback billing prod            undo the last change
      ssoctl exec billing prod -- ./report           run a program with its values
      ssoctl config --help                           explain a command
    """
    steps: ChangeStepLog = context.obj
    context.obj = CliSession(socket, steps)


@cache
def build_cli(*names: str) -> TyperGroup:
    app = typer.Typer(
        name="ssoctl",
        cls=_OrderedCommandGroup,
        callback=ssoctl,
        no_args_is_help=True,
        pretty_exceptions_enable=False,
        epilog=EXIT_CODES_HELP,
        context_settings={"help_option_names": ["-h", "--help"]},
    )
    for name in names:
        module_name, attribute = COMMAND_LOCATIONS[name]
        module = import_module(f"ssod.cli.{module_name}")
        command = getattr(module, attribute)
        panel = next(title for title, group in COMMANDS_BY_HELP_PANEL.items() if name in group)
        if isinstance(command, typer.Typer):
            app.add_typer(command, name=name, rich_help_panel=panel)
        else:
            app.command(name, cls=module.CommandWithProgram if name == "exec" else None, rich_help_panel=panel)(command)
    root = cast("TyperGroup", typer.main.get_command(app))
    _show_flags_without_a_type(typer.Context(root, **root.context_settings))
    return root


def _show_flags_without_a_type(context: typer.Context) -> None:
    """Typer's help has `<bool>` after each flag, as if the flag took a value."""
    for option in context.command.get_params(context):
        if isinstance(option, TyperOption) and option.is_flag:
            option.metavar = ""
    if isinstance(context.command, TyperGroup):
        for command in context.command.commands.values():
            _show_flags_without_a_type(typer.Context(command, parent=context))


def run(arguments: Sequence[str] | None = None) -> int:
    """Run one command, and return the exit code."""
    steps = ChangeStepLog()
    argv = sys.argv[1:] if arguments is None else list(arguments)
    _socket, words = fastpath.split_socket_option(argv)
    needed = words[:1] if words and words[0] in COMMAND_LOCATIONS else COMMAND_LOCATIONS
    if is_health_check_command(argv):
        return run_as_nagios_plugin(
            lambda: build_cli(*needed).main(args=argv, prog_name="ssoctl", standalone_mode=False, obj=steps)
        )
    try:
        if hint := hints.find_entsso_command_hint(words, COMMAND_LOCATIONS):
            raise hint
        with _explaining_missing_packages():
            build_cli(*needed).main(args=argv, prog_name="ssoctl", obj=steps)
    except CliError as error:
        print_error(error)
        return error.exit_code
    except SystemExit as end:
        if isinstance(end.__context__, BrokenPipeError):  # as with `| head`; typer's exit code 1 would mean a refusal
            return ExitCode.OK
        code = end.code if isinstance(end.code, int) else ExitCode.USAGE
        if code == ExitCode.INTERRUPTED:
            _report_interruption(steps)
        return code
    except KeyboardInterrupt:
        _report_interruption(steps)
        return ExitCode.INTERRUPTED
    return ExitCode.OK


@contextmanager
def _explaining_missing_packages() -> Iterator[None]:
    try:
        yield
    except ModuleNotFoundError as error:
        package = str(error.name).partition(".")[0]
        if package not in SERVER_PACKAGES:
            raise
        next_step = "run it on an SSO server, or install all of ssoctl (docs/guide/laptop.md)"
        raise CliError(f"this command needs {package}, which a client lacks", next_step=next_step) from None


def _report_interruption(steps: ChangeStepLog) -> None:
    print("\nssoctl: interrupted", file=sys.stderr)
    for line in steps.interruption_report():
        print(f"  - {escape_for_terminal(line)}", file=sys.stderr)
