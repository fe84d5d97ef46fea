"""The jobs that a group asks for, and their results. Only runner.py touches files and systemd, and it runs each job in a thread."""

from collections.abc import Generator, Mapping
from typing import Any, Literal, NamedTuple, Protocol, TypeVar

from ssod.deliveries.offers import Offer
from ssod.deliveries.plan import Verb
from ssod.deliveries.units import UnitView

Command = tuple[str, ...]
Failures = Mapping[Command, str]
Difference = Literal["none", "permissions", "content", "missing"]


class Prepare(NamedTuple):
    """Compare the files with their offers, and validate the new contents. The result has a Comparison for each name."""

    offers: Mapping[str, Offer]
    needs_copies: bool


class Comparison(NamedTuple):
    """The result of Prepare for one file: how the file differs from its offer.

    `old_copy` and `new_copy` are the paths of copies of both contents, if they differ and the job has asked for copies.
    """

    stamp: str
    difference: Difference = "none"
    problem: str = ""
    old_copy: str = ""
    new_copy: str = ""


class Check(NamedTuple):
    """Run the users' `check` commands. The result has a reason for each one that fails."""

    commands: tuple[Command, ...]


class Replace(NamedTuple):
    """Replace the files. The state is saved first, so that a crash can be undone. The result is Written."""

    offers: Mapping[str, Offer]


class Restore(NamedTuple):
    """Put a copy back for each name. An empty path removes the file. The result is Written."""

    copies: Mapping[str, str]


class Written(NamedTuple):
    """The result of Replace or Restore: the new stamps of the files, and what has failed.

    After a problem, any of the files may be written. `lost` are the files whose copies a boot has erased.
    """

    stamps: Mapping[str, str]
    problems: Mapping[str, str]
    lost: frozenset[str] = frozenset()


class Observe(NamedTuple):
    """Read the stamps of the files, the group's unit, and the `watched_units` that systemd may no longer list with it."""

    names: tuple[str, ...]
    watched_units: frozenset[str]


class Observed(NamedTuple):
    stamps: Mapping[str, str]
    unit: UnitView


class Act(NamedTuple):
    """Reload or restart the unit, unless `verb` is None. Then start the units in `starts`. The result is an error, or "".

    For a target, `only` has the units to restart in its place, in their order.
    """

    verb: Verb | None
    watched_units: frozenset[str] = frozenset()
    starts: frozenset[str] = frozenset()
    only: tuple[str, ...] | None = None


Job = Prepare | Check | Replace | Restore | Observe | Act
T = TypeVar("T")
# A function that yields jobs, gets their results back, and returns a T. It does no I/O of its own.
Work = Generator[Job, Any, T]


class Environment(Protocol):
    """What a group gets from outside: the clock, random numbers and the log."""

    def now(self) -> float:
        """Return the monotonic clock, which systemd uses too."""

    def chance(self) -> float:
        """Return a random number from 0 to 1."""

    def log(self, message: str, *, is_problem: bool = False) -> None: ...
