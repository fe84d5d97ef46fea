"""Does one job of jobs.py in a separate process with low priority, so that requests to `ssod` need not wait.

The process reads the job as JSON from standard input, and writes the result to standard output. So key bytes and passphrases go
through a pipe, never through argv or the environment.
"""

import os
import sys
from contextlib import suppress
from pathlib import Path

import msgspec

from ssod.core.snapshots import parse_snapshot_name
from ssod.errors import SnapshotFailed, SsodError
from ssod.schemas.recovery import RecoveryErrorDetails
from ssod.schemas.snapshots import JobAnswer
from ssod.snapshots import jobs
from ssod.snapshots.directory import Directory, OwnDirectory
from ssod.snapshots.fetch import fetch_snapshot
from ssod.snapshots.find import find_in_sources
from ssod.snapshots.key import create_key
from ssod.snapshots.places import Place, SavedCopy, check_copy, describe_error, save_copy
from ssod.snapshots.rclone import RclonePlace
from ssod.snapshots.standby import StandbyClient
from ssod.system.memory import protect_memory

# With the lowest priority, a snapshot would never end on a busy host.
NICENESS = 10


def _open_place(storage: jobs.Storage) -> Place:
    if storage.kind == "rclone":
        return RclonePlace(storage.path, storage.rclone_config)
    return (OwnDirectory if storage.kind == "server" else Directory)(Path(storage.path))


def _copy(snapshot: jobs.Made, target: jobs.Storage | jobs.Standby) -> jobs.Copied:
    name, path = parse_snapshot_name(snapshot.name), Path(snapshot.directory, snapshot.name)
    if name is None or not path.exists() or path.stat().st_size != name.size:
        return jobs.Copied(is_gone=True)
    with path.open("rb") as source:
        if isinstance(target, jobs.Standby):
            standby = StandbyClient(target)
            standby.send_snapshot(source, name, snapshot.sha256)
            saved = SavedCopy(0, standby.read_removal_error())
        else:
            saved = save_copy(_open_place(target), source, name, snapshot.sha256, target.retention)
    return jobs.Copied(sum(os.times()[:4]), saved.retention_problem, highest_counter=saved.highest_counter)


def _check(job: jobs.Check) -> jobs.CopyState:
    name, target = parse_snapshot_name(job.name), job.target
    if name is None:
        return "missing"
    if isinstance(target, jobs.Standby):
        return "saved" if (job.name, name.size) in StandbyClient(target).list_files() else "missing"
    return check_copy(_open_place(target), name, reads=job.reads, deletes=target.retention is not None)


def run_job(job: jobs.Job) -> object:  # noqa: PLR0911  one for each job
    # Import SQLAlchemy only for the jobs that need it. It takes longer to load than most copies take.
    match job:
        case jobs.Make():
            from ssod.snapshots.writer import make_snapshot

            return make_snapshot(job)
        case jobs.Copy():
            return _copy(job.snapshot, job.target)
        case jobs.Check():
            return _check(job)
        case jobs.ListFiles(target):
            return (StandbyClient(target) if isinstance(target, jobs.Standby) else _open_place(target)).list_files()
        case jobs.CreateKey():
            return create_key(job.passphrase, job.recipients, job.backup)
        case jobs.Fetch():
            return fetch_snapshot(job)
        case jobs.Find():
            return find_in_sources(job)
        case jobs.Unpack():
            from ssod.snapshots.unpack import unpack_snapshot

            return unpack_snapshot(job)


def _refusal(error: SsodError) -> JobAnswer:
    return JobAnswer(refusal=RecoveryErrorDetails(error.problem, error.detail, error.next_step, error.conditions))


def main() -> None:
    protect_memory()
    os.umask(0o077)
    job = msgspec.json.decode(sys.stdin.buffer.read(), type=jobs.Job)
    if isinstance(job, jobs.Make | jobs.Copy | jobs.Check):
        with suppress(OSError):  # if the priority cannot be changed, continue with the present one
            os.nice(NICENESS)
    try:
        answer = JobAnswer(msgspec.Raw(msgspec.json.encode(run_job(job))))
    except SsodError as error:
        answer = _refusal(error)
    except OSError as error:
        answer = _refusal(SnapshotFailed(describe_error(error) + (f": {error.filename}" if error.filename else "")))
    except KeyboardInterrupt:  # ssoctl reports it
        sys.exit(130)
    with suppress(BrokenPipeError):  # ssod has ended in the meantime
        sys.stdout.buffer.write(msgspec.json.encode(answer))
        sys.stdout.buffer.flush()
    # Exit at once. A normal exit would first delete all Python modules.
    os._exit(0)


if __name__ == "__main__":
    main()
