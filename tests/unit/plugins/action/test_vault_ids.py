# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""In a run with several vault passwords, no action guesses which one protects a new secret file."""

from __future__ import annotations

import types
import typing as t

import pytest
from ansible import constants as C
from ansible.parsing.vault import VaultLib, VaultSecret
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.vault import AnsibleVault
from ansible_collections.holdfast.sso.tests.unit.support.admin_world import Failed, Laptop, World

pytestmark = pytest.mark.medium
SEVERAL = "cannot be encrypted with ansible-vault: this run has several vault passwords, with the ids dev, prod"


def vault_with(*names: str) -> t.Any:
    secrets = [(name, VaultSecret(f"password of {name}".encode())) for name in names]
    return AnsibleVault(t.cast("t.Any", types.SimpleNamespace(_vault=VaultLib(secrets))))


def assert_prod_opens_new_files(laptop: Laptop) -> None:
    laptop.change_passphrase()
    laptop.issue_certificate("billing")
    assert all(vault_with("prod").decrypt(laptop.read_folder()[name]) for name in ("admin.key", "programs/billing/client.key"))


@pytest.mark.parametrize("check", [False, True])
def test_several_passwords_are_refused(running: World, check: bool) -> None:
    running.bob.vault, before = vault_with("dev", "prod"), running.read_disks()
    with pytest.raises(Failed, match=SEVERAL):
        running.bob.change_passphrase(check=check)
    with pytest.raises(Failed, match=f"client.key {SEVERAL}"):
        running.bob.issue_certificate("billing", check=check)
    assert (running.read_disks(), list(running.bob.folder.rglob("*.key*"))) == (before, [running.bob.key_file])


@pytest.mark.parametrize("check", [False, True])
def test_several_passwords_are_refused_in_the_first_run(world: World, check: bool) -> None:
    world.alice.vault = vault_with("dev", "prod")
    with pytest.raises(Failed, match=SEVERAL):
        world.alice.site(check=check)
    assert not any(world.read_disks().values())


def test_chosen_password_is_used(running: World, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(C, "DEFAULT_VAULT_ENCRYPT_IDENTITY", "prod")
    running.bob.vault = vault_with("dev", "prod")
    assert_prod_opens_new_files(running.bob)


def test_password_of_the_admin_key_is_used(running: World) -> None:
    running.bob.write("admin.key", vault_with("prod").encrypt(running.bob.key_file.read_bytes(), None))
    running.bob.vault = vault_with("dev", "prod")
    assert_prod_opens_new_files(running.bob)


def test_one_password_that_is_given_twice_is_used(running: World) -> None:
    running.bob.vault = vault_with("prod", "prod")
    assert_prod_opens_new_files(running.bob)
