"""The past of a copy of the database. Each promotion begins a *timeline*, whose number is used only once. Positions are bytes of WAL."""

from dataclasses import dataclass
from typing import NamedTuple

# PostgreSQL gives a new timeline the first number that has no history file. So a number that it must skip gets a file with this text.
SKIPPED = "# This timeline was reserved for a promotion that is not in the past of this copy.\n"


class Fork(NamedTuple):
    """A line of a history file: `timeline` was left at `position`."""

    timeline: int
    position: int


@dataclass(frozen=True)
class Lineage:
    """A timeline, and the earlier ones from which it descends."""

    timeline: int
    forks: tuple[Fork, ...] = ()

    def descends_from(self, other: "Lineage") -> bool:
        """Whether the timeline of `other` is this one, or one of its ancestors."""
        timelines = [*(fork.timeline for fork in self.forks), self.timeline]
        return other.timeline in timelines and self.forks[: len(other.forks)] == other.forks

    def contains(self, other: "Lineage", end: int) -> bool:
        """Whether a copy whose WAL ends at `end`, on the timeline of `other`, can follow this timeline."""
        # Check the later forks too. A standby may be promoted before it has reached a timeline whose history it has fetched.
        return self.descends_from(other) and all(end <= fork.position for fork in self.forks if fork.timeline >= other.timeline)

    def history_files(self, after: int) -> dict[int, str]:
        """The history files that lead PostgreSQL from the timeline `after` to this one, by their numbers."""
        files = dict.fromkeys(range(after + 1, self.timeline + 1), SKIPPED)
        for index, timeline in enumerate([*(fork.timeline for fork in self.forks), self.timeline]):
            if timeline > after:
                files[timeline] = "".join(f"{fork.timeline}\t{format_position(fork.position)}\tpromotion\n" for fork in self.forks[:index])
        return files


def parse_position(text: str) -> int:
    """Convert a position such as 0/3000148."""
    high, low = text.split("/")
    return (int(high, 16) << 32) + int(low, 16)


def format_position(position: int) -> str:
    return f"{position >> 32:X}/{position & 0xFFFFFFFF:X}"


def parse_history(timeline: int, text: str) -> Lineage:
    """Parse the history file of a timeline."""
    rows = [line.split() for line in text.splitlines() if line.strip() and not line.lstrip().startswith("#")]
    return Lineage(timeline, tuple(Fork(int(row[0]), parse_position(row[1])) for row in rows))
