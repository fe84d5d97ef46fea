# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides whether the files of a drill are good, and what its report says."""

import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._recovery.files import hash_file

Fields = t.Mapping[str, t.Any]


def file_errors(checksums: t.Mapping[str, str], opener_error: str) -> list[str]:
    """`checksums` has the SHA-256 with which each file was written."""
    errors = []
    for path, wanted in checksums.items():
        if not (found := hash_file(path)):
            errors.append(f"{path} is missing")
        elif found != wanted:
            errors.append(f"{path} is not what was written there: its SHA-256 is {found}, and was {wanted}")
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


def format_report(report: Fields, *, subject: str, dump: Fields, without_snapshot: str) -> str:
    """The report for people. `without_snapshot` says why it has no snapshot."""
    colour, could = ("GREEN", "could") if report["ok"] else ("RED", "could NOT")
    lines = [f"{colour}: environment {report['environment']}, {report['date']}: {could} be recovered from {subject}"]
    if dump:
        lines.append(f"  dump of the SSO database      {dump['database']['path']} ({dump['database']['made_at']})")
        lines.append(f"  backup of the master secret   {dump['secret']['path']} ({dump['secret']['made_at']})")
        lines += [*_format_test(dump, report["host"], "both files are undamaged. The dump"), ""]
    if snapshot := report["snapshot"]:
        read_on = f", read on {snapshot['read_on']}" if snapshot["read_on"] else ""
        lines.append(f"  snapshot                      {snapshot['source']} ({snapshot['database']['made_at'] or 'not read'}{read_on})")
        lines += [*_format_test(snapshot, report["host"], "the snapshot is undamaged. Its dump"), ""]
    else:
        lines.append(f"no snapshot was tested: {without_snapshot}")
    if report["ok"]:
        seconds = report["recovery_seconds"]
        unknown = "and the time that recover.yml needs for the hosts, which is not known before the first recovery"
        whole = f"of {seconds['hosts']} s that the whole last recovery took" if seconds["hosts"] else unknown
        lines.append(f"a real recovery: {seconds['files']} s for the files, {whole}")
    return "\n".join(lines).rstrip()


def _format_test(test: Fields, host: str, undamaged: str) -> list[str]:
    if not (proved := test["proved"]):
        return [f"  - {fault}" for fault in test["faults"]]
    old, steps = proved["old_versions"], {"carry": "carry the files", "restore": "restore the dump", "open": "open the backup and the sample"}
    return [
        "",
        f"tested in a scratch place on {host}: {undamaged} can be restored (schema {proved['schema_revision']}).",
        f"The backup has every master secret that the dump needs, and decrypts {proved['opened']} of {proved['values']} values",
        f"It decrypts {old['opened']} of {old['stored']} old versions; {old['unreadable']} unreadable, {old['damaged']} damaged",
        "",
        f"{'application':34} {'values':>9} {'opened':>9}",
        *(f"{each['name']:34} {each['values']:9d} {each['opened']:9d}" for each in proved["applications"]),
        "",
        f"{'step':34} {'s':>9}",
        *(f"{label:34} {test['seconds'][step]:9.1f}" for step, label in steps.items()),
    ]
