# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""Finds out which of the values that a principal has seen are still current. No verdict has a value.

An audit line names no version. So every version counts as seen that was written before the principal's last act on its configuration.
"""

from __future__ import annotations

import collections
import contextlib
import datetime
import json
import re
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodClient, SsodRefusal

# The clock of a server and that of the database may differ by this much (seconds).
CLOCK_TOLERANCE = 5
PENDING_SUFFIX = ".next"
# A field with such a name may be a secret, even if it is not masked.
SECRET_FIELD = re.compile("(?i)pass|pw|secret|token|key|cert")
# Only such a name is certainly that of a password. Any other one, such as access_key or token_url, may name an account or a host.
CERTAIN_ENDING = r"(?:pass(?:word|wd|phrase)?|pwd?|secret|token|(?:secret|secret.?access|private).?key)"
PASSWORD_FIELD = re.compile(rf"(?i){CERTAIN_ENDING}$")
PASSWORD_SETTING = re.compile(rf"(?i){CERTAIN_ENDING}=[^;&\s]+")
URL_PASSWORD = re.compile(r"://[^:/@\s]*:([^/@\s]+)@")
SECRET_SETTING = re.compile(r"(?i)(?:password|pwd|secret|token|key)=([^;&\s]+)")


class Seen(t.NamedTuple):
    """The last times at which the principal saw the unmasked values of a configuration, and all of them. 0 means never."""

    unmasked: float = 0.0
    everything: float = 0.0


class Version(t.NamedTuple):
    """One version of a configuration, with the earliest and the latest time at which it was written.

    `values` is None if the history has lost them. The two times differ for a version that has come back.
    """

    earliest: float
    latest: float
    values: t.Mapping[str, str] | None
    masked: t.Sequence[str]

    def find_target(self, secret: str) -> frozenset[tuple[str, str]]:
        """Everything that may say where, or for whom, the field `secret` is valid."""
        return frozenset(
            (field, find_account(value) if field == secret else value)
            for field, value in (self.values or {}).items()
            if field == secret or not (field in self.masked and PASSWORD_FIELD.search(field))
        )


class Judgement(t.NamedTuple):
    """The report's verdict on one configuration, the values that the principal can have seen there, and the secrets among or inside them."""

    verdict: str
    values: t.AbstractSet[str] = frozenset()
    secrets: t.AbstractSet[str] = frozenset()


def may_be_secret(field: str, masked: t.Sequence[str]) -> bool:
    return field in masked or bool(SECRET_FIELD.search(field))


def find_account(value: str) -> str:
    """JSON or a connection string without its passwords. Any other value is only a password, and gives an empty text."""
    if value.lstrip().startswith(("{", "[")):
        with contextlib.suppress(ValueError, RecursionError):
            return _remove_passwords(json.dumps(json.loads(value, object_hook=_drop_password_items), sort_keys=True))
    rest = _remove_passwords(value)
    return rest if rest != value else ""


def _drop_password_items(items: dict[str, object]) -> dict[str, object]:
    return {name: each for name, each in items.items() if isinstance(each, (dict, list)) or not PASSWORD_FIELD.search(name)}


def _remove_passwords(text: str) -> str:
    return PASSWORD_SETTING.sub("", URL_PASSWORD.sub(lambda match: text[match.start() : match.start(1)], text))


def parse_time(text: str) -> float:
    return datetime.datetime.fromisoformat(text.replace("Z", "+00:00")).timestamp()


def read_versions(api: SsodClient, application: str, name: str) -> list[Version]:
    """Return all versions of a configuration, the newest first. Raises SsodRefusal."""
    path, versions = ("applications", application, "config", name), []
    for each in (api.find(*path, "history") or {"versions": ()})["versions"]:
        suffix = () if each["state"] == "current" else ("versions", str(each["version"]))
        content = api.get(*path, *suffix, reveal="true") if each["state"] in ("current", "kept", "deleted") else {}
        times = [parse_time(text) for text in (content.get("updated_at"), (each["written"] or {}).get("time")) if text] or [0.0]
        versions.append(Version(min(times) - CLOCK_TOLERANCE, max(times) - CLOCK_TOLERANCE, content.get("properties"), content.get("masked", ())))
    return versions


def may_have_new_masks(api: SsodClient, application: str) -> bool:
    """Whether the application's fields may have changed since its creation.

    A field that is masked now may have been open at the time of a read. Raises SsodRefusal.
    """
    page = api.get("changes", application=application, limit="1000")
    own = [each for each in page["changes"] if each["kind"] == "application" and each["name"] == application]
    return not any(each["action"] == "create" for each in own) or any(each["action"] != "create" and "fields" in each["fields"] for each in own)


def judge_config(api: SsodClient, application: str, name: str, seen: t.Mapping[str, Seen]) -> Judgement:
    """Find out whether the values that the principal has seen in one configuration are still current there.

    `seen` is by the name of the configuration. A pending value counts together with its configuration, because it can become current.
    """
    names = (name, name + PENDING_SUFFIX)
    own, pending = (seen.get(each, Seen()) for each in names)
    try:
        current = [(api.find("applications", application, "config", each, reveal="true") or {}).get("properties", {}) for each in names]
        if any(each.unmasked > each.everything for each in (own, pending)) and may_have_new_masks(api, application):
            own, pending = (Seen(max(each), max(each)) for each in (own, pending))
        versions = read_versions(api, application, name)
        pending_versions = read_versions(api, application, names[1]) if any(pending) else []
    except SsodRefusal as refusal:
        return Judgement(f"COUNTS AS CURRENT, because it cannot be compared: {refusal.detail}")
    staged = find_seen_values(pending_versions, pending)
    if staged is None and not current[1]:
        # It was discarded, or became the next version.
        activated = min((each.earliest for each in versions if each.latest + 2 * CLOCK_TOLERANCE > max(pending)), default=0.0)
        staged, own = set(), Seen(*(max(each, activated) for each in own))
    known = find_seen_values(versions, own)
    fields = [(field, value, each.masked) for each in (*versions, *pending_versions) for field, value in (each.values or {}).items()]
    if known is None or staged is None:
        verdict, values = "COUNTS AS CURRENT, because the history lacks the version that was read", {value for _field, value, _masked in fields}
    else:
        verdict, values = _describe(known | staged, versions, *current), known | staged
    secrets = {value for field, value, masked in fields if value in values and may_be_secret(field, masked)}
    secrets |= {part for value in values for pattern in (URL_PASSWORD, SECRET_SETTING) for part in pattern.findall(value)}
    return Judgement(verdict if any(current) else "DELETED HERE, but its target may still accept it", values - {""}, secrets - {""})


