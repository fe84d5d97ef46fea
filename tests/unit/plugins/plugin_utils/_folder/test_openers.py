# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Every passphrase that the control node has is tried. A host gets only the one that it needs, and never the admin key."""

import pathlib

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.admin_key import AdminKey, format_key
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFileError, ControlNodeFiles
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.openers import choose_passphrases, choose_private_keys, count_openers, read_openers
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.places import Places, read_places
from ansible_collections.holdfast.sso.tests.unit.support.age_check import make_check
from ansible_collections.holdfast.sso.tests.unit.support.fake_vault import FakeVault

FILES = ControlNodeFiles(FakeVault("prod"))


def places_in(folder: pathlib.Path, **variables: str) -> Places:
    return read_places({"sso_control_dir": str(folder), **variables}.get, {}, {})


@pytest.fixture
def folder(tmp_path: pathlib.Path) -> pathlib.Path:
    """All its files are encrypted with ansible-vault."""
    key = AdminKey("e", passphrase="present", earlier=("earlier ",))
    contents = {"admin.key": format_key(key), "admin.key.new": format_key(key.replace("next")), "named": b"named\n"}
    contents |= {"backup/passphrase": "of 0.5.0\r\n".encode("utf-16"), "backup/passphrase.until-2027-01-04T133859Z": b"retired\n"}
    for name, content in contents.items():
        FILES.write_secret(str(tmp_path / name), content, like="")
    return tmp_path


@pytest.mark.parametrize(
    ("passphrase", "sent"),
    [
        *((each, f"{each}\n".encode()) for each in ("present", "earlier ", "next", "retired")),
        ("of 0.5.0", "of 0.5.0\r\n".encode("utf-16")),
        ("unknown", b"present\n"),
    ],
)
def test_host_gets_only_the_passphrase_that_opens_the_file(folder: pathlib.Path, passphrase: str, sent: bytes) -> None:
    openers = choose_passphrases(FILES, places_in(folder))
    assert (read_openers(FILES, openers, make_check(passphrase)), count_openers(openers)) == ([sent], 1)


@pytest.mark.parametrize(("only_named", "sent"), [(False, [b"named\n", b"present\n"]), (True, [b"named\n", b"named\n"])])
def test_named_file_is_tried_beside_the_key_unless_it_is_being_tested(folder: pathlib.Path, only_named: bool, sent: list[bytes]) -> None:
    openers = choose_passphrases(FILES, places_in(folder, sso_backup_passphrase_file=f"{folder}/named"), only_named=only_named)
    assert [read_openers(FILES, openers, make_check(each))[0] for each in ("named", "present")] == sent


def test_key_without_a_passphrase_is_not_sent_in_place_of_one(tmp_path: pathlib.Path) -> None:
    (tmp_path / "admin.key").write_bytes(format_key(AdminKey("e")))
    assert read_openers(FILES, choose_passphrases(FILES, places_in(tmp_path)), make_check("any")) == [b""]


def test_missing_opener_is_named(tmp_path: pathlib.Path) -> None:
    named = places_in(tmp_path, sso_backup_passphrase_file=f"{tmp_path}/named")
    (tmp_path / "ann").touch()
    found = [choose_passphrases(FILES, places_in(tmp_path)), choose_passphrases(FILES, named), choose_private_keys(FILES, [], "")]
    found.append(choose_private_keys(FILES, [f"{tmp_path}/ann", f"{tmp_path}/bob"], ""))
    expected = [f"{tmp_path}/admin.key", f"{tmp_path}/named", "set sso_backup_identity_file or sso_backup_share_files", f"{tmp_path}/bob"]
    assert [each["error"].partition("is not on this control node: ")[2] for each in found] == expected


def test_host_gets_every_share(folder: pathlib.Path) -> None:
    openers = choose_private_keys(FILES, [f"{folder}/named", f"{folder}/backup/passphrase.until-2027-01-04T133859Z"], "ignored")
    assert (openers["kind"], read_openers(FILES, openers, ""), count_openers(openers)) == ("share", [b"named\n", b"retired\n"], 2)


def test_admin_key_that_is_named_as_another_file_is_not_sent(folder: pathlib.Path) -> None:
    named = places_in(folder / "other", sso_backup_passphrase_file=f"{folder}/admin.key")
    assert read_openers(FILES, choose_passphrases(FILES, named, only_named=True), make_check("earlier ")) == [b"earlier \n"]
    with pytest.raises(ControlNodeFileError, match="is an admin key, and no identity"):
        read_openers(FILES, choose_private_keys(FILES, [], f"{folder}/admin.key"), "")
    (folder / "admin.key").write_bytes(FILES.read(f"{folder}/admin.key")[5:])
    with pytest.raises(ControlNodeFileError, match="is damaged"):
        read_openers(FILES, choose_passphrases(FILES, named), make_check("present"))
