"""The published description of a route: who may use it, its input and its answers. Every route needs one.

daemon/openapi.py creates the OpenAPI document from it. app.py refuses query parameters that are not in it.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Annotated, Any, Final, NamedTuple, NewType

import msgspec

from ssod.core.access import ROLES_BY_RIGHT
from ssod.core.limits import MAX_REQUEST_BODY_BYTES
from ssod.errors import (
    ApplicationDisabled,
    ApplicationNotFound,
    AuditUnavailable,
    BodyTooLarge,
    CertificateRevoked,
    CiphertextRejected,
    DatabaseRolledBack,
    DatabaseUnavailable,
    Forbidden,
    InvalidValue,
    MalformedRequest,
    MasterLost,
    MastershipUnconfirmed,
    NoKeyring,
    NotBackedUp,
    NotEnrolled,
    OpenBaoFeatureNotSupported,
    RequestHeadTooLarge,
    RequestStalled,
    RowNotTrusted,
    ServerBusy,
    SsodError,
    SsoDisabled,
    StaleMasterSecret,
    UnknownCaller,
    UnknownKeyId,
    VersionConflict,
    WrongContentType,
    WrongHostHeader,
)

# Who may use a route if the roles of the caller do not matter.
OPEN_TO_ANYBODY: Final = "anybody"
ENROLLED_SERVERS_ONLY: Final = "an enrolled server, over mutual TLS"

# The type of an answer that is a page for a browser.
Html = NewType("Html", str)

ErrorClasses = tuple[type[SsodError], ...]

# Problems that several routes have in common, for use in `problems`.
APPLICATION_ERRORS: Final[ErrorClasses] = (ApplicationNotFound, ApplicationDisabled, SsoDisabled)
DECRYPT_ERRORS: Final[ErrorClasses] = (NoKeyring, CiphertextRejected, UnknownKeyId, RowNotTrusted)
ENCRYPT_ERRORS: Final[ErrorClasses] = (MasterLost, MastershipUnconfirmed, NoKeyring, NotBackedUp, DatabaseRolledBack)
WRITE_ERRORS: Final[ErrorClasses] = (*ENCRYPT_ERRORS, *DECRYPT_ERRORS, StaleMasterSecret, VersionConflict, InvalidValue)

_ERRORS_OF_EVERY_ROUTE: Final[ErrorClasses] = (
    MalformedRequest,
    RequestStalled,
    BodyTooLarge,
    WrongContentType,
    RequestHeadTooLarge,
    UnknownCaller,
    CertificateRevoked,
)
_AUTHORIZATION_ERRORS: Final[ErrorClasses] = (
    Forbidden,
    DatabaseUnavailable,
    DatabaseRolledBack,
    AuditUnavailable,
    NoKeyring,
    RowNotTrusted,
)
_OPENBAO_ERRORS: Final[ErrorClasses] = (OpenBaoFeatureNotSupported, Forbidden, WrongHostHeader)
_PEER_ROUTE_ERRORS: Final[ErrorClasses] = (NotEnrolled, DatabaseUnavailable)


class QueryParameter(NamedTuple):
    """A query parameter. `kind` is its type for msgspec."""

    name: str
    kind: Any
    description: str


DRY_RUN_PARAMETER: Final = QueryParameter("dry_run", bool, "Say what would change; change nothing.")
WAIT_PARAMETER: Final = QueryParameter("wait", Annotated[float, msgspec.Meta(ge=0)], "Seconds to wait for a change.")


@dataclass(frozen=True, slots=True)
class RouteSpec:
    """The description of one route.

    `action`: the action in core.access.ROLES_BY_RIGHT that the caller must be allowed to do, or OPEN_TO_ANYBODY, or
    ENROLLED_SERVERS_ONLY. `answer`: the type of the content if the status is 200, for example `str` for text or `Html` for a page.
    None means status 204, without content. `problems`: its refusals, besides those that `all_problems` adds. `conditional`: it
    accepts If-None-Match, and answers with an ETag or 304. `other_answers`: the content of answers with another status, such as
    503, if it is not a problem document. `max_body_bytes`: the largest body. `openbao`: the route belongs to the OpenBao API, so
    its refusals have the form of that API.
    """

    summary: str
    action: str
    answer: Any
    body: type[msgspec.Struct] | None = None
    query: tuple[QueryParameter, ...] = ()
    problems: ErrorClasses = ()
    conditional: bool = False
    other_answers: Mapping[int, Any] = field(default_factory=dict)
    max_body_bytes: int = MAX_REQUEST_BODY_BYTES
    openbao: bool = False

    def __post_init__(self) -> None:
        if self.action not in {*ROLES_BY_RIGHT, OPEN_TO_ANYBODY, ENROLLED_SERVERS_ONLY}:
            raise ValueError(f"{self.summary!r}: {self.action!r} is not an action in core.access.ROLES_BY_RIGHT")

    @property
    def all_problems(self) -> ErrorClasses:
        common = {OPEN_TO_ANYBODY: (), ENROLLED_SERVERS_ONLY: _PEER_ROUTE_ERRORS}.get(self.action, _AUTHORIZATION_ERRORS)
        body_errors = (ServerBusy,) if self.body is not None else ()
        openbao = _OPENBAO_ERRORS if self.openbao else ()
        return tuple(dict.fromkeys((*_ERRORS_OF_EVERY_ROUTE, *body_errors, *common, *openbao, *self.problems)))
