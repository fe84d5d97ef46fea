"""What this server knows of the environment: its last read of the database, the enrolled servers, and its ledger."""

from collections.abc import Callable, Iterable
from datetime import UTC, datetime, timedelta

from ssod.core.clock_watch import ClockReading
from ssod.core.crypto.keyring import Keyring
from ssod.core.ha.ledger import Ledger
from ssod.core.ha.lost_changes import LostChanges
from ssod.core.ha.state import Instant
from ssod.db.records import Environment, EnvironmentRead, ServerRecord
from ssod.db.response_times import ResponseTimes
from ssod.db.signing.state import RightsState
from ssod.node.read_sequence import DatabaseReadOrder

# Up to this difference, the clocks of this host and the database count as equal, because an answer may take that long.
DATABASE_CLOCK_TOLERANCE = timedelta(seconds=5)


class DatabaseView:
    """Times are in monotonic seconds."""

    def __init__(self, rights: RightsState, on_server_removed: Callable[[], None]) -> None:
        self._rights = rights
        self._on_server_removed = on_server_removed
        self.reads = DatabaseReadOrder()
        self.environment: Environment | None = None  # None while the database cannot be reached
        self.last_known: Environment | None = None
        self.read_started_at = self.synced_at = self.reports_read_at = float("-inf")
        self.clock_reading: ClockReading | None = None
        # The enrolled servers. They are read again only if `roster` has changed, or if somebody asks for their reports.
        self.enrolled: dict[str, ServerRecord] = {}
        self.listed: dict[str, ServerRecord] = {}  # a restored database may also list servers that were removed since
        self.roster: str | None = None
        self._roster_basis: object = None
        self._has_checked_a_server = False
        # What this server has seen, why it cannot store that, and what the database has lost of it.
        self.ledger = Ledger()
        self.ledger_problem: str | None = None
        self.snapshot_key_problem: str | None = None  # set if the database has a later backup than that of the key
        self.lost_changes = LostChanges()
        self.response_times = ResponseTimes()
        # The master's last count of the values under retired secrets, by the secret that was current then.
        self._values_to_re_encrypt: dict[bytes | None, int] = {}
        self._server_reads = DatabaseReadOrder()
        self._clock_offset = timedelta(0)  # how far the database's clock is ahead of this host's

    def use_response_times(self, times: ResponseTimes) -> None:
        self.response_times = times

    def set_snapshot_key_problem(self, problem: str | None) -> None:
        self.snapshot_key_problem = problem

    def set_environment(self, environment: Environment, started: float, now: float) -> None:
        self.environment = self.last_known = environment
        self.read_started_at, self.synced_at = started, now

    def set_clock(self, time: float | None) -> None:
        """`time` is what the database's clock showed in the read of `set_environment`."""
        self.clock_reading = None if time is None else ClockReading("database", time, self.read_started_at, self.synced_at)

    def clear_environment(self) -> None:
        self.environment = self.roster = None  # the database may be replaced before it is back

    def set_servers(self, read_number: int, read: EnvironmentRead, now: Instant, basis: object) -> None:
        """Use the servers of a read, unless it has none, or a later read had them. `basis` is from before the read."""
        environment, servers, read_at = read.environment, read.servers, read.read_at
        if servers is None or not self._server_reads.accept_if_newest(read_number):
            return
        if read_at is not None:
            offset = datetime.fromtimestamp(read_at, UTC) - now.utc
            self._clock_offset = offset if abs(offset) > DATABASE_CLOCK_TOLERANCE else timedelta(0)
        self.listed = {server.name: self.with_local_last_seen(server) for server in servers}
        self.roster, self.reports_read_at = environment.roster, now.monotonic
        self._roster_basis = basis
        self._has_checked_a_server |= any(server.is_signed for server in servers)
        self.update_enrolled()

    def set_copied_servers(self, servers: Iterable[ServerRecord]) -> None:
        """Use the servers of the local copy until the database has answered."""
        if self.last_known is None:
            self.listed = {server.name: server for server in servers}
            self._has_checked_a_server |= any(server.is_signed for server in self.listed.values())
            self.update_enrolled()

    def roster_basis(self) -> object:
        """What decides whether the signature of an enrolment is valid, besides the row."""
        return self._rights.signing_key_ids(), self.lost_changes.needed, self._rights.withdrawals

    def known_roster(self) -> str | None:
        """The roster of the present list of servers. None if the list must be read again, even if it has not changed."""
        return self.roster if self._roster_basis == self.roster_basis() else None

    def may_get_keyring(self, name: str) -> bool:
        """A server that cannot check an enrolment may talk to that server to get the secret, but gives none away."""
        server = self.enrolled.get(name)
        return server is not None and server.is_signed is True

    def believes(self, name: str, offered: Keyring | None) -> bool:
        """Whether to take the ledger and the keyring `offered` from a server. Its secrets could sign rights.

        If this server cannot check the enrolment, the other one must have a secret in common with it. A server that starts with no
        keyring, or with one from long ago, cannot ask for that, and relies on the certificate alone.
        """
        held = self._rights.host.keyring
        if held is None or self.may_get_keyring(name) or not self._has_checked_a_server:
            return True
        return offered is not None and bool((held.keys.keys() & offered.keys.keys()) - self.ledger.pruned_key_ids)

    def update_enrolled(self) -> None:
        """Leave out the servers whose removal is in the ledger, and those whose enrolment no server has signed."""
        suspects = {each.subject for each in self.ledger.records} & self.listed.keys()
        removed = {name for name in suspects if self.ledger.has_removed_server(name, self.listed[name].enrolled_at)}
        removed |= {name for name, server in self.listed.items() if server.is_signed is False}
        before, self.enrolled = self.enrolled, {name: server for name, server in self.listed.items() if name not in removed}
        if before.keys() - self.enrolled.keys():
            self._on_server_removed()

    def set_ledger(self, ledger: Ledger) -> None:
        self.ledger = ledger

    def set_ledger_problem(self, problem: str | None) -> None:
        self.ledger_problem = problem

    def set_lost_changes(self, lost_changes: LostChanges) -> None:
        self.lost_changes = lost_changes

    def set_values_to_re_encrypt(self, current: bytes, count: int) -> None:
        self._values_to_re_encrypt = {current: count}

    @property
    def values_to_re_encrypt(self) -> int | None:
        """None if this server has not counted them since the last switch. Only the master keeps the number up to date."""
        return self._values_to_re_encrypt.get(self.environment.current_key_id) if self.environment is not None else None

    def with_local_last_seen(self, server: ServerRecord) -> ServerRecord:
        """Convert `last_seen` from the database's clock to this host's clock, with which callers compare it."""
        if server.last_seen is None or not self._clock_offset:
            return server
        return server._replace(last_seen=server.last_seen - self._clock_offset)
