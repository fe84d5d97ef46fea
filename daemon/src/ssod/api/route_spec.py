"""The published description of a route: who may use it, its input and its answers. Every route needs one.

openapi.py creates the OpenAPI document from it. app.py refuses query parameters that are not in it.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Annotated, Any, Final, NamedTuple, NewType

import msgspec

from ssod.applications.repository import StaleKey
from ssod.core.access import RIGHTS
from ssod.core.limits import BODY_BYTES
from ssod.errors import (
    ApplicationDisabled,
    ApplicationNotFound,
    AuditUnavailable,
    BodyTooLarge,
    Busy,
    CertificateRevoked,
    CiphertextRejected,
    DatabaseRolledBack,
    DatabaseUnavailable,
    Forbidden,
    HeadTooLarge,
    InvalidValue,
    Malformed,
    MasterLost,
    MastershipUnconfirmed,
    NoKeyring,
    NotBackedUp,
    NotEnrolled,
    NotSupported,
    RequestStalled,
    SsodError,
    SsoDisabled,
    UnknownCaller,
    UnknownKeyId,
    VersionConflict,
    WrongContentType,
    WrongHost,
)

# Who may use a route if the roles of the caller do not matter.
ANYBODY: Final = "anybody"
ENROLLED: Final = "an enrolled server, over mutual TLS"

# The type of an answer that is a page for a browser.
Html = NewType("Html", str)

Problems = tuple[type[SsodError], ...]

# Problems that several routes have in common, for use in `problems`.
IN_APPLICATION: Final[Problems] = (ApplicationNotFound, ApplicationDisabled, SsoDisabled)
OPENING: Final[Problems] = (NoKeyring, CiphertextRejected, UnknownKeyId)
ENCRYPTING: Final[Problems] = (MasterLost, MastershipUnconfirmed, NoKeyring, NotBackedUp, DatabaseRolledBack)
STORING: Final[Problems] = (*ENCRYPTING, *OPENING, StaleKey, VersionConflict, InvalidValue)

_EVERY: Final[Problems] = (
    Malformed,
    RequestStalled,
    BodyTooLarge,
    WrongContentType,
    HeadTooLarge,
    UnknownCaller,
    CertificateRevoked,
)
_GUARDED: Final[Problems] = (Forbidden, DatabaseUnavailable, AuditUnavailable)
_OPENBAO: Final[Problems] = (NotSupported, Forbidden, WrongHost)
_PEERS: Final[Problems] = (NotEnrolled, DatabaseUnavailable)


class Query(NamedTuple):
    """A query parameter. `kind` is its type for msgspec."""

    name: str
    kind: Any
    text: str


DRY_RUN: Final = Query("dry_run", bool, "Say what would change; change nothing.")
WAIT: Final = Query("wait", Annotated[float, msgspec.Meta(ge=0)], "Seconds to wait for a change.")


@dataclass(frozen=True, slots=True)
class Description:
    """The description of one route.

    `who`: the act of core.access.RIGHTS that the caller must be allowed to do, or ANYBODY, or ENROLLED. `answer`: the type of
    the content if the status is 200, for example `str` for text or `Html` for a page. None means status 204, without content.
    `problems`: its refusals, besides those that `every_problem` adds. `conditional`: it accepts If-None-Match, and answers with an
    ETag or 304. `otherwise`: the content of answers with another status, such as 503, if it is not a problem document.
    `body_bytes`: the largest body. `openbao`: the route belongs to the OpenBao API, so its refusals have the form of that API.
    """

    summary: str
    who: str
    answer: Any
    body: type[msgspec.Struct] | None = None
    query: tuple[Query, ...] = ()
    problems: Problems = ()
    conditional: bool = False
    otherwise: Mapping[int, Any] = field(default_factory=dict)
    body_bytes: int = BODY_BYTES
    openbao: bool = False

    def __post_init__(self) -> None:
        if self.who not in {*RIGHTS, ANYBODY, ENROLLED}:
            raise ValueError(f"{self.summary!r}: {self.who!r} is no act of core.access.RIGHTS")

    @property
    def every_problem(self) -> Problems:
        common = {ANYBODY: (), ENROLLED: _PEERS}.get(self.who, _GUARDED)
        sent = (Busy,) if self.body is not None else ()
        openbao = _OPENBAO if self.openbao else ()
        return tuple(dict.fromkeys((*_EVERY, *sent, *common, *openbao, *self.problems)))
