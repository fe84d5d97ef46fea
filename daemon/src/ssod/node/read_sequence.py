"""Numbers the reads of the database. Several reads can run at the same time, and an older result must not replace a newer one."""


class DatabaseReadOrder:
    def __init__(self) -> None:
        self._last_started = 0
        self.last_accepted = 0

    def number_next_read(self) -> int:
        self._last_started += 1
        return self._last_started

    def accept_if_newest(self, number: int) -> bool:
        """Return whether the result of this read may be used. False if the result of a later read was used already."""
        if number < self.last_accepted:
            return False
        self.last_accepted = number
        return True

    def invalidate_running_reads(self) -> None:
        """This server has changed the database itself. So ignore the results of all reads that have begun before."""
        self.last_accepted = self.number_next_read()
