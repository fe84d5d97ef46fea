"""Answers about the enrolled servers, and the certificates that they refuse."""

from ssod.core.ha.staleness import ServerStanding
from ssod.schemas.base import ApiAnswer, KeyId, Sha256Hex, Time


class Server(ApiAnswer, frozen=True, kw_only=True):
    name: str
    address: str
    may_become_master: bool
    attached: bool | None = None
    standing: ServerStanding | None = None
    key_id: KeyId | None = None
    sealed_key_id: KeyId | None = None
    epoch: int | None = None
    version: str | None = None
    last_seen: Time | None = None
    audit_sequence: int | None = None
    audit_head: str | None = None
    signed: bool | None = None


class Servers(ApiAnswer, frozen=True, kw_only=True):
    servers: list[Server]


class Noticed(ApiAnswer, frozen=True, kw_only=True):
    name: str
    reachable: bool
    attached: bool
    key_id: KeyId | None = None
    epoch: int | None = None
    seconds: float
    detail: str | None = None
    held_key_ids: list[KeyId] = []
    sealed_key_id: KeyId | None = None


class NoticeTaken(ApiAnswer, frozen=True, kw_only=True):
    name: str
    attached: bool
    key_id: KeyId | None = None
    epoch: int
    version: str
    held_key_ids: list[KeyId] = []
    sealed_key_id: KeyId | None = None


class Revocation(ApiAnswer, frozen=True, kw_only=True):
    name: str
    key: Sha256Hex
    serial: str
    expires_at: Time
    revoked_at: Time


class Revocations(ApiAnswer, frozen=True, kw_only=True):
    revocations: list[Revocation]


class KeyState(ApiAnswer, frozen=True, kw_only=True):
    revoked: bool


class ClientCertificate(ApiAnswer, frozen=True, kw_only=True):
    key: Sha256Hex
    serial: str
    expires_at: Time


class Client(ApiAnswer, frozen=True, kw_only=True):
    certificates: list[ClientCertificate]


class ServerRemoved(ApiAnswer, frozen=True, kw_only=True):
    revoked: list[Revocation] = []
