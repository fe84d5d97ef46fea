"""Structs for answers that share parts with requests or stored data. `ssoctl` reads these answers with the structs in
cli/common/responses.py.
"""

from __future__ import annotations

from typing import Literal

from ssod.api.requests import Bytes, ValuePlace
from ssod.core.ha.ledger import Ledger
from ssod.db.changes import ChangeKind
from ssod.db.records import ApplicationType, Field, Flags
from ssod.schemas.applications import Plan
from ssod.schemas.base import Answer, KeyId, Time
from ssod.secret.backup import About


class Application(Answer, frozen=True):
    name: str
    description: str
    contact: str
    enabled: bool
    administrators: list[str]
    users: list[str]
    fields: list[Field]
    version: int
    type: ApplicationType
    flags: Flags


class ApplicationWritten(Application, frozen=True):
    plan: Plan


class Applications(Answer, frozen=True):
    applications: list[Application]


class Change(Answer, frozen=True):
    kind: ChangeKind
    application: str
    name: str


class Watched(Answer, frozen=True):
    cursor: str
    changes: list[Change]
    lost: bool


class Backup(Answer, frozen=True):
    backup: Bytes
    about: About


class RenewedValues(Answer, frozen=True):
    renewed: int
    last: ValuePlace | None
    damaged: list[ValuePlace]


class KeptKey(Answer, frozen=True):
    id: KeyId
    secret: Bytes
    created_at: Time


class Keyring(Answer, frozen=True):
    format: Literal["holdfast keyring 1"]
    environment: str
    epoch: int
    current: KeyId
    backed_up: bool
    keys: list[KeptKey]


class PeerLedger(Answer, frozen=True):
    ledger: Ledger
    keyring: Keyring | None
