"""Reads Windows accounts from the files of Enterprise Single Sign-On (ENTSSO). One field can have several accounts."""

import re

# Names of Windows accounts never contain one of these characters.
_ACCOUNT_SEPARATORS = re.compile(r"[;,|\n\r\t]+")
_SAMPLE_PLACEHOLDER_PATTERN = re.compile(r"\$[({]|%\w+%|\A(domain|computer|machine|server|your)_?-?(name|domain)\\", re.IGNORECASE)


def split_windows_accounts(text: str) -> tuple[str, ...]:
    accounts = (re.sub(r"\s*\\\s*", r"\\", " ".join(each.split())) for each in _ACCOUNT_SEPARATORS.split(text))
    spellings: dict[str, str] = {}
    for each in accounts:
        if each:
            spellings.setdefault(normalize_windows_account(each), each)
    return tuple(spellings.values())


def normalize_windows_account(account: str) -> str:
    """The account in a form for comparison, because Windows ignores case."""
    return account.strip().casefold()


def is_sample_placeholder(text: str) -> bool:
    """Whether the text is a placeholder from a sample file, such as `DomainName\\Group` or `$(COMPUTERNAME)`, and not a real
    account.
    """
    return bool(_SAMPLE_PLACEHOLDER_PATTERN.search(text))
