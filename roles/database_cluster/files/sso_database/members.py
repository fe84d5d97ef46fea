"""Asks the PostgreSQL of each member, this one included, and records reservations there.

A member stores a reserved timeline number as the name of an empty replication slot. PostgreSQL writes a slot to its disk at once, also
on a standby, and the login for replication may create one. Such a slot keeps no WAL.
"""

import contextlib
from collections.abc import Callable, Iterable, Mapping
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from typing import TypeVar

from .copies import Primary
from .election import State, has_caught_up, majority
from .errors import Failure, Refusal, Timeout
from .postgres import MARK, Postgres
from .system import wait_until, write_durably
from .timelines import parse_history, parse_position

T = TypeVar("T")
SLOT_PREFIX = "sso_timeline_"
CONNECT_LIMIT, ANSWER_LIMIT, CATCH_UP_LIMIT = 5, 8.0, 10.0  # seconds
RESERVATIONS = f"(SELECT slot_name, substring(slot_name FROM '^{SLOT_PREFIX}([0-9]+)$')::int AS timeline FROM pg_replication_slots) reservations"
STATE_QUERY = (
    "SELECT pg_is_in_recovery(), pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn(),"
    f" EXISTS (SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming'), (SELECT max(timeline) FROM {RESERVATIONS}),"
    " (SELECT max(left(name, 8) COLLATE \"C\") FROM pg_ls_dir('pg_wal', false, false) name WHERE name ~ '^[0-9A-F]{8}[.]history$')"
)


@dataclass(frozen=True)
class Members:
    """`size` is the number of members that writes and elections count on. It includes one that is being replaced."""

    name: str
    addresses: Mapping[str, str]
    size: int
    login: str
    postgres: Postgres

    def conninfo(self, name: str) -> str:
        if name == self.name:
            return self.postgres.conninfo
        return f"host={self.addresses[name]} port={self.postgres.port} dbname=postgres {self.login} connect_timeout={CONNECT_LIMIT}"

    def _ask_each(self, names: Iterable[str], ask: Callable[[str], T]) -> dict[str, T]:
        """The answers of the members that give one."""
        answers = {}
        with ThreadPoolExecutor(len(self.addresses)) as pool:
            for name, future in {name: pool.submit(ask, name) for name in names if name in self.addresses}.items():
                if not isinstance(future.exception(), Failure):
                    answers[name] = future.result()
        return answers

    def read_state(self, name: str, limit: float = ANSWER_LIMIT) -> State:
        # Only a connection for replication tells the timeline that a standby replays.
        answer = self.postgres.query(STATE_QUERY, "IDENTIFY_SYSTEM", conninfo=f"{self.conninfo(name)} replication=database", limit=limit)
        recovers, received, replayed, streams, reserved, history, _system, timeline, end, _database = answer.replace("\n", "|").split("|")
        return State(
            timeline=int(timeline),
            end=parse_position(end),
            replayed=parse_position(replayed or end),
            highest_timeline=max(int(timeline), int(reserved or 0), int(history or "0", 16)),
            # A standby asks for WAL only after it has replayed what is on its disk. `end` includes what it has received on its timeline.
            is_settled=bool(received) and parse_position(received) <= parse_position(end),
            awaits_timeline=int(history or "0", 16) > int(timeline),
            is_primary=recovers == "f",
            streams=streams == "t",
            has_reservation=bool(reserved),
        )

    def survey(self, names: Iterable[str]) -> dict[str, State]:
        return self._ask_each(names, self.read_state)

    def reserve(self, names: Iterable[str], timeline: int) -> list[str]:
        """Returns the members that have stored the number."""

        def store(name: str) -> None:
            create = f"SELECT pg_create_physical_replication_slot('{SLOT_PREFIX}{timeline}')"
            self.postgres.query(create, _drop_reservations(timeline - 1), conninfo=self.conninfo(name), limit=ANSWER_LIMIT)

        return list(self._ask_each(names, store))

    def forget_reservations(self, timeline: int) -> None:
        """This member has reached the timeline, so its history file keeps the number."""
        self.postgres.query(_drop_reservations(timeline))

    def catch_up(self, source: str) -> None:
        """Make this standby receive the WAL that the standby `source` has on the same timeline."""
        goal, file = self.read_state(source), self.postgres.settings_file("source")
        write_durably(file, f"primary_conninfo = '{self.conninfo(source)} application_name={self.name}'\n")
        try:
            self.postgres.query("SELECT pg_reload_conf()")
            if not wait_until(lambda: has_caught_up(self.read_state(self.name), goal), CATCH_UP_LIMIT):
                raise Timeout(f"{source} has more WAL, and this member did not get it within {CATCH_UP_LIMIT:g} s")
        finally:
            file.unlink()
            with contextlib.suppress(Failure):
                self.postgres.query("SELECT pg_reload_conf()")

    def find_primary(self, names: Iterable[str]) -> Primary | None:
        """Ask each of these members directly, because the floating address would hide a second primary."""
        primaries = {name: state for name, state in self.survey(set(names) - {self.name}).items() if state.is_primary}
        if len(primaries) > 1:
            raise Refusal(f"{' and '.join(sorted(primaries))} both say that they are the primary")
        # A primary that stops answering now counts like one that did not answer at all.
        return next(iter(self._ask_each(primaries, lambda name: self._read_primary(name, primaries[name])).values()), None)

    def _read_primary(self, name: str, state: State) -> Primary:
        question = (
            f"SELECT encode(pg_read_binary_file('{MARK}', 0, 100, true), 'hex'),"
            f" encode(pg_read_binary_file('pg_wal/{state.timeline:08X}.history', 0, 1 << 24, true), 'hex'),"
            " (SELECT min(right(name, 16) COLLATE \"C\") FROM pg_ls_dir('pg_wal', false, false) name WHERE name ~ '^[0-9A-F]{24}$'),"
            " pg_size_bytes(current_setting('wal_segment_size')), (SELECT sum(pg_database_size(oid))::bigint FROM pg_database),"
            " current_setting('synchronous_standby_names') = '', (SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'"
            " AND sync_state <> 'async')"
        )
        mark, history, oldest, segment, size, is_alone, standbys = self.postgres.query(question, conninfo=self.conninfo(name)).split("|")
        return Primary(
            name=name,
            mark=bytes.fromhex(mark).decode().strip(),
            lineage=parse_history(state.timeline, bytes.fromhex(history).decode()),
            position=state.end,
            oldest=(int(oldest[:8], 16) << 32) + int(oldest[8:], 16) * int(segment),
            size=int(size) * 11 // 10 + max(640 << 20, 4 * int(segment)),  # a copy also has some WAL
            has_enough_standbys=is_alone == "t" or int(standbys) + 1 >= majority(self.size),
        )


def _drop_reservations(up_to: int) -> str:
    return f"SELECT pg_drop_replication_slot(slot_name) FROM {RESERVATIONS} WHERE timeline <= {up_to}"
