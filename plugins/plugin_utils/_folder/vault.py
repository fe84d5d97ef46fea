# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Encrypts and decrypts with the vault passwords of this run of Ansible."""

from __future__ import annotations

import typing as t

from ansible import constants as C
from ansible.errors import AnsibleError
from ansible.parsing.vault import VaultLib, match_encrypt_secret
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import VaultPasswordError

if t.TYPE_CHECKING:
    from ansible.parsing.dataloader import DataLoader


class AnsibleVault:
    """Implements Vault of plugin_utils/_folder/files.py with Ansible's own code."""

    def __init__(self, loader: DataLoader) -> None:
        self._vault: VaultLib = loader._vault  # it has this run's vault passwords

    @property
    def has_password(self) -> bool:
        return bool(self._vault.secrets)

    def decrypt(self, content: bytes) -> bytes:
        return self._decrypt_with_id(content)[0]

    def encrypt(self, content: bytes, like: bytes | None) -> bytes:
        if like is not None:
            _unused, vault_id, secret = self._decrypt_with_id(like)
        else:
            vault_id, secret = self._choose_password()
        return self._vault.encrypt(content, secret, vault_id=None if vault_id == C.DEFAULT_VAULT_IDENTITY else vault_id)

    def _choose_password(self) -> tuple[str, t.Any]:
        """The only password, or the one that the user has chosen. Never guess, because people who know one may not know the other."""
        available = {(vault_id, secret.bytes) for vault_id, secret in self._vault.secrets}
        if len(available) > 1 and not C.DEFAULT_VAULT_ENCRYPT_IDENTITY:
            names = ", ".join(sorted(vault_id for vault_id, _unused in available))
            raise VaultPasswordError(
                f"this run has several vault passwords, with the ids {names}. Choose one with ANSIBLE_VAULT_ENCRYPT_IDENTITY=ID or with"
                " vault_encrypt_identity in ansible.cfg, or run this with only one password"
            )
        try:
            vault_id, secret = match_encrypt_secret(self._vault.secrets, encrypt_vault_id=C.DEFAULT_VAULT_ENCRYPT_IDENTITY)
        except AnsibleError as error:
            raise VaultPasswordError(str(error)) from None
        return vault_id, secret

    def _decrypt_with_id(self, content: bytes) -> tuple[bytes, str, t.Any]:
        try:
            plain, vault_id, secret = self._vault.decrypt_and_get_vault_id(content)
        except AnsibleError:
            raise VaultPasswordError("no vault password of this run opens it: name the one that it was encrypted with") from None
        return bytes(plain), vault_id, secret
