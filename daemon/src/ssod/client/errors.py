"""All errors of requests to ssod, as one tree of exceptions.

HoldfastError
├── Unreachable              no answer at all
├── NotUnderstood            an answer that is not from ssod, or that is from another version
├── RollbackIncomplete       a rollback or an undelete of an application has skipped something
└── Problem                  a refusal by ssod
    ├── Refused         409  ConfigDeleted, NoCredentials, RollbackRefused, VersionConflict
    ├── Rejected        422  CiphertextRejected, UnknownKeyId, TicketRejected
    ├── BadRequest      400
    ├── NotAllowed      403  ApplicationDisabled, SsoDisabled, MappingDisabled, TicketsNotAllowed
    ├── NotFound        404  something does not exist: ApplicationNotFound, ConfigNotFound, MappingNotFound, VersionNotFound
    └── Unavailable     503  a temporary problem
        ├── Detached         decryption and reading work, but not encryption: MasterLost, MastershipUnconfirmed
        └── NoKeyring, NotBackedUp, DatabaseUnavailable, AuditUnavailable
"""

from __future__ import annotations

import json
from collections.abc import Sequence
from typing import Any, ClassVar

from .answers import RestoredApplication


class HoldfastError(Exception):
    pass


class Unreachable(HoldfastError):
    """`ssod` has not answered. If `perhaps_done` is true, it may have carried out the request."""

    def __init__(self, detail: str, *, perhaps_done: bool) -> None:
        super().__init__(detail)
        self.perhaps_done = perhaps_done


def unreachable(error: Exception, seconds: float, *, perhaps_done: bool) -> Unreachable:
    """The exception for a connection that has failed. `seconds` is the time limit. `perhaps_done`: the request was sent."""
    # A TimeoutError with an errno comes from the kernel, and not from the time limit.
    if isinstance(error, TimeoutError) and error.errno is None:
        reason = f"no answer within {seconds:g} s"
    else:
        reason = getattr(error, "strerror", None) or str(error) or type(error).__name__
    summary = "the connection to ssod was lost" if perhaps_done else "ssod cannot be reached"
    return Unreachable(f"{summary}: {reason}", perhaps_done=perhaps_done)


class NotUnderstood(HoldfastError):
    pass


class RollbackIncomplete(HoldfastError):
    """A part of an application cannot come back. `result` says which, and what has come back."""

    def __init__(self, result: RestoredApplication) -> None:
        skipped = [*result.problems, *(f"{each.name}: {each.problem}" for each in result.entries if each.action == "skip")]
        super().__init__(f"not everything can be brought back: {len(skipped):,} skipped. The first: {skipped[0]}")
        self.result = result


class Problem(HoldfastError):
    """`ssod` has refused the request. `problem` is the name of the reason, and never changes (docs/reference/api.md)."""

    name: ClassVar[str] = ""

    def __init__(
        self,
        detail: str,
        *,
        problem: str,
        status: int,
        next_step: str | None = None,
        conditions: Sequence[str] = (),
        tracking_id: str = "",
    ) -> None:
        super().__init__(detail)
        self.detail = detail
        self.problem = problem
        self.status = status
        self.next_step = next_step
        self.conditions = tuple(conditions)
        self.tracking_id = tracking_id


class Refused(Problem):
    pass


class ConfigDeleted(Refused):
    name = "config-deleted"


class NoCredentials(Refused):
    name = "no-credentials"


class RollbackRefused(Refused):
    name = "rollback-refused"


class VersionConflict(Refused):
    name = "version-conflict"


class Rejected(Problem):
    pass


class CiphertextRejected(Rejected):
    name = "ciphertext-rejected"


class UnknownKeyId(Rejected):
    name = "unknown-key-id"


class TicketRejected(Rejected):
    name = "ticket-rejected"


class BadRequest(Problem):
    pass


class NotAllowed(Problem):
    pass


class ApplicationDisabled(NotAllowed):
    name = "application-disabled"


class SsoDisabled(NotAllowed):
    name = "sso-disabled"


class MappingDisabled(NotAllowed):
    name = "mapping-disabled"


class TicketsNotAllowed(NotAllowed):
    name = "tickets-not-allowed"


class NotFound(Problem):
    pass


class ApplicationNotFound(NotFound):
    name = "application-not-found"


class ConfigNotFound(NotFound):
    name = "config-not-found"


class MappingNotFound(NotFound):
    name = "mapping-not-found"


class VersionNotFound(NotFound):
    name = "version-not-found"


class Unavailable(Problem):
    pass


class Outdated(Unavailable):
    """This client has got a newer value than any server that answers has now."""

    name = "outdated"


class Detached(Unavailable):
    pass


class MasterLost(Detached):
    name = "master-lost"


class MastershipUnconfirmed(Detached):
    name = "mastership-unconfirmed"


class NoKeyring(Unavailable):
    name = "no-keyring"


class NotBackedUp(Unavailable):
    name = "not-backed-up"


class DatabaseUnavailable(Unavailable):
    name = "database-unavailable"


class AuditUnavailable(Unavailable):
    name = "audit-unavailable"


_BY_STATUS: dict[int, type[Problem]] = {403: NotAllowed, 404: NotFound, 409: Refused, 422: Rejected, 503: Unavailable}


def _classes_by_name(kind: type[Problem]) -> dict[str, type[Problem]]:
    classes = {kind.name: kind} if kind.name else {}
    for child in kind.__subclasses__():
        classes |= _classes_by_name(child)
    return classes


_BY_NAME = _classes_by_name(Problem)


def problem_in(status: int, body: bytes) -> HoldfastError:
    """The exception for an answer with status 400 or more. If the client does not know the problem, it uses the general class for
    this status.
    """
    try:
        document: dict[str, Any] = json.loads(body)
        problem = str(document["type"]).rpartition(":")[2]
        kind = _BY_NAME.get(problem) or _BY_STATUS.get(status, BadRequest if status < 500 else Problem)
        detail = document.get("detail") or document["title"]
        return kind(
            detail,
            problem=problem,
            status=status,
            next_step=document.get("next"),
            conditions=document.get("conditions", ()),
            tracking_id=document.get("tracking_id", ""),
        )
    except (ValueError, KeyError, TypeError, AttributeError, RecursionError):
        return NotUnderstood(f"an answer with HTTP status {status} and no problem document")
