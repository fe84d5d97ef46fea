"""All errors that end a command, as one exception tree.

CliError                    what is wrong, and what to do next; has the exit code
├── ProblemError            ssod answered with a problem document
├── Unreachable             no answer from ssod
│   └── UnexpectedResponse  an answer that is not from ssod, or from another version
├── Refused                 you answered no, or ssod would refuse the request
├── UsageError              the command line, a configuration or a local file must change first
├── NotAllowed              this user may not do this; ssod was not asked
└── TemporaryError          something else that the command needs is not available at the moment
"""

from collections.abc import Sequence

from ssod.cli.common.exit_codes import ExitCode, exit_code_of


class CliError(Exception):
    """An expected error. It is printed as a few lines, without a traceback."""

    exit_code = ExitCode.REFUSED
    tracking_id = ""

    def __init__(self, message: str, *, next_step: str = "", conditions: Sequence[str] = ()) -> None:
        super().__init__(message)
        self.message = message
        self.next_step = next_step
        self.conditions = tuple(conditions)


class ProblemError(CliError):
    """A refusal by ssod. `name` is the last word of the problem's type, such as `stale-epoch`."""

    def __init__(
        self,
        message: str,
        *,
        name: str,
        status: int,
        next_step: str = "",
        conditions: Sequence[str] = (),
        tracking_id: str = "",
    ) -> None:
        super().__init__(message, next_step=next_step, conditions=conditions)
        self.tracking_id = tracking_id
        self.name = name
        self.status = status
        self.exit_code = exit_code_of(status, name)


class SsodUnreachable(CliError):
    exit_code = ExitCode.UNREACHABLE


class UnexpectedResponse(SsodUnreachable):
    pass


class CommandRefused(CliError):
    exit_code = ExitCode.REFUSED


class UsageError(CliError):
    exit_code = ExitCode.USAGE


class NotAllowed(CliError):
    exit_code = ExitCode.NOT_ALLOWED


class TemporaryError(CliError):
    exit_code = ExitCode.TEMPORARY