def describe_copies(api: SsodClient, judgements: t.Mapping[str, Judgement]) -> t.Iterator[str]:
    """Yield a line for each configuration that has a value which the principal has seen in another one. `judgements` are by APPLICATION/NAME."""
    index = SeenIndex(judgements)
    for application in api.get("applications")["applications"] if any(each.values for each in judgements.values()) else ():
        path = ("applications", application["name"], "config")
        try:
            for name in (each["name"] for each in (api.get(*path)["configs"] if application["type"] == "config_store" else ())):
                config, entry = api.find(*path, name, reveal="true") or {"properties": {}}, f"{application['name']}/{name}"
                for field, value in sorted(config["properties"].items()):
                    if finding := index.describe(entry.removesuffix(PENDING_SUFFIX), field, value, may_be_secret(field, config["masked"])):
                        yield f"{entry}: {finding}"
        except SsodRefusal as refusal:
            yield f"{application['name']}: NOT COMPARED: {refusal.detail}"


class SeenIndex:
    """Knows in which configurations the principal has seen a text. Open values, such as a port, count only if a secret field has them now."""

    def __init__(self, judgements: t.Mapping[str, Judgement]) -> None:
        self._values, self._secrets, self._parts = (collections.defaultdict(set) for _kind in range(3))
        for entry, judgement in judgements.items():
            for value in judgement.values:
                self._values[value].add(entry)
            for secret in judgement.secrets:
                self._secrets[secret].add(entry)
                for part in split_value(secret):
                    self._parts[part].add(entry)

    def describe(self, entry: str, field: str, value: str, is_secret: bool) -> str:
        """The finding for one current field, or "" if the principal has seen nothing of it in another configuration."""
        whole = self._secrets.get(value, set()) | (self._values.get(value, set()) if is_secret else set())
        partly = {source for part in split_value(value) for source in (self._parts if is_secret else self._secrets).get(part, ())}
        for label, sources in (("STILL CURRENT", whole - {entry}), ("PARTLY CURRENT", partly - {entry})):
            if sources:
                return f"{label}: {field}, as seen in {', '.join(sorted(sources))}"
        return ""


def find_seen_values(versions: t.Sequence[Version], seen: Seen) -> set[str] | None:
    """Return every value that the principal can have seen, or None if the newest version that it can have seen is gone."""
    values, open_times = set(), {each for each in seen if each}
    for version in versions:
        if version.values is None:
            if any(version.earliest <= each for each in open_times):
                return None
            continue
        for field, value in version.values.items():
            if (last := seen.everything if field in version.masked else max(seen)) > 0 and version.earliest <= last:
                values.add(value)
        open_times = {each for each in open_times if each < version.latest}
    return None if open_times else values


def split_value(value: str) -> set[str]:
    """The parts that may be a secret of their own: the items of JSON, or else lines, settings, and the passwords of URLs."""
    try:
        return _split_item(json.loads(value)) if value.lstrip().startswith(("{", "[")) else _split_item(value)
    except (ValueError, RecursionError):
        return _split_item(value)


def _split_item(item: object) -> set[str]:
    if isinstance(item, (dict, list)):
        return {part for each in (item.values() if isinstance(item, dict) else item) for part in _split_item(each)}
    text = "" if item is None or isinstance(item, bool) else str(item)
    parts = [*text.splitlines(), *URL_PASSWORD.findall(text), *SECRET_SETTING.findall(text)]
    return {each.strip() for each in parts if each.strip() and not each.startswith("-----")}


def _find_last_secrets(versions: t.Sequence[Version]) -> list[tuple[str, str]]:
    """The field and the value that each target has got last. A change of the account leaves the password of the earlier one valid."""
    last: dict[tuple[str, frozenset[tuple[str, str]]], tuple[str, str]] = {}
    for version in versions:
        for field, value in (version.values or {}).items():
            if value and may_be_secret(field, version.masked):
                last.setdefault((field, version.find_target(field)), (field, value))
    return list(last.values())


def _describe(known: t.Collection[str], versions: t.Sequence[Version], current: t.Mapping[str, str], pending: t.Mapping[str, str]) -> str:
    gone = {field for field, value in _find_last_secrets(versions) if value in known and value not in current.values()}
    values = {field + suffix: value for suffix, found in (("", current), (" (pending)", pending)) for field, value in sorted(found.items())}
    parts = {part for each in known for part in split_value(each)}
    findings = {
        "STILL CURRENT": [field for field, value in values.items() if value in known],
        "PARTLY CURRENT": [field for field, value in values.items() if value not in known and parts & split_value(value)],
        "GONE HERE, BUT ITS TARGET MAY STILL ACCEPT": sorted(gone),
    }
    return "; ".join(f"{label}: {', '.join(each)}" for label, each in findings.items() if each) or ("changed since" if known else "no value was shown")
