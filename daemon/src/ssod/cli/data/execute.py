"""`ssoctl exec`: runs a program with values in its environment, or in files that exist only in memory."""

import os
import re
import shutil
import sys
from collections.abc import Mapping
from typing import Annotated, Any

import typer
from typer.core import TyperCommand

from ssod.cli.common.client import SsodClient, api_path
from ssod.cli.common.errors import UsageError
from ssod.cli.common.options import ApplicationName
from ssod.cli.common.output import warn_if_cached
from ssod.cli.common.session import get_session
from ssod.cli.data.startup_retry import retry_during_startup
from ssod.schemas.applications import Config
from ssod.schemas.mappings import Credentials

PROGRAM_ARGV_CONTEXT_KEY = "ssod.program"
_ENV_VARIABLE_NAME_PATTERN = re.compile(r"[A-Za-z_][A-Za-z0-9_]*")
# Variables that can make the dynamic linker, a shell or an interpreter run other code before the program.
_UNSAFE_ENV_VARIABLES = re.compile(
    r"(LD_|GLIBC_|GCONV_|BASH_|PYTHON|PERL5|RUBY).*|ENV|IFS|PS4|NODE_(OPTIONS|PATH)|(JAVA_TOOL|JDK_JAVA|_JAVA)_OPTIONS"
)


class CommandWithProgram(TyperCommand):
    """A command line that ends with `-- PROGRAM [ARGUMENT]...`. Everything after `--` belongs to the program."""

    def parse_args(self, ctx: Any, args: list[str]) -> list[str]:
        end = args.index("--") if "--" in args else len(args)
        ctx.meta[PROGRAM_ARGV_CONTEXT_KEY] = args[end + 1 :]
        return super().parse_args(ctx, args[:end])

    def collect_usage_pieces(self, ctx: Any) -> list[str]:
        return [*super().collect_usage_pieces(ctx), "-- PROGRAM [ARGUMENT]..."]


def execute(
    context: typer.Context,
    *,
    application: ApplicationName,
    name: Annotated[
        str | None, typer.Argument(metavar="NAME", help="A configuration. Without it, the program gets your own credentials.")
    ] = None,
    prefix: Annotated[
        str, typer.Option("--prefix", metavar="TEXT", help="The beginning of each variable's name, such as DB_.")
    ] = "",
    files: Annotated[bool, typer.Option("--files", help="Provide the values as files in memory, and not as variables.")] = False,
    variable: Annotated[
        str, typer.Option("--variable", metavar="NAME", help="With --files, the variable that contains the directory of the files.")
    ] = "CREDENTIALS_DIRECTORY",
) -> None:
    """Run a program with the values of a configuration.

    The program also gets the masked values. ssod audits this as a disclosure.
    """
    program: list[str] = context.meta[PROGRAM_ARGV_CONTEXT_KEY]
    if not program:
        raise UsageError("no program was named", next_step="ssoctl exec APP [NAME] -- PROGRAM [ARGUMENT]...")
    executable = shutil.which(program[0])
    if executable is None:
        raise UsageError(f"there is no program {program[0]} that you may run; no value was requested")
    # Check everything that needs no values before the values are disclosed.
    if files:
        if prefix:
            raise UsageError("--prefix is for variables, and with --files the values are in files")
        _check_env_variable_name(variable, "--files", "name another one: --variable SECRETS_DIRECTORY")
    client = get_session(context).client
    values = retry_during_startup(client, lambda: _fetch_config_or_credentials(client, application, name))
    if files:
        from ssod.cli.data.ramfs import create_ramfs  # other runs need not load ctypes

        directory = create_ramfs({field: value.encode() for field, value in values.items()})
        # Do not use /proc/self: in a child process of the program, it means the child, which may have closed the directory.
        environment = {variable: f"/proc/{os.getpid()}/fd/{directory}"}
    else:
        environment = _to_env_variables(values, prefix)
    sys.stdout.flush()
    sys.stderr.flush()
    try:
        os.execve(executable, program, os.environb | {name.encode(): value.encode() for name, value in environment.items()})  # noqa: S606  the program that the caller named, without a shell
    except OSError as error:
        raise UsageError(f"{program[0]} cannot be run: {error.strerror}") from None


def _fetch_config_or_credentials(client: SsodClient, application: str, name: str | None) -> dict[str, str]:
    if name is None:
        own = client.get(api_path("applications", application, "credentials"), Credentials).document
        cached_at, values = own.cached_at, {"external_id": own.external_id} | own.credentials
    else:
        config = client.get(api_path("applications", application, "config", name) + "?reveal=true", Config).document
        cached_at, values = config.cached_at, config.properties
    warn_if_cached(cached_at)
    return values


def _to_env_variables(values: Mapping[str, str], prefix: str) -> dict[str, str]:
    """The variables for the program. Raises UsageError for a value that cannot be in a variable, and for the names in
    _UNSAFE_ENV_VARIABLES.
    """
    variables: dict[str, str] = {}
    for field, value in values.items():
        variable = prefix + re.sub(r"[^A-Z0-9_]", "_", field.upper())
        _check_env_variable_name(variable, f"field {field}", "add a prefix to their names, such as --prefix DB_; or use --files")
        if variable in variables:
            raise UsageError(f"two fields would both be variable {variable}", next_step="use --files")
        if "\0" in value:
            raise UsageError(f"field {field} contains a NUL character, which is not allowed in a variable", next_step="use --files")
        variables[variable] = value
    return variables


def _check_env_variable_name(variable: str, source: str, next_step: str) -> None:
    if not _ENV_VARIABLE_NAME_PATTERN.fullmatch(variable):
        raise UsageError(f"{source}: {variable} is not a valid variable name", next_step=next_step)
    if _UNSAFE_ENV_VARIABLES.fullmatch(variable):
        raise UsageError(f"{source}: {variable} would control a shell, an interpreter or the linker", next_step=next_step)
    if variable in os.environ:
        raise UsageError(f"{source}: variable {variable} is already set", next_step=next_step)
