"""Reads Windows accounts from the files of Enterprise Single Sign-On (ENTSSO). One field can have several accounts."""

from __future__ import annotations

import re

# Names of Windows accounts never contain one of these characters.
_BETWEEN = re.compile(r"[;,|\n\r\t]+")
_PLACEHOLDER = re.compile(r"\$[({]|%\w+%|\A(domain|computer|machine|server|your)_?-?(name|domain)\\", re.IGNORECASE)


def accounts_in(text: str) -> tuple[str, ...]:
    found = (re.sub(r"\s*\\\s*", r"\\", " ".join(each.split())) for each in _BETWEEN.split(text))
    spelled: dict[str, str] = {}
    for each in found:
        if each:
            spelled.setdefault(folded(each), each)
    return tuple(spelled.values())


def folded(account: str) -> str:
    """The account in a form for comparison, because Windows ignores case."""
    return account.strip().casefold()


def is_placeholder(text: str) -> bool:
    """Whether the text is a placeholder from a sample file, such as `DomainName\\Group` or `$(COMPUTERNAME)`, and not a real
    account.
    """
    return bool(_PLACEHOLDER.search(text))
