"""The PostgreSQL of this member: its programs, its processes and its files."""

import contextlib
import os
import signal
from dataclasses import dataclass
from pathlib import Path

from .copies import Copy
from .errors import Failure, Timeout
from .system import remove_durably, run, wait_until, write_durably
from .timelines import SKIPPED, Lineage, parse_history, parse_position

MARK = "sso-database-cluster"  # a file in the data directory, and so in every copy, with the id of the cluster
FIRST_USER_OBJECT = 16384  # PostgreSQL gives numbers from here on to the databases, tables and tablespaces that initdb has not made
ACTED_AS_PRIMARY = {"in production", "shut down", "shutting down", "in crash recovery"}
MIN_FREE_BYTES = 32 << 20  # two WAL files of the usual size
# Time limits, in seconds.
QUERY_LIMIT = 10.0
SIGN_OF_LIFE_LIMIT = 5.0
SHUTDOWN_LIMIT = 20.0
KILL_LIMIT = 10.0


@dataclass(frozen=True)
class Postgres:
    binaries: Path
    configuration: Path
    data: Path
    port: int
    sockets: Path = Path("/var/run/postgresql")

    @property
    def conninfo(self) -> str:
        return f"host={self.sockets} port={self.port} dbname=postgres"

    @property
    def broken_marker(self) -> Path:
        """It exists while a repair changes the copy. It is outside the data directory, because pg_rewind removes unknown files."""
        return self.beside_data(".rewinding")

    def beside_data(self, suffix: str) -> Path:
        return self.data.with_name(self.data.name + suffix)

    def settings_file(self, name: str) -> Path:
        """PostgreSQL reads these files after the role's own, so they have priority."""
        return self.configuration / "conf.d" / f"sso-database-{name}.conf"

    # --- programs

    def run(self, program: str, *arguments: str, limit: float | None = QUERY_LIMIT) -> str:
        return run(str(self.binaries / program), *arguments, limit=limit)

    def query(self, *statements: str, conninfo: str = "", limit: float | None = QUERY_LIMIT) -> str:
        """Run statements in a new session, by default on this member. Columns are separated by |."""
        commands = [f"--command={statement}" for statement in statements]
        return self.run("psql", "-XAtqw", "--set=ON_ERROR_STOP=1", *commands, f"--dbname={conninfo or self.conninfo}", limit=limit)

    def control(self) -> dict[str, str]:
        """The output of pg_controldata."""
        lines = (line.partition(":") for line in self.run("pg_controldata", str(self.data)).splitlines())
        return {key.strip(): value.strip() for key, _colon, value in lines}

    def probe(self, limit: float) -> None:
        """A primary commits, without waiting for the standbys. A standby only answers. Raises Timeout or another Failure."""
        statement = "SELECT pg_logical_emit_message(true, 'holdfast', 'probe') WHERE NOT pg_is_in_recovery()"
        self.query("SET synchronous_commit = local", statement, limit=limit)

    # --- processes

    def _process_ids(self) -> list[int]:
        """All processes of the server. Their working directory is the data directory."""
        found = []
        for process in Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                if (process / "cwd").samefile(self.data) and (process / "comm").read_text() == "postgres\n":
                    found.append(int(process.name))
        return found

    def _pid_file(self) -> list[str]:
        """The lines of postmaster.pid, or none if the postmaster does not run."""
        with contextlib.suppress(OSError, IndexError):
            lines = (self.data / "postmaster.pid").read_text().splitlines()
            if Path("/proc", lines[0], "cwd").samefile(self.data):
                return lines
        return []

    def is_running(self) -> bool:
        return bool(self._pid_file())

    def is_starting(self) -> bool:
        """Whether it runs, but accepts no connections until it has replayed more WAL."""
        lines = self._pid_file()
        return bool(lines) and (len(lines) < 8 or lines[7].strip() == "starting")

    def is_standby(self) -> bool:
        return (self.data / "standby.signal").exists()

    def start_standby(self, patience: int) -> None:
        """Wait up to `patience` seconds until PostgreSQL accepts connections. A longer recovery goes on by itself."""
        self.kill()  # the children of a killed postmaster
        # PostgreSQL would take a zombie, or another process with the same number, for the owner of these locks.
        for lock in (self.data / "postmaster.pid", self.sockets / f".s.PGSQL.{self.port}.lock"):
            lock.unlink(missing_ok=True)
        write_durably(self.data / "standby.signal", "")
        try:
            run(str(self.binaries / "pg_ctl"), "start", f"--pgdata={self.configuration}", f"--timeout={patience}", limit=None, captures=False)
        except Failure:
            if not wait_until(self.is_running, SIGN_OF_LIFE_LIMIT):
                raise Failure("PostgreSQL does not start; its log says why") from None

    def promote(self, old_timeline: int, new_timeline: int) -> None:
        """End the recovery, and begin exactly the timeline with this number."""
        for skipped in range(old_timeline + 1, new_timeline):
            if not self._history_file(skipped).exists():
                write_durably(self._history_file(skipped), SKIPPED)
        self.run("pg_ctl", "promote", f"--pgdata={self.configuration}", limit=None)
        # A standby that is past the end of the old timeline can connect while it is in the same WAL file. It then reports its own position as
        # received, which would acknowledge our writes up to there. So write them to the next file.
        # Until a checkpoint, neither pg_rewind nor `read_copy` could tell how far the files of this copy have come.
        self.query("SELECT pg_switch_wal()", "CHECKPOINT", limit=None)
        if (begun := int(self.control()["Latest checkpoint's TimeLineID"])) != new_timeline:
            raise Failure(f"PostgreSQL has begun the timeline {begun}, and not the reserved {new_timeline}")

    def stop(self) -> None:
        """Shut down cleanly if PostgreSQL responds. Otherwise kill it, which loses no acknowledged write."""
        if (lines := self._pid_file()) and not self._hangs():
            with contextlib.suppress(ProcessLookupError):
                os.kill(int(lines[0]), signal.SIGINT)
            wait_until(lambda: not self._process_ids(), SHUTDOWN_LIMIT)
        self.kill()

    def _hangs(self) -> bool:
        try:
            self.probe(SIGN_OF_LIFE_LIMIT)
            if not self.is_standby():
                self.query("CHECKPOINT", limit=SHUTDOWN_LIMIT)  # while it still serves, so that the shutdown has little left to write
        except Failure as error:
            return isinstance(error, Timeout)
        return False

    def kill(self) -> None:
        def are_gone() -> bool:
            process_ids = self._process_ids()
            for process_id in process_ids:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(process_id, signal.SIGKILL)
            return not process_ids

        if not wait_until(are_gone, KILL_LIMIT):
            raise Timeout("PostgreSQL does not end although it was killed: its disk may hang")

    # --- files

    def is_disk_full(self) -> bool:
        """Whether PostgreSQL could not add a file, to its tables or to its WAL."""
        disks = [os.statvfs(path) for path in (self.data, self.data / "pg_wal") if path.exists()]
        # A file system that has no fixed number of inodes reports none.
        return any(disk.f_bavail * disk.f_frsize < MIN_FREE_BYTES or (disk.f_files and not disk.f_favail) for disk in disks)

    def _history_file(self, timeline: int) -> Path:
        return self.data / "pg_wal" / f"{timeline:08X}.history"

    def read_lineage(self, timeline: int) -> Lineage:
        file = self._history_file(timeline)
        return parse_history(timeline, file.read_text() if file.exists() else "")

    def read_copy(self) -> Copy:
        if self.broken_marker.exists() or not (self.data / "global/pg_control").exists():
            return Copy(mark="", lineage=Lineage(0), end=0, is_broken=True)
        control = self.control()
        state = control["Database cluster state"]
        is_backup = (self.data / "backup_label").exists()  # it has the state of the primary that it was made from
        objects = (path.name for pattern in ("base/*", "base/*/*", "pg_tblspc/*") for path in self.data.glob(pattern))
        return Copy(
            mark=(self.data / MARK).read_text().strip() if (self.data / MARK).exists() else "",
            lineage=self.read_lineage(max(int(control["Latest checkpoint's TimeLineID"]), int(control["Min recovery ending loc's timeline"]))),
            # The location of a checkpoint is where its record begins.
            end=max(parse_position(control["Latest checkpoint location"]) + 1, parse_position(control["Minimum recovery ending location"])),
            was_primary=state in ACTED_AS_PRIMARY and not is_backup,
            is_clean=state in ("shut down", "shut down in recovery"),
            is_consistent=not is_backup and control["Backup start location"] == "0/0",
            is_fresh=not any(name.isdigit() and int(name) >= FIRST_USER_OBJECT for name in objects),
        )

    def install_histories(self, lineage: Lineage, after: int) -> bool:
        """Make a copy on the timeline `after` follow `lineage`. Returns whether it had the history of another timeline."""
        was_misled = False
        for timeline, text in lineage.history_files(after).items():
            present = self.read_lineage(timeline)
            if not self._history_file(timeline).exists() or present != parse_history(timeline, text):
                write_durably(self._history_file(timeline), text)
                was_misled = was_misled or bool(present.forks)
        return was_misled

    def remove_unreachable_histories(self, copy: Copy) -> Lineage:
        """Returns what PostgreSQL will follow: the last history file before a gap in their numbers. It starts only if the copy is in that past."""
        last = copy.lineage.timeline
        while self._history_file(last + 1).exists():
            last += 1
        while last > copy.lineage.timeline and not self.read_lineage(last).contains(copy.lineage, copy.end):
            remove_durably(self._history_file(last))
            last -= 1
        return self.read_lineage(last)
