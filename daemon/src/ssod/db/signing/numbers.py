"""Numbers the transactions of this process, and remembers the highest number that it has seen of each writer.

The threads that use the database share it with the event loop.
"""

import os
import threading

from ssod.core.row_states import ChangeNumber, Counts

# A restore loses the last changes first. So a write compares only the writers that this server has seen last.
RECENT_WRITERS = 16


class ChangeNumbers:
    def __init__(self) -> None:
        # The database lacks a number that this server has seen, and the server has not yet handed in what is lost.
        self.is_behind = False
        self._seen: dict[str, int] = {}  # the writer that was seen last is at the end
        self._idle: list[ChangeNumber] = []
        self._lock = threading.Lock()

    def note_behind(self) -> None:
        self.is_behind = True

    def take(self) -> ChangeNumber:
        """The last number of a writer that no other transaction uses. Its count is 0 if the writer is new."""
        with self._lock:
            return self._idle.pop() if self._idle else ChangeNumber(os.urandom(8).hex())

    def give_back(self, number: ChangeNumber) -> None:
        """Call this only if that is certainly the writer's last commit. Otherwise, two transactions could get one number."""
        self.see({number.writer: number.commit})
        with self._lock:
            self._idle.append(number)

    def see(self, counts: Counts) -> None:
        with self._lock:
            for writer, commit in counts.items():
                if commit > self._seen.get(writer, 0):
                    self._seen.pop(writer, None)
                    self._seen[writer] = commit

    @property
    def seen(self) -> dict[str, int]:
        with self._lock:
            return dict(self._seen)

    @property
    def seen_last(self) -> dict[str, int]:
        with self._lock:
            return dict(list(self._seen.items())[-RECENT_WRITERS:])

    def start_from(self, counts: Counts) -> None:
        """Call this when a database with these counts accounts for all that this server has seen."""
        with self._lock:
            self._seen, self._idle, self.is_behind = dict(counts), [], False
