# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""One table decides for every host whether its distribution can run its roles."""

from __future__ import annotations

import pathlib
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.module_utils._ssod.host_state import has_private_run
from ansible_collections.holdfast.sso.plugins.plugin_utils._model import platforms

ALL_GROUPS = ["sso_servers", "sso_database", "sso_cluster", "sso_monitoring"]
FOUND = {"python": "3.9", "python_executable": "/usr/bin/python3", "systemd": 252}


def describe(distribution: str, assumed: str = "", **found: t.Any) -> dict[str, t.Any]:
    name, version = distribution.split()
    return platforms.describe_platform(FOUND | found | {"os_release": f'PRETTY_NAME="{distribution}"\r\nID="{name}"\nVERSION_ID={version}\n'}, assumed)


def errors(platform: dict[str, t.Any], groups: list[str], **options: t.Any) -> str:
    return "\n".join(platforms.platform_errors(platforms.HostPlatform(platform, "h1", groups, **options)))


@pytest.mark.parametrize("distribution", ["debian 12", "debian 13", "ubuntu 24.04"])
def test_debian_and_ubuntu_run_all_roles_with_the_python_of_ansible(distribution: str) -> None:
    assert errors(describe(distribution), ALL_GROUPS, lacks_rclone=True) == ""
    assert describe(distribution)["python_executable"] == "/usr/bin/python3"


@pytest.mark.parametrize("distribution", ["rhel 9.4", "rhel 10.0", "rocky 9.6", "rocky 10", "almalinux 9.5", "almalinux 10.1"])
def test_enterprise_linux_runs_servers_and_postgresql_and_names_a_way_out_for_the_rest(distribution: str) -> None:
    platform = describe(distribution)
    assert (platform["python"], platform["python_executable"]) == ("3.12", "/usr/bin/python3.12")
    assert errors(platform, ["sso_servers", "sso_database", "sso_monitoring"], installs_prometheus=False) == ""
    ways_out = ["inventories/standby", "sso_monitoring_install", "EPEL"]
    assert [way in line for way, line in zip(ways_out, errors(platform, ALL_GROUPS, lacks_rclone=True).splitlines(), strict=True)] == [True] * 3


@pytest.mark.parametrize("distribution", ["ubuntu 22.04", "ubuntu 24.10", "ubuntu 26.04", "debian 11", "debian 120", "rhel 8.10", "centos 9", "sles 15.6"])
def test_every_other_distribution_is_refused_by_name(distribution: str) -> None:
    assert errors(describe(distribution), ["sso_servers"]).startswith(f"h1 runs {distribution}: use Debian 12 or 13; Ubuntu 24.04; RHEL 9 or 10")


@pytest.mark.parametrize("group", ["sso_servers", "sso_database", "sso_monitoring", "sso_quorum_device"])
def test_on_a_host_that_is_set_up_another_distribution_is_a_warning(group: str) -> None:
    assert errors(describe("debian 14"), [group], is_set_up=True) == ""
    (warning,) = platforms.platform_warnings(describe("debian 14"), "h1", False, is_server=group == "sso_servers", is_set_up=True)
    assert warning.startswith("h1 runs debian 14, on which Holdfast has not been tested")
    assert platforms.platform_warnings(describe("debian 14", "debian 13"), "h1", False, is_set_up=True) == []
    assert errors(describe("debian 14", "debain 13"), [group], is_set_up=True).startswith("sso_distribution is debain 13")


def test_on_a_server_that_is_set_up_an_old_systemd_is_a_warning() -> None:
    platform = describe("ubuntu 22.04", "ubuntu 24.04", systemd=249)
    assert errors(platform, ["sso_servers"], is_set_up=True) == ""
    assert ["has systemd 249" in each for each in platforms.platform_warnings(platform, "h1", False, is_set_up=True)] == [True]
    assert platforms.platform_warnings(platform, "h1", False, is_server=False, is_set_up=True) == []


@pytest.mark.parametrize(("obstacle", "remedy"), [("loses_credentials", "mount --make-rshared /run"), ("loses_files_in_memory", "ansible_user: root")])
def test_container_that_cannot_become_a_server_is_refused_with_the_remedy(obstacle: str, remedy: str) -> None:
    platform = describe("debian 13", **{obstacle: True})
    assert remedy in errors(platform, ["sso_servers"])
    assert errors(platform, ["sso_database"]) == errors(platform, ["sso_servers"], is_set_up=True) == ""


@pytest.mark.parametrize(
    ("tags", "is_private"), [([], False), (["shared:5"], False), (["master:2 shared:5"], False), ([""], True), (["master:2"], True), (["shared:5", ""], True)]
)
def test_topmost_mount_of_run_decides_whether_credentials_are_tried(tags: list[str], is_private: bool) -> None:
    mounts = ["20 1 8:1 / / rw shared:1 - ext4 /dev/sda1 rw", *(f"21 20 0:9 / /run rw,nosuid {each} - tmpfs tmpfs rw" for each in tags)]
    assert has_private_run("\n".join(mounts)) == is_private


def test_only_a_server_needs_rclone() -> None:
    assert errors(describe("rhel 9"), ["sso_database"], lacks_rclone=True) == ""


def test_a_postgresql_that_is_too_old_is_refused() -> None:
    assert "has PostgreSQL 13, and the role database needs 15" in errors(describe("rhel 9"), ["sso_database"], postgresql_versions=["9.6", "13"])
    assert errors(describe("debian 12"), ["sso_database"], postgresql_versions=["13", "15"]) == ""


def test_a_host_without_os_release_is_refused() -> None:
    assert errors(platforms.describe_platform({"os_release": ""}), []).startswith("h1 runs an unknown distribution")


def test_a_host_can_be_treated_as_a_similar_one_unless_its_systemd_is_too_old() -> None:
    assert errors(describe("centos 9", "RHEL 9"), ["sso_servers"]) == ""
    assert describe("centos 9", "RHEL 9")["os"] == describe("rhel 9")["os"]
    assert "systemd 249, and ssod needs systemd 250" in errors(describe("ubuntu 22.04", "ubuntu 24.04", systemd=249), ["sso_servers"])
    assert errors(describe("centos 9", "centos"), []).startswith("sso_distribution is centos for h1: write one of debian 12, ")


def test_every_release_has_the_variables_that_its_roles_read() -> None:
    debian = platforms.family_variables("Debian", "13").keys()
    for row in platforms.PLATFORMS:
        for release in row.releases:
            assert debian ^ platforms.family_variables(row.family, release).keys() == (set() if row.has_pacemaker else {"cluster_packages", "fence_bundles"})


def test_the_manual_has_a_row_for_every_platform() -> None:
    page = (pathlib.Path(__file__).resolve().parents[5] / "docs/operations/requirements.md").read_text(encoding="utf-8")
    rows = [line.split("|")[1] for line in page.splitlines() if line.startswith("| ")]
    assert [each.name for each in platforms.PLATFORMS if not any(all(word in row for word in (each.name, *each.releases)) for row in rows)] == []


@pytest.mark.parametrize(("found", "word"), [("enforces_selinux", "sso_manage_selinux"), ("is_fips", "FIPS"), ("fapolicyd_blocks", "/opt/ssod/")])
def test_a_hardened_host_gets_a_warning(found: str, word: str) -> None:
    (warning,) = platforms.platform_warnings({found: True}, "h1", has_selinux_choice=False)
    assert word in warning


def test_somebody_who_has_decided_about_selinux_gets_no_warning() -> None:
    assert platforms.platform_warnings({"enforces_selinux": True}, "h1", has_selinux_choice=True) == []
