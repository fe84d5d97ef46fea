"""The snapshots that site.yml has turned on."""

from __future__ import annotations

import secrets
import shlex

from support.environment import Environment
from support.waiting import wait_for

DIRECTORY = "/srv/snapshots %h"


def saved_snapshot(env: Environment) -> str | None:
    """The newest snapshot in the directory, if it has every change."""
    (place,) = [place for place in env.status("sso1")["snapshots"]["places"] if place["name"] == DIRECTORY]
    return place["snapshot"] if place["unsaved_seconds"] is None else None


def test_a_change_is_saved_in_a_snapshot_that_the_backups_passphrase_opens(env: Environment) -> None:
    before, name = wait_for(lambda: saved_snapshot(env), "everything is saved"), f"saved-{secrets.token_hex(4)}"
    env.api("sso1", "PUT", f"/v1/applications/{name}", {"enabled": True, "users": ["user:root"], "fields": []})
    snapshot = wait_for(lambda: (found := saved_snapshot(env)) != before and found, "the change is saved")
    unpack = f"""set -e; cd "$(mktemp -d -p /run)"; trap 'rm -r "$PWD"' EXIT; umask 077; cat >passphrase
        ssoctl snapshot unpack {shlex.quote(f"{DIRECTORY}/{snapshot}")} --output unpacked --passphrase-file passphrase >&2
        grep -c {name} unpacked/database.sqlite"""
    assert int(env.ssh("sso1", unpack, stdin=(env.state / "control/backup/passphrase").read_bytes())) > 0
    env.api("sso1", "DELETE", f"/v1/applications/{name}")


def test_ssod_starts_without_the_directory(env: Environment) -> None:
    directory = shlex.quote(DIRECTORY)
    env.ssh("sso1", f"mv {directory} /srv/away")
    try:
        env.ssh("sso1", "systemctl restart ssod")
        env.wait_until_healthy()
    finally:
        env.ssh("sso1", f"mv -T /srv/away {directory} && systemctl restart ssod")
    env.wait_until_healthy()
