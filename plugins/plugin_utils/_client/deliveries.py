# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Reads the entries of sso_deliveries and of the module delivery. `ssoctl deliver check` checks the placeholders later, on the host."""

import os
import re
import shlex
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.yaml_values import misspelled_name_errors

FILE_KEYS = ("template", "dest", "owner", "group", "mode", "validate")
CREDENTIAL_KEYS = ("credential", "value", "unit")
ACTION_KEYS = ("reload", "restart", "spread", "settle", "revert")
DEFAULT_SPREAD = {"reload": "0s", "restart": "30s"}
DEFAULT_SETTLE = "15s"
MAX_SECONDS = 86400
TRUTH_VALUES = {"true": True, "yes": True, "false": False, "no": False}
SECONDS_PER_UNIT = {"": 1, "s": 1, "m": 60, "h": 3600}
# The service has its own /tmp, and cannot write to the others.
UNWRITABLE_DIRECTORIES = ("/tmp/", "/var/tmp/", "/dev/", "/proc/", "/sys/", "/var/lib/ssod/")  # noqa: S108

NAME = r"[A-Za-z0-9][A-Za-z0-9._-]*"
# systemd-escape writes other characters with a backslash, as in mnt-team\x2dshare.mount.
UNIT_PATTERN = re.compile(r"[A-Za-z0-9_:\\][A-Za-z0-9_:.@\\-]*")
UNIT_TYPES = ("service", "socket", "target", "timer", "mount", "path")


class DeliveryError(Exception):
    pass


class Delivery(t.TypedDict):
    """A file has the full path of its `template`, and `dest`. A credential has `credential`, `value` and `unit`. The others are empty."""

    name: str
    template: str
    dest: str
    owner: str
    group: str
    mode: str
    validate: list[str]
    credential: str
    value: str
    unit: str
    action: dict[str, t.Any] | None
    check: list[str]


def read_deliveries(given: t.Sequence[object], template_directories: t.Sequence[str], source: str = "sso_deliveries") -> tuple[list[Delivery], list[str]]:
    """The deliveries that are valid, and the errors of the others. `source` names the list in an error, and is empty for a single entry."""
    deliveries: dict[str, Delivery] = {}
    errors = []
    for number, each in enumerate(given, 1):
        try:
            delivery = _read_delivery(each, template_directories)
            if deliveries.setdefault(delivery["name"], delivery) is not delivery:
                raise DeliveryError(f"an earlier delivery also writes {delivery['name']}: remove one of them")
        except DeliveryError as error:
            errors.append(f"{source}, entry {number}: {error}" if source else str(error))
    return list(deliveries.values()), errors


def read_name(given: object) -> str:
    """The name of a delivery, for which a part of its keys is enough. Raises DeliveryError."""
    if not isinstance(given, dict) or not (given.get("dest") or (given.get("credential") and given.get("unit"))):
        raise DeliveryError("write dest, or credential and unit")
    if errors := misspelled_name_errors(given, (*FILE_KEYS, *CREDENTIAL_KEYS, *ACTION_KEYS, "check"), ""):
        raise DeliveryError("; ".join(errors))
    return _normalize_dest(str(given["dest"])) if given.get("dest") else f"{_read_unit('unit', str(given['unit']))}:{given['credential']}"


def _normalize_dest(dest: str) -> str:
    return "/" + os.path.normpath(dest).lstrip("/")


def _read_delivery(given: object, template_directories: t.Sequence[str]) -> Delivery:
    if not isinstance(given, dict) or ("template" in given) == ("credential" in given):
        raise DeliveryError("write either template and dest, or credential, value and unit")
    is_file = "template" in given
    known = (*(FILE_KEYS if is_file else CREDENTIAL_KEYS), *ACTION_KEYS, "check")
    if errors := misspelled_name_errors(given, known, ""):
        raise DeliveryError("; ".join(errors))
    if missing := [key for key in (FILE_KEYS[:2] if is_file else CREDENTIAL_KEYS) if not given.get(key)]:
        raise DeliveryError(f"{missing[0]} is missing")
    for key, value in given.items():
        is_number = key in ("owner", "group", "spread", "settle") and isinstance(value, int) and not isinstance(value, bool)
        if not (isinstance(value, str) or is_number or key == "revert"):
            raise DeliveryError(f"{key} must be text: " + ('put it in quotes, as in mode: "0640"' if key == "mode" else "write one value, in quotes"))
    texts = {key: str(value) for key, value in given.items()}
    action, check = _read_action(texts), _read_command("check", texts)
    if "%s" in check:
        raise DeliveryError("check sees the files in their real places: leave out %s, or write validate instead")
    delivery = Delivery(
        name="", template="", dest="", owner="root", group="", mode="0600", validate=[], credential="", value="", unit="", action=action, check=check
    )
    return _read_file(delivery, texts, template_directories) if is_file else _read_credential(delivery, texts)


