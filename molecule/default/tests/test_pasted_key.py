"""An administrator pastes the admin key from a password manager. No mistake gives the backups another passphrase."""

from __future__ import annotations

from pathlib import Path

from support.admin_key import key_file, list_passphrases
from support.environment import Environment


def paste(path: Path, text: str) -> list[str]:
    """Returns the options with which a playbook uses this copy."""
    path.touch(mode=0o600)
    path.write_bytes(text.encode())
    return ["-e", f"sso_admin_key_file={path}"]


def test_blanks_and_other_line_ends_change_nothing(env: Environment, tmp_path: Path) -> None:
    text = key_file(env).read_text(encoding="utf-8").replace("\n", " \r\n")
    assert env.run_playbook("backup_secret", *paste(tmp_path / "admin.key", text)).changes == []


def test_blank_inside_the_passphrase_is_called_damage(env: Environment, tmp_path: Path) -> None:
    passphrase = list_passphrases(env)[0]
    text = key_file(env).read_text(encoding="utf-8").replace(passphrase, f"{passphrase} ")
    refusal = env.run_failing_playbook("backup_secret", *paste(tmp_path / "admin.key", text))
    assert (f"{tmp_path}/admin.key is damaged" in refusal.text, refusal.changes) == (True, [])
