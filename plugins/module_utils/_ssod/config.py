# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""Decides which files configure ssod, and tries new ones before a server gets them."""

from __future__ import annotations

import re
import tempfile

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._api.module import Fields, SsoModule
from ansible_collections.holdfast.sso.plugins.module_utils._host.managed_files import ManagedFile
from ansible_collections.holdfast.sso.plugins.module_utils._host.programs import run_program
from ansible_collections.holdfast.sso.plugins.module_utils._ssod import layout
from ansible_collections.holdfast.sso.plugins.module_utils._ssod.builds import Installation
from ansible_collections.holdfast.sso.plugins.module_utils._ssod.host_state import read_file

CONFIG_PERMISSIONS = f"0640 root {layout.USER}"


def differences(found: Fields, wanted: Fields) -> list[ManagedFile]:
    """The files that the module _ssod_config must write. `wanted` are its options."""
    installation = Installation.from_fields(wanted.get("installation"))
    files = [
        ManagedFile(layout.SEALING_DROPIN, wanted["sealing"]),
        ManagedFile(layout.LOGROTATE, wanted.get("logrotate") or ""),
        ManagedFile(installation.staged(layout.CONFIG), wanted.get("config") or "", CONFIG_PERMISSIONS),
        ManagedFile(installation.staged(layout.UNIT), wanted["unit"]),
    ]
    return [each for each in files if each.content and each.differs(found["files"])]


def try_config(module: SsoModule, installation: Installation, content: str) -> None:
    """Check a new ssod.toml, and use its new port and database as the user ssod. Raises SsodError."""
    with tempfile.NamedTemporaryFile("w", encoding="utf-8", suffix=".toml") as file:
        file.write(content)
        file.flush()
        trial = [f"{installation.home}/bin/python", "-I", "-m", "ssod.daemon.config_trial", file.name, layout.CONFIG, layout.USER]
        run_program(module, trial, "ssod refuses its configuration")


def try_sealing(module: SsoModule, dropin: str) -> None:
    """A setting that systemd cannot apply, such as a missing path or group of a token, would keep ssod from starting again."""
    settings = [line for line in dropin.splitlines() if "=" in line]
    command = ["systemd-run", "--wait", "--collect", f"--uid={layout.USER}", "--property=ProtectSystem=strict", *(f"--property={each}" for each in settings)]
    try:
        run_program(module, [*command, "true"], f"systemd cannot start a unit with {', '.join(settings)}")
    except SsodError as error:
        next_step = "ssod did not get these settings. See the journal of that unit, and correct the host or the inventory"
        raise SsodError(error.problem, error.detail, next_step) from None


def as_standby(config: str, sealing_section: str | None = None) -> str:
    """The text of an ssod.toml that lets the server become the master. Its other settings stay."""
    config, count = re.subn(r"(?m)^[ \t]*may_become_master[ \t]*=.*$", "may_become_master = true", config)
    if not count:
        config = re.sub(r"(?m)^\[server\].*$", r"\g<0>\nmay_become_master = true", config)
    if sealing_section is None:
        return config
    return re.sub(r"(?m)^\[sealing\]\n(?:\n*[^\[\n].*\n)*", lambda _match: sealing_section, config)


def read_as_standby(sealing_section: str | None = None) -> ManagedFile:
    return ManagedFile(layout.CONFIG, as_standby(read_file(layout.CONFIG).decode(), sealing_section), CONFIG_PERMISSIONS)
