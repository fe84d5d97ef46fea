"""Decides which entries of an exported store a selector of `ssoctl import --only` names. A selector is `APP` or `APP/NAME`."""

from collections.abc import Iterable, Mapping

_NAME_MEMBER_BY_SECTION = {"configs": "name", "mappings": "principal", "disabled_by_user": "principal"}


def entry_selectors(section: str, entry: Mapping[str, object]) -> set[str]:
    """The selectors that name this entry. A role has none, because it belongs to no application."""
    if section == "roles":
        return set()
    application = entry.get("name" if section == "applications" else "application")
    if section not in _NAME_MEMBER_BY_SECTION:
        return {f"{application}"}
    return {f"{application}", f"{application}/{entry.get(_NAME_MEMBER_BY_SECTION[section])}"}


def describe_unmatched_selectors(selectors: Iterable[str]) -> list[str]:
    return [
        f"the export has no {'configuration or mapping' if '/' in selector else 'application'} {selector!r}"
        for selector in sorted(selectors)
    ]
