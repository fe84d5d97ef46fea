"""The snapshots that site.yml has turned on."""

from __future__ import annotations

import json
import secrets
import shlex

import pytest
from support.admin_key import list_passphrases
from support.environment import Environment
from support.waiting import wait_for

DIRECTORY = "/srv/snapshots %h"


def newest_snapshot(env: Environment) -> str | None:
    (place,) = [place for place in env.status("sso1")["snapshots"]["places"] if place["name"] == DIRECTORY]
    return place["snapshot"]


def test_a_change_is_saved_in_a_snapshot_that_the_backups_passphrase_opens(env: Environment) -> None:
    seen, name = {newest_snapshot(env)}, f"saved-{secrets.token_hex(4)}"

    def is_saved() -> bool:
        if (snapshot := newest_snapshot(env)) in seen:
            return False
        seen.add(snapshot)
        unpack = f"""set -e; cd "$(mktemp -d -p /run)"; trap 'rm -r "$PWD"' EXIT; umask 077; cat >passphrase
            ssoctl snapshot unpack {shlex.quote(f"{DIRECTORY}/{snapshot}")} --output unpacked --passphrase-file passphrase >&2
            cat unpacked/database.sqlite"""
        return name.encode() in env.ssh_bytes("sso1", unpack, stdin=list_passphrases(env)[0].encode())

    env.api("sso1", "PUT", f"/v1/applications/{name}", {"enabled": True, "users": ["user:root"], "fields": []})
    wait_for(is_saved, "a new snapshot has the change")
    env.api("sso1", "DELETE", f"/v1/applications/{name}")


@pytest.mark.parametrize("damage", ["true", "ln --symbolic /etc/passwd/below"], ids=["missing", "cannot be opened"])
def test_ssod_starts_without_the_directory_and_uses_it_when_it_is_back(env: Environment, damage: str) -> None:
    directory = shlex.quote(DIRECTORY)
    env.ssh("sso1", f"mv {directory} /srv/away && {damage} {directory}")
    try:
        env.ssh("sso1", "systemctl restart ssod")
        env.wait_until_healthy()
    finally:
        env.ssh("sso1", f"rm -f {directory} && mv -T /srv/away {directory}")
    snapshot = json.loads(env.ssh("sso1", "ssoctl snapshot create --json"))["snapshot"]
    assert env.host("sso1").file(f"{DIRECTORY}/{snapshot}").exists
