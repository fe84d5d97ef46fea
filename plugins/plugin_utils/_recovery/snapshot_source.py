# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides which snapshot a drill or a recovery uses, and which one to offer if it is refused."""

import datetime
import hashlib
import json
import os
import pathlib
import re
import shlex
import typing as t

Document = t.Mapping[str, t.Any]

SERVER_DIRECTORY = "/var/lib/ssod/snapshots"
# The name and the first line of a snapshot, as docs/reference/formats.md specifies them.
_NAME = re.compile(r".+-(?P<id>[0-9a-f]{8})-(?P<time>[0-9]{8}T[0-9]{6}Z)-[0-9]+\.snapshot")
_FIRST_LINE = re.compile(rb"holdfast snapshot 1 [0-9]{16} ([0-9a-f]{64})\n")
# How ssoctl ends the refusal of a snapshot.
_OFFER = re.compile(r"(?:, or |next: )(?:use the one before it: (?P<previous>.+)|.+ has no good snapshot before it; try another place)$")


def local_file(source: str) -> pathlib.Path | None:
    """The file on the control node that the argument names, if there is one."""
    path = os.path.abspath(os.path.expanduser(source))
    return pathlib.Path(path) if os.path.isfile(path) else None


def snapshot_recovery_id(source: str) -> str:
    """The same for all runs of one recovery, although a place gets newer snapshots. Another file under the same name has another id."""
    identity = source.rstrip("/").encode()
    if file := local_file(source):
        with file.open("rb") as stream:
            identity = stream.readline(200)  # it has the checksum
    return f"snapshot-{hashlib.sha256(identity).hexdigest()[:12]}"


def snapshot_choice(wanted: str, asked: t.Sequence[Document], listing: str = "", abouts: t.Sequence[str] = ()) -> dict[str, str]:
    """What a drill tests. `asked` are results of server_info, and `listing` is the output of `ssoctl snapshot list --json`."""
    answers = [each for each in asked if each.get("server") and each["server"].get("may_become_master", True)]
    info = next((each for each in answers if each["server"]["mastership"] == "active"), answers[0] if answers else {})
    environment_id = (info.get("environment") or {}).get("id") or _environment_of_backups(abouts)
    choice = {"source": "", "host": "", "place": "", "environment_id": environment_id, "reason": ""}
    file = local_file(wanted)
    if file and environment_id:
        return choice | {"source": str(file)}
    if not info or not environment_id:
        return choice | {"reason": "no server answers that may become master and knows its environment"}
    if re.search(r"[/:]|^server ", wanted):
        return choice | _locate(wanted, info["item"])
    if not wanted:
        places = [place for place in (info.get("snapshots") or {}).get("places", []) if place["snapshot"]]
        reason = "no place has one yet" if info.get("snapshots") else f"snapshots are off on {info['item']}"
    else:
        places = [place for place in json.loads(listing or "{}").get("places", []) if wanted in (each["name"] for each in place["snapshots"])]
        reason = "no place lists it; see `ssoctl snapshot list`" if listing else "the master does not list the snapshots; write PLACE/NAME"
    # The hosts may all be lost, so a place outside them comes first. Of the servers, only one that has answered is surely up.
    best = max(places, key=lambda place: (place["kind"] != "server", *_rank(place, info["item"])), default=None)
    return choice | (_locate(_join(best["name"], wanted), info["item"]) if best else {"reason": reason})


def _rank(place: Document, host: str) -> tuple[bool, bool, str, bool]:
    """A time may come from a wrong clock, so a place that has all changes comes first."""
    return place["name"] == f"server {host}", place.get("unsaved_seconds") is None, place.get("taken_at") or "", place["kind"] == "rclone"


def _join(place: str, name: str) -> str:
    return place + name if not name or place.endswith((":", "/")) else f"{place}/{name}"


def _locate(source: str, host: str) -> dict[str, str]:
    """`host` reads every place, except the directory of another server."""
    own = re.fullmatch(r"(server ([^/:]+))(/.*)?", source)
    return {"source": SERVER_DIRECTORY + (own[3] or ""), "host": own[2], "place": own[1]} if own else {"source": source, "host": host}


