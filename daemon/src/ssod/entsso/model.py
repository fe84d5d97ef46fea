"""The content of a file of Enterprise Single Sign-On (ENTSSO), with the terms of ENTSSO. `repr` shows no values."""

from collections.abc import Mapping
from dataclasses import dataclass, field

KNOWN_ENTSSO_FLAGS = frozenset(
    {
        "adminaccountsame",
        "allowlocalaccounts",
        "allowtickets",
        "apptickettimeout",
        "configstoreapp",
        "directpasswordsync",
        "disablecredcache",
        "enableapp",
        "groupapp",
        "hostinitiatedsso",
        "restrictedcreds",
        "restrictmappingcreate",
        "showfilteronly",
        "timeouttickets",
        "validatepassword",
        "validatetickets",
        "windowscreds",
        "windowsinitiatedsso",
    }
)

# The next step for a file that is cut off.
COPY_AGAIN = "copy the whole file again, or export it again"


class InvalidEntssoFile(Exception):
    """A file cannot be used. The message says why, and never quotes a value."""

    def __init__(self, message: str, next_step: str = "") -> None:
        super().__init__(message)
        self.message = message
        self.next_step = next_step


@dataclass(frozen=True)
class EntssoSetting:
    """A field of an application. `masked` is None if it is not in the file. `value` is None if the field has no value."""

    label: str
    ordinal: int | None = None
    masked: bool | None = None
    value: str | None = field(default=None, repr=False)
    synchronized: bool = False


@dataclass(frozen=True)
class Application:
    """An application in a file. `name` is "" if the file does not name it. Other properties are None if they are not in the file.
    `flags` has the flags in the file. The plan of the import reports unknown flags.
    """

    name: str
    settings: tuple[EntssoSetting, ...] = ()
    description: str | None = None
    contact: str | None = None
    users: tuple[str, ...] | None = None
    administrators: tuple[str, ...] | None = None
    windows_account: str | None = None
    flags: Mapping[str, bool | int] = field(default_factory=dict)
    # An application usually has one configuration, whose values are in `settings`. These are all other configurations, by their
    # identifiers.
    configurations: Mapping[str, Mapping[str, str]] = field(default_factory=dict, repr=False)


@dataclass(frozen=True, slots=True)
class EntssoUserMapping:
    """Which external account belongs to which user. `application` is written as in the file."""

    account: str
    application: str
    external_id: str


@dataclass(frozen=True)
class ParsedEntssoFile:
    """The content of one file. `system` has the settings of the whole ENTSSO system, by their names in lower case. `notes` are
    warnings about the way the file was read.
    """

    kind: str
    applications: tuple[Application, ...] = ()
    mappings: tuple[EntssoUserMapping, ...] = ()
    system: Mapping[str, str] = field(default_factory=dict)
    notes: tuple[str, ...] = ()
