# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Writes the report of change_passphrase.yml: what still opens with an old passphrase, and who still has the old key for snapshots."""

import json
import typing as t

Fields = t.Mapping[str, t.Any]


def describe_change(*, key_file: str, backup: str, snapshots: t.Sequence[str], standbys: t.Sequence[str], key_copies: t.Sequence[Fields]) -> list[str]:
    """`snapshots` has the output of `ssoctl snapshot create` and of `ssoctl snapshot list`, unless snapshots are off. `key_copies` are the
    results of giving the key for snapshots to the `standbys`.
    """
    lines = [f"THE PASSPHRASE IS NOW IN {key_file}. It opens the backup {backup}"]
    old = ["  every earlier backup"]
    created, listing = map(_parse_answer, snapshots) if snapshots else ({}, {})
    if "snapshot" in created and "places" in listing:
        lines.append(f"It also opens the snapshot {created['snapshot']}, and all later ones")
        old += [line for place in listing["places"] if (line := _describe_older_snapshots(place, created["snapshot"]))]
    elif snapshots:
        old.append("  every earlier snapshot")
    lines += ["An earlier passphrase still opens:", *old, "  every copy of these, and every earlier dump of backup_environment.yml"]
    lines.append("The new admin key has the earlier passphrases too")
    updated = {each["item"] for each in key_copies if not each.get("failed") and not each.get("unreachable")}
    if snapshots and (missed := [name for name in standbys if name not in updated]):
        lines.append(f"NOT UPDATED: {', '.join(missed)}. As the master, such a standby makes snapshots for the old passphrase. When it is back, run site.yml")
    return [*lines, "Earlier backups and snapshots have the present master secret. If somebody knows an old passphrase, see docs/runbooks/colleague-leaves.md"]


def snapshot_errors(*, results: t.Sequence[Fields]) -> list[str]:
    """Why the new snapshot is not safe. A standby that is down is no reason, because the report names it, and it gets the snapshot later."""
    if not results:
        return []
    created = _parse_answer(results[0].get("stdout", ""))
    if "snapshot" not in created:
        return [str(created.get("detail") or results[0].get("stderr") or results[0].get("msg"))]
    lacking = [place for place in created["places"] if place["name"] in (created.get("missing_in") or ()) and place["kind"] != "server"]
    return [f"{place['name']}: {place.get('error') or 'the copy is not complete yet'}" for place in lacking]


def _parse_answer(output: str) -> Fields:
    try:
        return dict(json.loads(output))
    except ValueError:
        return {}


def _describe_older_snapshots(place: Fields, newest: str) -> str:
    if place.get("error"):
        return f"  the earlier snapshots in {place['name']}, which cannot be listed: {place['error']}"
    times = sorted(each["taken_at"] for each in place["snapshots"] if each["name"] < newest)
    return f"  up to {len(times)} snapshots in {place['name']}, from {times[0]} to {times[-1]}" if times else ""
