"""What a server reports about itself, to other servers and to administrators who ask through another server."""

from __future__ import annotations

from ssod.core.ha.state import Attachment, Mastership
from ssod.schemas.base import Answer, KeyId


class PeerLook(Answer, frozen=True):
    """What a server reports about itself to another server."""

    state: Attachment
    mastership: Mastership
    epoch: int
    key_id: KeyId | None
    version: str
    sentence: str
    proved: bool | None
    problem: str


class Looked(Answer, frozen=True):
    """`proved`: whether the server encrypted and decrypted a test value; null if this was not tested. `problem`: why the test
    failed, or why the server does not answer.
    """

    name: str
    answers: bool
    state: Attachment | None
    mastership: Mastership | None
    epoch: int | None
    key_id: KeyId | None
    version: str | None
    sentence: str
    proved: bool | None
    problem: str


class Looks(Answer, frozen=True):
    servers: list[Looked]
