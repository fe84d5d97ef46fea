"""The meaning of each exit code of `ssoctl`, as in docs/reference/ssoctl.md and at the end of `--help`."""

from enum import IntEnum


class ExitCode(IntEnum):
    """Scripts and the Pacemaker agent depend on these numbers, so they are part of the interface."""

    OK = 0
    REFUSED = 1
    USAGE = 2
    NOT_ALLOWED = 3
    NOT_FOUND = 4
    TEMPORARY = 5
    UNREACHABLE = 6
    INTERRUPTED = 130


EXIT_CODE_DESCRIPTIONS: dict[ExitCode, str] = {
    ExitCode.OK: "done, or there was nothing to do",
    ExitCode.REFUSED: "ssod refused (409, 422), failed (500), or you answered no",
    ExitCode.USAGE: "an error in the command line, the configuration, or a local file",
    ExitCode.NOT_ALLOWED: "you are not allowed to do this (403)",
    ExitCode.NOT_FOUND: "not found (404)",
    ExitCode.TEMPORARY: "temporarily impossible (503). From `status`: the server is detached",
    ExitCode.UNREACHABLE: "ssod cannot be reached",
    ExitCode.INTERRUPTED: "interrupted; stderr says what was done",
}

_EXIT_CODE_BY_HTTP_STATUS = {
    403: ExitCode.NOT_ALLOWED,
    404: ExitCode.NOT_FOUND,
    409: ExitCode.REFUSED,
    422: ExitCode.REFUSED,
    503: ExitCode.TEMPORARY,
}


def exit_code_of(status: int, problem: str) -> ExitCode:
    """The exit code for an HTTP status of 400 or more and the last word of the problem's type."""
    if problem == "no-such-path":
        # This answer has status 404, which usually gives exit code 4: an object does not exist. But here, ssod does not have the
        # route, because its version differs from that of `ssoctl`.
        return ExitCode.USAGE
    if status in _EXIT_CODE_BY_HTTP_STATUS:
        return _EXIT_CODE_BY_HTTP_STATUS[status]
    return ExitCode.USAGE if status < 500 else ExitCode.REFUSED
