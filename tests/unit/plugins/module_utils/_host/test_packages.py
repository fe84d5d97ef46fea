# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which packages a role must install."""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.module_utils._host.packages import list_missing_from_apt


def test_a_package_is_missing_unless_it_is_completely_installed_and_would_stay() -> None:
    statuses = "manual installed\nmarked installed\nautomatic installed\ninterrupted half-configured\nremoved config-files\n"
    states = "Package: marked\nArchitecture: amd64\nAuto-Installed: 0\n\nPackage: automatic\nArchitecture: amd64\nAuto-Installed: 1\n\n"
    missing = ["automatic", "interrupted", "removed", "unknown"]
    assert list_missing_from_apt(["manual", "marked", *missing], statuses, states) == missing
