"""The deliveries of this host, as the role `client` writes them to deliveries.json. The file has no value."""

from pathlib import Path
from typing import Annotated, Literal

import msgspec

from ssod.deliveries.template import Template, parse_template

Verb = Literal["reload", "restart"]


class UnitAction(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """What happens after a change. It happens at a random time within `spread` seconds."""

    verb: Verb
    unit: str
    spread: Annotated[float, msgspec.Meta(ge=0)] = 0.0


class Delivery(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """One file. `template` is a list of lines, so that a diff is readable. In `validate`, `%s` is the new file.

    With `credential`, systemd-creds encrypts the file under this name, and `unit` loads it.
    """

    name: str
    template: tuple[str, ...]
    dest: Annotated[str, msgspec.Meta(pattern="^/.*[^/]$")]
    owner: str = "root"
    group: str = ""
    mode: Annotated[str, msgspec.Meta(pattern="^0?[0-7]{3}$")] = "0600"
    credential: str = ""
    unit: str = ""
    validate: tuple[str, ...] = ()
    action: UnitAction | None = None

    def parse_template(self) -> Template:
        """Raises DeliveryError."""
        return parse_template("".join(self.template))


class Plan(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """`revision` changes with everything that the service reads at its start."""

    revision: str
    state_directory: str
    runtime_directory: str
    deliveries: tuple[Delivery, ...]

    @property
    def state_file(self) -> Path:
        return Path(self.state_directory, "state.json")

    @property
    def lock_file(self) -> Path:
        return Path(self.state_directory, "lock")
