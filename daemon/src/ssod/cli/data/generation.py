"""Turns the flags for generated values into a request."""

from collections.abc import Iterator
from contextlib import contextmanager

from ssod.cli.common.errors import ProblemError, UsageError

# Servers before 0.3.0 refuse the member with these words, and with no problem of its own.
_REFUSAL_OF_OLD_SERVER = "generate is not known here"


def generation_rules(fields: list[str], length: int | None, characters: str | None) -> dict[str, dict[str, object]]:
    rule: dict[str, object] = {name: value for name, value in (("length", length), ("characters", characters)) if value is not None}
    if rule and not fields:
        raise UsageError("--length and --characters need --generate FIELD; nothing was changed")
    return dict.fromkeys(fields, rule)


@contextmanager
def explaining_old_server() -> Iterator[None]:
    try:
        yield
    except ProblemError as error:
        if _REFUSAL_OF_OLD_SERVER in error.message:
            error.next_step = "this server is too old to generate values: upgrade it to 0.3.0 or later, with site.yml"
        raise
