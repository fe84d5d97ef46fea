# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""Runs programs for a module."""

from __future__ import annotations

import tempfile
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._api.module import SsoModule


def run_program(module: SsoModule, argv: t.Sequence[str], failure: str = "", **options: t.Any) -> str:
    """Return what the program prints. If it fails, raise SsodError with `failure` and its message."""
    code, output, errors = module.run_command(list(argv), expand_user_and_vars=False, cwd="/", **options)
    if code:
        raise SsodError("program-failed", f"{failure or argv[0] + ' has failed'}: {errors.strip() or output.strip()}")
    return str(output)


def as_user(user: str, *argv: str) -> list[str]:
    return ["/usr/sbin/runuser", "-u", user, "--", *argv]


def make_shell(module: SsoModule) -> t.Callable[[str], str]:
    """A function that runs a command of the shell, and returns what it prints, also if it fails."""
    return lambda command: str(module.run_command(["sh", "-c", command], expand_user_and_vars=False)[1]).strip()


def find_fault(module: SsoModule, argv: t.Sequence[str], content: str) -> str:
    """Let a program check a private file with this content. `%s` stands for its path. Return the program's complaint, or ""."""
    with tempfile.NamedTemporaryFile() as file:
        file.write(content.encode())
        file.flush()
        code, output, errors = module.run_command([each.replace("%s", file.name) for each in argv], expand_user_and_vars=False, cwd="/")
    return (f"{output}\n{errors}".strip() or f"{argv[0]} has failed") if code else ""
