"""Runs `ssoctl check-health` as a monitoring plugin: if the state could not be measured, it returns UNKNOWN with one line that says
why.

This file imports little, so that even an error at the start of the process gives UNKNOWN.
"""

import io
import signal
import sys
from collections.abc import Callable, Sequence

HEALTH_CHECK_COMMAND = "check-health"
NAGIOS_UNKNOWN_EXIT_CODE = 3


def is_health_check_command(arguments: Sequence[str]) -> bool:
    """Whether this command line calls `check-health`, even with options that do not exist."""
    before = arguments[: arguments.index(HEALTH_CHECK_COMMAND)] if HEALTH_CHECK_COMMAND in arguments else ["another command"]
    return all(each.startswith("-") or (index > 0 and before[index - 1].startswith("-")) for index, each in enumerate(before))


def run_as_nagios_plugin(command: Callable[[], object]) -> int:
    """Return the result of `command` if it is one of the four exit codes of a plugin, and 3 otherwise."""
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(errors="backslashreplace")  # a monitoring system's locale may have only ASCII
    # Handle SIGTERM like Ctrl-C, because monitoring systems stop a slow plugin with it.
    before = signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        code = command()
        if isinstance(code, int) and 0 <= code <= NAGIOS_UNKNOWN_EXIT_CODE:
            return code
        reason = "interrupted before the state was known"
    except KeyboardInterrupt:
        reason = "interrupted before the state was known"
    except Exception as error:
        format_message = getattr(error, "format_message", None)  # typer's message about a wrong command line
        if format_message is None:
            sys.excepthook(*sys.exc_info())
        reason = format_message() if format_message is not None else f"ssoctl failed: {type(error).__name__}: {error}"
    finally:
        signal.signal(signal.SIGTERM, before)
    print(f"SSO UNKNOWN - {sanitize_nagios_output(reason)}")
    return NAGIOS_UNKNOWN_EXIT_CODE


def sanitize_nagios_output(text: str) -> str:
    """Remove line breaks, and the character `|`, which would begin performance data."""
    return " ".join(text.split()).replace("|", "/")
