"""Decides which running ssod is the master. The database has the name of the master, but a copy of the master's machine has the
same name.
"""

from enum import Enum, auto
from typing import NamedTuple

from ssod.core.ha.state import MASTER_LEASE_SECONDS


class DaemonInstance(NamedTuple):
    """One run of ssod. `previous_id` is the id of the previous run on this host, or None if that run may not have ended."""

    id: str
    previous_id: str | None = None

    @property
    def current_and_previous_ids(self) -> frozenset[str]:
        """If the database names one of these ids as the master, this instance is the master."""
        return frozenset(filter(None, self))


class MasterLeaseHolder(NamedTuple):
    """The instance (running ssod) that is the master, according to the database. `id` is None if the instance is an older version
    of ssod, which records no id.

    `confirmed_at` is when the instance last confirmed its mastership, by the database's clock, or None if it has stepped down.
    `age` is how many seconds ago that was. `address` is the address from which the instance connects to the database.
    """

    id: str | None
    confirmed_at: float | None
    age: float
    address: str | None = None

    @property
    def is_live(self) -> bool:
        return self.confirmed_at is not None and self.age <= MASTER_LEASE_SECONDS


class RivalMasterInstance(NamedTuple):
    """Another running ssod with the master's name, on a copy of the master's machine."""

    id: str
    address: str | None


class MasterLeaseClaim(Enum):
    """Whether this instance may act as the master when the database names this server."""

    OURS = auto()
    FREE = auto()
    # Another instance with this name confirmed the mastership a moment ago. After MASTER_LEASE_SECONDS, it is clear whether that
    # instance still runs.
    UNCLEAR = auto()
    TAKEN = auto()


class MasterLeaseTracker:
    """Decides, at each read of the database, whether this instance may be the master.

    If another instance with the same name keeps confirming the mastership, this instance assumes that its own machine is a copy of
    the master's. Then it leaves the mastership to the other one, even while the other one restarts.
    """

    def __init__(self, instance: DaemonInstance) -> None:
        self.instance = instance
        self._epoch = 0
        self._last_confirmation: tuple[float, float] | None = None
        self._is_copy = False

    def evaluate_claim(self, epoch: int, holder: MasterLeaseHolder, now: float) -> MasterLeaseClaim:
        """What this instance may do. `now` is in monotonic seconds, because the database's clock may be set back."""
        if epoch != self._epoch:
            self._epoch, self._last_confirmation, self._is_copy = epoch, None, False
        if holder.id in self.instance.current_and_previous_ids:
            self._last_confirmation, self._is_copy = None, False
            return MasterLeaseClaim.OURS
        if holder.confirmed_at is not None:
            if self._last_confirmation is None or self._last_confirmation[0] != holder.confirmed_at:
                # After a second confirmation, the other instance is certainly running.
                self._is_copy = self._is_copy or self._last_confirmation is not None
                self._last_confirmation = holder.confirmed_at, now
            has_expired = max(holder.age, now - self._last_confirmation[1]) > MASTER_LEASE_SECONDS
            if not self._is_copy and not has_expired:
                return MasterLeaseClaim.UNCLEAR
        return MasterLeaseClaim.TAKEN if self._is_copy else MasterLeaseClaim.FREE
