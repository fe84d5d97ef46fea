"""The structs with which `ssoctl` reads some answers of ssod. The structs for all other answers are in `ssod.wire`.

For the answers in this file, ssod has its own structs. They refuse unknown fields, because ssod also uses parts of them for
requests. `ssoctl` cannot use ssod's structs, because it must accept new fields from a newer ssod.
"""

from __future__ import annotations

import msgspec

from ssod.schemas.applications import Plan


class Document(msgspec.Struct, frozen=True, kw_only=True):
    pass


class Problem(Document, frozen=True):
    title: str
    type: str = ""
    detail: str | None = None
    next: str | None = None
    tracking_id: str | None = None
    conditions: list[str] | None = None


class Field(Document, frozen=True):
    name: str
    masked: bool = False
    label: str = ""


class Application(Document, frozen=True):
    name: str
    enabled: bool
    administrators: list[str]
    users: list[str]
    fields: list[Field]
    version: int
    description: str = ""
    contact: str = ""
    type: str = "config_store"
    flags: dict[str, bool | int] = {}


class ApplicationWritten(Application, frozen=True, kw_only=True):
    plan: Plan


class Applications(Document, frozen=True):
    applications: list[Application]


class Change(Document, frozen=True):
    """`kind` can be any text: a newer ssod may send kinds that this version does not know."""

    kind: str
    application: str
    name: str


class Watched(Document, frozen=True):
    cursor: str
    changes: list[Change]
    lost: bool


class Ciphertext(Document, frozen=True):
    ciphertext: str


class Plaintext(Document, frozen=True):
    plaintext: str


class Counts(Document, frozen=True):
    applications: int = 0
    roles: int = 0
    configs: int = 0
    mappings: int = 0
    unit_credentials: int = 0


class Imported(Document, frozen=True):
    created: Counts
    unchanged: Counts


class Backup(Document, frozen=True):
    """`about` is kept exactly as ssod sent it. It is stored beside the backup, where people and newer versions of `ssoctl` can read
    it.
    """

    backup: str
    about: msgspec.Raw


class About(Document, frozen=True):
    environment_id: str
    current_key_id: str
    made_at: str
    made_by: str | None = None
    protection: str | None = None
    reminder: str | None = None


class ValuePlace(Document, frozen=True):
    kind: str
    application: str
    owner: str
    field: str


class ReEncrypted(Document, frozen=True):
    renewed: int
    damaged: list[ValuePlace]
    last: ValuePlace | None = None
