# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Reads the variable sso_snapshot_places. No message quotes an entry, because a wrong one may contain a password."""

import posixpath
import re
import typing as t

import yaml
from ansible.module_utils.common.validation import check_type_bool, check_type_int

VARIABLE = "sso_snapshot_places"
KEEP_RANGES = {"keep_last": (1, 10000), "keep_daily": (0, 36500)}
KEYS = ("path", *KEEP_RANGES, "delete")
MAX_PATH_LENGTH = 250
# As in ssod. A connection string has a comma or a colon in front. A URL has two slashes behind the colon, and USER:PASSWORD@HOST an at sign.
RCLONE_PATTERN = re.compile(r"\w[\w.+@ -]*:(?!//|[^/]*@).*")
HIDDEN_DIRECTORIES = ("/home", "/root", "/run/user", "/tmp", "/var/tmp", "/dev", "/proc", "/sys")  # noqa: S108  these are refused
OWN_DIRECTORIES = ("/etc/ssod", "/opt/ssod", "/run/ssod", "/var/lib/ssod", "/var/log/ssod")


class PlacesError(Exception):
    """The places cannot be used. `args` has one sentence for each reason."""


def parse_places(value: t.Any) -> list[dict[str, t.Any]]:
    """Each place as a dictionary with `path` and the settings that were given. Raises PlacesError."""
    places: list[dict[str, t.Any]] = []
    errors = []
    for number, entry in enumerate(_split_entries(value)):
        try:
            place = _parse_place(entry)
            if any(other["path"].rstrip("/") == place["path"].rstrip("/") for other in places):
                raise PlacesError("is listed twice")
            places.append(place)
        except PlacesError as error:
            errors.append(f"{VARIABLE}[{number}] {error}")
    if errors:
        raise PlacesError(*errors)
    return places


def place_errors(value: t.Any) -> list[str]:
    try:
        parse_places(value)
    except PlacesError as error:
        return list(error.args)
    return []


def _split_entries(value: t.Any) -> t.Sequence[t.Any]:
    """With `-e NAME=VALUE`, a list is text."""
    if isinstance(value, str) and not value.lstrip().startswith("["):
        return [part.strip() for part in value.split(",") if part.strip()]
    if isinstance(value, str):
        try:
            value = yaml.safe_load(str(value))
        except yaml.YAMLError:
            raise PlacesError(f"{VARIABLE} begins with [, but is not a list in JSON or YAML") from None
    if value is not None and not isinstance(value, (list, tuple)):
        raise PlacesError(f"{VARIABLE} is not a list: begin each place with a dash")
    return value or []


def _parse_place(entry: t.Any) -> dict[str, t.Any]:
    given = entry if isinstance(entry, t.Mapping) else {"path": entry}
    if not isinstance(given.get("path"), str) or not set(given) <= set(KEYS):
        raise PlacesError(f"is neither a text nor a dictionary with path and, if you like, {', '.join(KEYS[1:])}: put a path with a colon in quotes")
    place: dict[str, t.Any] = {"path": _parse_path(given["path"])}
    for key, (minimum, maximum) in KEEP_RANGES.items():
        if key in given:
            try:
                place[key] = check_type_int(given[key])
            except TypeError:
                place[key] = None
            if place[key] is None or isinstance(given[key], bool) or not minimum <= place[key] <= maximum:
                raise PlacesError(f"has a wrong {key}: use {minimum} to {maximum}")
    if "delete" in given:
        try:
            place["delete"] = check_type_bool(given["delete"])
        except TypeError:
            raise PlacesError("has a wrong delete: use true or false") from None
    return place


def _parse_path(path: str) -> str:
    if len(path) > MAX_PATH_LENGTH or not path.isprintable():
        raise PlacesError(f"has more than {MAX_PATH_LENGTH} characters, or one that cannot be printed")
    if path.startswith("/"):
        return _parse_directory(posixpath.normpath("/" + path.lstrip("/")))
    if RCLONE_PATTERN.fullmatch(path):
        return path
    raise PlacesError(
        "is neither an absolute directory nor REMOTE:PATH (URLs and connection strings are refused: describe the remote, with its"
        " credentials, in the file sso_snapshot_rclone_config)"
    )


def _parse_directory(path: str) -> str:
    if set(path) & set("\"'\\"):
        raise PlacesError("has a quote or a backslash in the name of a directory")
    for hidden in HIDDEN_DIRECTORIES:
        if _is_within(path, hidden):
            raise PlacesError(f"is in {hidden}, which the unit of ssod hides from it: use a directory such as /srv/snapshots")
    for own in OWN_DIRECTORIES:
        if _is_within(path, own) or _is_within(own, path):
            raise PlacesError(f"overlaps with {own}, which has the files of ssod: use a directory such as /srv/snapshots")
    return path


def _is_within(path: str, directory: str) -> bool:
    return posixpath.commonpath([path, directory]) == directory
