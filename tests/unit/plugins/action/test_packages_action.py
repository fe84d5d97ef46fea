# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A host may have package lists that are months old. The mirror no longer has every version in them."""

from __future__ import annotations

import pathlib
import re

import pytest
from ansible_collections.holdfast.sso.plugins.action._packages import new_lists_can_help

ROLES = pathlib.Path(__file__).resolve().parents[4] / "roles"
# What ansible.builtin.apt says, and whether new lists can help.
MESSAGES = {
    "No package matching 'corosync-qdevice' is available": True,
    "'/usr/bin/apt-get -y install 'postgresql=15+248'' failed: E: Failed to fetch http://deb.debian.org/debian/pool/main/p/postgresql-15/x.deb"
    "  404  Not Found [IP: 192.0.2.1 80]\nE: Unable to fetch some archives, maybe run apt-get update or try with --fix-missing?\n": True,
    "'/usr/bin/apt-get -y install 'postgresql=15+248'' failed: E: dpkg was interrupted, you must manually run 'dpkg --configure -a'": False,
}


@pytest.mark.parametrize(("message", "helps"), MESSAGES.items())
def test_packages_are_installed_again_with_new_lists_if_those_can_help(message: str, helps: bool) -> None:
    assert new_lists_can_help({"failed": True, "msg": message}) is helps


def test_no_role_calls_a_package_manager_by_itself() -> None:
    files = list(ROLES.glob("*/tasks/**/*.yml"))
    assert files
    assert [str(file) for file in files if re.search(r"ansible\.builtin\.(apt|dnf|package):", file.read_text(encoding="utf-8"))] == []
