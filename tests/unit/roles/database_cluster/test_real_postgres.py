"""What the agent assumes about PostgreSQL, shown with three real servers. A link to a socket's folder stands for the floating address."""

from __future__ import annotations

import contextlib
import os
import pwd
import shutil
import signal
import tempfile
from collections.abc import Iterator
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from postgres import binaries
from sso_database.errors import Failure, NeedsNewCopy, Timeout
from sso_database.members import Members
from sso_database.postgres import MARK, Postgres
from sso_database.promotion import Candidate
from sso_database.rejoin import read_running_copy, rejoin, require_can_follow
from sso_database.system import wait_until

pytestmark = [pytest.mark.medium, pytest.mark.needs("postgres")]
NAMES, LIMIT = "abc", 60
SETTINGS = """
data_directory = '{folder}/data'
hba_file = '{folder}/data/pg_hba.conf'
unix_socket_directories = '{folder}'
listen_addresses = ''
primary_conninfo = 'host={folder}/floating application_name={name}'
synchronous_standby_names = 'ANY 1 (a, b, c)'
wal_retrieve_retry_interval = 50ms
wal_log_hints = on
wal_keep_size = 128MB
shared_buffers = 16MB
restart_after_crash = off
fsync = off
include_dir = 'conf.d'
"""


class LocalMembers(Members):
    def conninfo(self, name: str) -> str:
        return f"host={self.postgres.sockets.with_name(name)} port=5432 dbname=postgres"


class Servers:
    """At first, `a` is the primary, and the others follow it."""

    def __init__(self, root: Path) -> None:
        self.root = root
        self.postgres = {name: Postgres(binaries(), root / name, root / name / "data", 5432, root / name) for name in NAMES}
        self.members = {name: LocalMembers(name, dict.fromkeys(NAMES, ""), 3, "", self.postgres[name]) for name in NAMES}

    def form(self) -> None:
        for name in NAMES:
            (self.root / name / "conf.d").mkdir(parents=True)
            (self.root / name / "postgresql.conf").write_text(SETTINGS.format(folder=self.root / name, name=name))
        first = self.postgres["a"]
        first.run("initdb", "--no-sync", "--wal-segsize=1", "--auth=trust", str(first.data), limit=LIMIT)
        (first.data / MARK).write_text("the cluster")
        first.run("pg_ctl", "start", f"--pgdata={first.configuration}", f"--log={self.root}/log", limit=LIMIT)
        for name in "bc":
            self.connect(name, "a")
            self.start(name)
        self.write("a", "CREATE TABLE rows (text text)")
        assert wait_until(lambda: all(self.postgres[name].query("SELECT to_regclass('rows')") for name in "bc"), LIMIT)

    def start(self, name: str, *, may_clone: bool = True) -> str:
        repair = rejoin(self.members[name], NAMES, may_clone=may_clone)
        self.postgres[name].start_standby(LIMIT)
        return repair

    def connect(self, name: str, primary: str) -> None:
        (self.root / name / "floating").unlink(missing_ok=True)
        (self.root / name / "floating").symlink_to(self.root / primary)

    def disconnect(self, name: str, primary: str) -> None:
        (self.root / name / "floating").unlink()
        self.postgres[primary].query(f"SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_replication WHERE application_name = '{name}'", limit=LIMIT)

    def write(self, primary: str, statement: str) -> None:
        self.postgres[primary].query(statement, limit=LIMIT)

    def write_unacknowledged(self, primary: str) -> None:
        self.postgres[primary].query("SET synchronous_commit = local", "INSERT INTO rows SELECT 'unacknowledged' FROM generate_series(1, 500)")

    def promote(self, name: str, voters: str) -> None:
        pacemaker: Any = SimpleNamespace(online=lambda: list(voters))
        candidate = Candidate(self.members[name], pacemaker, None)
        candidate.promote(candidate.plan(patience=LIMIT))

    def rows(self, name: str) -> set[str]:
        return set(self.postgres[name].query("SELECT DISTINCT text FROM rows").split())


@contextlib.contextmanager
def running_servers() -> Iterator[Servers]:
    """PostgreSQL does not run as root. So the test changes its effective user, as the agent does."""
    user, group = os.geteuid(), os.getegid()
    with contextlib.chdir("/"):
        if user == 0:
            os.setegid(pwd.getpwnam("nobody").pw_gid)
            os.seteuid(pwd.getpwnam("nobody").pw_uid)
        servers = Servers(Path(tempfile.mkdtemp(prefix="hf-cluster-", dir="/dev/shm")))
        try:
            servers.form()
            yield servers
        finally:
            for postgres in servers.postgres.values():
                postgres.kill()
            shutil.rmtree(servers.root)
            os.seteuid(user)
            os.setegid(group)


