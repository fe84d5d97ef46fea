"""What a server knows about signed rows: withdrawn rights, the newest signatures that it has seen, and the rows that it rejects.

The threads that use the database share it with the event loop.
"""

import threading
from collections import OrderedDict, defaultdict
from collections.abc import Callable, Collection, Iterable, Mapping
from datetime import UTC, datetime
from typing import NamedTuple, Protocol

from ssod.core.crypto.keyring import Keyring
from ssod.core.decisions import Decisions
from ssod.core.ha.lost_changes import HINT_FIND_MISSING_SECRET
from ssod.core.lost_rows import behind_error, held_error
from ssod.core.rights import Cause, RowId, Signature, Withdrawal, Withdrawals, describe_rejected_rows, merge_withdrawals
from ssod.core.row_states import RowState
from ssod.db.signing.numbers import ChangeNumbers
from ssod.db.signing.tables import SignedTable
from ssod.errors import NoKeyring, Unavailable

# A server remembers the signatures of this many rows in each table: the ones that it has used last.
MAX_SEEN_ROWS = 20_000
# It reports at most this many rejected rows of each table, so that forged rows cannot fill its memory or its audit log.
MAX_REPORTED_ROWS = 200


class SigningHost(Protocol):
    """What a transaction needs from the server. Other threads call this."""

    @property
    def keyring(self) -> Keyring | None: ...

    @property
    def environment_id(self) -> str:
        """The environment of the keyring, if there is one."""

    @property
    def pruned_key_ids(self) -> frozenset[bytes]: ...

    @property
    def is_expiry_paused(self) -> bool:
        """Whether a clock has jumped. Then no row may be deleted because of its age."""

    @property
    def earliest_database_time(self) -> float:
        """If the database's clock shows less than this (seconds since 1970), it has jumped back."""

    def utc_now(self) -> datetime: ...

    def may_lack_secret(self, key_id: bytes) -> bool:
        """Whether an honest row can have a signature under this secret, which is pruned or not in the keyring."""

    def no_keyring_error(self) -> Unavailable: ...


class StandaloneHost(NamedTuple):
    """A program that uses the database without being a server."""

    keyring: Keyring | None = None
    pruned_key_ids: frozenset[bytes] = frozenset()
    is_expiry_paused: bool = False
    earliest_database_time: float = 0.0

    @property
    def environment_id(self) -> str:
        return self.keyring.environment if self.keyring is not None else ""

    def utc_now(self) -> datetime:
        return datetime.now(UTC)

    def may_lack_secret(self, key_id: bytes) -> bool:
        return False

    def no_keyring_error(self) -> Unavailable:
        return NoKeyring("this program has no keyring")


class KnownRows:
    """What a transaction needs from the local copy (local_copy/known_rows.py). This class stands for a program without one."""

    def read(self, table: SignedTable, rows: Collection[RowId] | None, *, with_rows: bool = False) -> dict[RowId, RowState]:
        """The newest change that this server has seen of these rows, or of all rows of a small table."""
        return {}

    def remember(self, states: Mapping[RowId, RowState]) -> None:
        """Keep what this server has just committed, because the database may lose it before the copy has read it."""

    def request_comparison(self, row: RowId | None = None) -> None:
        """Make the copy hand in this row, or all that the database lacks."""


class SeenRow(NamedTuple):
    """`content` is empty if the row was deleted. `sequence` orders what this server has learned."""

    signed_at: int
    content: bytes
    sequence: int


