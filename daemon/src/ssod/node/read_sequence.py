"""Numbers the reads of the database. Several reads can run at the same time, and an older result must not replace a newer one."""

from __future__ import annotations


class LookOrder:
    def __init__(self) -> None:
        self._begun = 0
        self.taken = 0

    def begin(self) -> int:
        self._begun += 1
        return self._begun

    def take(self, number: int) -> bool:
        """Return whether the result of this read may be used. False if the result of a later read was used already."""
        if number < self.taken:
            return False
        self.taken = number
        return True

    def void(self) -> None:
        """This server has changed the database itself. So ignore the results of all reads that have begun before."""
        self.taken = self.begin()
