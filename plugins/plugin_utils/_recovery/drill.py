# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides whether the files of a drill are good, and what its report says."""

import typing as t

Fields = t.Mapping[str, t.Any]


def file_errors(*, found: t.Sequence[Fields], checksums: t.Sequence[str], opener_error: str) -> list[str]:
    """`found` are the results of ansible.builtin.stat, and `checksums` those with which the same files were written."""
    errors = []
    for file, wanted in zip(found, checksums, strict=True):
        if not file["stat"]["exists"]:
            errors.append(f"{file['item']} is missing")
        elif file["stat"]["checksum"] != wanted:
            errors.append(f"{file['item']} is not what was written there: its SHA-256 is {file['stat']['checksum']}, and was {wanted}")
    return [*errors, opener_error] if opener_error else errors


def build_report(*, date: str, environment: str, host: str, dump: Fields, snapshot: Fields, last_recovery: Fields) -> dict[str, t.Any]:
    """docs/reference/formats.md describes the result. `dump` and `snapshot` are the results of their tests, or empty.

    A drill sets up no new hosts, so it takes their time from the report of the `last_recovery`.
    """
    faults, first = [*dump.get("faults", ()), *snapshot.get("faults", ())], dump or snapshot
    return {
        "format": "holdfast drill 1",
        "date": date,
        "environment": environment,
        "ok": not faults,
        "faults": faults,
        "host": host,
        **{name: first[name] for name in ("database", "secret", "proved", "seconds")},
        "snapshot": snapshot or None,
        "recovery_seconds": {"files": round(sum(first["seconds"].values()), 1) if first["proved"] else None, "hosts": last_recovery.get("seconds")},
    }
