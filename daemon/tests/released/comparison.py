"""Compares the interfaces of a release with those of today's code.

An interface is a list of places: one for each route, command, module or role. The lines of a place say what callers can rely on.
Lines from `needs` say what callers must do. Adding such a line breaks callers, but removing one does not.
"""

from __future__ import annotations

import json
from pathlib import Path

Surface = dict[str, list[str]]

# The interfaces that the user docs of the last release show, under `ssod` and `collection`.
INTERFACES = Path(__file__).with_name("interfaces.json")
# The fields that each route of the last release always sends.
ANSWERS = Path(__file__).with_name("answers.json")

# The directories with the data of each release.
RELEASES = sorted(path.parent for path in Path(__file__).parent.glob("*/README.md"))

# Released interfaces that today's code must not offer, in the form of `find_breaks`, with what users gain.
WITHDRAWN = {
    "module application: fields.masked defaults to False: is gone": "a missing key unmasked a password",
    "POST /v1/import: body.applications[].fields[].masked defaults to False: is gone": "a missing key unmasked a password",
    "PUT /v1/applications/{}: body.fields[].masked defaults to False: is gone": "a missing key unmasked a password",
    "POST /v1/applications/{}/mappings/load: body.mappings[].position defaults to 0: is gone": "a missing key gave another account",
    "PUT /v1/applications/{}/mappings/{}: body.position defaults to 0: is gone": "a missing key gave another account",
    "POST /v1/secret/restore: body.keep_prunes defaults to False: is gone": "a restore brought a stolen secret back",
    "module master_secret_restore: keep_prunes defaults to False: is gone": "a restore brought a stolen secret back",
    "ssod.toml: check_rights defaults to False: is gone": "one SQL INSERT made anybody an administrator",
}

_NEEDS, _OR = "needs ", " or "
_NULL = "a caller that expects null for "


def needs(*names: str) -> str:
    """The line for something that callers cannot omit. `names` are all its names."""
    return _NEEDS + _OR.join(names)


def needs_null(at: str) -> str:
    """The line for a value at `at` that may be null. It does not matter to callers who do not use this value."""
    return needs(f"{_NULL}{at}")


def _is_unknown(line: str, released: list[str]) -> bool:
    """Whether the line is about a null, or about a member of an object, in a place where the release had no value. If callers must
    send that object, another line says so.
    """
    at = line.removeprefix(_NEEDS).removeprefix(_NULL)
    at = at if _NULL in line else at.rpartition(".")[0]
    return bool(at) and not any(each.startswith((f"{at}:", f"{at}.", f"{at}[", f"{at} ")) for each in released)


def find_breaks(released: Surface, today: Surface) -> list[str]:
    """Everything that no longer works for callers that were written for the release, one line each."""
    found = []
    for place, lines in released.items():
        if place not in today:
            found.append(f"{place}: is gone")
            continue
        offered = set(today[place])
        given = {name for line in lines for name in _needed(line)}
        found += [f"{place}: {line}: is gone" for line in lines if not _needed(line) and line not in offered]
        new = [line for line in sorted(offered) if _needed(line) and given.isdisjoint(_needed(line))]
        found += [f"{place}: {line}: is new" for line in new if not _is_unknown(line, lines)]
    return [line for line in found if line not in WITHDRAWN]


def _needed(line: str) -> list[str]:
    return line.removeprefix(_NEEDS).split(_OR) if line.startswith(_NEEDS) else []


def check(part: str, today: Surface) -> None:
    """Fail with a list of everything that this part of INTERFACES has lost, and say what to do about it."""
    lost = find_breaks(json.loads(INTERFACES.read_text("utf-8"))[part], today)
    assert not lost, "\n".join(
        [
            "The user docs of the last release show this:",
            *(f"  {line}" for line in lost),
            "Keep the name, and keep a default as it was. Give a new requirement a default.",
            f"If users gain by the break, say how in WITHDRAWN ({Path(__file__).name}), and give the upgrade step in the changelog.",
        ]
    )


def format_surface(surface: Surface) -> str:
    """The text that `make.py` reads, with each entry on its own line."""
    ordered = {place: sorted(set(lines)) for place, lines in sorted(surface.items())}
    return json.dumps(ordered, indent=1, ensure_ascii=False) + "\n"
