# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Where the control node has the files of an environment."""

import dataclasses
import pathlib

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.places import read_places


def test_each_default_follows_the_folder_of_the_environment() -> None:
    variables = {"sso_environment": "prod"}
    folder = f"{pathlib.Path.home()}/.config/holdfast/prod"
    paths = [f"{folder}/{name}" for name in ("admin.key", "pki", "programs", "backup", "backup/passphrase")]
    assert dataclasses.astuple(read_places(variables.get, variables, variables)) == ("prod", folder, *paths, False)


def test_relative_path_begins_where_the_playbook_was_started(tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    places = read_places({"sso_admin_key_file": "keys/prod", "sso_backup_passphrase_file": "words"}.get, {}, {})
    assert (places.key_file, places.passphrase_file) == (f"{tmp_path}/keys/prod", f"{tmp_path}/words")
    assert places.names_key_file and places.names_passphrase_file


@pytest.mark.parametrize(
    ("own", "expected"),
    [
        (("/app/.holdfast", ""), ("/env/.holdfast/admin.key", "/env/.holdfast/pki")),
        (("/app/.holdfast", "/app/.holdfast/pki"), ("/env/.holdfast/admin.key", "/env/.holdfast/pki")),
        (("/of/play", ""), ("/of/play/admin.key", "/of/play/pki")),
        (("/app/.holdfast", "/of/play"), ("/env/.holdfast/admin.key", "/of/play")),
    ],
)
def test_client_of_a_second_inventory_uses_the_directories_of_the_servers(own: tuple[str, str], expected: tuple[str, str]) -> None:
    found = read_places({"sso_control_dir": own[0], "sso_pki_dir": own[1]}.get, {"sso_control_dir": "/app/.holdfast"}, {"sso_control_dir": "/env/.holdfast"})
    assert (found.key_file, found.pki_dir) == expected
