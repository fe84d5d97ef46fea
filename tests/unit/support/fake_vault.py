# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The vault passwords of a run, without the time that ansible-vault takes."""

from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import VaultPasswordError


class FakeVault:
    """Encrypts by reversing the content and adding the name of the password."""

    def __init__(self, *passwords: str) -> None:
        self.passwords = passwords

    @property
    def has_password(self) -> bool:
        return bool(self.passwords)

    def decrypt(self, content: bytes) -> bytes:
        _unused, password, reversed_content = content.split(b";", 2)
        if password.decode() not in self.passwords:
            raise VaultPasswordError("no vault password of this run opens it")
        return reversed_content[::-1]

    def encrypt(self, content: bytes, like: bytes | None) -> bytes:
        password = like.split(b";")[1] if like else self.passwords[0].encode()
        return b"$ANSIBLE_VAULT;" + password + b";" + content[::-1]
