"""The notes that share `Ledger.withdrawals` with the withdrawn rights, and their keys.

Servers of different releases exchange these keys, so they must not change. The name of an application has no slash.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import TypeVar


@dataclass(frozen=True, slots=True)
class LastRepair:
    """Note of the last repair. After it, a server forgets the rows that only its memory has."""


@dataclass(frozen=True, slots=True)
class RemovedField:
    """Note of the removal of a field. The values that were written to the field until then do not count."""

    application: str
    field: str


@dataclass(frozen=True, slots=True)
class DestroyedVersion:
    """Note of a version of a configuration or mapping that somebody has destroyed.

    Its number does not identify a version, because a restore uses numbers again. `identity` is that of the application.
    Without `updated_at`, the note stands for all rows that were signed until its time: somebody has destroyed the whole entry.
    """

    application: str
    name: str
    identity: int
    updated_at: int = 0
    value_count: int = 0


LedgerNote = LastRepair | RemovedField | DestroyedVersion
_Note = TypeVar("_Note", bound=LedgerNote)

# The fields of a note follow its prefix, with slashes between them.
_PREFIXES: dict[type, str] = {LastRepair: "decided/mapping", RemovedField: "removed field/", DestroyedVersion: "destroyed/"}


def to_key(note: LedgerNote) -> str:
    return _PREFIXES[type(note)] + "/".join([str(getattr(note, name)) for name in note.__slots__])


def from_key(key: str) -> LedgerNote | None:
    """Parse a key of `Ledger.withdrawals` into its note. Return None for any other key."""
    match key.split("/"):
        case ["decided", "mapping"]:
            return LastRepair()
        case ["removed field", application, *field]:
            return RemovedField(application, "/".join(field))
        case ["destroyed", application, *name, identity, updated_at, value_count]:
            return DestroyedVersion(application, "/".join(name), int(identity), int(updated_at), int(value_count))
    return None


def find_notes(keys: Iterable[str], kind: type[_Note]) -> Iterator[_Note]:
    """Yield the notes of one kind among the keys of a ledger. A ledger can be large, so this parses only keys with their prefix."""
    prefix = _PREFIXES[kind]
    return (note for key in keys if key.startswith(prefix) and isinstance(note := from_key(key), kind))