class RightsState:
    def __init__(self, host: SigningHost) -> None:
        self.host = host
        # The dictionaries are replaced, never changed. A host may have belonged to several environments.
        self.withdrawals_by_environment: dict[str, dict[str, Withdrawal]] = {}
        self.sequence = 0
        self.known_rows = KnownRows()
        self.numbers = ChangeNumbers()
        # The number of open lost changes of each application that is held, as of the last read of the rights.
        self.holds: Mapping[str, int] = {}
        self._holds_after_restore = False
        self.generation = 0
        self._seen: defaultdict[str, OrderedDict[tuple[str, ...], SeenRow]] = defaultdict(OrderedDict)
        self._rejected: defaultdict[str, dict[RowId, Cause]] = defaultdict(dict)
        self._forgotten_at = 0
        self._lock = threading.Lock()
        self._on_news: Callable[[], object] = lambda: None

    def subscribe(self, on_news: Callable[[], object]) -> None:
        """Call `on_news`, in any thread, after a new withdrawal, a newly rejected row, or a change of the secrets or the holds."""
        self._on_news = on_news

    def signing_key_ids(self) -> frozenset[bytes]:
        """The secrets whose signatures count. A pruned one may be in the keyring, because the database lists it again."""
        keyring = self.host.keyring
        return frozenset(keyring.keys if keyring is not None else ()) - self.host.pruned_key_ids

    def note_secrets_changed(self) -> None:
        self._on_news()

    def missing_secret_error(self) -> Unavailable:
        """The error for a row that this server cannot check."""
        if self.host.keyring is None:
            return self.host.no_keyring_error()
        return NoKeyring(
            "this server lacks the master secret that has signed these rights, or it is pruned", next_step=HINT_FIND_MISSING_SECRET
        )

    @property
    def withdrawals(self) -> dict[str, Withdrawal]:
        return self.withdrawals_by_environment.get(self.host.environment_id, {})

    @property
    def decisions(self) -> Decisions:
        return Decisions(self.generation, self.withdrawals)

    def use_known_rows(self, known_rows: KnownRows) -> None:
        self.known_rows = known_rows

    def set_generation(self, generation: int) -> None:
        self.generation = generation

    def set_holds(self, holds: Mapping[str, int]) -> None:
        is_news, self.holds = holds.keys() != self.holds.keys(), holds
        if is_news:
            self._on_news()

    def set_cause_of_holds(self, *, is_restore: bool) -> None:
        self._holds_after_restore = is_restore

    @property
    def has_gone_back(self) -> bool:
        """Whether the counts show a restore about which nobody has decided. Otherwise, somebody has put an older row back."""
        return self.numbers.is_behind or self._holds_after_restore

    def note_behind(self) -> None:
        """Call this if the database lacks a number that this server has seen."""
        self.numbers.note_behind()
        self.known_rows.request_comparison()

    @property
    def has_lost_changes(self) -> bool:
        return self.numbers.is_behind or bool(self.holds)

    def require_not_held(self, application: str | None) -> None:
        """Raises DatabaseRolledBack if this application is held. None stands for any."""
        if held := [each for each in self.holds if application in {None, each}]:
            raise held_error(held)
        if self.numbers.is_behind:
            raise behind_error()

    def withdraw(self, environment: str, withdrawals: Withdrawals) -> None:
        with self._lock:
            before = self.withdrawals_by_environment.get(environment, {})
            merged = merge_withdrawals(before, withdrawals)
            self.withdrawals_by_environment = self.withdrawals_by_environment | {environment: merged}
        if merged is not before:
            self._on_news()

    def seen(self, row: RowId) -> SeenRow | None:
        with self._lock:
            return self._seen[row.table].get(row.key)

    def remember(self, row: RowId, signature: Signature, read_at: int, *, only_if_seen: bool = False) -> None:
        """`read_at` is the `sequence` from before the row was read."""
        with self._lock:
            rows = self._seen[row.table]
            seen = rows.get(row.key)
            if read_at < self._forgotten_at or (seen is None and only_if_seen):
                return
            if seen is None or seen.signed_at < signature.signed_at or (seen.signed_at == signature.signed_at and not seen.content):
                self.sequence += 1
                rows[row.key] = SeenRow(signature.signed_at, signature.content, self.sequence)
            if not only_if_seen:
                rows.move_to_end(row.key)
            if len(rows) > MAX_SEEN_ROWS:
                rows.popitem(last=False)

    def forget_seen(self) -> None:
        """Accept older rows again, because an administrator has restored the database."""
        with self._lock:
            self._seen.clear()
            for table, rows in self._rejected.items():
                self._rejected[table] = {row: cause for row, cause in rows.items() if cause != "outdated"}
            self.sequence += 1
            self._forgotten_at = self.sequence

    def reject(self, row: RowId, cause: Cause) -> None:
        with self._lock:
            rows = self._rejected[row.table]
            is_news = rows.get(row) != cause and (row in rows or len(rows) < MAX_REPORTED_ROWS)
            if is_news:
                rows[row] = cause
        if is_news:
            self._on_news()

    def clear_rejections(self, rows: Iterable[RowId]) -> None:
        with self._lock:
            for row in rows:
                self._rejected[row.table].pop(row, None)

    @property
    def problems(self) -> dict[RowId, Cause]:
        """The rows that this server rejects."""
        with self._lock:
            return {row: cause for rows in self._rejected.values() for row, cause in rows.items()}

    def describe(self) -> str | None:
        return describe_rejected_rows(self.problems)
