"""The commands of `ssoctl snapshot` that work without a running ssod: find and fetch a snapshot, open it, and make the key file."""

import os
from collections.abc import Mapping
from pathlib import Path
from typing import Annotated, TypeVar

import msgspec
import typer

from ssod.cli.common.errors import UsageError
from ssod.cli.common.files import check_output_path, require_unused_path, write_private_file
from ssod.cli.common.options import AsJson, path_argument, path_option
from ssod.cli.common.output import echo, print_indented_json, print_table
from ssod.cli.common.tables import build_table
from ssod.cli.common.worker import require_database_packages, run_worker
from ssod.cli.secret.backup_keys import (
    IdentityFile,
    PassphraseFile,
    Recipients,
    ShareFiles,
    read_backup_keys,
    read_backup_protection,
    try_backup_keys,
)
from ssod.schemas.snapshots import FetchedSnapshot, FoundSnapshots, Manifest

T = TypeVar("T")
# Where the role server puts rclone's configuration.
SERVER_RCLONE_CONFIG = Path("/etc/ssod/rclone.conf")
RcloneConfig = Annotated[
    Path | None, path_option("--rclone-config", "The configuration of rclone. Default: that of ssod, or else your own.")
]


def find(
    *,
    sources: Annotated[list[str], typer.Argument(metavar="SOURCE", help="A directory, REMOTE:PATH, or one snapshot.")],
    rclone_config: RcloneConfig = None,
    environment_id: Annotated[
        str | None, typer.Option("--environment-id", metavar="ID", help="List only the snapshots of this environment.")
    ] = None,
    as_json: AsJson = False,
) -> None:
    """List the snapshots in these places, the newest last. Needs no ssod and no key."""
    job = {"sources": sources, "rclone_config": _rclone_config(rclone_config), "environment_id": environment_id}
    found = _run_job("Find", job, FoundSnapshots)
    if as_json:
        print_indented_json(msgspec.json.encode(found))
        return
    rows = [(each.source, each.loss.sentence if each.loss else "" if each.complete else "CUT OFF") for each in found.snapshots]
    print_table(
        build_table(["snapshot", "note"], [*((each.source, f"CANNOT BE READ: {each.error}") for each in found.errors), *rows])
    )


def fetch(
    *,
    source: Annotated[
        str, typer.Argument(metavar="SOURCE", help="A snapshot, or its place for the newest one: a directory, or REMOTE:PATH.")
    ],
    output: Annotated[Path, path_option("--output", "The directory for the file.")],
    rclone_config: RcloneConfig = None,
    environment_id: Annotated[
        str | None, typer.Option("--environment-id", metavar="ID", help="Refuse a snapshot of another environment.")
    ] = None,
    as_json: AsJson = False,
) -> None:
    """Copy a snapshot from its place, and check its length and checksum. Needs no ssod and no key."""
    job = {
        "source": source,
        "output": str(output),
        "rclone_config": _rclone_config(rclone_config),
        "environment_id": environment_id,
    }
    fetched = _run_job("Fetch", job, FetchedSnapshot)
    if as_json:
        print_indented_json(msgspec.json.encode(fetched))
    else:
        echo(f"{fetched.file} is undamaged: environment {fetched.environment} ({fetched.environment_id}) at {fetched.taken_at}")


def unpack(
    *,
    file: Annotated[Path, path_argument("The snapshot.", metavar="FILE")],
    output: Annotated[Path, path_option("--output", "A new directory for the dump and the backup.")],
    passphrase_file: PassphraseFile = None,
    identity_file: IdentityFile = None,
    share_files: ShareFiles = None,
    as_json: AsJson = False,
) -> None:
    """Open a snapshot, and write a dump of the SSO database and a backup of the master secret. Needs no ssod."""
    require_database_packages()
    if not file.is_file():
        raise UsageError(f"there is no file {file}", next_step="get one with `ssoctl snapshot fetch`")
    require_unused_path(output, "name a new directory")
    keys, job = read_backup_keys(passphrase_file, identity_file, share_files), {"file": str(file), "output": str(output)}
    manifest = try_backup_keys(keys, lambda key: _run_job("Unpack", {**job, "opener": key}, Manifest))
    if as_json:
        print_indented_json(msgspec.json.encode(manifest))
        return
    echo(f"environment {manifest.environment} at {manifest.made_at}:")
    echo(f"  the SSO database: {output / manifest.database.file}")
    echo(f"  the master secret, still encrypted: {output / manifest.secret.file}")


def create_key(
    *,
    output: Annotated[Path, path_option("--output", "The key file. ssod reads /etc/ssod/snapshot-key.json.")],
    passphrase_file: PassphraseFile = None,
    recipients: Recipients = None,
    backup: Annotated[
        str | None, typer.Option("--backup", metavar="SHA256", help="A label: the backup that the same key or passphrase opens.")
    ] = None,
    as_json: AsJson = False,
) -> None:
    """Write the file that says for whom snapshots are encrypted. It does not open them. The playbooks run this for you."""
    check_output_path(output)
    protection = read_backup_protection(passphrase_file, recipients or [], None, is_in_use=True)
    present_file = str(output.absolute()) if output.is_file() else None
    key = _run_job("CreateKey", {"backup": backup, "present_file": present_file, **protection.create_fields}, dict[str, object])
    write_private_file(output, msgspec.json.encode(key) + b"\n")
    if as_json:
        print_indented_json(msgspec.json.encode({"file": str(output), "backup": backup}))
    else:
        echo(f"wrote {output}; give it to the master and to all standbys, and let only root and ssod read it")


def _rclone_config(given: Path | None) -> str | None:
    config = given or (SERVER_RCLONE_CONFIG if os.access(SERVER_RCLONE_CONFIG, os.R_OK) else None)
    return None if config is None else str(config)


def _run_job(name: str, arguments: Mapping[str, object], result_type: type[T]) -> T:
    """snapshots/jobs.py defines the jobs."""
    return run_worker("ssod.snapshots.worker", {"type": name, **arguments}, result_type)
