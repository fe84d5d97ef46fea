"""What a server reports to other servers: its state, its keyring and its ledger."""

from typing import Annotated, Literal

from ssod.core.ha.ledger import Ledger
from ssod.core.ha.state import Attachment, Mastership
from ssod.schemas.base import EXTENSIBLE_ENUM_MARKER, ApiAnswer, Bytes, KeyId, Time


class PeerLook(ApiAnswer, frozen=True):
    """What a server reports about itself to another server."""

    state: Annotated[Attachment, EXTENSIBLE_ENUM_MARKER]
    mastership: Annotated[Mastership, EXTENSIBLE_ENUM_MARKER]
    epoch: int
    key_id: KeyId | None
    version: str
    sentence: str
    proved: bool | None
    problem: str


class Looked(ApiAnswer, frozen=True):
    """`proved`: whether the server encrypted and decrypted a test value; null if this was not tested. `problem`: why the test
    failed, or why the server does not answer.
    """

    name: str
    answers: bool
    state: Attachment | None = None
    mastership: Mastership | None = None
    epoch: int | None = None
    key_id: KeyId | None = None
    version: str | None = None
    sentence: str = ""
    proved: bool | None = None
    problem: str = ""


class Looks(ApiAnswer, frozen=True):
    servers: list[Looked]


class KeptKey(ApiAnswer, frozen=True):
    id: KeyId
    secret: Bytes
    created_at: Time


class Keyring(ApiAnswer, frozen=True):
    format: Literal["holdfast keyring 1"]
    environment: str
    epoch: int
    current: KeyId
    backed_up: bool
    keys: list[KeptKey]


class PeerLedger(ApiAnswer, frozen=True):
    ledger: Ledger
    keyring: Keyring | None


class DatabaseEpoch(ApiAnswer, frozen=True):
    """What a server has just read in its SSO database."""

    environment: str
    epoch: int
