"""The deliveries of this host, as the role `client` writes them to deliveries.json. The file has no value."""

from pathlib import Path
from typing import Annotated, Literal

import msgspec

from ssod.deliveries.template import Template, parse_template

Verb = Literal["reload", "restart"]
Seconds = Annotated[float, msgspec.Meta(ge=0)]


class UnitAction(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """What happens after a change. It happens at a random time within `spread`. Then the unit must work for `settle`. Otherwise,
    with `revert`, the old files come back.
    """

    verb: Verb
    unit: str
    spread: Seconds = 0.0
    settle: Seconds = 15.0
    revert: bool = True


class Delivery(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """One file. `template` is a list of lines, so that a diff is readable. In `validate`, `%s` is a copy of the new file. `check`
    sees the files in their real places.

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
    check: tuple[str, ...] = ()

    def parse_template(self) -> Template:
        """Raises DeliveryError."""
        return parse_template("".join(self.template), "" if self.credential else self.dest)


class Plan(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """`revision` changes with everything that the service reads at its start. Only Ansible reads `from_tasks`: the deliveries
    that the variable sso_deliveries does not own.
    """

    revision: str
    state_directory: str
    runtime_directory: str
    deliveries: tuple[Delivery, ...]
    metrics_file: str = ""
    from_tasks: tuple[str, ...] = ()

    @property
    def state_file(self) -> Path:
        return Path(self.state_directory, "state.json")

    @property
    def lock_file(self) -> Path:
        return Path(self.state_directory, "lock")