def _read_file(delivery: Delivery, given: t.Mapping[str, str], template_directories: t.Sequence[str]) -> Delivery:
    dest, mode = _normalize_dest(given["dest"]), given.get("mode", delivery["mode"])
    if not re.fullmatch(r'/[^"\\\x00-\x1f]*[^"\\/\x00-\x1f]', given["dest"]) or os.path.dirname(dest) == "/":
        raise DeliveryError(f"dest is {given['dest']}: write the full path of a file in a directory, without a quote or a backslash")
    if dest.startswith(UNWRITABLE_DIRECTORIES):
        raise DeliveryError(f"the service cannot write to {os.path.dirname(dest)}: use a directory below /etc or /var/lib")
    if not re.fullmatch("0?[0-7]{3}", mode):
        raise DeliveryError(f'mode is {mode}: write it in octal, such as "0640"')
    validate = _read_command("validate", given)
    if validate and not any("%s" in word for word in validate):
        raise DeliveryError("validate must contain %s, the path of a copy of the new file. For a command such as `nginx -t`, write check")
    template, owner = _find_template(given["template"], template_directories), given.get("owner") or delivery["owner"]
    return {**delivery, "name": dest, "template": template, "dest": dest, "owner": owner, "group": given.get("group", ""), "mode": mode, "validate": validate}


def _read_command(key: str, given: t.Mapping[str, str]) -> list[str]:
    """Split a command into its words. Refuse several commands, because all after the first would only be its arguments."""
    unquoted = re.sub(r"""\\.|'[^']*'|"(?:\\.|[^"\\])*\"""", "x", given.get(key, "").strip())
    if re.search(r"&&|\s\|\|?\s|;\s", unquoted):
        raise DeliveryError(f"{key} runs without a shell, so it would run only the first command: write sh -c '...', or a script")
    try:
        return shlex.split(given.get(key, ""))
    except ValueError as error:
        raise DeliveryError(f"{key} cannot be read: {error}") from None


def _find_template(name: str, directories: t.Sequence[str]) -> str:
    candidates = list(dict.fromkeys(os.path.abspath(os.path.join(directory, os.path.expanduser(name))) for directory in directories))
    path = next(filter(os.path.isfile, candidates), None)
    if path is None:
        raise DeliveryError(f"the template {name} is not on this control node: put it at {candidates[0]}, or give its full path")
    try:
        with open(path, encoding="utf-8") as stream:
            is_text = "\0" not in stream.read()
    except UnicodeDecodeError:
        is_text = False
    except OSError as error:
        raise DeliveryError(f"{path} cannot be read: {error.strerror}") from None
    if not is_text:
        raise DeliveryError(f"{path} is not text in UTF-8: save it as UTF-8")
    return path


def _read_credential(delivery: Delivery, given: t.Mapping[str, str]) -> Delivery:
    credential, value, unit = given["credential"], given["value"], _read_unit("unit", given["unit"])
    if not re.fullmatch(NAME, credential):
        raise DeliveryError(f"credential is {credential}: use letters, digits, and . _ -")
    # Do not quote it: somebody may have written the password itself.
    if not re.fullmatch(rf"{NAME}/{NAME}/{NAME}(\|base64decode)?", value):
        raise DeliveryError("value must name a field: write APPLICATION/CONFIGURATION/FIELD")
    if "reload" in given:
        raise DeliveryError("systemd loads a credential only when the unit starts: write restart instead of reload")
    return {**delivery, "name": f"{unit}:{credential}", "credential": credential, "value": value, "unit": unit}


def _read_action(given: t.Mapping[str, str]) -> dict[str, t.Any] | None:
    verbs = [verb for verb in DEFAULT_SPREAD if verb in given]
    if len(verbs) > 1:
        raise DeliveryError("write reload or restart, not both")
    if not verbs:
        if stray := [key for key in ACTION_KEYS if key in given]:
            raise DeliveryError(f"{stray[0]} needs reload or restart")
        return None
    spread, settle = _read_seconds("spread", given.get("spread", DEFAULT_SPREAD[verbs[0]])), _read_seconds("settle", given.get("settle", DEFAULT_SETTLE))
    if (revert := TRUTH_VALUES.get(given.get("revert", "true").lower())) is None:
        raise DeliveryError(f"revert is {given['revert']}: write true or false")
    unit = _read_unit(verbs[0], given[verbs[0]])
    if "@." in unit:
        raise DeliveryError(f"{verbs[0]} is the template {unit}: name one of its instances")
    return {"verb": verbs[0], "unit": unit, "spread": spread, "settle": settle, "revert": revert}


def _read_seconds(key: str, text: str) -> int:
    match = re.fullmatch("([0-9]+) ?([smh]?)", text)
    if match is None or (seconds := int(match[1]) * SECONDS_PER_UNIT[match[2]]) > MAX_SECONDS:
        raise DeliveryError(f"{key} is {text}: write a time of at most 24h, such as 60s or 5m")
    return seconds


def _read_unit(key: str, name: str) -> str:
    if not UNIT_PATTERN.fullmatch(name):
        raise DeliveryError(f"{key} must be the name of one unit, such as nginx.service")
    return name if name.rpartition(".")[2] in UNIT_TYPES and "." in name else f"{name}.service"
