# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Writes the addresses and the paths of an inventory in full."""

import os
import typing as t


def host_port(host: t.Any, port: t.Any) -> str:
    name = str(host).strip("[]")
    return f"[{name}]:{int(port)}" if ":" in name else f"{name}:{int(port)}"


def full_path(path: t.Any) -> str:
    return os.path.abspath(os.path.expanduser(str(path))) if path else ""
