"""A backup is an ordinary age file."""

from __future__ import annotations

import json
import os
import pty
import subprocess

from support.admin_key import list_passphrases
from support.environment import Environment
from support.leaks import passphrase_backups


def test_debians_age_opens_the_backup_with_the_passphrase(env: Environment) -> None:
    """age reads a passphrase only from a terminal."""
    ours, theirs = pty.openpty()
    command = ["setsid", "--ctty", "age", "--decrypt", passphrase_backups(env)[0]]
    with subprocess.Popen(command, stdin=theirs, stdout=subprocess.PIPE) as age, open(ours, "r+b", buffering=0) as terminal:
        os.close(theirs)
        prompt = b""
        while b":" not in prompt:
            prompt += terminal.read(1024)
        terminal.write(list_passphrases(env)[0].encode() + b"\n")
        opened = age.communicate(timeout=120)[0]
    assert age.returncode == 0
    assert [key["id"] for key in json.loads(opened)["keys"]] == [env.server("m1")["key_id"]]
