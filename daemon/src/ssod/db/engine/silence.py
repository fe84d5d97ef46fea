"""Limits long work by the database's silence, and not by its duration. TCP cannot notice a frozen backend or a silent proxy."""

import threading
import time
import weakref
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from sqlalchemy import Engine, event
from sqlalchemy.exc import DBAPIError

from ssod.core.ha.hints import HINT_SLOW_DATABASE
from ssod.db.engine.connections import shut_down
from ssod.errors import DatabaseUnavailable


class SilenceLimit:
    """Create it before the engine has a connection. Each new connection and each statement that ends counts as an answer."""

    def __init__(self, engine: Engine, seconds: float) -> None:
        self._seconds = seconds
        self._answered_at = 0.0
        self._connections: list[weakref.ref[Any]] = []
        if engine.dialect.name == "postgresql":
            event.listen(engine, "connect", self._note_connection)
            event.listen(engine, "after_cursor_execute", self.note_answer)

    def _note_connection(self, connection: Any, _record: object) -> None:
        self._connections.append(weakref.ref(connection))
        self.note_answer()

    def note_answer(self, *_unused: object) -> None:
        self._answered_at = time.monotonic()

    @contextmanager
    def enforced(self) -> Iterator[None]:
        """In this context, close the connections after too long a silence. Raises DatabaseUnavailable."""
        has_ended, has_closed = threading.Event(), threading.Event()
        self.note_answer()
        threading.Thread(target=self._watch, args=(has_ended, has_closed), daemon=True).start()
        try:
            yield
        except (DBAPIError, DatabaseUnavailable):
            if not has_closed.is_set():
                raise
            detail = f"the SSO database has not answered for {self._seconds:g} s"
            raise DatabaseUnavailable(detail, next_step=HINT_SLOW_DATABASE) from None
        finally:
            has_ended.set()

    def _watch(self, has_ended: threading.Event, has_closed: threading.Event) -> None:
        while not has_ended.wait(self._answered_at + self._seconds - time.monotonic()):
            if time.monotonic() >= self._answered_at + self._seconds:
                self.note_answer()
                for connection in filter(None, [each() for each in self._connections]):
                    has_closed.set()
                    shut_down(connection)
