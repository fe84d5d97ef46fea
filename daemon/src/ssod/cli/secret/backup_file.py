"""Makes a verified backup file. An older backup stays in place until the new one was read back and opened. If it may
have a secret that the new one lacks, it is renamed.
"""

import base64
import hashlib
import os
from pathlib import Path

import msgspec

from ssod.cli.common.client import Response, SsodClient, api_path
from ssod.cli.common.errors import CliError, CommandRefused, UsageError
from ssod.cli.common.files import read_back_from_disk, staged_private_file
from ssod.cli.common.output import warn
from ssod.cli.common.session import CliSession
from ssod.cli.common.steps import ChangeStep
from ssod.cli.secret.backup_keys import BackupProtection
from ssod.core.backups import kept_backup_name, may_overwrite_backup
from ssod.core.text import decode_file
from ssod.schemas.decoding import decode_answer_with_defaults
from ssod.schemas.master import Master
from ssod.schemas.secret import About, Backup, BackupVerified, Secret
from ssod.system.disk import move_into_place

SHOW_KEYRING_COMMAND = "ssoctl secret show"


def create_backup(session: CliSession, output: Path, protection: BackupProtection) -> Response[BackupVerified]:
    """Write `output` and `output`.about.json (both 0600), verify the backup, and record it.

    ssod decrypts the new file while the file still has a temporary name. If this fails, an older file `output` is unchanged.
    The new backup is recorded only when it has its final name, so the record never names a missing file.
    """
    client = session.client
    place = f"{_require_active_master(client)}:{output}"
    response = client.post_read_only(api_path("secret", "backup"), protection.create_fields, Backup)
    # Store `about` exactly as ssod sent it, because a newer ssod may have added members.
    about = msgspec.json.format(bytes(msgspec.json.decode(response.raw, type=dict[str, msgspec.Raw])["about"]), indent=2) + b"\n"
    about_file = _about_file(output)
    with staged_private_file(output, response.document.backup) as new, staged_private_file(about_file, about) as new_about:
        _verify_backup(client, read_back_from_disk(new), protection, place, record=None)
        _rename_if_needed(client, output, response.document.about)
        publish_step = ChangeStep(f"{output} was replaced by the new backup, which ssod had opened", SHOW_KEYRING_COMMAND)
        with session.steps.track(publish_step):
            move_into_place(new, output)
            move_into_place(new_about, about_file)
    record_step = ChangeStep(f"{place} was recorded as the verified backup", SHOW_KEYRING_COMMAND)
    try:
        return _verify_backup(client, _read_back_backup(output), protection, place, record=record_step)
    except CliError as error:
        error.message = f"{output} is the new backup, which ssod could open; recording it failed: {error.message}"
        error.next_step = error.next_step or "run this again"
        raise


def _about_file(backup: Path) -> Path:
    return backup.with_name(backup.name + ".about.json")


def _rename_if_needed(client: SsodClient, file: Path, new: About) -> None:
    """Move an older backup out of the way, unless the new one has all its secrets that were not pruned. Raises OSError."""
    if not file.is_file() or not (content := file.read_bytes()):
        return
    sha256, about_file = hashlib.sha256(content).hexdigest(), _about_file(file)
    description = about_file.read_bytes() if about_file.is_file() else b""
    if may_overwrite_backup(sha256, description, new.environment_id, new.key_ids):
        return
    pruned = client.get(api_path("secret"), Secret).document.pruned_key_ids or []
    if may_overwrite_backup(sha256, description, new.environment_id, [*new.key_ids, *pruned]):
        return
    kept = file.with_name(kept_backup_name(file.name, sha256))
    # The description is first: after an interruption, the next run moves the backup beside it.
    if description and not os.path.lexists(_about_file(kept)):
        move_into_place(about_file, _about_file(kept))
    move_into_place(file, kept)
    warn(f"{file} may have a secret that the new backup lacks, so it is kept as {kept}")


def _require_active_master(client: SsodClient) -> str:
    """The name of this server. Raises Refused if it is not the active master, because only the active master records backups."""
    master = client.get(api_path("master"), Master).document
    if master.mastership != "active":
        raise CommandRefused(
            f"{master.this_server} is not the active master, so no backup made here can be recorded; nothing was done",
            conditions=[master.sentence],
            next_step=f"run this on {master.master}" if master.master else "activate a master first",
        )
    return master.this_server


def describe_backup(file: Path) -> list[str]:
    """The content of FILE.about.json, as a help to find the right passphrase. It is not needed to open the backup."""
    try:
        # People edit the reminder in this file, so accept every encoding that their editors write.
        text = decode_file(_about_file(file).read_bytes())
        about = decode_answer_with_defaults(text, About, format="", key_ids=[], made_by="", protection="", reminder=None, sha256="")
    except (OSError, ValueError):
        return []
    lines = [
        f"backup of environment {about.environment_id}, key id {about.current_key_id}",
        f"  made {about.made_at} by {about.made_by or 'somebody'}, protected by {about.protection or 'something'}",
    ]
    return [*lines, f"  reminder: {about.reminder}"] if about.reminder else lines


def _verify_backup(
    client: SsodClient, data: bytes, protection: BackupProtection, place: str, *, record: ChangeStep | None
) -> Response[BackupVerified]:
    body: dict[str, object] = {
        "backup": base64.b64encode(data).decode(),
        "place": place,
        "record": record is not None,
        **protection.verify_fields,
    }
    path = api_path("secret", "backup", "verify")
    if record is None:
        return client.post_read_only(path, body, BackupVerified)
    return client.send_change("POST", path, body, BackupVerified, record)


def _read_back_backup(output: Path) -> bytes:
    try:
        return read_back_from_disk(output)
    except OSError as error:
        raise UsageError(f"cannot read {output} back: {error.strerror}", next_step="check the disk") from None
