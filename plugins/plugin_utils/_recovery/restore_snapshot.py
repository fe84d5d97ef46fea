# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Chooses the snapshot for restore_database.yml, and lists its copies. It never chooses an older one by itself."""

import dataclasses
import re
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._recovery.series import newest_of_each_series
from ansible_collections.holdfast.sso.plugins.plugin_utils._recovery.snapshot_source import SERVER_DIRECTORY, local_file

Fields = t.Mapping[str, t.Any]
_NAME = re.compile(r".+-(?P<id>[0-9a-f]{8})-[0-9]{8}T[0-9]{6}Z-[0-9]+\.snapshot")


@dataclasses.dataclass(frozen=True)
class Copy:
    """A file that `host` reads as `path`. `label` is the same as people write it."""

    host: str
    path: str
    label: str
    found: Fields


def snapshot_sources(places: t.Sequence[str], wanted: str, reads_remotes: bool) -> list[str]:
    """What one host must search. Every host has its own directories, but one host is enough for the remotes of rclone."""
    named = [wanted] if re.search("[/:]", wanted) and not wanted.startswith("server ") else []
    return [each for each in named or [SERVER_DIRECTORY, *places] if reads_remotes or each.startswith("/")]


def choose_snapshot(found: t.Mapping[str, Fields], wanted: str, plan: Fields) -> dict[str, t.Any]:
    """Choose the newest snapshot of all hosts and places, or the `wanted` one. This never chooses an older one by itself.

    `found` has the answer of `ssoctl snapshot find` for each host, and `plan` is that of the restore. If the result has `errors`, its other
    members are missing. `copies` are the files to try. `previous` names the snapshot before this one. `warnings` name unreadable places.
    """
    if file := local_file(wanted):
        return {"errors": [], "warnings": [], "previous": "", "copies": [{"host": plan["server"], "path": str(file), "label": str(file)}]}
    unread = [f"{_label(host, each['source'])} cannot be read: {each['error']}" for host, answer in found.items() for each in answer["errors"]]
    copies = [Copy(host, each["source"], _label(host, each["source"]), each) for host, answer in found.items() for each in answer["snapshots"]]
    ours = [each for each in copies if _environment(each.found["name"]) in {"", *(environment[:8] for environment in plan["environments"])}]
    orders = {each.found["name"]: each.found["order"] for each in sorted(ours, key=lambda each: each.found["order"])}
    names = sorted(orders, key=orders.__getitem__)
    matching = [name for name in names if any(each.found["name"] == name and _is_wanted(each, wanted) for each in ours)]
    if not matching:
        what = f"sso_snapshot is {wanted}, and there is no such snapshot" if wanted else "no standby and no place has a snapshot"
        return {"errors": [f"{what} of this environment. {_offer(ours)}", *unread]}
    name = matching[-1]
    chosen = sorted((each for each in ours if each.found["name"] == name), key=lambda each: (not each.found["complete"], each.host != plan["server"]))
    if not wanted.endswith(".snapshot") and (errors := list(_doubts(chosen, matching, [] if wanted else plan["saved_places"]))):
        return {"errors": [*errors, *unread]}
    return {
        "errors": [],
        "warnings": unread,
        "previous": next((each for each in reversed(names[: names.index(name)]) if _environment(each) == _environment(name)), ""),
        "copies": [{"host": each.host, "path": each.path, "label": each.label} for each in chosen],
    }


def list_attempts(copies: t.Sequence[Fields], server: str) -> list[Fields]:
    """For each copy, its `host` first carries it to the control node, unless that is the `server`. Then the server opens it."""
    attempts: list[Fields] = []
    for copy in copies:
        if is_carried := copy["host"] != server:
            attempts.append({**copy, "only_carries": True})
        attempts.append({**copy, "host": server, "only_carries": False, "is_carried": is_carried})
    return attempts


def advise_on_bad_copies(faults: t.Sequence[str], previous: str, passphrase_files: t.Sequence[str]) -> str:
    """What to do if no copy opens, or "". An earlier snapshot does not help against a wrong or missing key."""
    if any("another passphrase" in each for each in faults):
        return f"no passphrase in {', '.join(passphrase_files)} opens it: name the right file with -e sso_backup_passphrase_file=FILE"
    lacks_key = any("sso_backup_share_files" in each for each in faults)
    return f"to use the one before it, add -e sso_snapshot={previous}" if previous and not lacks_key else ""


def _offer(copies: t.Sequence[Copy]) -> str:
    if not copies:
        return "Name a file or a place in sso_snapshot, or a dump in sso_recover_dump"
    newest = max((each.found for each in copies), key=lambda found: found["order"])
    return f"The last one from before values vanished is {newest['loss']['kept']}" if newest["loss"] else f"The newest one is {newest['name']}"


def _doubts(chosen: t.Sequence[Copy], matching: t.Sequence[str], saved_places: t.Sequence[Fields]) -> t.Iterator[str]:
    """Why a person must name the snapshot."""
    name, taken_at = chosen[0].found["name"], chosen[0].found["taken_at"]
    if len(newest := newest_of_each_series(matching)) > 1:
        yield f"there are snapshots of several environments or recoveries. Name the newest of the right one: -e sso_snapshot={' or '.join(newest)}"
    elif loss := next((each.found["loss"] for each in chosen if each.found["loss"]), None):
        yield f"the newest snapshot lacks values: {loss['sentence']}"
        yield f"to use the last one that has them, add -e sso_snapshot={loss['kept']}. To go on without them, add -e sso_snapshot={name}"
    # A server's own copy is lost with its host. Other places come back.
    elif newer := [each for each in saved_places if each["kind"] == "rclone" and each["snapshot"] not in matching and each["taken_at"] > taken_at]:
        yield f"{newer[0]['name']} has saved the newer snapshot {newer[0]['snapshot']}, which was not found. To use an older one, add -e sso_snapshot={name}"


def _is_wanted(copy: Copy, wanted: str) -> bool:
    """A path or a remote was the only source. A server is one of several."""
    if wanted.startswith("server "):
        return wanted in (copy.label, copy.label.partition("/")[0])
    return wanted in ("", copy.found["name"]) or bool(re.search("[/:]", wanted))


def _label(host: str, path: str) -> str:
    if path == SERVER_DIRECTORY or path.startswith(f"{SERVER_DIRECTORY}/"):
        return f"server {host}{path[len(SERVER_DIRECTORY) :]}"
    return f"{path} on {host}" if path.startswith("/") else path


def _environment(name: str) -> str:
    """The beginning of the environment's id. Empty for a file that somebody has renamed."""
    match = _NAME.fullmatch(name)
    return match["id"] if match else ""