def _environment_of_backups(abouts: t.Sequence[str]) -> str:
    described = [json.loads(pathlib.Path(path).read_text(encoding="utf-8")) for path in abouts]
    return max(described, key=lambda about: about["made_at"])["environment_id"] if described else ""


def snapshot_faults(source: str, variable: str, fetch: Document, proof: Document, choice: Document | None = None) -> list[str]:
    """Why a snapshot is refused, and then an argument that names the one before it. Empty if it has opened."""
    choice = choice or {}
    fetched = json.loads(fetch["stdout"]) if fetch["rc"] == 0 else {}
    if fetched and "proof" in proof:
        return []
    if fetched and "missing" in proof:  # an earlier snapshot would not help
        return [proof["missing"]]
    message = re.sub(r"^(ssoctl: )+", "", (proof["refused"] if fetched else fetch["stderr"]).strip())
    offer = _OFFER.search(message)
    file = None if choice.get("host") else local_file(source)
    if file:
        previous = _file_before(file, choice.get("environment_id", ""))
    else:
        previous = fetched["previous"] if fetched else offer and offer["previous"]
    # ssoctl has seen a copy, whose path means nothing to the user.
    subject = f"the snapshot {file or fetched.get('source') or source} is refused: "
    if offer and (file or fetched):
        message = re.sub(r"the snapshot .+? is refused: ", lambda _match: subject, message[: offer.start()], count=1)
    elif offer:
        message = message[: offer.start()]
    elif fetched:
        message = subject + message
    # A place with several environments, or whose newest snapshot lacks values, is refused with a list of snapshots.
    faults = [
        re.sub(r"^- (.+\.snapshot)$", lambda listed: _argument(variable, _as_named_by_user(listed[1], choice)), line.strip())
        for line in message.strip().splitlines()
    ]
    if previous:
        return [*faults, f"to use the one before it, add {_argument(variable, _as_named_by_user(previous, choice))}"]
    return [*faults, "there is no good snapshot before it; try another place"] if offer or fetched else faults


def _as_named_by_user(path: str, choice: Document) -> str:
    return _join(choice["place"], os.path.basename(path)) if choice.get("place") else path


def _argument(variable: str, value: str) -> str:
    """Ansible would split `name=value` at a space. After a colon and a space, its output as YAML would double the quotes."""
    return "-e " + shlex.quote(f"{variable}={value}" if shlex.quote(value) == value else json.dumps({variable: value}, separators=(",", ":")))


def _file_before(file: pathlib.Path, environment_id: str) -> str | None:
    """The newest undamaged snapshot of the same environment in the file's directory that is older than the file, and lacks no values."""
    own = _NAME.fullmatch(file.name)
    wanted = environment_id[:8] or (own["id"] if own else "")
    paths = [path for path in file.parent.glob("*.snapshot") if (name := _NAME.fullmatch(path.name)) and name["id"].startswith(wanted)]
    earlier = sorted((path for path in paths if path != file and (not own or _order(path) < _order(file))), key=_order, reverse=True)
    return next((str(path) for path in earlier if not _read_about(path).get("loss") and _is_undamaged(path)), None)


def _order(path: pathlib.Path) -> tuple[float, float]:
    """The counter and the time of a file that has the name of a snapshot."""
    try:
        seconds = datetime.datetime.fromisoformat(path.name.rsplit("-", 2)[1]).timestamp()
    except ValueError:
        seconds = 0.0
    counter = _read_about(path).get("counter")
    return max(seconds, counter if isinstance(counter, int) else 0), seconds


def _read_about(path: pathlib.Path) -> Document:
    try:
        with path.open("rb") as stream:
            stream.readline(200)
            about = json.loads(stream.readline(1 << 20))
    except OSError, ValueError:
        return {}
    return about if isinstance(about, dict) else {}


def _is_undamaged(path: pathlib.Path) -> bool:
    try:
        with path.open("rb") as stream:
            line = _FIRST_LINE.fullmatch(stream.readline(200))
            return line is not None and hashlib.file_digest(stream, "sha256").hexdigest() == line[1].decode()
    except OSError:
        return False
