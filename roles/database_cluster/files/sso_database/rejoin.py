"""Repairs this member's copy of the database so that it can follow the primary. It never starts PostgreSQL."""

import contextlib
import fcntl
import shutil
from collections.abc import Iterable, Iterator
from dataclasses import replace
from pathlib import Path

from .copies import Copy, Primary, Repair, choose_repair, require_usable_alone
from .election import State
from .errors import Failure, NeedsNewCopy
from .members import Members
from .postgres import Postgres
from .system import remove_durably, run, write_durably
from .wal import prepare_wal


def rejoin(members: Members, online: Iterable[str], *, may_clone: bool) -> str:
    """Prepare the copy for a start, and say what was done. A new copy takes too long for Pacemaker, so the agent gets NeedsNewCopy."""
    postgres = members.postgres
    with _lock(postgres):
        if not postgres.data.exists() and postgres.beside_data(".old").exists():
            postgres.beside_data(".old").rename(postgres.data)  # `_put_in_place` was interrupted between its two renames
        if postgres.is_running():
            return "PostgreSQL runs here: nothing to do"
        for leftover in (".new", ".old"):  # of an interrupted copy
            shutil.rmtree(postgres.beside_data(leftover), ignore_errors=True)
        copy, primary = postgres.read_copy(), members.find_primary(online)
        if primary is None:
            require_usable_alone(copy)
            prepare_wal(postgres.data / "pg_wal", postgres.remove_unreachable_histories(copy), copy.lineage.timeline)
            return "primary: none; nothing"
        repair = choose_repair(copy, primary, shutil.disk_usage(postgres.data.parent).free)
        remove_durably(postgres.settings_file("alone"))  # another member is the primary, so a person has given up what only this one had
        if repair is Repair.REWIND:
            try:
                _rewind(members, primary)
            except Failure as error:
                if not may_clone:
                    raise NeedsNewCopy(str(error)) from None
                repair = Repair.CLONE
        if repair in (Repair.CLONE, Repair.SET_ASIDE):
            if not may_clone:
                raise NeedsNewCopy(f"this copy cannot follow the primary {primary.name}")
            _clone(members, primary, keeps_old=repair is Repair.SET_ASIDE)
        timeline = postgres.read_copy().lineage.timeline
        prepare_wal(postgres.data / "pg_wal", primary.lineage, timeline)
        postgres.install_histories(primary.lineage, timeline)
        return f"primary: {primary.name}; {repair.value}"


def read_running_copy(postgres: Postgres, state: State | None) -> Copy:
    """The copy as it would be after a shutdown. `state` is None while PostgreSQL accepts no connections."""
    copy = postgres.read_copy()
    if state is None:
        return copy
    return replace(copy, lineage=postgres.read_lineage(state.timeline), end=state.replayed, was_primary=False, is_clean=state.is_settled)


def require_can_follow(postgres: Postgres, copy: Copy, primary: Primary) -> None:
    """Raises Failure if the running standby must be stopped before it can follow the primary."""
    repair = choose_repair(copy, primary, shutil.disk_usage(postgres.data.parent).free)
    if repair is not Repair.NOTHING:
        raise Failure(f"cannot follow the primary {primary.name}: {repair.value}")
    if postgres.install_histories(primary.lineage, copy.lineage.timeline):
        # The next monitor would find the right files, and Pacemaker restarts nothing that has recovered before it got to it.
        postgres.stop()
        raise Failure(f"cannot follow the primary {primary.name} before a restart: it waits for an abandoned timeline")


@contextlib.contextmanager
def _lock(postgres: Postgres) -> Iterator[None]:
    with (postgres.sockets / "sso-database-rejoin.lock").open("w") as file:
        try:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise Failure("a new copy is being made; see `systemctl status sso-database-clone`") from None
        yield


def _sync(data: Path) -> None:
    """PostgreSQL's programs would sync each file on its own, which takes many seconds on a busy disk."""
    run("sync", "--file-system", *map(str, [data, data / "pg_wal", *data.glob("pg_tblspc/*")]), limit=None)


def _rewind(members: Members, primary: Primary) -> None:
    """Remove what the primary never had. If this is interrupted, only a new copy helps."""
    postgres = members.postgres
    (postgres.data / "standby.signal").unlink(missing_ok=True)  # pg_rewind first recovers a crashed copy, which fails with this file
    write_durably(postgres.broken_marker, "")
    arguments = [f"--target-pgdata={postgres.data}", f"--config-file={postgres.configuration}/postgresql.conf", "--no-sync"]
    try:
        postgres.run("pg_rewind", *arguments, f"--source-server={members.conninfo(primary.name)}", limit=None)
    except Failure as error:
        if str(error).startswith("pg_rewind:") and "rewinding from last common checkpoint" not in str(error):
            remove_durably(postgres.broken_marker)  # pg_rewind has ended by itself, and had not changed anything yet
        raise
    _sync(postgres.data)
    remove_durably(postgres.broken_marker)


def _clone(members: Members, primary: Primary, *, keeps_old: bool) -> None:
    """Make a new copy beside the old one, which stays usable until the new one is complete."""
    postgres = members.postgres
    new, old, abandoned = (postgres.beside_data(suffix) for suffix in (".new", ".old", ".abandoned"))
    try:
        arguments = [f"--pgdata={new}", "--wal-method=stream", "--checkpoint=fast", "--no-password", "--no-sync"]
        postgres.run("pg_basebackup", *arguments, f"--dbname={members.conninfo(primary.name)}", limit=None)
        (new / "standby.signal").touch()
        _sync(new)
        _put_in_place(postgres, new, old, keeps_old=keeps_old)
    finally:
        shutil.rmtree(new, ignore_errors=True)
    if keeps_old and old.exists():
        shutil.rmtree(abandoned, ignore_errors=True)
        old.rename(abandoned)
    shutil.rmtree(old, ignore_errors=True)


def _put_in_place(postgres: Postgres, new: Path, old: Path, *, keeps_old: bool) -> None:
    try:
        with contextlib.suppress(FileNotFoundError):
            postgres.data.rename(old)
        new.rename(postgres.data)
    except OSError:  # a mount point cannot be renamed, so replace its content
        write_durably(postgres.broken_marker, "")
        if keeps_old:
            shutil.copytree(postgres.data, old, symlinks=True)
        for child in postgres.data.iterdir():
            shutil.rmtree(child) if child.is_dir() and not child.is_symlink() else child.unlink()
        for child in new.iterdir():
            shutil.move(child, postgres.data / child.name)
        _sync(postgres.data)
    remove_durably(postgres.broken_marker)  # this syncs the renames too
