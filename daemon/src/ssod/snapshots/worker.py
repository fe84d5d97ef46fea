"""Does one job of jobs.py in a worker process with low priority, so that requests to `ssod` need not wait."""

import os
from pathlib import Path

from ssod.core.snapshots import parse_snapshot_name
from ssod.errors import SnapshotFailed
from ssod.snapshots import jobs
from ssod.snapshots.directory import Directory, OwnDirectory, require_mounted
from ssod.snapshots.fetch import fetch_snapshot
from ssod.snapshots.find import find_in_sources
from ssod.snapshots.key import create_key
from ssod.snapshots.places import Place, SavedCopy, check_copy, describe_error, save_copy
from ssod.snapshots.rclone import RclonePlace
from ssod.snapshots.standby import StandbyClient
from ssod.system.worker_process import lower_priority, serve_requests

# With the lowest priority, a snapshot would never end on a busy host.
NICENESS = 10


def _open_place(storage: jobs.Storage) -> Place:
    if storage.kind == "rclone":
        return RclonePlace(storage.path, storage.rclone_config)
    if storage.kind == "server":
        return OwnDirectory(Path(storage.path))
    require_mounted(Path(storage.path))
    return Directory(Path(storage.path))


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
    return jobs.Copied(
        sum(os.times()[:4]), saved.retention_problem, highest_counter=saved.highest_counter, of_other_master=saved.of_other_master
    )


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
            return create_key(job.passphrase, job.recipients, job.backup, job.present_file)
        case jobs.Fetch():
            return fetch_snapshot(job)
        case jobs.Find():
            return find_in_sources(job)
        case jobs.Unpack():
            from ssod.snapshots.unpack import unpack_snapshot

            return unpack_snapshot(job)


def _handle_job(job: jobs.Job) -> object:
    if isinstance(job, jobs.Make | jobs.Copy | jobs.Check):
        lower_priority(NICENESS)
    try:
        return run_job(job)
    except OSError as error:
        raise SnapshotFailed(describe_error(error) + (f": {error.filename}" if error.filename else "")) from None


def main() -> None:
    os.umask(0o077)
    serve_requests(jobs.Job, _handle_job)


if __name__ == "__main__":
    main()
