"""Reads admin.key and the servers' state as docs/reference/formats.md describes them, without the collection's code."""

import base64
import json
import re
from pathlib import Path
from typing import Any

from cryptography.hazmat.primitives.ciphers.aead import AESGCM

from .environment import Environment

DIRECTORY = "/etc/ssod/admin"


def key_file(env: Environment) -> Path:
    return env.state / "control" / "admin.key"


def read_key(path: Path) -> bytes:
    return bytes.fromhex(re.findall(r"^key (\w+)$", path.read_text(encoding="utf-8"), re.MULTILINE)[0])


def read_passphrases(path: Path) -> list[str]:
    """The present passphrase if there is one, and then the earlier ones."""
    return [json.loads(each) for each in re.findall(r"^(?:passphrase|earlier) (.+)$", path.read_text(encoding="utf-8"), re.MULTILINE)]


def list_passphrases(env: Environment) -> list[str]:
    """Like `read_passphrases`. An environment of release 0.5.0 has them in files."""
    if key_file(env).exists():
        return read_passphrases(key_file(env))
    return [path.read_text(encoding="utf-8").strip() for path in sorted((env.state / "control" / "backup").glob("passphrase*"))]


def write_passphrase(env: Environment, path: Path) -> Path:
    """Put the present passphrase into a private file, as a person would for `ssoctl` or `age`."""
    path.touch(mode=0o600)
    path.write_text(f"{list_passphrases(env)[0]}\n", encoding="utf-8")
    return path


def open_state(sealed: bytes, path: Path) -> Any:
    header, body = sealed.splitlines()
    content = base64.b64decode(body)
    return json.loads(AESGCM(read_key(path)).decrypt(content[:12], content[12:], header))


def read_state(env: Environment, host: str | None = None) -> Any:
    """The decrypted state of a server, or else of the control node's copy."""
    if host:
        return open_state(env.ssh_bytes(host, f"cat {DIRECTORY}/state"), key_file(env))
    export = json.loads((env.state / "control" / "backup" / "admin.json").read_bytes())
    return open_state(export["files"]["state"].encode(), key_file(env))
