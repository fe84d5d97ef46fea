# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Reads the copies that the control node keeps of the certificates that it has issued."""

import contextlib
import pathlib
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import load_certificates


def load_first(pem: bytes) -> list[t.Any]:
    """Return a list with the first certificate in `pem`, or [] if it has no readable one."""
    with contextlib.suppress(ValueError):
        return load_certificates(pem)[:1]
    return []


def program_copy(pki_dir: str, name: str) -> pathlib.Path:
    """Return the path of the control node's copy of a person's or a program's certificate. Their own folder may be moved away."""
    return pathlib.Path(pki_dir, "issued", "programs", f"{name}.pem")


def read_issued(pki_dir: str | pathlib.Path) -> dict[pathlib.Path, t.Any]:
    """Return the certificates that were issued to hosts, by the path of their copy."""
    return {path: each for path in sorted(pathlib.Path(pki_dir, "issued").glob("*.pem")) for each in load_first(path.read_bytes())}