def test_timeline_that_nobody_has_followed_is_skipped_and_set_aside() -> None:
    with running_servers() as servers:
        for name in "bc":
            servers.disconnect(name, "a")
        servers.postgres["a"].kill()
        servers.promote("b", "bc")
        servers.postgres["b"].kill()
        servers.start("a")
        servers.promote("c", "ac")
        servers.connect("a", "c")
        servers.write("c", "INSERT INTO rows VALUES ('acknowledged')")
        assert servers.members["c"].read_state("c").timeline == 3

        with pytest.raises(NeedsNewCopy):
            servers.start("b", may_clone=False)
        leftover = servers.postgres["b"].beside_data(".new")
        leftover.mkdir()
        with pytest.raises(NeedsNewCopy):
            servers.start("b", may_clone=False)
        assert not leftover.exists(), "an interrupted copy takes the room for the next one"
        assert servers.start("b") == "primary: c; set aside, and clone"
        assert (servers.rows("b"), servers.postgres["b"].beside_data(".abandoned").exists()) == ({"acknowledged"}, True)


def test_standby_that_waits_for_an_abandoned_timeline_stays_failed_until_its_restart() -> None:
    """Pacemaker may run the monitor again before it acts on a failure. A success would make it forget the restart."""
    with running_servers() as servers:
        for name in "bc":
            servers.disconnect(name, "a")
        servers.postgres["a"].kill()
        servers.promote("b", "bc")
        servers.postgres["b"].kill()
        standby, members = servers.postgres["c"], servers.members["c"]
        shutil.copy(servers.postgres["b"].data / "pg_wal/00000002.history", standby.data / "pg_wal")  # all that it has got from b
        servers.start("a")
        servers.promote("a", "ac")
        primary = members.find_primary(NAMES)
        assert primary is not None
        with pytest.raises(Failure, match="waits for an abandoned timeline"):
            require_can_follow(standby, read_running_copy(standby, members.read_state("c")), primary)
        assert not standby.is_running()

        servers.connect("c", "a")
        servers.start("c")
        servers.write("a", "INSERT INTO rows VALUES ('acknowledged')")


def test_old_primary_that_has_missed_the_election_acknowledges_nothing() -> None:
    """When a standby connects, it reports its own position as received, even if that is on a timeline that the primary has left."""
    with running_servers() as servers:
        for name in "bc":
            servers.disconnect(name, "a")
        servers.write_unacknowledged("a")
        servers.postgres["a"].kill()
        servers.start("a")
        servers.promote("b", "bc")
        servers.connect("a", "b")
        assert wait_until((servers.postgres["a"].data / "pg_wal/00000002.history").exists, LIMIT)
        with pytest.raises(Timeout):
            servers.postgres["b"].query("INSERT INTO rows VALUES ('only here')", limit=3)


def test_standby_does_not_replay_its_own_wal_past_the_end_of_its_timeline() -> None:
    with running_servers() as servers:
        servers.disconnect("b", "a")
        servers.write_unacknowledged("a")
        assert wait_until(lambda: servers.rows("c"), LIMIT)
        for name in "ac":
            servers.postgres[name].kill()
        servers.postgres["b"].promote(1, 2)  # as the other three of five members could
        servers.connect("c", "b")
        assert servers.start("c") == "primary: b; nothing"
        assert servers.rows("c") == set()
        servers.write("b", "INSERT INTO rows VALUES ('acknowledged')")
        assert wait_until(lambda: servers.rows("c") == {"acknowledged"}, LIMIT)


def test_standby_that_was_cut_off_while_it_changed_its_timeline_starts_with_all_writes() -> None:
    """On a new timeline, a standby receives the present segment again from its beginning. PostgreSQL prefers that file, however short it is."""
    with running_servers() as servers:
        servers.disconnect("b", "a")
        servers.write("a", "SELECT pg_switch_wal()")
        servers.write("a", "INSERT INTO rows SELECT 'acknowledged' FROM generate_series(1, 2000)")
        servers.disconnect("c", "a")
        servers.postgres["a"].kill()
        servers.promote("b", "bc")
        for name in "bc":
            servers.postgres[name].kill()
        source, target = (servers.postgres[name].data / "pg_wal" for name in "bc")
        segment = min(source.glob("00000002" + "?" * 16))
        shutil.copy(source / "00000002.history", target)
        (target / segment.name).write_bytes(segment.read_bytes()[: 4 * 8192].ljust(segment.stat().st_size, b"\0"))
        servers.start("c")
        assert wait_until(lambda: servers.members["c"].read_state("c").is_settled, LIMIT)
        assert servers.rows("c") == {"acknowledged"}


def test_frozen_primary_is_stopped() -> None:
    with running_servers() as servers:
        primary = servers.postgres["a"]
        os.kill(int((primary.data / "postmaster.pid").read_text().split()[0]), signal.SIGSTOP)
        primary.stop()
        assert not primary.is_running()
