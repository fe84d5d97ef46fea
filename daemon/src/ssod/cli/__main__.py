"""The entry point of `ssoctl`: runs one of the few fast commands, or loads all the others."""

import errno
import gc
import os
import sys
from contextlib import suppress
from io import TextIOWrapper
from typing import NoReturn, TextIO

from ssod.cli.common.exit_codes import ExitCode
from ssod.cli.fast import fastpath, nagios

DISK_FULL_ERRNOS = (errno.ENOSPC, errno.EDQUOT)


def main() -> NoReturn:
    _open_missing_streams()
    if isinstance(sys.stdout, TextIOWrapper):
        # If the locale does not have a character, print an escape sequence. By default, Python does this only for standard error.
        sys.stdout.reconfigure(errors="backslashreplace")
    try:
        code = _run_command_line(sys.argv[1:])
        _flush_ignoring_broken_pipe(sys.__stdout__ or sys.stdout)
    except OSError as error:
        if error.errno not in DISK_FULL_ERRNOS:
            raise
        _discard_pending_output(sys.__stdout__ or sys.stdout)
        print(f"ssoctl: the output cannot be written: {error.strerror}", file=sys.stderr)
        print("  next: free some space; before you repeat a change, check whether it was made", file=sys.stderr)
        code = ExitCode.USAGE
    _flush_ignoring_broken_pipe(sys.__stderr__ or sys.stderr)
    gc.freeze()  # otherwise, Python searches all modules for garbage before it ends
    sys.exit(code)


def _open_missing_streams() -> None:
    """Open /dev/null in place of closed standard streams. Python sets such a stream to None, which later code could not use."""
    for name, mode in (("stdin", "r"), ("stdout", "w"), ("stderr", "w")):
        if getattr(sys, name) is None:
            setattr(sys, name, open(os.devnull, mode))  # noqa: SIM115  it stays open until the end


def _run_command_line(arguments: list[str]) -> int:
    fast_command = fastpath.match_fast_command(arguments)
    if fast_command is not None:
        return fastpath.run_fast_command(*fast_command)
    return nagios.run_as_nagios_plugin(_run_full_cli) if nagios.is_health_check_command(arguments) else _run_full_cli()


def _flush_ignoring_broken_pipe(stream: TextIO) -> None:
    """Flush the output. Ignore a reader that has ended, such as `head`. Otherwise, Python would print a traceback at exit."""
    try:
        stream.flush()
    except BrokenPipeError:
        _discard_pending_output(stream)


def _discard_pending_output(stream: TextIO) -> None:
    """Send the output that Python has not written yet to /dev/null."""
    with suppress(OSError):
        os.dup2(os.open(os.devnull, os.O_WRONLY), stream.fileno())


def _run_full_cli() -> int:
    # Loading modules creates many objects and little garbage. So look for garbage less often.
    gc.set_threshold(100_000)
    try:
        from ssod.cli.common.key_commands import protect_key_command
        from ssod.cli.main import run
    except KeyboardInterrupt:
        print("\nssoctl: interrupted\n  - nothing was changed", file=sys.stderr)
        return ExitCode.INTERRUPTED
    protect_key_command(sys.argv[1:])
    return run()


if __name__ == "__main__":
    main()
