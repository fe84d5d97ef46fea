# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The filters that decide about signed rights. Each is documented in the YAML file with its name."""

from __future__ import annotations

import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._preflight import rights


class FilterModule:
    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {
            "can_sign": rights.can_sign,
            "dump_needs_adoption": rights.dump_needs_adoption,
            "new_server_checks_rights": rights.new_server_checks_rights,
            "possible_signers": rights.possible_signers,
            "rights_plan": rights.rights_plan,
        }
