# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides where the control node has the files of an environment."""

import dataclasses
import os
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._model.locations import full_path

_DEFAULTS = {
    "sso_environment": "default",
    "sso_control_dir": "~/.config/holdfast/{sso_environment}",
    "sso_admin_key_file": "{sso_control_dir}/admin.key",
    "sso_pki_dir": "{sso_control_dir}/pki",
    "sso_program_dir": "{sso_control_dir}/programs",
    "sso_backup_dir": "{sso_control_dir}/backup",
    "sso_backup_passphrase_file": "{sso_backup_dir}/passphrase",
}


@dataclasses.dataclass(frozen=True)
class Places:
    """The values of the variables in _DEFAULTS, with full paths. With `names_key_file`, the user has set sso_admin_key_file."""

    environment: str
    control_dir: str
    key_file: str
    pki_dir: str
    program_dir: str
    backup_dir: str
    passphrase_file: str
    names_key_file: bool = False

    @property
    def names_passphrase_file(self) -> bool:
        return self.passphrase_file != os.path.join(self.backup_dir, "passphrase")


def read_places(variable: t.Callable[[str], t.Any], of_host: t.Mapping[str, t.Any], of_server: t.Mapping[str, t.Any]) -> Places:
    """`variable` gives a variable of the task, or None. The mappings have the variables of its host and of a server, without those of the play.

    A client may come from a second inventory, and then has another `inventory_dir`. So what an inventory says counts as a server sees it.
    """
    own: dict[str, str] = {}
    chosen: dict[str, str] = {}
    for name, default in _DEFAULTS.items():
        own[name] = str(variable(name) or default.format(**own))
        is_set_by_play = full_path(own[name]) != full_path(of_host.get(name) or default.format(**own))
        chosen[name] = own[name] if is_set_by_play else str(of_server.get(name) or of_host.get(name) or default.format(**chosen))
    return Places(
        environment=chosen["sso_environment"],
        control_dir=full_path(chosen["sso_control_dir"]),
        key_file=full_path(chosen["sso_admin_key_file"]),
        pki_dir=full_path(chosen["sso_pki_dir"]),
        program_dir=full_path(chosen["sso_program_dir"]),
        backup_dir=full_path(chosen["sso_backup_dir"]),
        passphrase_file=full_path(chosen["sso_backup_passphrase_file"]),
        names_key_file=bool(variable("sso_admin_key_file") or of_server.get("sso_admin_key_file")),
    )
