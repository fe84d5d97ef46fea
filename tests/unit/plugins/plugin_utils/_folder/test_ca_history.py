# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The comparison of real files of a CA, in a folder and on hosts."""

from __future__ import annotations

import datetime
import pathlib
import shutil
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.removed_servers import rebuilt_server_errors, removed_server_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder import ca_history, comparison
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.ca_folder import CaFolder
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFileError, ControlNodeFiles
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca

NOW = datetime.datetime.now(datetime.UTC).replace(microsecond=0)
FILES = ControlNodeFiles(t.cast("t.Any", None))  # no file is encrypted


def make_ca(folder: pathlib.Path, name: str, revoked: t.Sequence[int] = ()) -> ca.CertificateAuthority:
    folder.mkdir(exist_ok=True)
    key = ca.generate_private_key_pem()
    (folder / f"{name}.key").write_bytes(key)
    (folder / f"{name}.pem").write_bytes(certificate := ca.create_ca_certificate(key, "e", 100, NOW))
    authority = ca.load_ca(certificate, key)
    (folder / f"{name}.crl").write_bytes(ca.update_crl(authority, None, [ca.Revocation(each, NOW) for each in revoked], NOW) or b"")
    return authority


def on_host(folder: pathlib.Path, *trusted: str) -> dict[str, bytes]:
    files = {"ca.pem": [f"{name}.pem" for name in trusted], "revoked.crl": [f"{name}.crl" for name in trusted], "ca-history.json": ["ca-history.json"]}
    return {f"/tls/{name}": b"".join((folder / each).read_bytes() for each in parts if (folder / each).exists()).strip() for name, parts in files.items()}


def compare(folder: pathlib.Path, playbook: str, **found: dict[str, bytes]) -> comparison.Comparison:
    options = {"uses_ca": True, "pki_dir": str(folder), "authorities": ["ca"], "issuer": "ca", "needs_keys": True, "watching": [], "backup_dir": None}
    return comparison.compare_with_hosts(playbook, options, FILES, found)


@pytest.fixture
def folders(tmp_path: pathlib.Path) -> tuple[pathlib.Path, pathlib.Path]:
    """An old folder, and one with a next CA."""
    make_ca(tmp_path / "old", "ca", revoked=[1])
    shutil.copytree(tmp_path / "old", tmp_path / "new")
    make_ca(tmp_path / "new", "ca-new", revoked=[1])
    ca_history.record_change(FILES, str(tmp_path / "new"), NOW)
    return tmp_path / "old", tmp_path / "new"


def test_host_with_a_replaced_ca_is_recognized_but_one_of_another_environment_is_not(folders: tuple[pathlib.Path, pathlib.Path]) -> None:
    old, new = folders
    make_ca(old.parent / "other", "ca")
    compared = compare(old, "site", m1=on_host(new, "ca-new"), stranger=on_host(old.parent / "other", "ca"))
    assert [host.name for host in compared.hosts] == ["m1"]
    assert compared.verdict.refusals[0].startswith(f"m1: a CA from {NOW:%Y-%m-%d %H:%M} UTC")


def test_time_of_a_change_grows_although_the_clock_is_behind(folders: tuple[pathlib.Path, pathlib.Path]) -> None:
    _old, new = folders
    before = (new / "ca-history.json").read_bytes()
    ca_history.record_change(FILES, str(new), NOW - datetime.timedelta(days=1))
    after = (new / "ca-history.json").read_text()
    assert (ca_history.content_for_host(FILES, str(new), before), ca_history.content_for_host(FILES, str(new), after.encode())) == (after, "")


def test_conflict_in_the_history_names_the_file(folders: tuple[pathlib.Path, pathlib.Path]) -> None:
    (folders[1] / "ca-history.json").write_text("<<<<<<< HEAD")
    with pytest.raises(ControlNodeFileError, match=r"ca-history\.json is damaged"):
        compare(folders[1], "site")


def test_incident_takes_no_revocation_back(folders: tuple[pathlib.Path, pathlib.Path]) -> None:
    old, new = folders
    (new / "ca.crl").write_bytes(ca.update_crl(ca.load_ca(*((new / name).read_bytes() for name in ("ca.pem", "ca.key"))), None, [ca.Revocation(2, NOW)], NOW))
    compared = compare(old, "remove_server", db=on_host(new, "ca"))
    assert compared.verdict.old_parts == {"crl"}
    newer = comparison.find_newest_crl(compared.hosts, {"db": on_host(new, "ca")})
    assert ca_history.choose_crl(own=(old / "ca.crl").read_text(), newer=newer) == (new / "ca.crl").read_text()
    CaFolder(FILES, str(old)).revoke("ca", [ca.Revocation(each, NOW) for each in ca_history.list_serials(newer.encode())])
    assert ca_history.list_serials(ca_history.choose_crl(own=(old / "ca.crl").read_text(), newer=newer).encode()) == {1, 2}


@pytest.mark.parametrize(
    ("change", "refused_by"),
    [
        ({}, {"site", "restore"}),
        ({"own_ledger": {"e1": {}}}, set()),
        ({"has_audit_log": False}, {"restore"}),
        ({"enrolled": [{"name": "m1"}]}, {"restore"}),
    ],
)
def test_no_run_sets_up_a_removed_server(change: dict[str, t.Any], refused_by: set[str]) -> None:
    case: dict[str, t.Any] = {"own_ledger": {}, "has_audit_log": True, "enrolled": None, **change}
    removed = {"host": {"ledger": {"environments": case["own_ledger"]}, "has_audit_log": case["has_audit_log"]}}
    other = {"host": {"ledger": {"environments": {"e1": {"removed": ["m1"]}}}}, "servers": case["enrolled"]}
    servers: dict[str, t.Any] = {"m1": removed, "m2": other, "off": {}}
    for run in ("site", "restore"):
        errors = removed_server_errors(states=list(servers.values()), servers=servers, is_restoring=run == "restore")
        assert bool(errors) == (run in refused_by)


@pytest.mark.parametrize(
    ("name", "has_key", "ledger", "is_refused"), [("s1", False, {}, True), ("s2", False, {}, False), ("s1", True, {}, False), ("s1", False, {"e1": {}}, False)]
)
def test_new_machine_takes_no_name_of_an_enrolled_server(name: str, has_key: bool, ledger: dict[str, t.Any], is_refused: bool) -> None:
    servers: dict[str, t.Any] = {name: {"host": {"has_key": has_key, "ledger": {"environments": ledger}}}, "off": {}}
    errors = rebuilt_server_errors(states=[{"servers": [{"name": "s1"}, {"name": "off"}]}], servers=servers)
    assert [f"sso_removed_server={name}" in each for each in errors] == [True] * is_refused


@pytest.mark.parametrize("trusted", [("ca", "ca-new"), ("ca-new",)])
def test_new_host_in_an_incident_trusts_what_all_hosts_trust(folders: tuple[pathlib.Path, pathlib.Path], trusted: tuple[str, ...]) -> None:
    old, new = folders
    make_ca(new, "planted")
    found = {"m1": on_host(new, *trusted, "planted"), "m2": on_host(new, *trusted)}
    common = comparison.list_common_cas(compare(old, "restore_database", **found).hosts, found)
    assert common.strip().encode() == found["m2"]["/tls/ca.pem"]
