"""The records that a ledger keeps about restores, and their keys. They share `Ledger.withdrawals` with the withdrawn rights.

Servers of different releases exchange these keys, so they must not change. The name of an application has no slash.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import TypeVar


@dataclass(frozen=True, slots=True)
class LastRepair:
    """Record of the last repair. It settles the mappings and the deletions that were lost before its time."""


@dataclass(frozen=True, slots=True)
class EndOfLosses:
    """Record that ends all earlier records whose names begin with `Lost`, also those of which a server has not heard yet."""


@dataclass(frozen=True, slots=True)
class LostConfig:
    """Record of a configuration whose newest version only local copies have.

    An empty `name` stands for those that the ledger has no room to name.
    """

    application: str
    name: str


@dataclass(frozen=True, slots=True)
class LostConfigsOf:
    """Record of an application that has at least one LostConfig."""

    application: str


@dataclass(frozen=True, slots=True)
class LostRight:
    """Record of a right whose granting row only local copies have."""

    right: str


@dataclass(frozen=True, slots=True)
class LostRightsOf:
    """Record of an application with lost rights that the ledger has no room to name."""

    application: str


@dataclass(frozen=True, slots=True)
class LostField:
    """Record of a field that only a lost definition of the application has."""

    application: str
    field: str


@dataclass(frozen=True, slots=True)
class RemovedField:
    """Record of the removal of a field. The values that were written to the field until then do not count."""

    application: str
    field: str


@dataclass(frozen=True, slots=True)
class DestroyedVersion:
    """Record of a version of a configuration that somebody has destroyed.

    Its number does not identify a version, because a restore uses numbers again. `identity` is that of the application.
    """

    application: str
    name: str
    identity: int
    updated_at: int
    value_count: int


Loss = LostConfig | LostConfigsOf | LostRight | LostRightsOf | LostField
RestoreRecord = Loss | LastRepair | EndOfLosses | RemovedField | DestroyedVersion
_R = TypeVar("_R", bound=RestoreRecord)

# The fields of a record follow its prefix, with slashes between them.
_PREFIXES: dict[type, str] = {
    LastRepair: "decided/mapping",
    EndOfLosses: "lost/",
    LostConfig: "lost/",
    LostConfigsOf: "lost/",
    LostField: "lost right/removed field/",
    LostRight: "lost right/",
    LostRightsOf: "lost rights of/",
    RemovedField: "removed field/",
    DestroyedVersion: "destroyed/",
}


def to_key(record: RestoreRecord) -> str:
    return _PREFIXES[type(record)] + "/".join([str(getattr(record, name)) for name in record.__slots__])


def from_key(key: str) -> RestoreRecord | None:  # noqa: PLR0911  one case for each kind
    """Parse a key of `Ledger.withdrawals` into its record. Return None for the key of a withdrawn right."""
    match key.split("/"):
        case ["decided", "mapping"]:
            return LastRepair()
        case ["lost", application]:
            return LostConfigsOf(application) if application else EndOfLosses()
        case ["lost", application, *name]:
            return LostConfig(application, "/".join(name))
        case ["lost right", "removed field", application, *field]:
            return LostField(application, "/".join(field))
        case ["lost right", *right]:
            return LostRight("/".join(right))
        case ["lost rights of", application]:
            return LostRightsOf(application)
        case ["removed field", application, *field]:
            return RemovedField(application, "/".join(field))
        case ["destroyed", application, *name, identity, updated_at, value_count]:
            return DestroyedVersion(application, "/".join(name), int(identity), int(updated_at), int(value_count))
    return None


def find_records(keys: Iterable[str], kind: type[_R]) -> Iterator[_R]:
    """Yield the records of one kind among the keys of a ledger.

    A ledger can be large, so this parses only keys with their prefix.
    """
    prefix = _PREFIXES[kind]
    return (record for key in keys if key.startswith(prefix) and isinstance(record := from_key(key), kind))
